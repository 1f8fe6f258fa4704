// An Observable of the content of a file. It watches the file's directory, because the kubelet updates ConfigMap and
// Secret volumes by swapping a symlink, which a watch on the file itself misses. Polling catches any other missed
// change. Contents are compared, so touching a file emits nothing.

import { watch } from 'node:fs'
import { readFile, realpath } from 'node:fs/promises'
import { dirname } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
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
  const { pollMs = 2000, settleMs = 50 } = options
  return new Observable((subscriber) => {
    let last: FileState | undefined
    const followed = watchDirectories({
      pollMs,
      settleMs,
      watch: (directory, onChange) => watch(directory, onChange),
      schedule(run, delayMs) {
        const timer = setTimeout(run, delayMs)
        return () => clearTimeout(timer)
      },
      // If the path is a symlink, either the link or its target can change, so both directories are watched.
      read: async () => ({ value: await readState(path), directories: [dirname(path), await realDirectory(path)] }),
      onRead(state) {
        if (isDeepStrictEqual(state, last)) return
        last = state
        subscriber.next(state)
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
