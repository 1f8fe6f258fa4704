// What the functions of the main entry take.

import { type AnyObject, printRef, snapshotOf } from '@kubewire/kube-model'
import { manifestSnapshot } from '@kubewire/kube-model/infer'
import { receivedObjects } from '@kubewire/kube-model/internal'
import { ArgumentError } from '../errors.ts'
import { isReadKind } from './api-versions.ts'
import type { Input } from './input.ts'
import { readManifests } from './read-manifests.ts'

/** YAML or JSON text, objects (literals, or client-node's classes), or what `readManifests` or `clusterInput` returned. */
export type Source = string | readonly AnyObject[] | Input

/**
 * Reads a source.
 *
 * @throws ArgumentError when an object has no `kind`
 */
export function toInput(source: Source): Input {
  if (typeof source === 'string') return readManifests(source)
  if ('snapshot' in source) return source
  const { objects, problems } = receivedObjects(source)
  const [untyped] = problems
  if (untyped?.path === '') throw new ArgumentError(`${printRef(untyped.object)}: ${untyped.message}`)
  if (untyped !== undefined)
    throw new ArgumentError(`${printRef(untyped.object)} has no kind; set it, or pass files to readManifests`)
  return { objects, ...manifestSnapshot(objects.filter(isReadKind)), positions: new Map() }
}

/**
 * Wraps the objects of a running cluster: nothing is inferred, and what is absent does not exist. An object without a
 * `kind` is reported in `problems`.
 */
export function clusterInput(given: readonly AnyObject[]): Input {
  const { objects, problems } = receivedObjects(given)
  return { objects, snapshot: snapshotOf(objects.filter(isReadKind)), problems, positions: new Map(), isCluster: true }
}
