// Matches the findings of `kubewire diff` with the file of accepted changes, in which a team records intended changes
// so that they do not fail CI. `init --accept` writes the entries, and `diff` checks them.
//
// A diff compares an old and a new "side", such as two Git revisions, once for each environment (a named set of
// manifests in kubewire.yaml). Its findings are grouped in sections, such as `exposed` (access that the change opens)
// and `cut` (access that it removes). An entry has a finding's section, environment and description, and a digest.

import { createHash } from 'node:crypto'
import type { EffectChange, NetworkDiff } from '@kubewire/analysis'
import {
  describeChange,
  describeEditedRanges,
  diffSectionNames,
  type EditedField,
  findEditedFields,
} from '@kubewire/analysis/internal'
import { type AcceptedEntry, keyOfEntry } from '../input/accepted-file.ts'
import type { DiffSides } from '../input/diff-sides.ts'
import { matchEntries } from '../input/entry-files.ts'

/**
 * A finding of the diff, with the entry that would accept it. A finding is a change in behaviour, or a string that
 * describes an edit whose effect was not compared (`uncomparedChanges`).
 */
export interface FindingEntry {
  readonly finding: EffectChange | string
  readonly entry: AcceptedEntry
  /** The entry as release 0.5.0 wrote it, which accepts the finding too. */
  readonly entryWithoutRanges: AcceptedEntry
}

/**
 * Returns the entry that would accept each finding.
 *
 * A finding shows only one example request, so two different edits can give the same finding. The entry's digest
 * therefore also covers every edited field in the finding's environment that can affect access. For a change that was
 * not compared, the digest covers the edited fields of all environments.
 */
export function buildAcceptedEntries(result: NetworkDiff, sides: DiffSides): readonly FindingEntry[] {
  const { outsideChanges, acceptedFile, unstableFields } = sides
  // The revisions or directories that precede file names in the findings, such as `main:`.
  const prefixes = (acceptedFile?.sidePrefixes ?? []).toSorted((a, b) => b.length - a.length)
  const toStableText = (text: string): string => withoutSidePrefixes(unstableFields.toStableText(text), prefixes)
  const digestByEnvironment = digestEditsByEnvironment(sides)
  const environmentDigests = [...digestByEnvironment].map(([name = '', digest]) => `${name},${digest}`).sort()
  // `outsideChanges` has the edits that belong to no compared environment, such as those of unread files.
  const digest = digestOf([environmentDigests, digestOfEdits(outsideChanges?.edits ?? [], sides)])
  const compared = diffSectionNames.flatMap((section) =>
    result[section].map((finding) => {
      const entry = entryForFinding(section, finding, digestByEnvironment, toStableText)
      return withRanges(finding, entry, finding.witness?.rangeChanges ?? [])
    }),
  )
  const ranges = editedRangesOf(sides).map(toStableText)
  const uncompared = (result.uncomparedChanges ?? []).map((finding) =>
    withRanges(finding, { section: 'notCompared', change: toStableText(finding), digest }, ranges),
  )
  return [...compared, ...uncompared]
}

/** Describes the CIDRs that were added to or removed from the objects of any environment. */
export function editedRangesOf({ inputPairs }: DiffSides): readonly string[] {
  return [...new Set(inputPairs.flatMap(({ before, after }) => describeEditedRanges([before, after])))].sort()
}

/** Adds the ranges to the description. The digest changes too, so that deleting them does not give a valid entry. */
function withRanges(finding: FindingEntry['finding'], entry: AcceptedEntry, ranges: readonly string[]): FindingEntry {
  const change = [entry.change, ...ranges].join('; ')
  const digest = ranges.length === 0 ? entry.digest : digestOf([entry.digest, ranges])
  return { finding, entry: { ...entry, change, digest }, entryWithoutRanges: entry }
}

/** A digest of the edited fields, by environment name. An environment without edits has none. */
type EditDigests = ReadonlyMap<string | undefined, string>

