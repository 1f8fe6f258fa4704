// Converts between a set of field paths and the `fieldsV1` JSON of `metadata.managedFields`, for managed-fields.ts.
// `fieldsV1` is a tree of objects, in which a `.` key means that the node itself is in the set.

import { isObject, type JsonObject } from '@kubewire/kube-model/internal/api'
import { childPath, type ManagedFieldPath, pathElements } from './field-paths.ts'

/** Returns the `fieldsV1` form of a set of paths, with sorted keys. */
export function printFieldSet(paths: Iterable<ManagedFieldPath>): JsonObject {
  const root: JsonObject = {}
  // Sorting puts a path before its descendants, so the node of a path's last element is always new and gets its `.`
  // key.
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
  return simplify(root)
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
function simplify(node: JsonObject): JsonObject {
  const keys = Object.keys(node)
  if (keys.length === 1 && keys[0] === '.') return {}
  const entries = Object.entries(node).map(([key, child]) => [key, isObject(child) ? simplify(child) : child])
  return Object.fromEntries(entries) as JsonObject
}
