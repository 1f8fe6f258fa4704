// The objects of `generateNginx` as a snapshot. No API server has rejected the mistakes in them, so whatever is dropped here
// leaves a denial behind.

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
import { leftOutProblems } from '../generate/left-out.ts'
import { parseSettings } from '../read/config-map/parse.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import { defaultExtendedOptions } from '../read/model/extended-options.ts'
import { mainConfigMap } from './main-config-map.ts'
import { standIns } from './stand-ins.ts'

/** What is translated. */
export interface StockInput {
  readonly snapshot: ClusterSnapshot
  readonly flags: Partial<ControllerOptions>
  readonly problems: readonly Problem[]
}

/** Puts a denial in the place of each protection that could not be read. */
export function readInput(input: ReadObjects, given: Partial<ControllerOptions>): StockInput {
  const main = (given.configMap ?? '') === '' ? undefined : mainConfigMap(input, given.configMap)
  const flags = main === undefined ? given : { ...given, configMap: keyOf(main.configMap) }
  const options = { ...defaultExtendedOptions, ...flags }

  // The class is also needed by an Ingress that could not be read.
  const classes = assumeClasses([...input.objects, { kind: 'Ingress' }], flags)
  const read = indexObjects([...withDefaultClass(input.objects), ...classes])
  const snapshot = { ...read, configMaps: withObjects(read.configMaps, main ? [main.configMap] : []).configMaps }
  const denied = standIns(input.unread, { snapshot, options, settings: parseSettings(main?.configMap.data).value })

  const updated = [...(main?.problems ?? []), ...denied.map(({ problem }) => problem)]
  const { ingresses } = withObjects(
    snapshot.ingresses,
    denied.map(({ denial }) => denial),
  )
  const problems = [...missingClasses(input.objects, classes), ...leftOutProblems(snapshot, options), ...updated]
  return { snapshot: { ...snapshot, ingresses }, flags, problems }
}

/** The problems of reading, each with the effect that it has now. */
export function inputProblems(read: ReadObjects, { problems }: StockInput): readonly Problem[] {
  return [...new Map([...read.problems, ...problems].map((problem) => [causeOf(problem), problem])).values()]
}

/** Objects of one kind, of which `added` replace those of their names. */
function withObjects(objects: Iterable<KubeObject>, added: readonly KubeObject[]): ClusterSnapshot {
  return indexObjects([...new Map([...objects, ...added].map((object) => [keyOf(object), object])).values()])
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

/** Equal for two problems that differ only in their effect. */
function causeOf({ object, path, message, position }: Problem): string {
  return JSON.stringify([printRef(object), path, message, position])
}
