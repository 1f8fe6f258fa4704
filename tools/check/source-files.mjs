// The files of a checkout that are committed or could be. It does not ask git, so it works in a source archive.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import ignore from 'ignore'

/**
 * @param {string} root
 * @returns {string[]} paths relative to `root`
 */
export function sourceFiles(root) {
  const rules = ignore()
    .add('.git')
    .add(readFileSync(join(root, '.gitignore'), 'utf8'))
  /** @type {(directory: string) => string[]} */
  const walk = (directory) =>
    readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
      const path = `${directory}${entry.name}`
      if (entry.isDirectory()) return rules.ignores(`${path}/`) ? [] : walk(`${path}/`)
      return entry.isFile() && !rules.ignores(path) ? [path] : []
    })
  return walk('').sort()
}
