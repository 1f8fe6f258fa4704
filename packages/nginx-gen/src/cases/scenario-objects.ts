// Builds the Kubernetes objects of an Ingress test scenario: those that exist at the start, and those after each of its
// steps.

import { type ConfigMap, type KubeObject, keyOf } from '@kubewire/kube-model'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import { controllerOptionsOfArgs } from '../read/flags/from-flags.ts'
import { offlineGatewayOptions } from '../read/flags/gateway-options.ts'
import { inferControllerOptions } from '../read/flags/infer-options.ts'
import { createObjectCompleter } from './complete-objects.ts'
import type { IngressCase, StepSpec } from './ingress-case.ts'

/** The name of the controller's ConfigMap, unless the scenario's flags or objects give another. */
const defaultConfigMapKey = 'kubewire-test/ingress-config'

/** Returns the options of the controller among the scenario's objects, overridden by the scenario's flags. */
export function controllerOptionsOf(
  scenario: IngressCase,
): Partial<ControllerOptions> & { readonly configMap: string } {
  const flags = scenario.flags ?? []
  const classes = flags.flatMap((flag) => /^--gateway-class=(.+)/.exec(flag)?.[1] ?? [])
  const { options } = inferControllerOptions(scenario.cluster ?? [], controllerOptionsOfArgs(flags))
  return {
    ...options,
    configMap: options.configMap || defaultConfigMapKey,
    gateway: { ...offlineGatewayOptions, ...options.gateway, ...(classes.length > 0 && { assumedClasses: classes }) },
  }
}

/**
 * Returns the scenario's objects, with the fields that an API server would add, such as the uid. The keys of its
 * `configMap` override those of the controller's ConfigMap.
 */
export function completeObjects(scenario: IngressCase): readonly KubeObject[] {
  const objects = scenario.cluster ?? []
  if (scenario.configMap === undefined) return objects.map(createObjectCompleter())
  const own = configMapOf(scenario, scenario.configMap)
  const declared: ConfigMap | undefined = findSameObject(objects, own)
  const merged = { ...own, data: { ...declared?.data, ...own.data } }
  return [...objects.filter((object) => object !== declared), merged].map(createObjectCompleter())
}

function configMapOf(scenario: IngressCase, data: { readonly [key: string]: string }): ConfigMap {
  const [namespace = '', name = ''] = controllerOptionsOf(scenario).configMap.split('/')
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name }, data }
}

/** Returns the objects after the deletions and updates of a step. Updated objects keep their uid and creation time. */
export function applyStep(
  scenario: IngressCase,
  objects: readonly KubeObject[],
  step: StepSpec,
): readonly KubeObject[] {
  const applied = [
    ...(step.apply ?? []),
    ...(step.configMap === undefined ? [] : [configMapOf(scenario, step.configMap)]),
  ]
  const deleted = (step.delete ?? []).map(
    ({ kind, name, namespace }) => ({ kind, metadata: { name, namespace: namespace ?? '' } }) as KubeObject,
  )
  const kept = objects.filter((object) => findSameObject(deleted, object) === undefined)
  const updated = kept.map((object) => {
    const next = findSameObject(applied, object)
    return next === undefined ? object : { ...next, metadata: { ...object.metadata, ...next.metadata } }
  })
  const created = applied.filter((object) => findSameObject(kept, object) === undefined)
  // With `objects.length`, the uids and creation times of new objects continue after those of the existing ones.
  return [...updated, ...created.map(createObjectCompleter(objects.length))]
}

/** Finds the candidate that has the kind, namespace and name of `object`. */
function findSameObject(candidates: readonly KubeObject[], object: KubeObject): KubeObject | undefined {
  return candidates.find((candidate) => candidate.kind === object.kind && keyOf(candidate) === keyOf(object))
}
