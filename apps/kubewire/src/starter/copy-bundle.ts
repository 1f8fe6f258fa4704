// Collects the files of the running kubewire bundle (the built CLI, with its dependencies compiled in). `kubewire init
// --ci` copies them into the user's repository, so that the generated GitHub workflow can run that copy.

import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { UsageError } from '../exit-code.ts'
import { version } from '../version.ts'

/**
 * Returns the contents of the files to copy, by relative path: the bundle without its source maps, plus a generated
 * package.json, .gitignore and .gitattributes.
 *
 * @throws UsageError when kubewire runs from source
 */
export function readBundleFiles(): ReadonlyMap<string, Buffer> {
  const directory = findBundleDirectory()
  if (directory === undefined)
    throw new UsageError('only a bundled kubewire can copy itself; build it, or pass --install-from URL#COMMIT')
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => !name.endsWith('.map') && statSync(join(directory, name)).isFile())
    .map((name) => [name, withoutMapComment(name, readFileSync(join(directory, name)))] as const)
  const manifest = { private: true, type: 'module', version, license: 'Apache-2.0' }
  return new Map([
    ...files,
    // Node.js takes the module type from the nearest package.json, which could otherwise be that of a CommonJS project.
    ['package.json', Buffer.from(`${JSON.stringify(manifest, undefined, 2)}\n`)],
    // Override repository settings that ignore `*.js` or convert line endings.
    ['.gitignore', Buffer.from('!*\n')],
    ['.gitattributes', Buffer.from('* -text linguist-vendored\n')],
  ])
}

function findBundleDirectory(): string | undefined {
  const directory = dirname(realpathSync(process.argv[1] ?? '.'))
  // A bundle is recognized by its entry point and by the licence notices of its dependencies.
  return ['main.js', 'third-party.txt'].every((name) => existsSync(join(directory, name))) ? directory : undefined
}

/** Reports whether `directory` exists and differs from the running bundle. */
export function isOtherBuild(directory: string): boolean {
  return existsSync(directory) && findBundleDirectory() !== undefined && !isCopyOf(readBundleFiles(), directory)
}

function withoutMapComment(name: string, content: Buffer): Buffer {
  return name.endsWith('.js')
    ? Buffer.from(content.toString().replace(/^\/\/# sourceMappingURL=\S+\n?$/m, ''))
    : content
}

/** Reports whether `directory` contains all of `files` with identical content. */
export function isCopyOf(files: ReadonlyMap<string, Buffer>, directory: string): boolean {
  return [...files].every(([name, content]) => {
    const path = join(directory, name)
    return existsSync(path) && readFileSync(path).equals(content)
  })
}
