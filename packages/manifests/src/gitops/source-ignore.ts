// Determines the files that Flux leaves out of a source, and that therefore do not exist for its releases.
// Source: `LoadIgnorePatterns` of fluxcd/pkg, and `reconcileArtifact` of source-controller's GitRepository.

import { existsSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import ignore from 'ignore'
import { isInside } from '../kustomizations.ts'
import { memoized, readFileText } from '../read-file.ts'
import type { Release } from './release.ts'

export const sourceIgnoreFileName = '.sourceignore'

/** One line of `.gitignore` syntax. */
interface Rule {
  readonly isNegated: boolean
  /** Whether the line matches a file or one of its directories. */
  readonly matches: (file: string) => boolean
}

/**
 * Returns a predicate for the absolute paths of ignored files. The `.sourceignore` of each directory applies, from the
 * root down, and then `spec.ignore`. The last matching line decides. Unlike in git, it can include a file whose
 * directory is ignored.
 */
export function buildSourceIgnoreFilter(
  root: string,
  { sourceIgnore }: Pick<Release, 'sourceIgnore'>,
): (file: string) => boolean {
  if (sourceIgnore === undefined) return () => false
  const rulesIn: (directory: string) => readonly Rule[] = memoized((directory) => {
    const file = join(directory, sourceIgnoreFileName)
    const own = existsSync(file) ? parseRules(readFileText(file), directory) : []
    return directory === root ? own : [...rulesIn(dirname(directory)), ...own]
  })
  const specRules = parseRules(sourceIgnore, root)
  return (file) => {
    if (file === root || !isInside(file, root)) return false
    const rule = [...rulesIn(dirname(file)), ...specRules].findLast(({ matches }) => matches(file))
    return rule !== undefined && !rule.isNegated
  }
}

function parseRules(text: string, directory: string): readonly Rule[] {
  return text
    .split(/\r?\n/)
    .filter((line) => line.trim() !== '' && !line.startsWith('#'))
    .map((line) => {
      const pattern = ignore({ ignorecase: false }).add(line.replace(/^!/, ''))
      return { isNegated: line.startsWith('!'), matches: (file) => pattern.ignores(relative(directory, file)) }
    })
}
