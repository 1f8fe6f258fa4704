// Finds the annotations of an Ingress that produce a setting, so that setting-effects.ts can name the cause of a
// change. It removes one annotation at a time and checks which settings change, so no table has to map annotations to
// settings.

import { type ClusterSnapshot, type Ingress, type ObjectRef, printRef } from '@kubewire/kube-model'
import { annotations, type Model } from '@kubewire/nginx-gen'
import { ingressFeatures } from '@kubewire/nginx-gen/internal'
import { flattenValue } from '../report/flatten-value.ts'

/**
 * Returns the annotations that determine one setting of an Ingress. `settingPath` is a dotted path, such as
 * `cookie.maxAgeSeconds`. The result is one line with the Ingress and the annotation names, or empty if there are none.
 */
export type AnnotationCauseLookup = (ingress: ObjectRef, settingPath: string) => readonly string[]

/** Creates the lookup function for the Ingresses of a snapshot. The result for each Ingress is cached. */
export function createAnnotationCauseLookup(snapshot: ClusterSnapshot, model: Model): AnnotationCauseLookup {
  const cache = new Map<string, ReadonlyMap<string, readonly string[]>>()
  return (ref, settingPath) => {
    const key = printRef(ref)
    const namesByPath =
      cache.get(key) ?? annotationsBySetting(snapshot.ingresses.get(ref.name, ref.namespace), snapshot, model)
    cache.set(key, namesByPath)
    const names = namesByPath.get(settingPath) ?? []
    return names.length === 0 ? [] : [`${key} ${names.join(', ')}`]
  }
}

/** Maps the path of each setting to the annotations whose removal changes that setting. */
function annotationsBySetting(
  ingress: Ingress | undefined,
  snapshot: ClusterSnapshot,
  model: Model,
): ReadonlyMap<string, readonly string[]> {
  const namesByPath = new Map<string, string[]>()
  if (ingress === undefined) return namesByPath
  // `ingressFeatures` resolves the annotations to nested settings. `flattenValue` maps each dotted path to its value.
  const withAnnotation = flattenValue(ingressFeatures(ingress, snapshot, model))
  for (const name of annotationNames) {
    const annotationKey = `${model.options.annotationsPrefix}/${name}`
    const { [annotationKey]: text, ...others } = ingress.metadata?.annotations ?? {}
    if (text === undefined) continue
    const strippedIngress = { ...ingress, metadata: { ...ingress.metadata, annotations: others } }
    const withoutAnnotation = flattenValue(ingressFeatures(strippedIngress, snapshot, model))
    for (const settingPath of new Set([...withAnnotation.keys(), ...withoutAnnotation.keys()])) {
      if (withAnnotation.get(settingPath) !== withoutAnnotation.get(settingPath))
        namesByPath.set(settingPath, [...(namesByPath.get(settingPath) ?? []), name])
    }
  }
  return namesByPath
}

/** The names of all annotations that the controller knows, without their prefix. */
const annotationNames: readonly string[] = annotations.flatMap(({ names }) => names)
