// One manifest file as text, up to the size limit.

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { InputError } from '@kubewire/analysis/errors'
import { decodeText, manifestLimits } from '@kubewire/kube-model/manifest'

/** @throws InputError when the file cannot be read or is too large */
export function readFileText(path: string): string {
  try {
    const info = statSync(path)
    if (!info.isFile()) throw new InputError(`expected a regular file at ${path}`)
    checkSize(info.size, path)
    return decodeText(readFileSync(path))
  } catch (cause) {
    throw cause instanceof InputError ? cause : unreadable(path, cause)
  }
}

/** @throws InputError when an input is beyond the limit */
export function checkSize(bytes: number, name: string): void {
  if (bytes > manifestLimits.maxBytes)
    throw new InputError(
      `${name} is larger than the limit of ${manifestLimits.maxBytes / 2 ** 20} MiB; split it, for example by namespace`,
    )
}

/** The error for a path that the system does not let us read. */
export function unreadable(path: string, cause: unknown): InputError {
  const { code } = cause as NodeJS.ErrnoException
  const why = code === 'ENOENT' ? 'it does not exist' : code === 'EACCES' ? 'permission denied' : String(cause)
  return new InputError(`expected a readable file or directory at ${path}: ${why}`, { cause })
}

/** Whether a path is a directory; `-` is standard input. */
export function isDirectory(path: string): boolean {
  return path !== '-' && existsSync(path) && statSync(path).isDirectory()
}

/** Whether a directory is a Helm chart. */
export function isChart(directory: string): boolean {
  return existsSync(join(directory, 'Chart.yaml'))
}

/** A file, or each file below a directory, in the order of their names. Links are not followed there. */
export function filesAt(path: string): readonly string[] {
  if (!statSync(path).isDirectory()) return [path]
  return readdirSync(path, { withFileTypes: true })
    .filter((entry) => (entry.isFile() || entry.isDirectory()) && !['.git', 'node_modules'].includes(entry.name))
    .map(({ name }) => name)
    .sort()
    .flatMap((name) => filesAt(join(path, name)))
}

/** The texts of those files. */
export function textsAt(path: string): readonly string[] {
  return filesAt(path).map((file) => readFileSync(file, 'latin1'))
}

/** Computes a value once for each path. */
export function memoized<T>(compute: (key: string) => T): (key: string) => T {
  const known = new Map<string, T>()
  return (key) => {
    const value = known.get(key) ?? compute(key)
    known.set(key, value)
    return value
  }
}
