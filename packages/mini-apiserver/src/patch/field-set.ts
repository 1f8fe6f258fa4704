// Converts between a set of field paths and the `fieldsV1` JSON of `metadata.managedFields`. A path is a string of
// joined `fieldsV1` keys, such as `f:spec` and `f:type`. `fieldsV1` is a tree of those keys. A leaf, `{}`, is in the
// set, and an inner node is in the set only if it has a `.` key. For example, the set of `spec` and `spec.type` is
// `{"f:spec":{".":{},"f:type":{}}}`.

import { isObject, type JsonObject } from '@kubewire/kube-model/internal/api'
import { childPath, type ManagedFieldPath, pathElements } from './field-paths.ts'

/** Returns the `fieldsV1` form of a set of paths, with sorted keys. */
export function printFieldSet(paths: Iterable<ManagedFieldPath>): JsonObject {
  const root: JsonObject = {}
  // The `.` key is added only when a node is created. That is enough, because sorting puts a path before its
  // descendants, so the node at the end of a path never exists yet.
  for (const path of [...paths].sort()) {
    let node = root
    const elements = pathElements(path)
    for (const [i, element] of elements.entries()) {
      const isLast = i === elements.length - 1
      const next = node[element]
      if (isObject(next)) node = next
      else {
        const child: JsonObject = isLast ? { '.': {} } : {}
        node[element] = child
        node = child
      }
    }
  }
  return collapseLeaves(root)
}

/** Returns the paths in a `fieldsV1` value. */
export function parseFieldSet(fields: JsonObject | undefined): Set<ManagedFieldPath> {
  const paths = new Set<ManagedFieldPath>()
  const walk = (node: JsonObject, path: ManagedFieldPath): void => {
    const keys = Object.keys(node)
    if (path !== '' && (keys.length === 0 || '.' in node)) paths.add(path)
    for (const key of keys) {
      const child = node[key]
      if (key !== '.' && isObject(child)) walk(child, childPath(path, key))
    }
  }
  if (fields) walk(fields, '')
  return paths
}

// Writes a leaf as `{}` instead of `{".": {}}`.
function collapseLeaves(node: JsonObject): JsonObject {
  const keys = Object.keys(node)
  if (keys.length === 1 && keys[0] === '.') return {}
  const entries = Object.entries(node).map(([key, child]) => [key, isObject(child) ? collapseLeaves(child) : child])
  return Object.fromEntries(entries) as JsonObject
}
