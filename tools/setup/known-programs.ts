// Vitest's global set-up: the PATH of the tests. With `--require-programs`, it has only the programs that the set-up
// installs and those of a minimal Debian, so that a test that uses any other fails in CI, not only on a fresh machine.

import { spawnSync } from 'node:child_process'
import { chmodSync, existsSync, mkdtempSync, readdirSync, realpathSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, delimiter, dirname, join } from 'node:path'
import { findKubeTools } from './kube-tools.mjs'
import { withSbin } from './system-packages.mjs'

const basePackages =
  'bash coreutils dash debianutils diffutils dpkg findutils grep gzip hostname libc-bin mawk mount ncurses-bin sed tar util-linux'.split(
    ' ',
  )
/** Node's own programs, and names that Debian's alternatives may give to another package. */
const byName = ['node', 'npm', 'npx', 'awk']

/** Returns the teardown. */
export default function setPath(): () => void {
  const directory = mkdtempSync(join(tmpdir(), 'known-programs-'))
  // Some tests drop root.
  chmodSync(directory, 0o755)
  const searched = withSbin().split(delimiter)
  const known = packagedFiles()
  // A version manager's wrapper must stay where it is.
  const added =
    known === undefined
      ? findKubeTools().filter((path) => !searched.includes(dirname(path)))
      : [...findKubeTools(), ...knownPrograms(searched, known)]
  for (const path of [process.execPath, ...added]) {
    const link = join(directory, basename(path))
    if (!existsSync(link)) symlinkSync(realpathSync(path), link)
  }
  process.env['PATH'] = [directory, ...(known === undefined ? searched : [])].join(delimiter)
  return () => rmSync(directory, { recursive: true })
}

function knownPrograms(directories: readonly string[], known: ReadonlySet<string>): readonly string[] {
  return directories
    .filter(existsSync)
    .flatMap((from) => readdirSync(from).map((name) => join(from, name)))
    .filter(existsSync)
    .filter((path) => byName.includes(basename(path)) || known.has(realpathSync(path)))
}

/** `undefined` without `--require-programs`, and where there is no dpkg. */
function packagedFiles(): ReadonlySet<string> | undefined {
  const ofThisRun = process.env['KUBEWIRE_PACKAGES']?.split(' ').filter(Boolean)
  if (ofThisRun === undefined) return undefined
  const names = [...basePackages, ...ofThisRun]
  const listing = spawnSync('dpkg-query', ['--listfiles', ...names], { encoding: 'utf8', maxBuffer: 1e8 })
  if (listing.error !== undefined) return undefined
  return new Set(
    listing.stdout
      .split('\n')
      .filter((path) => path.includes('bin/') && existsSync(path))
      .map((path) => realpathSync(path)),
  )
}
