// Rereads directories whenever they change, for programs that follow manifest files. It also polls, in case a file
// watch misses a change. The caller supplies the file system and timer functions, because this package does no I/O.

/** The part of `fs.FSWatcher` that this file uses. */
interface Watcher {
  close(): void
  on(event: 'error', listener: () => void): unknown
}

/** The options of `watchDirectories`. */
export interface WatchDirectoriesOptions<T> {
  /** Reads the files, and returns the directories to watch until the next read. Calls never overlap. */
  read(): Promise<{ readonly value: T; readonly directories: readonly string[] }>
  /** Receives the result of each read. It is not called after `close`. */
  onRead(value: T): void
  watch(directory: string, onChange: () => void): Watcher
  /** Starts a timer, and returns a function that cancels it. */
  schedule(run: () => void, delayMs: number): () => void
  /** The interval between reads while no change is detected. */
  readonly pollMs: number
  /** The delay between a change and the next read, which gives the writer time to finish the file. */
  readonly settleMs: number
}

/**
 * Starts the read loop. `firstRead` settles after the first read. `options.read` must handle its own errors, because a
 * rejection ends the loop.
 */
export function watchDirectories<T>(options: WatchDirectoriesOptions<T>): {
  readonly firstRead: Promise<void>
  close(): void
} {
  const { pollMs, settleMs } = options
  const watchers = new Map<string, Watcher>()
  let cancelTimer: (() => void) | undefined
  let isReading = false
  let hasUnreadChange = false
  let isClosed = false

  function readAfter(delayMs: number): void {
    cancelTimer?.()
    if (!isClosed) cancelTimer = options.schedule(() => void read(), delayMs)
  }

  // Only the first change schedules a read. If later ones postponed it, a directory that changes constantly would never
  // be read. After a change during a read, `read` itself schedules the next one.
  function noteChange(): void {
    if (!hasUnreadChange && !isReading) readAfter(settleMs)
    hasUnreadChange = true
  }

  async function read(): Promise<void> {
    isReading = true
    hasUnreadChange = false
    const { value, directories } = await options.read()
    isReading = false
    if (isClosed) return
    watchOnly(directories)
    readAfter(hasUnreadChange ? settleMs : pollMs)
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
    firstRead: read(),
    close() {
      isClosed = true
      cancelTimer?.()
      watchOnly([])
    },
  }
}
