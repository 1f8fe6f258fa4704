// Splits a decoded document into its objects, because a `List`, such as the output of `kubectl get -o yaml`, contains
// several.

import type { FieldPath, RepeatedKey } from './document.ts'

/**
 * Expands `List` objects recursively. Each item comes with its path within the document (`listPath`), such as
 * `['items', 2]`. A document that is not a list is its own only item, with an empty path.
 */
export function flattenLists(
  value: unknown,
  listPath: FieldPath,
): readonly { readonly item: unknown; readonly listPath: FieldPath }[] {
  const { apiVersion, kind, items } = (value ?? {}) as { readonly [key: string]: unknown }
  if (typeof kind !== 'string' || !kind.endsWith('List')) return [{ item: value, listPath }]
  // Go programs such as the API server may write an empty list as `items: null`. Any other object without an `items`
  // array is an ordinary object whose kind happens to end in "List".
  if (!Array.isArray(items)) return items === null ? [] : [{ item: value, listPath }]
  // In a typed list from the API, such as a ServiceList, the items have no `kind` or `apiVersion`.
  const withListType = (item: unknown): unknown => {
    const lacksKind = typeof item === 'object' && item !== null && !('kind' in item)
    return lacksKind && kind !== 'List' ? { apiVersion, kind: kind.slice(0, -'List'.length), ...item } : item
  }
  return items.flatMap((item, at) => flattenLists(withListType(item), [...listPath, 'items', at]))
}

/**
 * Groups a document's repeated keys by the list item that contains them, with paths relative to that item. The map's
 * keys are the items' joined `listPath`, such as `items,2`. Repeated keys of the `List` itself are assigned to its
 * first item.
 */
export function groupRepeatedKeysByItem(
  keys: readonly RepeatedKey[],
  items: readonly { readonly listPath: FieldPath }[],
): ReadonlyMap<string, readonly RepeatedKey[]> {
  const groups = new Map<string, RepeatedKey[]>()
  const itemPaths = new Set(keys.length === 0 ? [] : items.map(({ listPath }) => listPath.join()))
  for (const key of keys) {
    const prefixLength = itemPrefixLength(key.path, itemPaths)
    const isInItem = prefixLength !== undefined
    const itemPath = isInItem ? key.path.slice(0, prefixLength).join() : (items[0]?.listPath.join() ?? '')
    const group = groups.get(itemPath) ?? []
    group.push({ ...key, path: isInItem ? key.path.slice(prefixLength) : key.path })
    groups.set(itemPath, group)
  }
  return groups
}

/**
 * Returns how many leading steps of a path name a list item: 2 for `['items', 0, 'spec']`, and 0 if the document is not
 * a list. Returns `undefined` if the path is not inside an item.
 */
function itemPrefixLength(path: FieldPath, itemPaths: ReadonlySet<string>): number | undefined {
  for (let length = 0; length < path.length; length++) if (itemPaths.has(path.slice(0, length).join())) return length
  return undefined
}
