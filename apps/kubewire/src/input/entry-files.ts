// Helpers for the two files that list findings which should not fail CI: the baseline of `kubewire lint`, and the
// accepted changes of `kubewire diff`. Both are sorted lists of entries. An entry matches one finding with the same
// key, a string that the caller derives from the finding.
import { printJson } from '@kubewire/analysis/internal'
import { compareText } from '@kubewire/kube-model'
import { printYaml } from '@kubewire/kube-model/manifest'
import { writeTextFile } from '../output/write-file.ts'

/**
 * Returns the items whose key is in `keys`. A key that is listed n times matches only the first n items with that key.
 */
export function matchEntries<T>(
  items: readonly T[],
  keyOf: (item: T) => string,
  keys: readonly string[],
): ReadonlySet<T> {
  const listed = Map.groupBy(keys, (key) => key)
  const matched = new Set<T>()
  for (const [key, group] of Map.groupBy(items, keyOf)) {
    const timesListed = listed.get(key)?.length ?? 0
    for (const item of group.slice(0, timesListed)) matched.add(item)
  }
  return matched
}

/** Sorts entries by key, which keeps the file's diffs small. */
export function sortedEntries<T>(entries: readonly T[], keyOf: (entry: T) => string): readonly T[] {
  return entries.toSorted((a, b) => compareText(keyOf(a), keyOf(b)))
}

/** Writes JSON if the file name ends in `.json`, and otherwise YAML preceded by `header`. */
export function writeEntryFile(file: string, content: object, header = ''): void {
  writeTextFile(file, file.endsWith('.json') ? printJson(content) : header + printYaml(content))
}
