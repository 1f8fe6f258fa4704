// Observables of the content of a file or a directory. They watch directories rather than files, because the kubelet
// updates ConfigMap and Secret volumes by swapping a symlink, which a watch on the file itself misses. Polling catches
// any other missed change. Contents are compared, so touching a file emits nothing.

import { watch } from 'node:fs'
import { readdir, readFile, realpath, stat } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { watchDirectories } from '@kubewire/kube-model/internal'
import { Observable } from 'rxjs'

/** The content of a file, or `missing` if it does not exist or cannot be read. */
export type FileState =
  | { readonly kind: 'content'; readonly path: string; readonly bytes: Buffer }
  | { readonly kind: 'missing'; readonly path: string }

/** Options of `watchFile`. */
export interface WatchFileOptions {
  /** The interval at which the content is read even without a file system event. Defaults to 2 seconds. */
  readonly pollMs?: number
  /** The delay between a file system event and the read, to give the writer time to finish. Defaults to 50 ms. */
  readonly settleMs?: number
}

/**
 * Emits the content of a file on subscription and whenever it changes. Emits `missing` if the file does not exist or
 * cannot be read.
 */
export function watchFile(path: string, options: WatchFileOptions = {}): Observable<FileState> {
  return observeChanges(options, async () => {
    const state = await readState(path)
    return {
      value: state,
      // Latin-1 maps each byte to one character, so different bytes give different strings.
      fingerprint: state.kind === 'missing' ? 'missing' : state.bytes.toString('latin1'),
      // If the path is a symlink, either the link or its target can change, so both directories are watched.
      directories: [dirname(path), await realDirectory(path)],
    }
  })
}

/** Options of `watchDirectory`. */
export interface WatchDirectoryOptions extends WatchFileOptions {
  /** Selects files by their path relative to the directory. By default all files are included. */
  readonly match?: (relativePath: string) => boolean
  /** The maximum number of files, in name order. Further files are ignored. Defaults to 10,000. */
  readonly maxFiles?: number
}

/**
 * Emits the contents of the readable files below a directory, by relative path, on subscription and whenever one is
 * changed, added or removed. Names that start with a dot are ignored.
 */
export function watchDirectory(
  path: string,
  options: WatchDirectoryOptions = {},
): Observable<ReadonlyMap<string, Buffer>> {
  const { match = () => true, maxFiles = 10_000 } = options
  return observeChanges(options, async () => {
    const directories: string[] = []
    const files = (await listFiles(path, directories))
      .map((file) => relative(path, file))
      .filter(match)
      .slice(0, maxFiles)
    const value = new Map<string, Buffer>()
    for (const file of files) {
      const state = await readState(join(path, file))
      if (state.kind === 'content') value.set(file, state.bytes)
    }
    const fingerprint = [...value].map(([name, bytes]) => `${name}\0${bytes.toString('latin1')}`).join('\0')
    return { value, fingerprint, directories }
  })
}

/** The result of one read of the watched files. */
interface Scan<T> {
  readonly value: T
  /** A string that changes whenever the content does. */
  readonly fingerprint: string
  /** The directories to watch until the next read. */
  readonly directories: readonly string[]
}

/**
 * Emits the value of the first scan, and of each later one whose fingerprint differs. `watchDirectories` does the
 * timing: it calls `read` at the start, every `pollMs`, and `settleMs` after an event in one of the scan's directories.
 */
function observeChanges<T>(options: WatchFileOptions, scan: () => Promise<Scan<T>>): Observable<T> {
  const { pollMs = 2000, settleMs = 50 } = options
  return new Observable((subscriber) => {
    let fingerprint: string | undefined
    const followed = watchDirectories({
      pollMs,
      settleMs,
      watch: (directory, onChange) => watch(directory, onChange),
      schedule(run, delayMs) {
        const timer = setTimeout(run, delayMs)
        return () => clearTimeout(timer)
      },
      async read() {
        const result = await scan()
        return { value: result, directories: result.directories }
      },
      onRead(result) {
        if (result.fingerprint === fingerprint) return
        fingerprint = result.fingerprint
        subscriber.next(result.value)
      },
    })
    return followed.close
  })
}

async function readState(path: string): Promise<FileState> {
  try {
    return { kind: 'content', path, bytes: await readFile(path) }
  } catch {
    return { kind: 'missing', path }
  }
}

/** Returns the file's directory once symlinks are resolved, or the directory of `path` if they cannot be resolved. */
async function realDirectory(path: string): Promise<string> {
  return realpath(path).then(dirname, () => dirname(path))
}

/**
 * Lists the files below a directory recursively, following symlinks, and appends each directory visited to
 * `directories`. Names that start with a dot, such as the kubelet's `..data`, and inaccessible entries are skipped.
 */
async function listFiles(directoryPath: string, directories: string[]): Promise<string[]> {
  directories.push(directoryPath)
  const entries = await readdir(directoryPath).catch(() => [])
  const files: string[] = []
  for (const name of entries.sort()) {
    if (name.startsWith('.')) continue
    const path = join(directoryPath, name)
    const info = await stat(path).catch(() => undefined)
    if (info?.isDirectory()) files.push(...(await listFiles(path, directories)))
    else if (info?.isFile()) files.push(path)
  }
  return files
}
