// Builds the Kubernetes objects of an Ingress test scenario: those that exist at the start, and those after each of its
// steps. Used by run-ingress-case.ts.

import { type KubeObject, keyOf } from '@kubewire/kube-model'
import { createObjectCompleter } from './complete-objects.ts'
import type { IngressCase, StepSpec } from './ingress-case.ts'

/** The name under which a scenario's `configMap` is stored, as the controller's main ConfigMap. */
export const configMapName = { namespace: 'kubewire-test', name: 'ingress-config' }

/** Returns the scenario's objects and its ConfigMap, with the fields that an API server would add, such as the uid. */
export function completeObjects(scenario: IngressCase): readonly KubeObject[] {
  const mainConfigMaps = scenario.configMap === undefined ? [] : [configMapOf(scenario.configMap)]
  return [...(scenario.cluster ?? []), ...mainConfigMaps].map(createObjectCompleter())
}

function configMapOf(data: { readonly [key: string]: string }): KubeObject {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: configMapName, data } as KubeObject
}

/** Returns the objects after the deletions and updates of a step. Updated objects keep their uid and creation time. */
export function applyStep(objects: readonly KubeObject[], step: StepSpec): readonly KubeObject[] {
  const applied = [...(step.apply ?? []), ...(step.configMap === undefined ? [] : [configMapOf(step.configMap)])]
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
