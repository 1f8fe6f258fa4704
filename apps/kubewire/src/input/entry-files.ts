// What lint's baseline and the file of accepted changes share: sorted entries, each of which matches one finding.
import { printJson } from '@kubewire/analysis/internal'
import { compareText, groupBy } from '@kubewire/kube-model'
import { printYaml } from '@kubewire/kube-model/manifest'
import { writeTextFile } from '../output/write-file.ts'

/** The items whose keys are listed. A key that is listed once matches only the first such item. */
export function matchEntries<T>(
  items: readonly T[],
  keyOf: (item: T) => string,
  keys: readonly string[],
): ReadonlySet<T> {
  const listed = groupBy(keys, (key) => key)
  return new Set([...groupBy(items, keyOf)].flatMap(([key, alike]) => alike.slice(0, listed.get(key)?.length ?? 0)))
}

/** A stable order keeps the diffs of the file small. */
export function sortedEntries<T>(entries: readonly T[], keyOf: (entry: T) => string): readonly T[] {
  return entries.toSorted((a, b) => compareText(keyOf(a), keyOf(b)))
}

/** Writes JSON or YAML, by the name of the file. Only YAML gets the header. */
export function writeEntryFile(file: string, content: object, header = ''): void {
  writeTextFile(file, file.endsWith('.json') ? printJson(content) : header + printYaml(content))
}
