// Installs today's tarballs into a project outside the checkout.

import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { pnpmCommand } from '../../tools/release/pack-packages.mjs'
import { sharedTarballs } from '../../tools/release/shared-tarballs.mjs'

interface Ran {
  readonly status: number | null
  readonly text: string
}

/** Runs a program to its end. */
export function run(program: string, args: readonly string[], cwd: string): Ran {
  const { status, stdout, stderr, error } = spawnSync(program, args, { cwd, encoding: 'utf8', timeout: 300_000 })
  return { status, text: `${stdout ?? ''}${stderr ?? ''}${error?.message ?? ''}` }
}

let packed: readonly string[] | undefined

/** `@kubewire/kube-model` → the path of its tarball. */
export function tarballs(): Readonly<Record<string, string>> {
  packed ??= sharedTarballs()
  return Object.fromEntries(
    packed.map((path) => [
      basename(path)
        .replace(/-\d+\.\d+\.\d+\.tgz$/, '')
        .replace(/^kubewire-/, '@kubewire/'),
      path,
    ]),
  )
}

/** Installs; what npm's registry had to say when it cannot. */
export function installTarballs(
  dir: string,
  isWanted: (name: string) => boolean,
  others: Readonly<Record<string, string>>,
): string | undefined {
  const wanted = Object.entries(tarballs()).filter(([name]) => isWanted(name))
  const own = Object.fromEntries(wanted.map(([name, path]) => [name, `file:${path}`]))
  const manifest = {
    name: 'consumer',
    private: true,
    type: 'module',
    dependencies: { ...own, ...others },
  }
  writeFileSync(join(dir, 'package.json'), JSON.stringify(manifest))
  const { program, args } = pnpmCommand(['install', '--prefer-offline', '--ignore-scripts', '--ignore-workspace'])
  const { status, text } = run(program, args, dir)
  if (status === 0) return undefined
  if (/ENOTFOUND|ECONNREFUSED|ETIMEDOUT|ERR_PNPM_(?:META_)?FETCH_FAIL|EAI_AGAIN|ERR_SOCKET/.test(text)) return text
  throw new Error(text)
}
