// Creates temporary repositories on disk for this package's tests. This file is not exported from the package.
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

/**
 * File contents by path: a text, one or more objects to write as YAML documents, or a symbolic link. A path may start
 * with one `../`, to lie outside the repository.
 */
export type FilesByPath = { readonly [path: string]: string | object | { readonly linkTo: string } }

/**
 * Writes the files to a temporary directory, calls the synchronous function `use` with its path, and removes it. A stub
 * `.git` makes the directory count as a repository root, although git itself cannot use it.
 */
export function withTempRepository<T>(files: FilesByPath, use: (root: string) => T): T {
  const tempDirectory = realpathSync(mkdtempSync(join(tmpdir(), 'repository-')))
  const root = join(tempDirectory, 'repository')
  try {
    for (const [name, content] of Object.entries<FilesByPath[string]>({ '.git/HEAD': '', ...files })) {
      const path = join(root, name)
      mkdirSync(dirname(path), { recursive: true })
      if (typeof content === 'string') writeFileSync(path, content)
      else if ('linkTo' in content) symlinkSync(content.linkTo, path)
      else writeFileSync(path, [content].flat().map(asDocument).join(''))
    }
    return use(root)
  } finally {
    rmSync(tempDirectory, { recursive: true })
  }
}

const asDocument = (value: object): string => `---\n${JSON.stringify(value)}\n`
