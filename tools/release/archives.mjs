// The saved images of `--build-to` and `--from`. Plain Node without dependencies.

import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { capture } from './run.mjs'

/** @param {string} daemon @param {string} arch @param {string} directory */
export function archiveOf(daemon, arch, directory) {
  return join(directory, `${daemon}-${arch}.tar`)
}

/**
 * @param {string} daemon
 * @param {string} directory
 * @param {{ version: string, needed: readonly string[], allowed: readonly string[] }} wanted - the lists are architectures
 * @returns {string[]} one file for each architecture
 */
export function findArchives(daemon, directory, { version, needed, allowed }) {
  const saved = allowed.filter((arch) => existsSync(archiveOf(daemon, arch, directory)))
  const missing = needed.find((arch) => !saved.includes(arch))
  if (missing !== undefined)
    throw new Error(
      `${archiveOf(daemon, missing, directory)} is missing. If no node needs ${missing}, name only the others with --arch.`,
    )
  if (saved.length === 0) throw new Error(`${directory} has no ${daemon}-ARCH.tar`)
  return saved.map((arch) => {
    const file = archiveOf(daemon, arch, directory)
    const { architecture, config } = JSON.parse(capture('skopeo', ['inspect', '--config', `docker-archive:${file}`]))
    if (architecture !== arch) throw new Error(`${file} holds an image for ${architecture}`)
    const built = config?.Labels?.['kubewire.version'] ?? '0.3.0 or older'
    if (built !== version) throw new Error(`${file} holds version ${built}, but this checkout is ${version}`)
    return file
  })
}

/**
 * The archives in a directory that are not named for one of these daemons and architectures.
 *
 * @param {string} directory
 * @param {readonly string[]} daemons
 * @param {readonly string[]} architectures
 * @returns {string[]}
 */
export function otherArchives(directory, daemons, architectures) {
  const expected = daemons.flatMap((daemon) => architectures.map((arch) => archiveOf(daemon, arch, directory)))
  if (!existsSync(directory)) throw new Error(`the directory ${directory} does not exist`)
  const files = readdirSync(directory).map((name) => join(directory, name))
  return files.filter((file) => /\.tar(?:\.\w+)?$/.test(file) && !expected.includes(file))
}
