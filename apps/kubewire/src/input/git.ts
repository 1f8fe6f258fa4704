// Runs git without touching the user's work tree, index or refs.

import { type SpawnSyncReturns, spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { InputError } from '../exit-code.ts'

export interface Submodule {
  readonly path: string
  readonly commit: string
}

/**
 * Returns the two revisions that a pull request of the work tree would compare: the merge base with `target`, and a
 * tree object of the current files that git does not ignore. Neither the index nor a ref is changed.
 *
 * @throws InputError when there is no merge base, or git cannot write the tree
 */
export function writePullRequestRevisions(target: string): readonly [string, string] {
  // During a merge, the work tree already has the changes of MERGE_HEAD. Given several commits after the first, git
  // finds the base of their merge.
  const mergeHead = gitOutput(['rev-parse', '--verify', '--quiet', 'MERGE_HEAD'])
  const heads = mergeHead === undefined ? ['HEAD'] : ['HEAD', mergeHead]
  const base = target.startsWith('-') ? undefined : gitOutput(['merge-base', target, ...heads])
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
export function gitOutput(args: readonly string[], cwd?: string): string | undefined {
  const { status, stdout } = runGit(args, cwd)
  return status === 0 ? stdout.trim() : undefined
}

/** Parses the submodules (mode 160000) from the output of `git ls-files --stage -z`. */
export function parseSubmodules(listing = ''): readonly Submodule[] {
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
export function checkOutTree(repository: string, commit: string, target: string, indexFile: string): CheckoutResult {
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
