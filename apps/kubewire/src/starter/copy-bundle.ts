// The files of the running command line, for a copy that a repository commits.

import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { UsageError } from '../exit-code.ts'
import { version } from '../version.ts'

/**
 * By their paths in the copy, without source maps.
 *
 * @throws UsageError when the command line runs from source
 */
export function bundleFiles(): ReadonlyMap<string, Buffer> {
  const directory = dirname(realpathSync(process.argv[1] ?? '.'))
  if (!['main.js', 'third-party.txt'].every((name) => existsSync(join(directory, name))))
    throw new UsageError('only a bundled kubewire can copy itself; build it, or pass --install-from URL#COMMIT')
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => !name.endsWith('.map') && statSync(join(directory, name)).isFile())
    .map((name) => [name, withoutMapComment(name, readFileSync(join(directory, name)))] as const)
  const manifest = { private: true, type: 'module', version, license: 'Apache-2.0' }
  return new Map([
    ...files,
    // Node reads the nearest package.json, which may be that of a CommonJS project.
    ['package.json', Buffer.from(`${JSON.stringify(manifest, undefined, 2)}\n`)],
    // Many repositories ignore `*.js`, or convert line endings.
    ['.gitignore', Buffer.from('!*\n')],
    ['.gitattributes', Buffer.from('* -text linguist-vendored\n')],
  ])
}

function withoutMapComment(name: string, content: Buffer): Buffer {
  return name.endsWith('.js')
    ? Buffer.from(content.toString().replace(/^\/\/# sourceMappingURL=\S+\n?$/m, ''))
    : content
}

/** Whether a directory has these files with this content. */
export function isCopyOf(files: ReadonlyMap<string, Buffer>, directory: string): boolean {
  return [...files].every(([name, content]) => {
    const path = join(directory, name)
    return existsSync(path) && readFileSync(path).equals(content)
  })
}
