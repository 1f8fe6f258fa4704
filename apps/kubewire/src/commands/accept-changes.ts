// Matches the findings of `diff` with the entries of the file of accepted changes.

import { createHash } from 'node:crypto'
import type { EffectChange, NetworkDiff } from '@kubewire/analysis'
import { describeChange, type EditedField, editedFields, sectionNames } from '@kubewire/analysis/internal'
import { type AcceptedEntry, keyOfEntry } from '../input/accepted-file.ts'
import { matchEntries } from '../input/entry-files.ts'
import type { Sides } from '../input/read-sides.ts'

/** A change, or a line of `uncomparedChanges`, with the entry that accepts it. */
export interface Acceptable {
  readonly finding: EffectChange | string
  readonly entry: AcceptedEntry
}

/**
 * A finding shows one example request, so it does not identify a change. The digest therefore also covers every edited
 * field of its environment that can affect access. For what was not compared, it covers those of all environments.
 */
export function entriesFor(result: NetworkDiff, { pairs, rest, accepted }: Sides): readonly Acceptable[] {
  // The change is recorded from other revisions than CI compares.
  const prefixes = (accepted?.prefixes ?? []).toSorted((a, b) => b.length - a.length)
  const withoutSides = (text: string): string =>
    prefixes.reduce((one, prefix) => one.replaceAll(` ${prefix}`, ' ').replaceAll(`(${prefix}`, '('), text)
  const digestOfEdits = (edits: readonly EditedField[]): string =>
    sha256(edits.map((one) => JSON.stringify(one)).sort())
  const edited = pairs
    .map(({ before, after, environment }) => ({ name: environment?.name, edits: editedFields(before, after) }))
    .filter(({ edits }) => edits.length > 0)
  const byEnvironment = new Map(edited.map(({ name, edits }) => [name, digestOfEdits(edits)]))
  const ofAll = [[...byEnvironment].map(String).sort(), digestOfEdits(rest?.edits ?? [])]
  return [
    ...sectionNames.flatMap((section) =>
      result[section].map((finding) => {
        const { environment, subject, question, before, after } = finding
        const facts = [subject, question, before, after].map((text) => withoutSides(` ${text}`))
        const digest = sha256([facts, byEnvironment.get(environment)])
        const change = withoutSides(describeChange(finding))
        return { finding, entry: { section, ...(environment !== undefined && { environment }), change, digest } }
      }),
    ),
    ...(result.uncomparedChanges ?? []).map((finding) => ({
      finding,
      entry: { section: 'notCompared' as const, change: withoutSides(finding), digest: sha256(ofAll) },
    })),
  ]
}

const sha256 = (value: unknown): string => createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 32)

/** The result with the accepted findings marked, and the number of added entries that match no finding. */
export function withAccepted(
  result: NetworkDiff,
  sides: Sides,
): { readonly result: NetworkDiff; readonly unused: number } {
  const added = sides.accepted?.added ?? []
  if (added.length === 0) return { result, unused: 0 }
  const matched = matchEntries(entriesFor(result, sides), ({ entry }) => keyOfEntry(entry), added.map(keyOfEntry))
  const findings = new Set([...matched].map(({ finding }) => finding))
  const marked = sectionNames.map((section) => [
    section,
    result[section].map((change) => (findings.has(change) ? { ...change, isAccepted: true } : change)),
  ])
  const lines = result.uncomparedChanges ?? []
  const uncomparedChanges = lines.filter((line) => !findings.has(line))
  const ofUncompared = uncomparedChanges.length < lines.length && {
    uncomparedChanges,
    acceptedUncompared: lines.filter((line) => findings.has(line)),
    hasUncomparedChanges: uncomparedChanges.length > 0,
    ...(uncomparedChanges.length === 0 && { uncomparedValues: [] }),
  }
  return { result: { ...result, ...Object.fromEntries(marked), ...ofUncompared }, unused: added.length - matched.size }
}
