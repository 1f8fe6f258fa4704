// The loop that reads directories whenever they change. A periodic read makes up for what a watch misses. The caller
// supplies the file system and the timer.

/** What `fs.watch` returns. */
interface Watcher {
  close(): void
  on(event: 'error', listener: () => void): unknown
}

/** What to read, and when. */
export interface Following<T> {
  /** Never runs twice at a time. It also returns the directories to watch until the next read. */
  read(): Promise<{ readonly value: T; readonly directories: readonly string[] }>
  /** Gets the result of each read, but none after `close`. */
  onRead(value: T): void
  watch(directory: string, onChange: () => void): Watcher
  /** Returns the function that cancels it. */
  schedule(run: () => void, delayMs: number): () => void
  /** The time between two reads if no change is noticed. */
  readonly pollMs: number
  /** The delay after a change, so that a half-written file is not read. */
  readonly settleMs: number
}

/** Starts reading. `started` settles after the first read. */
export function followDirectories<T>(following: Following<T>): { readonly started: Promise<void>; close(): void } {
  const { pollMs, settleMs } = following
  const watchers = new Map<string, Watcher>()
  let cancel: (() => void) | undefined
  let isReading = false
  let hasChanged = false
  let isClosed = false

  function readAfter(delayMs: number): void {
    cancel?.()
    if (!isClosed) cancel = following.schedule(() => void read(), delayMs)
  }

  // Later changes do not put the read off, or a directory that is written all the time would never be read.
  function noteChange(): void {
    if (!hasChanged && !isReading) readAfter(settleMs)
    hasChanged = true
  }

  async function read(): Promise<void> {
    isReading = true
    hasChanged = false
    const { value, directories } = await following.read()
    isReading = false
    if (isClosed) return
    watchOnly(directories)
    readAfter(hasChanged ? settleMs : pollMs)
    following.onRead(value)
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
        const watcher = following.watch(directory, noteChange)
        // Removing a directory makes its watch fail. The next read watches it again.
        watcher.on('error', () => unwatch(directory))
        watchers.set(directory, watcher)
      } catch {
        // It is not there yet, or no watches are left: the periodic read is enough.
      }
    }
  }

  return {
    started: read(),
    close() {
      isClosed = true
      cancel?.()
      watchOnly([])
    },
  }
}
