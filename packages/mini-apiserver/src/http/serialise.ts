// Serializes stored objects for list and watch responses. The JSON is cached, because the same object is sent to every
// watcher and in every list.

import type { JsonObject } from '@kubewire/kube-model/internal/api'

const texts = new WeakMap<JsonObject, string>()

/** Returns the JSON of an object. It is cached only for frozen objects, such as stored ones, which cannot change. */
export function serialise(object: JsonObject): string {
  const known = texts.get(object)
  if (known !== undefined) return known
  const text = JSON.stringify(object)
  if (Object.isFrozen(object)) texts.set(object, text)
  return text
}

/** Like `serialise`, but omits `kind` and `apiVersion`, as Kubernetes does for list items of a built-in kind. */
export function serialiseItem(object: JsonObject): string {
  const { kind, apiVersion } = object
  const prefix = `{"kind":${JSON.stringify(kind)},"apiVersion":${JSON.stringify(apiVersion)},`
  const text = serialise(object)
  // If the two fields come first, cut them from the cached JSON instead of serializing the object again.
  if (text.startsWith(prefix)) return `{${text.slice(prefix.length)}`
  const { kind: _kind, apiVersion: _version, ...rest } = object
  return JSON.stringify(rest)
}
