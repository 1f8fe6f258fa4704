// File system helpers for reading manifests, with a size limit and user-facing errors.

import { createHash } from 'node:crypto'
import {
  closeSync,
  type Dirent,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  realpathSync,
  statSync,
} from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { InputError } from '@kubewire/analysis/errors'
import { compareText } from '@kubewire/kube-model'
import { decodeText, manifestLimits } from '@kubewire/kube-model/manifest'
import { notePathsRead } from './read-paths.ts'

/**
 * Returns the text of a regular file.
 *
 * @throws InputError when the file cannot be read or is too large
 */
export function readFileText(path: string): string {
  notePathsRead([path])
  try {
    const info = statSync(path)
    if (!info.isFile()) throw new InputError(`expected a regular file at ${path}`)
    checkManifestSize(info.size, path)
    return decodeText(readFileSync(path))
  } catch (cause) {
    throw cause instanceof InputError ? cause : unreadablePathError(path, cause)
  }
}

/** Throws an InputError that names the input if `bytes` exceeds the size limit for manifests. */
export function checkManifestSize(bytes: number, name: string): void {
  if (bytes > manifestLimits.maxBytes)
    throw new InputError(
      `${name} is larger than the limit of ${manifestLimits.maxBytes / 2 ** 20} MiB; split it, for example by namespace`,
    )
}

/** Converts a file system error into an InputError for `path`. */
export function unreadablePathError(path: string, cause: unknown): InputError {
  const { code } = cause as NodeJS.ErrnoException
  let why = String(cause)
  if (code === 'ENOENT') why = 'it does not exist'
  if (code === 'EACCES') why = 'permission denied'
  return new InputError(`expected a readable file or directory at ${path}: ${why}`, { cause })
}

/** Returns a directory's entries, sorted by name. Throws an InputError if it cannot be read. */
export function readDirectoryEntries(directory: string): readonly Dirent[] {
  notePathsRead([directory])
  try {
    return readdirSync(directory, { withFileTypes: true }).sort((a, b) => compareText(a.name, b.name))
  } catch (cause) {
    throw unreadablePathError(directory, cause)
  }
}

/** Reports whether a path is a directory. `-` means standard input, so it never is. */
export function isDirectory(path: string): boolean {
  return path !== '-' && existsSync(path) && statSync(path).isDirectory()
}

/** Reports whether a directory has a Chart.yaml. */
export function isChart(directory: string): boolean {
  return existsSync(join(directory, 'Chart.yaml'))
}

/**
 * Returns the path itself if it is a file, or else all files below it, sorted by name. Symbolic links, `.git` and
 * `node_modules` below it are skipped.
 */
export function listFilesAt(path: string): readonly string[] {
  if (!statSync(path).isDirectory()) return [path]
  return readdirSync(path, { withFileTypes: true })
    .filter((entry) => entry.isFile() || entry.isDirectory())
    .map(({ name }) => name)
    .filter((name) => name !== '.git' && name !== 'node_modules')
    .sort()
    .flatMap((name) => listFilesAt(join(path, name)))
}

const hashBuffer = Buffer.allocUnsafe(64 * 1024)

/** Returns the SHA-256 hash of a file, which is read in pieces. */
export function hashFile(file: string): string {
  const hash = createHash('sha256')
  const descriptor = openSync(file, 'r')
  try {
    for (let count = readSync(descriptor, hashBuffer); count > 0; count = readSync(descriptor, hashBuffer))
      hash.update(hashBuffer.subarray(0, count))
  } finally {
    closeSync(descriptor)
  }
  return hash.digest('hex')
}

/** Helm rejects a chart with a larger file, unless .helmignore lists it. Source: `MaxDecompressedFileSize` of Helm. */
const maxChartFileBytes = 5 * 2 ** 20

/** Reports whether a file is too large to be part of the chart around it. */
export function isTooLargeForChart(file: string): boolean {
  const isInChart = (path: string): boolean =>
    dirname(path) !== path && (isChart(dirname(path)) || isInChart(dirname(path)))
  return statSync(file).size > maxChartFileBytes && isInChart(resolve(file))
}

/** Returns a file's bytes for a digest or a search. One that is too large to be rendered gives only its hash. */
export function readBytesOrHash(file: string): Buffer {
  const isTooLarge = statSync(file).size > manifestLimits.maxBytes || isTooLargeForChart(file)
  return isTooLarge ? Buffer.from(hashFile(file)) : readFileSync(file)
}

/** Returns the texts of the files that `listFilesAt` lists. */
export function readTextsAt(path: string): readonly string[] {
  return listFilesAt(path).map((file) => decodeText(readBytesOrHash(file)))
}

/** Returns a file's bytes as Latin-1, one character each. This is input for a digest, and must not be parsed. */
export function readLatin1(file: string): string {
  return readBytesOrHash(file).toString('latin1')
}

/** Wraps `compute` so that its result is cached by key. `undefined` and `null` are computed again. */
export function memoized<T>(compute: (key: string) => T): (key: string) => T {
  const cache = new Map<string, T>()
  return (key) => {
    const value = cache.get(key) ?? compute(key)
    cache.set(key, value)
    return value
  }
}

/**
 * Lists the files at or below a path, except in .git and node_modules, following symbolic links as helm does.
 * `ancestors` has the directories being visited, to stop at a cycle.
 */
export function listFilesFollowingLinks(path: string, ancestors: readonly string[] = []): readonly string[] {
  if (!isDirectory(path)) return existsSync(path) && statSync(path).isFile() ? [path] : []
  const real = realpathSync(path)
  if (ancestors.some((ancestor) => join(ancestor, '/').startsWith(join(real, '/')))) return []
  return readdirSync(path)
    .filter((name) => name !== '.git' && name !== 'node_modules')
    .flatMap((name) => listFilesFollowingLinks(join(path, name), [...ancestors, real]))
}
