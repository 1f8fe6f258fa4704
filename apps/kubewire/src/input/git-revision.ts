// Opens one side of a diff, given as a path, `REVISION` or `REVISION:PATH`. A revision is checked out into a temporary
// directory, so the work tree is not touched.

import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import type { Input, Skipped } from '@kubewire/analysis'
import { isDirectory, isInstalled } from '@kubewire/manifests/internal'
import { InputError } from '../exit-code.ts'
import { checkOutTree, gitOutput, parseSubmodules, type Submodule } from './git.ts'

/** The old or the new side of a diff, as files on disk. */
export interface DiffSide {
  /** The path to read: the given path, or its location in the temporary checkout. */
  readonly path: string
  /** The corresponding path in the work tree. */
  readonly workTreePath: string
  /**
   * Maps a file of the work tree to this side's version of it, or to `undefined` if the revision lacks it. A file that
   * the revision lacks and git does not track is returned unchanged. A side given as a path returns every file
   * unchanged.
   */
  resolveFile(file: string): string | undefined
  /**
   * Calls `load`, replaces temporary paths in the result with `REVISION:PATH`, and records absent submodules as
   * skipped.
   */
  read(load: () => Input | Promise<Input>): Promise<Input>
  /** Replaces temporary paths in a message with `REVISION:PATH`. */
  toDisplayPaths(text: string): string
  /** The submodules whose files are not available on this machine. */
  readonly absentSubmodules: readonly Submodule[]
  /** Removes the temporary checkout, if there is one. */
  close(): void
}

/**
 * Opens a path, `REVISION` or `REVISION:PATH`. An existing path takes precedence over a revision of the same name. PATH
 * is relative to the current directory.
 *
 * @throws InputError when the revision is not found, cannot be unpacked or lacks the path
 */
export function openSide(argument: string): DiffSide {
  // An argument that starts with `-` is never passed to git, which would read it as an option.
  const isPath = argument.startsWith('-') || existsSync(argument)
  return isPath ? openPath(argument) : openRevision(argument)
}

/** Opens a side that is already on disk. A submodule is absent if its directory is missing or empty. */
function openPath(argument: string): DiffSide {
  const absentSubmodules = parseSubmodules(
    isDirectory(argument) ? gitOutput(['ls-files', '--stage', '-z'], argument) : '',
  )
    .map(({ path, commit }) => ({ path: join(argument, path), commit }))
    .filter(({ path }) => !isDirectory(path) || readdirSync(path).length === 0)
  return {
    path: argument,
    workTreePath: argument,
    absentSubmodules,
    resolveFile: (file) => file,
    read: async (load) => withAbsentSubmodules(await load(), argument, absentSubmodules),
    toDisplayPaths: (text) => text,
    close: () => {},
  }
}

/** Checks out `REVISION` or `REVISION:PATH` into a temporary directory. */
function openRevision(argument: string): DiffSide {
  const [, revision = '', path = ''] = /^([^:]*)(?::(.*))?$/s.exec(argument) ?? []
  const tree = gitOutput(['rev-parse', '--verify', '--quiet', `${revision}^{tree}`])
  if (tree === undefined) {
    const why = isInstalled('git') ? 'git has no such revision here (a shallow clone lacks most)' : 'git is not on PATH'
    throw new InputError(`expected a path or a git revision at ${argument}: it does not exist as a path, and ${why}`)
  }
  const scratch = mkdtempSync(join(tmpdir(), 'kubewire-'))
  const checkout = join(scratch, 'tree')
  const close = (): void => rmSync(scratch, { recursive: true, force: true })
  const toDisplayPaths = (text: string): string =>
    text.replaceAll(`${checkout}/`, `${revision}:`).replaceAll(checkout, revision)
  try {
    // Check out the whole tree, because a kustomization may refer to any part of it. The empty `.git` marks the
    // repository root, which Flux and Argo CD paths are relative to.
    mkdirSync(join(checkout, '.git'), { recursive: true })
    const repositoryRoot = gitOutput(['rev-parse', '--show-toplevel']) ?? '.'
    const { absentSubmodules, failure } = checkOutTree(repositoryRoot, tree, checkout, join(scratch, 'index'))
    if (failure !== undefined)
      throw new InputError(`git cannot unpack revision ${revision}: ${failure.replaceAll(`${checkout}/`, '')}`)
    const sidePath = join(checkout, gitOutput(['rev-parse', '--show-prefix']) ?? '', path)
    if (!existsSync(sidePath))
      throw new InputError(`${path || 'this directory'} does not exist in revision ${revision}`)
    const resolveFile = (file: string): string | undefined => {
      const name = relative(repositoryRoot, file)
      // A file outside the repository, or a URL, is the same for both sides.
      if (name.startsWith('../') || file.includes('://')) return file
      if (existsSync(join(checkout, name))) return join(checkout, name)
      const isUntracked = existsSync(file) && gitOutput(['ls-files', '--error-unmatch', '--', file]) === undefined
      return isUntracked ? file : undefined
    }
    return {
      path: sidePath,
      workTreePath: path || '.',
      absentSubmodules,
      resolveFile,
      toDisplayPaths,
      close,
      read: async (load) =>
        withDisplayPaths(withAbsentSubmodules(await load(), sidePath, absentSubmodules), toDisplayPaths),
    }
  } catch (error) {
    close()
    throw error
  }
}

/** Replaces the paths of the temporary checkout with `REVISION:PATH` in the parts of the input that users see. */
function withDisplayPaths(input: Input, toDisplayPaths: DiffSide['toDisplayPaths']): Input {
  const { directories } = input
  return {
    ...input,
    ...(directories && {
      directories: () => directories().map((entry) => ({ ...entry, directory: toDisplayPaths(`/${entry.directory}`) })),
    }),
    skipped: (input.skipped ?? []).map((entry) => ({
      ...entry,
      name: toDisplayPaths(entry.name),
      ...(entry.why ? { why: toDisplayPaths(entry.why) } : {}),
    })),
    // A path can appear in several fields of a problem, so replace it in the JSON text.
    problems: JSON.parse(toDisplayPaths(JSON.stringify(input.problems))) as Input['problems'],
  }
}

/**
 * Adds the absent submodules below `directory` to `input.skipped`, the list of what was not read. A submodule's commit
 * serves as the digest of its content.
 */
function withAbsentSubmodules(input: Input, directory: string, absentSubmodules: readonly Submodule[]): Input {
  const skipped = absentSubmodules.map(
    ({ path, commit }): Skipped => ({ name: path, id: relative(directory, path), reason: 'submodule', digest: commit }),
  )
  return { ...input, skipped: [...(input.skipped ?? []), ...skipped.filter(({ id }) => !id?.startsWith('..'))] }
}
