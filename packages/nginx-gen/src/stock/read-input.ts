// The objects of `generateNginx` as a snapshot. No API server has rejected the mistakes in them, so whatever is dropped here
// leaves a denial behind.

import {
  type ClusterSnapshot,
  type Ingress,
  type KubeObject,
  keyOf,
  type ObjectSource,
  type Problem,
  printRef,
  refOf,
  snapshotOf,
} from '@kubewire/kube-model'
import { assumeClasses } from '@kubewire/kube-model/infer'
import { readObjects, withDefaultClass } from '@kubewire/kube-model/internal/input'
import { leftOutProblems } from '../generate/left-out.ts'
import { annotations } from '../read/annotations/registry.ts'
import { parseSettings } from '../read/config-map/parse.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import { defaultExtendedOptions } from '../read/model/extended-options.ts'
import { decidesAccess, mainConfigMap } from './main-config-map.ts'
import { standIns } from './stand-ins.ts'

/** What is translated. */
export interface StockInput {
  /** The objects that could be read. */
  readonly objects: readonly KubeObject[]
  readonly snapshot: ClusterSnapshot
  readonly flags: Partial<ControllerOptions>
  readonly problems: readonly Problem[]
}

/** Reads the objects, and puts a denial in the place of each protection that cannot be read. */
export function readInput(
  source: ObjectSource,
  given: Partial<ControllerOptions> & { readonly isPreview?: boolean },
): StockInput {
  const prefix = given.annotationsPrefix ?? defaultExtendedOptions.annotationsPrefix
  const input = readObjects(source, given, (key) => decidesAccess(key) || isProtectiveAnnotation(key, prefix))
  const main = (given.configMap ?? '') === '' ? undefined : mainConfigMap(input, given.configMap)
  const flags = main === undefined ? given : { ...given, configMap: keyOf(main.configMap) }
  const options = { ...defaultExtendedOptions, ...flags }

  // The class is also needed by an Ingress that could not be read.
  const classes = assumeClasses([...input.objects, { kind: 'Ingress' }], flags)
  const objects = [...withDefaultClass(input.objects), ...classes, ...(main ? [main.configMap] : [])]
  const snapshot = snapshotOf(objects)
  const denied = standIns(input.unread, { snapshot, options, settings: parseSettings(main?.configMap.data).value })

  const updated = [...(main?.problems ?? []), ...denied.map(({ problem }) => problem)]
  const problems = [
    ...input.problems,
    ...missingClasses(input.objects, classes),
    ...leftOutProblems(snapshot, options),
    ...updated,
  ]
  return {
    objects: input.objects,
    snapshot: snapshotOf([...objects, ...denied.map(({ denial }) => denial)]),
    flags,
    problems: [...new Map(problems.map((problem) => [causeOf(problem), problem])).values()],
  }
}

/** Objects without any IngressClass are a selection of kinds. Among others, a missing one may be a mistake. */
function missingClasses(objects: readonly Ingress[], assumed: readonly KubeObject[]): readonly Problem[] {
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

function isProtectiveAnnotation(key: string, prefix: string): boolean {
  return annotations.some(({ protective, names }) => protective && names.some((name) => key === `${prefix}/${name}`))
}

/** Equal for two problems that differ only in their effect. */
function causeOf({ object, path, message, position }: Problem): string {
  return JSON.stringify([printRef(object), path, message, position])
}
