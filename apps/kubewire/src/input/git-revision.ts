// `REVISION` or `REVISION:PATH` in place of a path: a temporary copy of that commit. The work tree is not touched.

import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Input } from '@kubewire/analysis'
import { InputError } from '../exit-code.ts'

function git(args: readonly string[], cwd?: string): string | undefined {
  const { status, stdout } = spawnSync('git', args, { encoding: 'utf8', timeout: 300_000, cwd })
  return status === 0 ? stdout.trim() : undefined
}

/**
 * Reads a path, or that path of a revision. PATH counts from the current directory.
 *
 * @throws InputError when the revision cannot be unpacked or lacks the path
 */
export async function readPathOrRevision(word: string, read: (path: string) => Promise<Input>): Promise<Input> {
  if (word.startsWith('-') || existsSync(word)) return read(word)
  const [, revision = '', path = ''] = /^([^:]*)(?::(.*))?$/s.exec(word) ?? []
  const commit = git(['rev-parse', '--verify', '--quiet', `${revision}^{commit}`])
  if (commit === undefined) return read(word)
  const scratch = mkdtempSync(join(tmpdir(), 'kubewire-'))
  const [archive, root] = [join(scratch, 'commit.tar'), join(scratch, 'tree')]
  try {
    // The whole tree: a kustomization may refer to any of it. `.git` marks its root for Flux and Argo CD paths.
    mkdirSync(join(root, '.git'), { recursive: true })
    const isArchived =
      git(['archive', `--output=${archive}`, commit], git(['rev-parse', '--show-toplevel'])) !== undefined
    if (!isArchived || spawnSync('tar', ['-xf', archive, '-C', root]).status !== 0)
      throw new InputError(`cannot unpack revision ${revision} with git archive and tar`)
    const inside = join(root, git(['rev-parse', '--show-prefix']) ?? '', path)
    if (!existsSync(inside)) throw new InputError(`${path || 'this directory'} does not exist in revision ${revision}`)
    const input = await read(inside)
    const shown = (text: string): string => text.replaceAll(`${root}/`, `${revision}:`)
    return {
      ...input,
      skipped: (input.skipped ?? []).map((one) => ({
        ...one,
        name: shown(one.name),
        ...(one.why ? { why: shown(one.why) } : {}),
      })),
      problems: JSON.parse(shown(JSON.stringify(input.problems))) as Input['problems'],
    }
  } finally {
    rmSync(scratch, { recursive: true, force: true })
  }
}
