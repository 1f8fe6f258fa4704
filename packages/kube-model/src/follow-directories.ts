// Rereads directories whenever they change, for programs that follow manifest files. It also polls, in case a file
// watch misses a change. The caller supplies the file system and timer functions, because this package does no I/O.

/** The part of `fs.FSWatcher` that this file uses. */
interface Watcher {
  close(): void
  on(event: 'error', listener: () => void): unknown
}

/** The options of `followDirectories`. */
export interface FollowDirectoriesOptions<T> {
  /** Reads the files, and returns the directories to watch until the next read. Calls never overlap. */
  read(): Promise<{ readonly value: T; readonly directories: readonly string[] }>
  /** Receives the result of each read. It is not called after `close`. */
  onRead(value: T): void
  watch(directory: string, onChange: () => void): Watcher
  /** Starts a timer, and returns a function that cancels it. */
  schedule(run: () => void, delayMs: number): () => void
  /** The interval between reads while no change is detected. */
  readonly pollMs: number
  /** The delay after a change, so that a half-written file is not read. */
  readonly settleMs: number
}

/** Starts the read loop. `started` settles after the first read. */
export function followDirectories<T>(options: FollowDirectoriesOptions<T>): {
  readonly started: Promise<void>
  close(): void
} {
  const { pollMs, settleMs } = options
  const watchers = new Map<string, Watcher>()
  let cancelTimer: (() => void) | undefined
  let isReading = false
  let hasChanged = false
  let isClosed = false

  function readAfter(delayMs: number): void {
    cancelTimer?.()
    if (!isClosed) cancelTimer = options.schedule(() => void read(), delayMs)
  }

  // Further changes do not postpone a scheduled read. Otherwise a directory that changes constantly would never be
  // read.
  function noteChange(): void {
    if (!hasChanged && !isReading) readAfter(settleMs)
    hasChanged = true
  }

  async function read(): Promise<void> {
    isReading = true
    hasChanged = false
    const { value, directories } = await options.read()
    isReading = false
    if (isClosed) return
    watchOnly(directories)
    readAfter(hasChanged ? settleMs : pollMs)
    options.onRead(value)
  }

  function unwatch(directory: string): void {
    watchers.get(directory)?.close()
    watchers.delete(directory)
  }

  function watchOnly(directories: readonly string[]): void {
    for (const directory of watchers.keys()) if (!directories.includes(directory)) unwatch(directory)
    for (const directory of directories) {
      if (watchers.has(directory)) continue
      try {
        const watcher = options.watch(directory, noteChange)
        // A watcher fails when its directory is removed. The next read starts a new one.
        watcher.on('error', () => unwatch(directory))
        watchers.set(directory, watcher)
      } catch {
        // The directory does not exist yet, or the system is out of watches. Polling covers both cases.
      }
    }
  }

  return {
    started: read(),
    close() {
      isClosed = true
      cancelTimer?.()
      watchOnly([])
    },
  }
}
