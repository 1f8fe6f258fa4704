// Installs today's tarballs into a project outside the checkout.

import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { neededPackages } from '../../tools/release/needed-packages.mjs'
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

/** `file:` dependencies on the tarballs of these packages, and of those that they need. */
export function dependenciesOn(...names: readonly string[]): Readonly<Record<string, string>> {
  const needed = neededPackages(names).map((directory) => basename(directory))
  const wanted = Object.entries(tarballs()).filter(([name]) => needed.includes(basename(name)))
  return Object.fromEntries(wanted.map(([name, path]) => [name, `file:${path}`]))
}

/** Writes files, and objects as JSON. */
export function writeFiles(dir: string, files: Readonly<Record<string, string | object>>): void {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, name)), { recursive: true })
    writeFileSync(join(dir, name), typeof content === 'string' ? content : JSON.stringify(content))
  }
}

/** The flag that gives pnpm the flat node_modules of npm, in which TypeScript finds the `@types` of every dependency. */
export const npmLayout = '--config.node-linker=hoisted'

/** Installs with pnpm, which links files from its store and so takes a fraction of npm's time. */
function install(dir: string, ...flags: readonly string[]): Ran {
  const { program, args } = pnpmCommand([
    'install',
    '--prefer-offline',
    '--ignore-scripts',
    '--no-frozen-lockfile',
    ...flags,
  ])
  return run(program, args, dir)
}

/** @throws Error with the output of pnpm when it fails */
export function mustInstall(dir: string, ...flags: readonly string[]): void {
  const { status, text } = install(dir, ...flags)
  if (status !== 0) throw new Error(text)
}

/** Installs; returns the package manager's output when the registry does not answer. */
export function installTarballs(
  dir: string,
  isWanted: (name: string) => boolean,
  others: Readonly<Record<string, string>>,
): string | undefined {
  const own = Object.entries(dependenciesOn()).filter(([name]) => isWanted(name))
  const dependencies = { ...Object.fromEntries(own), ...others }
  writeFiles(dir, { 'package.json': { name: 'consumer', private: true, type: 'module', dependencies } })
  const { status, text } = install(dir, '--ignore-workspace')
  if (status === 0) return undefined
  if (/ENOTFOUND|ECONNREFUSED|ETIMEDOUT|ERR_PNPM_(?:META_)?FETCH_FAIL|EAI_AGAIN|ERR_SOCKET/.test(text)) return text
  throw new Error(text)
}
