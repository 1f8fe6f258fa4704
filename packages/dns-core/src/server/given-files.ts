// An in-memory file system, so that a Corefile can be run without a disk. Users of the library pass the zone files,
// hosts files and imported files that it needs as the `files` option of `createResolver` or `queryDns`.

import type { Ports } from '../chain/ports.ts'
import type { ImportFiles } from '../corefile/expand-imports.ts'

/** The file access that plugins and the Corefile parser need. */
export interface GivenFiles extends Pick<Ports, 'readFile' | 'fileStamp' | 'listDirectory'> {
  /** Finds the files of the Corefile's `import` directives. A relative pattern is relative to the importing file. */
  readonly imports: ImportFiles
  /** The paths, globs and directories that were requested but matched no file. */
  readonly missing: ReadonlySet<string>
}

/** Creates the file system from file contents by path. Relative paths are relative to the Corefile's directory. */
export function givenFiles(files: { readonly [path: string]: string }): GivenFiles {
  const texts = new Map(Object.entries(files).map(([path, text]) => [cleanPath(path), text]))
  const missing = new Set<string>()
  const matching = (requested: string, isMatch: (path: string) => boolean): readonly string[] => {
    const found = [...texts.keys()].filter(isMatch).sort()
    if (found.length === 0) missing.add(requested)
    return found
  }
  const readFile = (path: string): string | undefined => {
    const text = texts.get(cleanPath(path))
    if (text === undefined) missing.add(path)
    return text
  }
  return {
    missing,
    readFile,
    // Plugins compare a file's stamp (normally its size and modification time) to detect changes. These files never
    // change, so the stamp is constant.
    fileStamp: (path) => (readFile(path) === undefined ? undefined : ''),
    listDirectory(directory) {
      // The listing includes subdirectories. The prefix ends with a slash, so that `zones` does not match `zones2/a`.
      // For the directory `.` it is empty, and all relative paths match.
      const prefix = cleanPath(directory).replace(/[^/]$/, '$&/')
      const isBelow = (path: string): boolean => (prefix === '' ? !path.startsWith('/') : path.startsWith(prefix))
      return matching(directory, isBelow).map((path) => path.slice(prefix.length))
    },
    imports: {
      read(pattern, importingFile) {
        // A relative pattern is prefixed with the importing file's directory: its path up to the last slash.
        const directory = pattern.startsWith('/') ? '' : importingFile.replace(/[^/]*$/, '')
        const glob = globPattern(cleanPath(directory + pattern))
        return matching(pattern, (path) => glob.test(path)).map((file) => ({ file, text: texts.get(file) ?? '' }))
      },
    },
  }
}

/**
 * Finds imports among files that are mounted in CoreDNS's Pod, by absolute path. The Corefile is in /etc/coredns,
 * whatever name it has in messages.
 */
export function mountedImports(files: { readonly [path: string]: string }): ImportFiles {
  const { imports } = givenFiles(files)
  return { read: (pattern, from) => imports.read(pattern, Object.hasOwn(files, from) ? from : '/etc/coredns/Corefile') }
}

/** Normalizes a path by resolving `.` and `..` and removing repeated slashes. */
function cleanPath(path: string): string {
  const parts: string[] = []
  for (const part of path.split('/')) {
    if (part === '..' && parts.length > 0 && parts.at(-1) !== '..') parts.pop()
    else if (part !== '' && part !== '.') parts.push(part)
  }
  return (path.startsWith('/') ? '/' : '') + parts.join('/')
}

/** Converts a glob to a regular expression. Only `*` and `?` are wildcards, and neither matches a slash. */
function globPattern(glob: string): RegExp {
  const literal = glob.replaceAll(/[.+^${}()|[\]\\]/g, '\\$&')
  return new RegExp(`^${literal.replaceAll('*', '[^/]*').replaceAll('?', '[^/]')}$`)
}
