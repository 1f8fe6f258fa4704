// Serializes stored objects for list and watch responses. The JSON is cached, because the same object is sent to every
// watcher and in every list.

import type { JsonObject } from '@kubewire/kube-model/internal/api'

const jsonCache = new WeakMap<JsonObject, string>()

/** Returns the JSON of an object. It is cached only for frozen objects, such as stored ones, which cannot change. */
export function serializeCached(object: JsonObject): string {
  const cached = jsonCache.get(object)
  if (cached !== undefined) return cached
  const text = JSON.stringify(object)
  if (Object.isFrozen(object)) jsonCache.set(object, text)
  return text
}

/** Like `serializeCached`, but omits `kind` and `apiVersion`, as Kubernetes does for list items of a built-in kind. */
export function serializeListItem(object: JsonObject): string {
  const { kind, apiVersion } = object
  const prefix = `{"kind":${JSON.stringify(kind)},"apiVersion":${JSON.stringify(apiVersion)},`
  const text = serializeCached(object)
  // If the two fields come first, cut them from the cached JSON instead of serializing the object again.
  if (text.startsWith(prefix)) return `{${text.slice(prefix.length)}`
  const { kind: _kind, apiVersion: _version, ...rest } = object
  return JSON.stringify(rest)
}
