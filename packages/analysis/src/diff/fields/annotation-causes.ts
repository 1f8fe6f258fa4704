// Finds the annotations of an Ingress that produce a setting, so that setting-effects.ts can name the cause of a
// change. It removes one annotation at a time and checks which settings change, so no table has to map annotations to
// settings.

import { type ClusterSnapshot, type Ingress, type ObjectRef, printRef } from '@kubewire/kube-model'
import { annotations, ingressFeatures, type Model } from '@kubewire/nginx-gen'
import { flattenValue } from '../report/flatten-value.ts'

/**
 * Returns a description of the annotations that determine one setting of an Ingress. `leaf` is the setting's path from
 * `flattenValue`.
 */
export type AnnotationCauses = (ingress: ObjectRef, leaf: string) => readonly string[]

/** Creates the lookup function for the Ingresses of a snapshot. The result for each Ingress is cached. */
export function createAnnotationCauses(snapshot: ClusterSnapshot, model: Model): AnnotationCauses {
  const cache = new Map<string, ReadonlyMap<string, readonly string[]>>()
  return (ref, leaf) => {
    const key = printRef(ref)
    const leaves =
      cache.get(key) ?? annotationsOfLeaves(snapshot.ingresses.get(ref.name, ref.namespace), snapshot, model)
    cache.set(key, leaves)
    const names = leaves.get(leaf) ?? []
    return names.length === 0 ? [] : [`${key} ${names.join(', ')}`]
  }
}

/** Maps the path of each setting to the annotations whose removal changes that setting. */
function annotationsOfLeaves(
  ingress: Ingress | undefined,
  snapshot: ClusterSnapshot,
  model: Model,
): ReadonlyMap<string, readonly string[]> {
  const namesByLeaf = new Map<string, string[]>()
  if (ingress === undefined) return namesByLeaf
  const withAnnotation = flattenValue(ingressFeatures(ingress, snapshot, model))
  for (const name of annotationNames) {
    const annotationKey = `${model.options.annotationsPrefix}/${name}`
    const { [annotationKey]: text, ...others } = ingress.metadata?.annotations ?? {}
    if (text === undefined) continue
    const strippedIngress = { ...ingress, metadata: { ...ingress.metadata, annotations: others } }
    const withoutAnnotation = flattenValue(ingressFeatures(strippedIngress, snapshot, model))
    for (const leaf of new Set([...withAnnotation.keys(), ...withoutAnnotation.keys()])) {
      if (withAnnotation.get(leaf) !== withoutAnnotation.get(leaf))
        namesByLeaf.set(leaf, [...(namesByLeaf.get(leaf) ?? []), name])
    }
  }
  return namesByLeaf
}

const annotationNames: readonly string[] = annotations.flatMap(({ names }) => names)
