// Finds the keys that a YAML mapping repeats with a different value, so that the tools can warn about them. kubectl
// silently uses the last value.

import type { FieldPath, RepeatedKey } from './document.ts'
import { mergeKeyPrefix } from './go-yaml-schema.ts'
import { skipSpaceAndComments, skipWrapperNodes, type YamlNode } from './yaml-offsets.ts'

interface MappingEntry {
  readonly key: YamlNode
  readonly value: YamlNode
}

/**
 * Returns one result for each key that a mapping repeats with a different value, in file order. Only the last value of
 * a repeated key is searched for nested repetitions.
 *
 * @param root - the parse tree of `text`, which is one YAML document. A node's `start` and `end` are offsets in `text`.
 * @param documentOffset - the offset of `text` in its YAML stream, which is added to the offsets in the results
 */
export function findRepeatedKeys(
  root: YamlNode,
  text: string,
  documentOffset: number,
  isEqual: (a: unknown, b: unknown) => boolean,
): readonly RepeatedKey[] {
  const repeatedKeys: RepeatedKey[] = []
  const offsetOf = ({ key }: MappingEntry): number => documentOffset + skipSpaceAndComments(text, key.start)
  const visit = (node: YamlNode, path: FieldPath): void => {
    // js-yaml reports some nodes twice, one inside the other. `skipWrapperNodes` returns the inner one.
    const { children, value } = skipWrapperNodes(node)
    if (Array.isArray(value)) {
      for (const [at, child] of children.entries()) visit(child, [...path, at])
      return
    }
    for (const [name, entries] of entriesByKey(children, text)) {
      const last = entries.pop() as MappingEntry
      const earlier = entries.find((entry) => !isEqual(entry.value.value, last.value.value))
      if (earlier)
        repeatedKeys.push({ path: [...path, name], offset: offsetOf(last), earlierOffset: offsetOf(earlier) })
      // The keys under a merge key belong to the enclosing mapping, so the path stays the same. The parser names each
      // merge key (`<<`) `mergeKeyPrefix` plus a serial number.
      visit(last.value, name.startsWith(mergeKeyPrefix) ? path : [...path, name])
    }
  }
  visit(root, [])
  return repeatedKeys.sort((a, b) => a.offset - b.offset)
}

/**
 * Groups a mapping's entries by key. Key and value nodes do not always alternate: in `{ a, b: 1 }`, the first key has
 * no value.
 */
function entriesByKey(children: readonly YamlNode[], text: string): ReadonlyMap<string, MappingEntry[]> {
  const byKey = new Map<string, MappingEntry[]>()
  for (let at = 0; at < children.length; at++) {
    const key = children[at] as YamlNode
    const hasValue = text[skipSpaceAndComments(text, key.end)] === ':'
    const value = hasValue ? children[++at] : undefined
    const entries = byKey.get(String(key.value)) ?? []
    // A key without a value gets a null node at its own position.
    entries.push({ key, value: value ?? { ...key, children: [], value: null } })
    byKey.set(String(key.value), entries)
  }
  return byKey
}
