// Reads the Corefile from disk or standard input, and gives the Corefile parser access to imported files and
// environment variables. Used at startup, on every reload and by the `reload` plugin's polling.

import { readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, isAbsolute, join } from 'node:path'
import type { CorefileSurroundings } from '@kubewire/dns-core/corefile'
import { fileErrorOf } from './file-error.ts'

/** The configuration that CoreDNS serves when there is no Corefile. */
const defaultCorefile = '.:53 {\n    whoami\n    log\n}\n'

/** The text of a Corefile, with the file name to show in error messages. */
export interface CorefileText {
  readonly text: string
  readonly fileName: string
}

/**
 * Returns the Corefile for `path`, the value of the `-conf` flag. `stdin` reads standard input. An empty path reads
 * `./Corefile`, or, if that file does not exist, gives the default configuration on `defaultPort`. A caller that
 * already has the text passes a `CorefileText`, which is returned unchanged. Throws if the file cannot be read.
 */
export function readCorefile(path: string | CorefileText, defaultPort: number): CorefileText {
  if (typeof path !== 'string') return path
  if (path === 'stdin') return { text: readFileSync(0, 'utf8'), fileName: 'stdin' }
  const fileName = path === '' ? 'Corefile' : path
  try {
    return { text: readFileSync(fileName, 'utf8'), fileName }
  } catch (cause) {
    const { code, message } = fileErrorOf(fileName, cause)
    if (path === '' && code === 'ENOENT') return { text: defaultCorefile.replace('53', String(defaultPort)), fileName }
    // This is CoreDNS's message. It says "Caddyfile" because CoreDNS is built on the Caddy server.
    throw new Error(`loading Caddyfile via flag: ${message}`)
  }
}

/**
 * Resolves `{$VAR}` and `import` for the Corefile parser. `files.read` returns the files that an `import` pattern
 * matches. It throws on a read error such as EACCES.
 */
export const processEnvAndFiles: CorefileSurroundings = {
  environment: (name) => process.env[name],
  files: {
    read(pattern, importingFile) {
      const path = isAbsolute(pattern) ? pattern : join(dirname(importingFile), pattern)
      return expandGlob(path).flatMap((file) => {
        try {
          return [{ file, text: readFileSync(file, 'utf8') }]
        } catch (cause) {
          const { code, isAbsent, message } = fileErrorOf(file, cause)
          // If a path without wildcards is missing or is a directory (`isAbsent`), return no file, which the parser
          // reports itself. Of a glob's matches, skip only directories, such as `..data` in a ConfigMap volume.
          const isLiteralPath = file === path
          const isSkipped = isLiteralPath ? isAbsent : code === 'EISDIR'
          if (isSkipped) return []
          throw new Error(`${importingFile} - Error during parsing: Could not import ${file}: ${message}`)
        }
      })
    },
  },
}

/**
 * Expands `*` and `?` in any segment of a path. They match hidden files too, as in Go's filepath.Match, which CoreDNS
 * uses. The Corefile parser rejects character classes such as `[a-z]`.
 */
function expandGlob(path: string): string[] {
  if (!/[*?]/.test(path)) return [path]
  return expandGlob(dirname(path)).flatMap((directory) => listMatchingPaths(directory, basename(path)))
}

function listMatchingPaths(directoryPath: string, pattern: string): string[] {
  const escaped = pattern
    .replaceAll(/[.+^${}()|[\]\\]/g, '\\$&')
    .replaceAll('*', '[^/]*')
    .replaceAll('?', '[^/]')
  const expression = new RegExp(`^${escaped}$`)
  return listDirectoryNames(directoryPath)
    .filter((name) => expression.test(name))
    .sort()
    .map((name) => join(directoryPath, name))
}

function listDirectoryNames(directoryPath: string): string[] {
  try {
    return readdirSync(directoryPath)
  } catch (cause) {
    const { isAbsent, message } = fileErrorOf(directoryPath, cause)
    if (isAbsent) return []
    throw new Error(`Could not import from ${directoryPath}: ${message}`)
  }
}
