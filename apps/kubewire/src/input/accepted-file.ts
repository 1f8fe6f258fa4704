// Reads and writes the file of accepted changes. `kubewire diff` compares an old and a new "side" of the manifests,
// such as two Git revisions, and reports findings, such as a newly exposed URL. `kubewire init --accept` adds an entry
// to this file for each finding that is intended.
//
// An entry accepts its finding only in the comparison that adds the entry, so old entries can stay in the file. If the
// same change is accepted again later, the file lists the entry twice, and the second copy counts as added.

import { existsSync } from 'node:fs'
import { dirname, isAbsolute, join, normalize } from 'node:path'
import {
  diffSections,
  isDirectory,
  mapping,
  readFileText,
  readYamlFile,
  sequenceOf,
} from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { InputError, UsageError } from '../exit-code.ts'
import { matchEntries, sortedEntries, writeEntryFile } from './entry-files.ts'
import type { DiffSide } from './git-revision.ts'
import { hasMergeConflict } from './merge-conflicts.ts'

/** The file name that the generated CI workflow uses. */
export const defaultAcceptedFile = 'kubewire-accepted.yaml'

const entrySchema = mapping(
  { section: v.picklist(diffSections), change: v.string(), digest: v.string() },
  { environment: v.string() },
)
// Deleting all entries leaves an empty file, or `accepted:` without a value.
const schema = v.nullish(mapping({}, { accepted: sequenceOf(entrySchema) }))

/**
 * The record of one accepted finding. `section` is the part of the report that lists it, `change` describes it for
 * reviewers, and `digest` is a hash that identifies it.
 */
export type AcceptedEntry = v.InferOutput<typeof entrySchema>

/** The file of accepted changes, as read from the old and the new side of a diff. */
export interface AcceptedFile {
  /** The file's path, relative to the directory of each side. */
  readonly relativePath: string
  /** `.gitignore` patterns that keep the file from being read as a manifest. */
  readonly excludePatterns: readonly string[]
  /** The entries of the old side, or why they cannot be read. */
  readonly oldEntries: readonly AcceptedEntry[] | InputError
  /** The entries that the new side adds, including further copies. Empty if those of the old side cannot be read. */
  readonly addedEntries: readonly AcceptedEntry[]
  /**
   * The prefixes (a revision or directory) of the sides' file names in messages, except `./`. They are removed from a
   * finding's text before it is matched or recorded.
   */
  readonly sidePrefixes: readonly string[]
}

/**
 * Returns the key by which entries are matched. It includes the description (`change`), so that an entry cannot show a
 * reviewer one change and accept another.
 */
export const keyOfEntry = ({ environment, section, change, digest }: AcceptedEntry): string =>
  JSON.stringify([environment, section, change, digest])

/**
 * Reads the file `configuredPath` from both sides. Returns `undefined` if no file is configured or there is only one
 * side. A side that lacks the file has no entries.
 *
 * @throws InputError when the file of the new side is invalid
 * @throws UsageError when `configuredPath` is absolute
 */
export function readAcceptedFile(
  sides: readonly DiffSide[],
  configuredPath: string | undefined,
  { rewritesAcceptedFile = false },
): AcceptedFile | undefined {
  const [before, after] = sides.map(({ path }) => (isDirectory(path) ? path : dirname(path)))
  if (configuredPath === undefined || before === undefined || after === undefined) return undefined
  // With an absolute path, both sides would read the same file, and no entry would count as added.
  if (isAbsolute(configuredPath)) throw new UsageError('expected --accepted with a path relative to OLD and NEW')
  const relativePath = normalize(configuredPath)
  const newFile = join(after, relativePath)
  const newEntries = rewritesAcceptedFile && isConflicted(newFile) ? [] : readEntries(newFile)
  const oldEntries = entriesOrError(join(before, relativePath))
  // The new side's entries that the old side already has. If the old file is unreadable, all count as existing, so
  // that nothing is accepted.
  const existingEntries =
    oldEntries instanceof InputError
      ? new Set(newEntries)
      : matchEntries(newEntries, keyOfEntry, oldEntries.map(keyOfEntry))
  return {
    relativePath,
    // Anchor the name and escape its glob characters. A file outside the side's directory needs no pattern.
    excludePatterns: relativePath.startsWith('..') ? [] : [`/${relativePath.replaceAll(/[*?[\]\\]/g, '\\$&')}`],
    // `toDisplayPaths` replaces the path of a revision's temporary checkout with `REVISION:PATH`.
    oldEntries:
      oldEntries instanceof InputError
        ? new InputError(sides[0]?.toDisplayPaths(oldEntries.message) ?? '')
        : oldEntries,
    addedEntries: newEntries.filter((entry) => !existingEntries.has(entry)),
    sidePrefixes: [before, after]
      .map((directory, index) => sides[index]?.toDisplayPaths(join(directory, '/')) ?? '')
      .filter((prefix) => prefix !== './'),
  }
}

export const isConflicted = (file: string): boolean => existsSync(file) && hasMergeConflict(readFileText(file))

function readEntries(file: string): readonly AcceptedEntry[] {
  if (isConflicted(file))
    throw new InputError(`${file} has a merge conflict; kubewire init --accept TARGET_BRANCH resolves it`)
  return existsSync(file) ? (readYamlFile(schema, file)?.accepted ?? []) : []
}

/**
 * Reads the old side's entries. An error is returned rather than thrown, so that a change that repairs the file can
 * pass.
 */
function entriesOrError(file: string): readonly AcceptedEntry[] | InputError {
  try {
    return readEntries(file)
  } catch (error) {
    if (error instanceof InputError) return error
    throw error
  }
}

const header = `# Changes of access that were made on purpose, recorded by kubewire init --accept. Review every added entry.
# An entry applies only in the pull request that adds it. Older entries accept nothing.
`

/** Overwrites the file with the entries, sorted. */
export function writeAcceptedFile(file: string, entries: readonly AcceptedEntry[]): void {
  writeEntryFile(file, { accepted: sortedEntries(entries, keyOfEntry) }, header)
}
