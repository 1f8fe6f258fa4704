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
 * Reads the file that `-conf` names, or standard input for `stdin`. An empty path means `./Corefile`, or the default
 * configuration if that file does not exist. A `CorefileText` is returned unchanged. Throws with CoreDNS's error
 * message if the file cannot be read.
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
    throw new Error(`loading Caddyfile via flag: ${message}`)
  }
}

/**
 * Resolves `{$VAR}` and `import` for the Corefile parser. `files.read` throws if a file or directory exists but cannot
 * be read.
 */
export const processEnvironment: CorefileSurroundings = {
  environment: (name) => process.env[name],
  files: {
    read(pattern, importingFile) {
      const path = isAbsolute(pattern) ? pattern : join(dirname(importingFile), pattern)
      return expandGlob(path).flatMap((file) => {
        try {
          return [{ file, text: readFileSync(file, 'utf8') }]
        } catch (cause) {
          const { code, isAbsent, message } = fileErrorOf(file, cause)
          // Skip a missing literal path, which the parser reports itself. Also skip directories that a glob matched,
          // such as `..data` in a ConfigMap volume.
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
 * Expands a glob that may have wildcards in any path segment. Wildcards match hidden files too, as in Go's
 * filepath.Match.
 */
function expandGlob(path: string): string[] {
  if (!/[*?]/.test(path)) return [path]
  return expandGlob(dirname(path)).flatMap((directory) => matchesIn(directory, basename(path)))
}

function matchesIn(directoryPath: string, pattern: string): string[] {
  const escaped = pattern
    .replaceAll(/[.+^${}()|[\]\\]/g, '\\$&')
    .replaceAll('*', '[^/]*')
    .replaceAll('?', '[^/]')
  const expression = new RegExp(`^${escaped}$`)
  return namesIn(directoryPath)
    .filter((name) => expression.test(name))
    .sort()
    .map((name) => join(directoryPath, name))
}

function namesIn(directoryPath: string): string[] {
  try {
    return readdirSync(directoryPath)
  } catch (cause) {
    const { isAbsent, message } = fileErrorOf(directoryPath, cause)
    if (isAbsent) return []
    throw new Error(`Could not import from ${directoryPath}: ${message}`)
  }
}
