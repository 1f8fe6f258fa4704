// Prepares the input of `generateNginx`, the library function that turns Kubernetes manifests into an nginx
// configuration. The result is a snapshot: the objects, indexed by kind and name.
//
// No API server has validated the objects. Dropping a malformed one could remove an access restriction, so an object
// that may have had one gets a *denying replacement*: an object that denies the affected requests.

import {
  type ClusterSnapshot,
  type Ingress,
  type KubeObject,
  keyOf,
  type Problem,
  printRef,
  refOf,
} from '@kubewire/kube-model'
import { assumeClasses } from '@kubewire/kube-model/infer'
import { indexObjects, type ReadObjectsResult, withDefaultIngressClass } from '@kubewire/kube-model/internal/input'
import { unselectedIngressProblems } from '../generate/unselected-problems.ts'
import { parseSettings } from '../read/config-map/parse.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import { defaultExtendedOptions } from '../read/model/extended-options.ts'
import { buildDenyingReplacements } from './denying-replacements.ts'
import { resolveMainConfigMap } from './main-config-map.ts'

/** The snapshot and options to translate, and the problems found while preparing them. */
export interface StockInput {
  readonly snapshot: ClusterSnapshot
  readonly flags: Partial<ControllerOptions>
  readonly problems: readonly Problem[]
}

/**
 * Builds the snapshot. It adds the controller's IngressClass if that is missing, and denying replacements for an
 * unusable main ConfigMap and for unreadable Ingresses with access rules.
 */
export function prepareStockInput(input: ReadObjectsResult, callerFlags: Partial<ControllerOptions>): StockInput {
  const mainConfig =
    (callerFlags.configMap ?? '') === '' ? undefined : resolveMainConfigMap(input, callerFlags.configMap)
  // If the `configMap` option is not a valid `namespace/name`, `mainConfig` is a replacement with another name. The
  // option must then refer to that replacement.
  const flags = mainConfig === undefined ? callerFlags : { ...callerFlags, configMap: keyOf(mainConfig.configMap) }
  const options = { ...defaultExtendedOptions, ...flags }

  // `assumeClasses` adds the IngressClass only if there is an Ingress, so pass it an empty Ingress too. The denying
  // replacements need the IngressClass even if no Ingress could be read.
  const assumedClasses = assumeClasses([...input.objects, { kind: 'Ingress' }], flags)
  // Ingresses without a class get the default IngressClass, as the API server does on creation.
  const parsed = indexObjects([...withDefaultIngressClass(input.objects), ...assumedClasses])
  const snapshot = {
    ...parsed,
    configMaps: indexWithReplacements(parsed.configMaps, mainConfig ? [mainConfig.configMap] : []).configMaps,
  }
  const replacements = buildDenyingReplacements(input.unreadableInputs, {
    snapshot,
    options,
    settings: parseSettings(mainConfig?.configMap.data).value,
  })

  const replacementProblems = [...(mainConfig?.problems ?? []), ...replacements.map(({ problem }) => problem)]
  const { ingresses } = indexWithReplacements(
    snapshot.ingresses,
    replacements.map(({ closedVersion }) => closedVersion),
  )
  const problems = [
    ...assumedClassProblems(input.objects, assumedClasses),
    // Warnings for Ingresses that are ignored because they name no class, or their IngressClass or Namespace is
    // missing.
    ...unselectedIngressProblems(snapshot, options),
    ...replacementProblems,
  ]
  return { snapshot: { ...snapshot, ingresses }, flags, problems }
}

/**
 * Merges the problems of parsing with those of `prepareStockInput`. If both have the same problem, the latter is kept,
 * because it states the final effect.
 */
export function mergeInputProblems(parsed: ReadObjectsResult, { problems }: StockInput): readonly Problem[] {
  return [...new Map([...parsed.problems, ...problems].map((problem) => [problemKeyOf(problem), problem])).values()]
}

/** Indexes objects of one kind. Objects in `added` replace those of the same name. */
function indexWithReplacements(objects: Iterable<KubeObject>, added: readonly KubeObject[]): ClusterSnapshot {
  return indexObjects([...new Map([...objects, ...added].map((object) => [keyOf(object), object])).values()])
}

/**
 * Warns about each IngressClass that `prepareStockInput` added and that an Ingress names. If the input has no
 * IngressClasses at all, there is no warning, because the user probably omitted that kind on purpose.
 */
function assumedClassProblems(objects: readonly Ingress[], assumed: readonly KubeObject[]): readonly Problem[] {
  if (!objects.some(({ kind }) => kind === 'IngressClass')) return []
  return assumed
    .filter(({ metadata }) => objects.some(({ spec }) => spec?.ingressClassName === metadata?.name))
    .map((ingressClass) => ({
      code: 'MODEL_ASSUMED',
      severity: 'warning',
      object: refOf(ingressClass),
      path: '',
      message: 'the objects have other IngressClasses, but not this one',
      fallback: 'it is assumed to exist; a controller would not serve its Ingresses',
    }))
}

/** Identifies a problem by where it is and what is wrong, ignoring its severity and its effect (`fallback`). */
function problemKeyOf({ object, path, message, position }: Problem): string {
  return JSON.stringify([printRef(object), path, message, position])
}
