// Opens one side of a diff, given as a path, `REVISION` or `REVISION:PATH`. A revision is checked out into a temporary
// directory, so the work tree is not touched.

import { type SpawnSyncReturns, spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative, resolve } from 'node:path'
import type { Input, Skipped } from '@kubewire/analysis'
import { isDirectory, isInstalled } from '@kubewire/manifests/internal'
import { InputError } from '../exit-code.ts'

interface Submodule {
  readonly path: string
  readonly commit: string
}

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

/**
 * Returns the two revisions that a pull request of the work tree would compare: the merge base with `target`, and a
 * tree object of the current files that git does not ignore. Neither the index nor a ref is changed.
 *
 * @throws InputError when there is no merge base, or git cannot write the tree
 */
export function writePullRequestRevisions(target: string): readonly [string, string] {
  const base = target.startsWith('-') ? undefined : gitOutput(['merge-base', target, 'HEAD'])
  if (base === undefined)
    throw new InputError(`expected a directory, or a git revision that shares history with HEAD, at ${target}`)
  const scratch = mkdtempSync(join(tmpdir(), 'kubewire-'))
  try {
    const env = { GIT_INDEX_FILE: join(scratch, 'index') }
    const index = resolve(gitOutput(['rev-parse', '--git-path', 'index']) ?? '')
    // The copy must keep the index's modification time. git rereads any file that is not older than the index, so a
    // copy with a later time could make it miss an edit.
    if (existsSync(index)) cpSync(index, env.GIT_INDEX_FILE, { preserveTimestamps: true })
    const added = runGit(['-c', 'core.splitIndex=false', 'add', '--all'], undefined, env)
    const { status, stdout, stderr } = added.status === 0 ? runGit(['write-tree'], undefined, env) : added
    if (status !== 0) throw new InputError(`git cannot read the work tree: ${stderr.trim().split('\n')[0]}`)
    return [base, stdout.trim()]
  } finally {
    rmSync(scratch, { recursive: true, force: true })
  }
}

/** Replaces the paths of the temporary checkout with `REVISION:PATH` in the parts of the input that users see. */
function withDisplayPaths(input: Input, displayPaths: DiffSide['toDisplayPaths']): Input {
  const { directories } = input
  return {
    ...input,
    ...(directories && {
      directories: () => directories().map((entry) => ({ ...entry, directory: displayPaths(`/${entry.directory}`) })),
    }),
    skipped: (input.skipped ?? []).map((entry) => ({
      ...entry,
      name: displayPaths(entry.name),
      ...(entry.why ? { why: displayPaths(entry.why) } : {}),
    })),
    // A path can appear in several fields of a problem, so replace it in the JSON text.
    problems: JSON.parse(displayPaths(JSON.stringify(input.problems))) as Input['problems'],
  }
}

function runGit(args: readonly string[], cwd?: string, env: object = {}): SpawnSyncReturns<string> {
  const options = {
    encoding: 'utf8',
    timeout: 300_000,
    maxBuffer: 2 ** 30,
    cwd,
    env: { ...process.env, ...env },
  } as const
  return spawnSync('git', args, options)
}

/** Runs git and returns its output, or `undefined` if it fails. */
function gitOutput(args: readonly string[], cwd?: string): string | undefined {
  const { status, stdout } = runGit(args, cwd)
  return status === 0 ? stdout.trim() : undefined
}

/** Parses the submodules (mode 160000) from the output of `git ls-files --stage -z`. */
function parseSubmodules(listing = ''): readonly Submodule[] {
  return listing.split('\0').flatMap((line) => {
    const [, commit, path = ''] = /^160000 (\w+) \d\t(.*)$/s.exec(line) ?? []
    return commit === undefined ? [] : { path, commit }
  })
}

interface CheckoutResult {
  /** The submodules that are not initialized, or whose commits could not be checked out. */
  readonly absentSubmodules: readonly Submodule[]
  /** git's message, if the checkout failed. */
  readonly failure?: string
}

/**
 * Checks out a commit or tree, with its submodules, into `target`. It uses the temporary index `indexFile`, and leaves
 * Git LFS files as pointers. `git archive` is not used because it would omit files marked `export-ignore`.
 */
function checkOutTree(repository: string, commit: string, target: string, indexFile: string): CheckoutResult {
  const run = (args: readonly string[]): SpawnSyncReturns<string> =>
    runGit(['-c', 'core.sparseCheckout=false', '-c', 'core.splitIndex=false', ...args], repository, {
      GIT_INDEX_FILE: indexFile,
      GIT_LFS_SKIP_SMUDGE: '1',
    })
  for (const args of [
    ['read-tree', '--no-recurse-submodules', commit],
    ['checkout-index', '--all', `--prefix=${target}/`],
  ]) {
    const { status, stderr, error } = run(args)
    if (status !== 0) return { absentSubmodules: [], failure: error?.message ?? stderr.trim().split('\n')[0] ?? '' }
  }
  const absentSubmodules: Submodule[] = []
  for (const submodule of parseSubmodules(run(['ls-files', '--stage', '-z']).stdout)) {
    const submoduleRepository = join(repository, submodule.path)
    const submoduleTarget = join(target, submodule.path)
    const isInitialized = existsSync(join(submoduleRepository, '.git'))
    const nested = isInitialized
      ? checkOutTree(submoduleRepository, submodule.commit, submoduleTarget, indexFile)
      : undefined
    if (nested === undefined || nested.failure !== undefined)
      absentSubmodules.push({ ...submodule, path: submoduleTarget })
    else absentSubmodules.push(...nested.absentSubmodules)
  }
  return { absentSubmodules }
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