function digestEditsByEnvironment(sides: DiffSides): EditDigests {
  const digestByEnvironment = new Map<string | undefined, string>()
  for (const { before, after, environment } of sides.inputPairs) {
    const edits = findEditedFields(before, after)
    if (edits.length > 0) digestByEnvironment.set(environment?.name, digestOfEdits(edits, sides))
  }
  return digestByEnvironment
}

function entryForFinding(
  section: AcceptedEntry['section'],
  finding: EffectChange,
  digestByEnvironment: EditDigests,
  toStableText: (text: string) => string,
): AcceptedEntry {
  // `question` is the example request, and `before` and `after` are its results on the two sides.
  const { environment, subject, question, before, after } = finding
  // The added space lets a prefix at the very start of the text match too.
  const findingTexts = [subject, question, before, after].map((text) => toStableText(` ${text}`))
  const digest = digestOf([findingTexts, digestByEnvironment.get(environment)])
  const change = toStableText(describeChange(finding))
  return { section, ...(environment !== undefined && { environment }), change, digest }
}

/**
 * Removes the side's revision or directory from the file names in a message, so that `in main:k8s/web.yaml` becomes
 * `in k8s/web.yaml`. `init --accept` and CI compare different revisions, and must get the same entry.
 *
 * @param prefixes - longest first; one is removed only after a space, an opening parenthesis or a single quote
 */
function withoutSidePrefixes(text: string, prefixes: readonly string[]): string {
  let stripped = text
  for (const prefix of prefixes)
    for (const before of [' ', '(', "'"]) stripped = stripped.replaceAll(before + prefix, before)
  return stripped
}

function digestOfEdits(edits: readonly EditedField[], { unstableFields }: DiffSides): string {
  return digestOf(edits.map((edit) => JSON.stringify(unstableFields.toStableEdit(edit))).sort())
}

/** Returns the first 32 hex digits of the SHA-256 hash of the value's JSON text. */
function digestOf(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 32)
}

/**
 * Returns the result with its accepted findings marked. Only entries that the new side adds to the file can accept a
 * finding, so that an old entry cannot accept a later change. `unmatchedEntryCount` counts the added entries that match
 * no finding.
 */
export function markAcceptedFindings(
  result: NetworkDiff,
  sides: DiffSides,
): { readonly result: NetworkDiff; readonly unmatchedEntryCount: number } {
  const added = sides.acceptedFile?.addedEntries ?? []
  if (added.length === 0) return { result, unmatchedEntryCount: 0 }
  const addedKeys = added.map(keyOfEntry)
  const recordedKeys = new Set(addedKeys)
  const matched = matchEntries(
    buildAcceptedEntries(result, sides),
    ({ entry, entryWithoutRanges }) => keyOfEntry(recordedKeys.has(keyOfEntry(entry)) ? entry : entryWithoutRanges),
    addedKeys,
  )
  const acceptedFindings = new Set([...matched].map(({ finding }) => finding))
  const markedSections = diffSectionNames.map((section) => [
    section,
    result[section].map((change) => (acceptedFindings.has(change) ? { ...change, isAccepted: true } : change)),
  ])
  return {
    result: { ...result, ...Object.fromEntries(markedSections), ...splitUncompared(result, acceptedFindings) },
    unmatchedEntryCount: added.length - matched.size,
  }
}

/**
 * Moves the accepted items of `uncomparedChanges` to `acceptedUncompared`, because they are plain strings and cannot be
 * marked with `isAccepted`. Returns only the fields to overwrite in the result.
 */
function splitUncompared(
  result: NetworkDiff,
  acceptedFindings: ReadonlySet<FindingEntry['finding']>,
): Partial<NetworkDiff> {
  const all = result.uncomparedChanges ?? []
  const acceptedUncompared = all.filter((change) => acceptedFindings.has(change))
  if (acceptedUncompared.length === 0) return {}
  const remaining = all.filter((change) => !acceptedFindings.has(change))
  return {
    uncomparedChanges: remaining,
    acceptedUncompared,
    hasUncomparedChanges: remaining.length > 0,
    // `uncomparedValues` suggests Helm values to declare harmless, which is pointless once nothing remains.
    ...(remaining.length === 0 && { uncomparedValues: [] }),
  }
}
