// Maintains the last-applied-configuration annotation of client-side `kubectl apply`. A server-side apply by kubectl
// updates the annotation if it exists, so that the user can switch back to client-side apply. Source: apimachinery 0.37
// `managedfields/lastappliedupdater.go`.

import { isObject, type Json, type JsonObject } from '@kubewire/kube-model/internal/api'

const lastAppliedAnnotation = 'kubectl.kubernetes.io/last-applied-configuration'

/**
 * Returns the object with the annotation set to the JSON of `config`, the manifest that kubectl is applying. An object
 * without the annotation is returned unchanged.
 */
export function withLastApplied(object: JsonObject, config: JsonObject): JsonObject {
  const metadata = isObject(object['metadata']) ? object['metadata'] : {}
  const annotations = isObject(metadata['annotations']) ? metadata['annotations'] : {}
  if (annotations[lastAppliedAnnotation] === undefined) return object
  const text = `${JSON.stringify(withSortedKeys(withoutAnnotation(config)))}\n`
  return { ...object, metadata: { ...metadata, annotations: { ...annotations, [lastAppliedAnnotation]: text } } }
}

// Removes the annotation from the manifest, so that the new value does not contain an earlier one.
function withoutAnnotation(config: JsonObject): JsonObject {
  const { annotations, ...metadata } = isObject(config['metadata']) ? config['metadata'] : {}
  const { [lastAppliedAnnotation]: _, ...rest } = isObject(annotations) ? annotations : {}
  const kept = Object.keys(rest).length === 0 ? {} : { annotations: rest }
  return { ...config, metadata: { ...metadata, ...kept } }
}

// Sorts the keys of all nested objects, so that the JSON does not depend on the order of the manifest's fields.
function withSortedKeys(value: Json): Json {
  if (Array.isArray(value)) return value.map(withSortedKeys)
  if (!isObject(value)) return value
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))
  return Object.fromEntries(entries.map(([key, item]) => [key, withSortedKeys(item ?? null)]))
}
