// The file of accepted changes. It only grows: an entry counts in the one comparison whose new side has it more often
// than its old side.

import { existsSync } from 'node:fs'
import { dirname, isAbsolute, join, normalize } from 'node:path'
import { diffSections, isDirectory, mapping, readYamlFile, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { InputError, UsageError } from '../exit-code.ts'
import { matchEntries, sortedEntries, writeEntryFile } from './entry-files.ts'
import type { Side } from './git-revision.ts'

/** Its name in the generated workflow. */
export const defaultAcceptedFile = 'kubewire-accepted.yaml'

const entry = mapping(
  { section: v.picklist(diffSections), change: v.string(), digest: v.string() },
  { environment: v.string() },
)
const schema = mapping({ accepted: sequenceOf(entry) }, {})

/** One finding of `diff`. */
export type AcceptedEntry = v.InferOutput<typeof entry>

/** The file as the two sides of a comparison have it. */
export interface AcceptedFile {
  /** From the directory of each side. */
  readonly name: string
  /** `.gitignore` patterns that keep it from being read as a manifest. */
  readonly patterns: readonly string[]
  /** The entries of the old side, or why they cannot be read. */
  readonly old: readonly AcceptedEntry[] | InputError
  /** The entries that only the new side has. Empty if those of the old side cannot be read. */
  readonly added: readonly AcceptedEntry[]
  /** What each side puts before the names of its files in messages. */
  readonly prefixes: readonly string[]
}

/** The description is part of the key, so that an entry cannot say one thing to a reviewer and accept another. */
export const keyOfEntry = ({ environment, section, change, digest }: AcceptedEntry): string =>
  JSON.stringify([environment, section, change, digest])

/**
 * `undefined` without a name or without two sides. A side that lacks the file has no entries.
 *
 * @throws InputError when the file of the new side is invalid
 */
export function acceptedFileOf(sides: readonly Side[], written: string | undefined): AcceptedFile | undefined {
  const [before, after] = sides.map(({ path }) => (isDirectory(path) ? path : dirname(path)))
  if (written === undefined || before === undefined || after === undefined) return undefined
  // Both sides would read the same file.
  if (isAbsolute(written)) throw new UsageError('expected --accepted with a path relative to OLD and NEW')
  const name = normalize(written)
  const now = readEntries(join(after, name))
  const old = entriesOrError(join(before, name))
  const kept = old instanceof InputError ? new Set(now) : matchEntries(now, keyOfEntry, old.map(keyOfEntry))
  return {
    name,
    patterns: name.startsWith('..') ? [] : [`/${name.replaceAll(/[*?[\]\\]/g, '\\$&')}`],
    old: old instanceof InputError ? new InputError(sides[0]?.shown(old.message) ?? '') : old,
    added: now.filter((one) => !kept.has(one)),
    prefixes: [before, after].map((path, at) => sides[at]?.shown(join(path, '/')) ?? '').filter((one) => one !== './'),
  }
}

function readEntries(file: string): readonly AcceptedEntry[] {
  return existsSync(file) ? readYamlFile(schema, file).accepted : []
}

/** A change that repairs the file must be able to pass. */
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

/** Replaces the file. */
export function writeAcceptedFile(file: string, entries: readonly AcceptedEntry[]): void {
  writeEntryFile(file, { accepted: sortedEntries(entries, keyOfEntry) }, header)
}
