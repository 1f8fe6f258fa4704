// A scratch copy of the checkout in which the tests run, without installing anything.

import { cpSync, existsSync, symlinkSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'

/**
 * pnpm's links are relative, so in the copy they lead to the copied packages and to the shared store.
 *
 * @param {string} root
 * @param {readonly string[]} files
 * @param {string} target
 */
export function copyCheckout(root, files, target) {
  const modules = files
    .filter((file) => basename(file) === 'package.json' && file !== 'package.json')
    .map((file) => join(dirname(file), 'node_modules'))
    .filter((path) => existsSync(join(root, path)))
  for (const path of [...files, ...modules])
    cpSync(join(root, path), join(target, path), { recursive: true, verbatimSymlinks: true })
  for (const path of ['node_modules', 'test/originals/bin'])
    if (existsSync(join(root, path))) symlinkSync(join(root, path), join(target, path))
}
