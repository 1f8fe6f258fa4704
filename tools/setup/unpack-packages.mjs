// Unpacks Debian packages of any release and architecture, without installing them. Plain Node without dependencies.

import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Includes their dependencies, and runs none of their scripts.
 *
 * @param {string} directory
 * @param {{ release: string, packages: readonly string[], architecture?: string }} selection
 */
export function unpackPackages(directory, selection) {
  const state = join(directory, 'apt')
  for (const file of download(state, selection)) execFileSync('dpkg-deb', ['--extract', file, directory])
  rmSync(state, { recursive: true })
}

/** apt keeps its state in `state`, where no package counts as installed, so it also fetches the C library. */
function download(state, { release, packages, architecture }) {
  for (const path of ['lists/partial', 'archives/partial', 'parts']) mkdirSync(join(state, path), { recursive: true })
  const targets = execFileSync('apt-get', ['indextargets', '--no-release-info', '--format', '$(REPO_URI)'])
  const mirror = String(targets)
    .split('\n')
    .find((uri) => uri.endsWith('/debian/'))
  if (mirror === undefined) throw new Error('apt has no Debian mirror')
  const keyring = '/usr/share/keyrings/debian-archive-keyring.gpg'
  writeFileSync(join(state, 'sources.list'), `deb [signed-by=${keyring}] ${mirror} ${release} main\n`)
  writeFileSync(join(state, 'status'), '')
  const options = [
    `Dir::Etc::sourcelist=${state}/sources.list`,
    `Dir::Etc::sourceparts=${state}/parts`,
    `Dir::State::lists=${state}/lists`,
    `Dir::State::status=${state}/status`,
    `Dir::Cache=${state}`,
    ...(architecture === undefined ? [] : [`APT::Architecture=${architecture}`, `APT::Architectures=${architecture}`]),
    'Acquire::Languages=none',
    'Acquire::IndexTargets::deb::DEP-11::DefaultEnabled=false',
  ].flatMap((option) => ['-o', option])
  execFileSync('apt-get', ['-qq', ...options, 'update'], { stdio: 'pipe' })
  execFileSync('apt-get', ['-qq', ...options, '--download-only', '--no-install-recommends', 'install', ...packages], {
    stdio: 'pipe',
  })
  const archives = join(state, 'archives')
  return readdirSync(archives).flatMap((name) => (name.endsWith('.deb') ? join(archives, name) : []))
}
