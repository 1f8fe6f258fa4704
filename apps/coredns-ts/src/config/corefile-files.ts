// The Corefile and what it imports, from disk or standard input.

import { readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, isAbsolute, join } from 'node:path'
import type { CorefileSurroundings } from '@kubewire/dns-core/corefile'
import { fileErrorOf } from './file-error.ts'

/** What CoreDNS serves when there is no Corefile at all. */
const defaultCorefile = '.:53 {\n    whoami\n    log\n}\n'

/** A Corefile with its name in messages. */
export interface CorefileText {
  readonly text: string
  readonly fileName: string
}

/** Reads the file of `-conf`; empty means `Corefile` if it is there. Throws with the original's words. */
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

/** Environment and imported files of this process. Reading throws if a file or directory is there and cannot be read. */
export const processSurroundings: CorefileSurroundings = {
  environment: (name) => process.env[name],
  files: {
    read(pattern, importingFile) {
      const path = isAbsolute(pattern) ? pattern : join(dirname(importingFile), pattern)
      return expandGlob(path).flatMap((file) => {
        try {
          return [{ file, text: readFileSync(file, 'utf8') }]
        } catch (cause) {
          const { code, isAbsent, message } = fileErrorOf(file, cause)
          // The parser reports a named file that is missing. A pattern also matches directories, such as a volume's `..data`.
          if (file === path ? isAbsent : code === 'EISDIR') return []
          throw new Error(`${importingFile} - Error during parsing: Could not import ${file}: ${message}`)
        }
      })
    },
  },
}

/** Files of a glob with wildcards in any part; they match hidden files too (Go filepath.Match). */
function expandGlob(path: string): string[] {
  if (!/[*?]/.test(path)) return [path]
  return expandGlob(dirname(path)).flatMap((directory) => matchesIn(directory, basename(path)))
}

function matchesIn(folder: string, pattern: string): string[] {
  const escaped = pattern
    .replaceAll(/[.+^${}()|[\]\\]/g, '\\$&')
    .replaceAll('*', '[^/]*')
    .replaceAll('?', '[^/]')
  const expression = new RegExp(`^${escaped}$`)
  return namesIn(folder)
    .filter((name) => expression.test(name))
    .sort()
    .map((name) => join(folder, name))
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder)
  } catch (cause) {
    const { isAbsent, message } = fileErrorOf(folder, cause)
    if (isAbsent) return []
    throw new Error(`Could not import from ${folder}: ${message}`)
  }
}
