// Vitest's global set-up: replaces PATH with a directory that holds only the programs that the set-up installs, and
// those of a minimal Debian. A test that uses any other program then fails on every machine, not only on a fresh one.

import { spawnSync } from 'node:child_process'
import { chmodSync, existsSync, mkdtempSync, readdirSync, realpathSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, delimiter, join } from 'node:path'
import { findKubeTools } from './kube-tools.mjs'
import { systemPackages, testPackages, withSbin } from './system-packages.mjs'

const basePackages =
  'bash coreutils dash debianutils diffutils dpkg findutils grep gzip hostname libc-bin mawk mount ncurses-bin sed tar util-linux'.split(
    ' ',
  )
/** Node's own programs, and names that Debian's alternatives may give to another package. */
const byName = ['node', 'npm', 'npx', 'awk']

/** Returns the teardown. */
export default function restrictPath(): () => void {
  const directory = mkdtempSync(join(tmpdir(), 'known-programs-'))
  // Some tests drop root.
  chmodSync(directory, 0o755)
  const known = packagedFiles()
  const programs = withSbin()
    .split(delimiter)
    .filter(existsSync)
    .flatMap((from) => readdirSync(from).map((name) => join(from, name)))
    .filter(existsSync)
  const allowed = programs.filter(
    (path) => known === undefined || byName.includes(basename(path)) || known.has(realpathSync(path)),
  )
  for (const path of [process.execPath, ...findKubeTools(), ...allowed]) {
    const link = join(directory, basename(path))
    if (!existsSync(link)) symlinkSync(realpathSync(path), link)
  }
  process.env['PATH'] = directory
  return () => rmSync(directory, { recursive: true })
}

/** `undefined` where this is not Debian. */
function packagedFiles(): ReadonlySet<string> | undefined {
  const ofThisRun = process.env['KUBEWIRE_PACKAGES']?.split(' ').filter(Boolean)
  const names = [...basePackages, ...(ofThisRun ?? [...systemPackages.keys(), ...testPackages.keys()])]
  const listing = spawnSync('dpkg-query', ['--listfiles', ...names], { encoding: 'utf8', maxBuffer: 1e8 })
  if (listing.error !== undefined) return undefined
  return new Set(
    listing.stdout
      .split('\n')
      .filter((path) => path.includes('bin/') && existsSync(path))
      .map((path) => realpathSync(path)),
  )
}
