// An in-memory file system over the `files` option of `createResolver` and `queryDns`. It supports reading files,
// listing directories and the globs of `import`.

import type { Ports } from '../chain/ports.ts'
import type { ImportFiles } from '../corefile/expand-imports.ts'

/** The file access that plugins and the Corefile parser need. */
export interface GivenFiles extends Pick<Ports, 'readFile' | 'fileStamp' | 'listDirectory'> {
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
    // The files never change, so all have the same stamp.
    fileStamp: (path) => (readFile(path) === undefined ? undefined : ''),
    listDirectory(directory) {
      // End a non-empty path with a slash.
      const prefix = cleanPath(directory).replace(/[^/]$/, '$&/')
      const isBelow = (path: string): boolean => (prefix === '' ? !path.startsWith('/') : path.startsWith(prefix))
      return matching(directory, isBelow).map((path) => path.slice(prefix.length))
    },
    imports: {
      read(pattern, importingFile) {
        const directory = pattern.startsWith('/') ? '' : importingFile.replace(/[^/]*$/, '')
        const glob = globPattern(cleanPath(directory + pattern))
        return matching(pattern, (path) => glob.test(path)).map((file) => ({ file, text: texts.get(file) ?? '' }))
      },
    },
  }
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

function globPattern(glob: string): RegExp {
  const literal = glob.replaceAll(/[.+^${}()|[\]\\]/g, '\\$&')
  return new RegExp(`^${literal.replaceAll('*', '[^/]*').replaceAll('?', '[^/]')}$`)
}
