// Implements JSON Merge Patch (RFC 7386) for PATCH requests. Objects are merged, `null` deletes a field, and any other
// value replaces it.

import { copyJson, isObject, type Json, type JsonObject, setKey } from '@kubewire/kube-model/internal/api'

/** Returns the patched value without modifying either argument. */
export function mergePatch(target: Json | undefined, patch: Json): Json {
  if (!isObject(patch)) return copyJson(patch)
  const result: JsonObject = isObject(target) ? { ...target } : {}
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key]
    else if (value !== undefined)
      setKey(result, key, mergePatch(Object.hasOwn(result, key) ? result[key] : undefined, value))
  }
  return result
}
