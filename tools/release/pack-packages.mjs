// Packs what is published, as it would be published. Needs the builds of `pnpm build`.

import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { pnpm, root } from '../setup/set-up.mjs'
import { withDependencyRanges } from './dependency-ranges.mjs'

/**
 * Packs every library, the daemons and the command line into a folder.
 *
 * @param {string} outDir - emptied first
 * @param {{ filters?: readonly string[], isForRegistry?: boolean }} [options] - `filters` selects fewer packages. With
 *   `isForRegistry`, the packages keep their dependencies on each other, which the registry resolves.
 * @returns {Promise<readonly string[]>} paths of the tarballs
 */
export async function packPackages(outDir, { filters = ['./packages/*', './apps/*'], isForRegistry = false } = {}) {
  rmSync(outDir, { recursive: true, force: true })
  mkdirSync(outDir, { recursive: true })
  const filtered = filters.flatMap((filter) => ['--filter', filter])
  const words = ['-r', ...filtered, 'pack', '--pack-destination', outDir]
  const { program, args } = pnpmCommand(words)
  const run = spawnSync(program, args, { cwd: root, encoding: 'utf8' })
  if (run.status !== 0) throw new Error(`pnpm pack ended with ${run.status}\n${run.stdout}${run.stderr}`)
  const tarballs = readdirSync(outDir)
    .filter((name) => name.endsWith('.tgz'))
    .sort()
    .map((name) => join(outDir, name))
  for (const path of tarballs) await repack(path, join(outDir, 'unpacked'), isForRegistry)
  return tarballs
}

/** Adds a library's module formats. A tarball that is installed from a file is also made independent of the registry. */
async function repack(tarball, scratch, isForRegistry) {
  mkdirSync(scratch)
  execFileSync('tar', ['-xzf', tarball, '-C', scratch])
  const unpacked = join(scratch, 'package')
  const [manifestFile, readmeFile] = ['package.json', 'README.md'].map((name) => join(unpacked, name))
  const packed = JSON.parse(readFileSync(manifestFile, 'utf8'))
  const library = join(root, 'packages', posix.basename(packed.name))
  // It needs esbuild, which a fresh clone does not have when this file is loaded.
  const { addLibraryFormats } = await import('./library-formats.mjs')
  const manifest = existsSync(library)
    ? await addLibraryFormats(library, unpacked, withDependencyRanges(packed))
    : packed
  const files = readdirSync(scratch, { recursive: true, encoding: 'utf8' })
    .filter((file) => statSync(join(scratch, file)).isFile())
    .sort()
  const finalManifest = isForRegistry ? manifest : unlinkedFromRegistry(manifest)
  writeFileSync(manifestFile, `${JSON.stringify(finalManifest, undefined, 2)}\n`)
  // npm's website resolves relative links against the `repository` field.
  if (!isForRegistry)
    writeFileSync(readmeFile, withoutOuterLinks(readFileSync(readmeFile, 'utf8'), manifest.name, files))
  execFileSync('tar', ['-czf', tarball, '-C', scratch, '-T', '-'], { input: files.join('\n') })
  rmSync(scratch, { recursive: true })
}

// Nobody owns the @kubewire names in a registry. An optional peer is the one kind of dependency that npm, pnpm and yarn
// all take from the project and never look up.
function unlinkedFromRegistry(given) {
  const manifest = structuredClone(given)
  const siblings = Object.entries(manifest.dependencies ?? {}).filter(([name]) => name.startsWith('@kubewire/'))
  for (const [name, range] of siblings) {
    delete manifest.dependencies[name]
    manifest.peerDependencies = { ...manifest.peerDependencies, [name]: range }
    manifest.peerDependenciesMeta = { ...manifest.peerDependenciesMeta, [name]: { optional: true } }
  }
  return manifest
}

/** A link to a file that is not in the tarball would be dead once installed, so it becomes that file's path. */
function withoutOuterLinks(readme, packageName, files) {
  const name = posix.basename(packageName)
  const directory = `${existsSync(join(root, 'apps', name)) ? 'apps' : 'packages'}/${name}`
  return readme.replaceAll(/!?\[([^\]]+)\]\((?![a-z]+:|#)([^)#\s]+)(#[^)\s]*)?\)/g, (link, text, path, anchor = '') => {
    if (files.includes(posix.join('package', path))) return link
    return `${text} (\`${posix.join(directory, path)}${anchor}\` in the repository)`
  })
}

/** Runs the pinned pnpm through npx, because only npm is certain to be installed. */
export function pnpmCommand(words) {
  return { program: 'npx', args: ['--yes', '--prefer-offline', pnpm, ...words] }
}
