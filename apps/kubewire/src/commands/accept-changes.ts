// Matches the findings of `kubewire diff` with the file of accepted changes, in which a team records intended changes
// so that they do not fail CI. `init --accept` writes the entries, and `diff` checks them.
//
// A diff compares an old and a new "side", such as two Git revisions, once for each environment (a named set of
// manifests in kubewire.yaml). Its findings are grouped in sections, such as `exposed` and `cut`.

import { createHash } from 'node:crypto'
import type { EffectChange, NetworkDiff } from '@kubewire/analysis'
import { describeChange, type EditedField, editedFields, sectionNames } from '@kubewire/analysis/internal'
import { type AcceptedEntry, keyOfEntry } from '../input/accepted-file.ts'
import { matchEntries } from '../input/entry-files.ts'
import type { DiffSides } from '../input/read-sides.ts'

/**
 * A finding of the diff, with the entry that would accept it. A finding is a change in behaviour, or a string that
 * describes an edit whose effect was not compared (`uncomparedChanges`).
 */
export interface FindingEntry {
  readonly finding: EffectChange | string
  readonly entry: AcceptedEntry
}

/**
 * Returns the entry that would accept each finding.
 *
 * A finding shows only one example request, so two different edits can give the same finding. The entry's digest
 * therefore also covers every edited field in the finding's environment that can affect access. For a change that was
 * not compared, the digest covers the edited fields of all environments.
 */
export function entriesFor(result: NetworkDiff, { pairs, rest, accepted }: DiffSides): readonly FindingEntry[] {
  // File names in messages start with the side's revision or directory. Strip that prefix, because `init --accept` and
  // CI compare different revisions and must get the same entry.
  const prefixes = (accepted?.prefixes ?? []).toSorted((a, b) => b.length - a.length)
  const withoutSidePrefixes = (text: string): string =>
    prefixes.reduce((stripped, prefix) => stripped.replaceAll(` ${prefix}`, ' ').replaceAll(`(${prefix}`, '('), text)
  const digestOfEdits = (edits: readonly EditedField[]): string =>
    sha256(edits.map((edit) => JSON.stringify(edit)).sort())
  const edited = pairs
    .map(({ before, after, environment }) => ({ name: environment?.name, edits: editedFields(before, after) }))
    .filter(({ edits }) => edits.length > 0)
  const byEnvironment = new Map(edited.map(({ name, edits }) => [name, digestOfEdits(edits)]))
  // `rest` has the edits that belong to no compared environment, such as those of files that no environment reads.
  const allEditDigests = [[...byEnvironment].map(String).sort(), digestOfEdits(rest?.edits ?? [])]
  const entryOf = (section: AcceptedEntry['section'], finding: EffectChange): AcceptedEntry => {
    // `question` is the example request, and `before` and `after` are its results on the two sides.
    const { environment, subject, question, before, after } = finding
    // The added space lets a prefix at the very start of the text match too.
    const findingTexts = [subject, question, before, after].map((text) => withoutSidePrefixes(` ${text}`))
    const digest = sha256([findingTexts, byEnvironment.get(environment)])
    const change = withoutSidePrefixes(describeChange(finding))
    return { section, ...(environment !== undefined && { environment }), change, digest }
  }
  const compared = sectionNames.flatMap((section) =>
    result[section].map((finding) => ({ finding, entry: entryOf(section, finding) })),
  )
  const uncompared = (result.uncomparedChanges ?? []).map((finding) => ({
    finding,
    entry: { section: 'notCompared' as const, change: withoutSidePrefixes(finding), digest: sha256(allEditDigests) },
  }))
  return [...compared, ...uncompared]
}

const sha256 = (value: unknown): string => createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 32)

/**
 * Returns the result with its accepted findings marked. Only entries that the new side adds to the file can accept a
 * finding. `unused` counts those of them that match none.
 */
export function withAccepted(
  result: NetworkDiff,
  sides: DiffSides,
): { readonly result: NetworkDiff; readonly unused: number } {
  const added = sides.accepted?.added ?? []
  if (added.length === 0) return { result, unused: 0 }
  const matched = matchEntries(entriesFor(result, sides), ({ entry }) => keyOfEntry(entry), added.map(keyOfEntry))
  const findings = new Set([...matched].map(({ finding }) => finding))
  const markedSections = sectionNames.map((section) => [
    section,
    result[section].map((change) => (findings.has(change) ? { ...change, isAccepted: true } : change)),
  ])
  // Uncompared changes are plain strings and cannot be marked, so the accepted ones move to `acceptedUncompared`.
  const lines = result.uncomparedChanges ?? []
  const uncomparedChanges = lines.filter((line) => !findings.has(line))
  const uncomparedFields = uncomparedChanges.length < lines.length && {
    uncomparedChanges,
    acceptedUncompared: lines.filter((line) => findings.has(line)),
    hasUncomparedChanges: uncomparedChanges.length > 0,
    ...(uncomparedChanges.length === 0 && { uncomparedValues: [] }),
  }
  return {
    result: { ...result, ...Object.fromEntries(markedSections), ...uncomparedFields },
    unused: added.length - matched.size,
  }
}
