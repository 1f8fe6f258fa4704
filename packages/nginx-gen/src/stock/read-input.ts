// Turns the objects passed to `generateNginx` into a snapshot for translation. No API server has validated them. So a
// malformed object that may have restricted access is not simply dropped: it is replaced with one that denies the
// affected requests.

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
import { indexObjects, type ReadObjects, withDefaultClass } from '@kubewire/kube-model/internal/input'
import { unselectedProblems } from '../generate/unselected-problems.ts'
import { parseSettings } from '../read/config-map/parse.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import { defaultExtendedOptions } from '../read/model/extended-options.ts'
import { denyingReplacements } from './denying-replacements.ts'
import { mainConfigMap } from './main-config-map.ts'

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
export function readInput(input: ReadObjects, givenFlags: Partial<ControllerOptions>): StockInput {
  const mainConfig = (givenFlags.configMap ?? '') === '' ? undefined : mainConfigMap(input, givenFlags.configMap)
  // The option must name the ConfigMap that is really used, which may be a replacement for a malformed reference.
  const flags = mainConfig === undefined ? givenFlags : { ...givenFlags, configMap: keyOf(mainConfig.configMap) }
  const options = { ...defaultExtendedOptions, ...flags }

  // `assumeClasses` adds the IngressClass only if there is an Ingress, so pass it an empty Ingress too. The denying
  // replacements need the IngressClass even if no Ingress could be read.
  const classes = assumeClasses([...input.objects, { kind: 'Ingress' }], flags)
  const parsed = indexObjects([...withDefaultClass(input.objects), ...classes])
  const snapshot = {
    ...parsed,
    configMaps: indexWithReplacements(parsed.configMaps, mainConfig ? [mainConfig.configMap] : []).configMaps,
  }
  // `input.unread` lists the objects that could not be parsed.
  const replacements = denyingReplacements(input.unread, {
    snapshot,
    options,
    settings: parseSettings(mainConfig?.configMap.data).value,
  })

  const replacementProblems = [...(mainConfig?.problems ?? []), ...replacements.map(({ problem }) => problem)]
  const { ingresses } = indexWithReplacements(
    snapshot.ingresses,
    replacements.map(({ denial }) => denial),
  )
  const problems = [
    ...assumedClassProblems(input.objects, classes),
    // Warnings for Ingresses that are ignored because they name no class, or their IngressClass or Namespace is
    // missing.
    ...unselectedProblems(snapshot, options),
    ...replacementProblems,
  ]
  return { snapshot: { ...snapshot, ingresses }, flags, problems }
}

/**
 * Merges the problems of parsing with those of `readInput`. If both have the same problem, that of `readInput` is kept,
 * because it states the final effect.
 */
export function inputProblems(parsed: ReadObjects, { problems }: StockInput): readonly Problem[] {
  return [...new Map([...parsed.problems, ...problems].map((problem) => [causeOf(problem), problem])).values()]
}

/** Indexes objects of one kind. Objects in `added` replace those of the same name. */
function indexWithReplacements(objects: Iterable<KubeObject>, added: readonly KubeObject[]): ClusterSnapshot {
  return indexObjects([...new Map([...objects, ...added].map((object) => [keyOf(object), object])).values()])
}

/**
 * Warns about an assumed IngressClass, but only if the input has other IngressClasses. If it has none, the user
 * probably omitted that kind on purpose.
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

/** Returns a key that is equal for two problems that differ only in their effect. */
function causeOf({ object, path, message, position }: Problem): string {
  return JSON.stringify([printRef(object), path, message, position])
}
