// Converts the forms of input that the public functions accept (text, objects or an `Input`) into an `Input`.
//
// An `Input` keeps all objects in `objects`. Its `snapshot` indexes only those whose API group and kind are analysed,
// so that a Knative Service, for example, is not taken for a core Service. Its `positions` are locations in the source
// text, so they are empty for an array of objects.

import { type AnyObject, printRef, snapshotOf } from '@kubewire/kube-model'
import { manifestSnapshot } from '@kubewire/kube-model/infer'
import { normalizeObjects } from '@kubewire/kube-model/internal'
import { ArgumentError } from '../errors.ts'
import { isAnalysedKind } from './api-versions.ts'
import type { Input } from './input.ts'
import { readManifests } from './read-manifests.ts'

/**
 * The input of an analysis: YAML or JSON text, an array of objects (literals or instances of the classes of
 * @kubernetes/client-node), or the result of `readManifests` or `clusterInput`.
 */
export type Source = string | readonly AnyObject[] | Input

/**
 * Converts a source into an `Input`. Text and objects are treated as manifests, so cluster IPs and endpoints are
 * inferred.
 *
 * @throws ArgumentError when an object of an array has no `kind` or is too large
 */
export function toInput(source: Source): Input {
  if (typeof source === 'string') return readManifests(source)
  if ('snapshot' in source) return source
  const { objects, problems } = normalizeObjects(source)
  const [problem] = problems
  // `normalizeObjects` reports two problems: an object that is too large, with an empty field `path`, and no `kind`.
  if (problem?.path === '') throw new ArgumentError(`${printRef(problem.object)}: ${problem.message}`)
  if (problem !== undefined)
    throw new ArgumentError(`${printRef(problem.object)} has no kind; set it, or pass files to readManifests`)
  return { objects, ...manifestSnapshot(objects.filter(isAnalysedKind)), positions: new Map() }
}

/**
 * Creates an input from the objects of a running cluster. Unlike with manifests, nothing is inferred, and an object
 * that is absent is taken not to exist. An object without a `kind` is reported in `problems`.
 */
export function clusterInput(given: readonly AnyObject[]): Input {
  const { objects, problems } = normalizeObjects(given)
  return {
    objects,
    snapshot: snapshotOf(objects.filter(isAnalysedKind)),
    problems,
    positions: new Map(),
    isCluster: true,
  }
}
