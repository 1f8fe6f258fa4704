// Which tarballs a project needs for some of the packages. Plain Node without dependencies.

import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { root } from '../setup/set-up.mjs'

/**
 * @param {readonly string[]} names - such as `dns-core` or `@kubewire/dns-core`; none for all
 * @returns {string[]} their directories, and those of the packages that they depend on
 */
export function neededPackages(names) {
  const all = ['packages', 'apps'].flatMap((parent) =>
    readdirSync(join(root, parent)).map((name) => `${parent}/${name}`),
  )
  if (names.length === 0) return all
  /** @type {(name: string) => string[]} */
  const withDependencies = (name) => {
    const directory = all.find((path) => basename(path) === basename(name))
    if (directory === undefined)
      throw new Error(`no package ${name}; there are ${all.map((path) => basename(path)).join(', ')}`)
    const { dependencies = {} } = JSON.parse(readFileSync(join(root, directory, 'package.json'), 'utf8'))
    return [
      directory,
      ...Object.keys(dependencies)
        .filter((one) => one.startsWith('@kubewire/'))
        .flatMap(withDependencies),
    ]
  }
  return [...new Set(names.flatMap(withDependencies))]
}
