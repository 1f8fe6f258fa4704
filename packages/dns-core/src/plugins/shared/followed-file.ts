// Detects changes to a file that a DNS plugin polls, such as a zone file or a hosts file, and to the files that it
// includes. At each poll, the plugin calls `beginLoad`. If that returns true, it loads the files: it calls `read` for
// each one, and may call `fail` if their content is invalid. `Ports` is the plugins' interface for I/O.

import type { Ports } from '../../chain/ports.ts'

/** Tracks the size and modification time of each file that the last load read. */
export class FollowedFile {
  /** Why the last load could not read a file. */
  error: string | undefined
  /** Whether the last load failed. Until some file has been read, a missing file sets only `error`, not this flag. */
  isFailing = false
  #hasExisted = false
  /** The stamp (size and modification time) of each file, by path. */
  readonly #stamps = new Map<string, string | undefined>()

  /**
   * Reports whether the files must be loaded: at the first poll, after a read error, or if one has changed. If so, it
   * also resets the state of the last load.
   */
  beginLoad(ports: Ports): boolean {
    const hasReadAllFiles = this.#stamps.size > 0 && this.error === undefined
    const isUnchanged = [...this.#stamps].every(
      ([path, stamp]) => stamp !== undefined && stamp === ports.fileStamp(path),
    )
    if (hasReadAllFiles && isUnchanged) return false
    this.#stamps.clear()
    this.error = undefined
    this.isFailing = false
    return true
  }

  /**
   * Reads a file as part of the current load. On failure, it sets `error` and returns `undefined`. `decode` is for
   * files that need not be UTF-8, and is used only if `ports` can read raw bytes.
   */
  read(ports: Ports, path: string, decode?: (bytes: Uint8Array) => string): string | undefined {
    this.#stamps.set(path, ports.fileStamp(path))
    const bytes = decode && ports.readBytes?.(path)
    const text = bytes === undefined ? ports.readFile(path) : decode?.(bytes)
    if (text !== undefined) {
      this.#hasExisted = true
      return text
    }
    const error = ports.fileError?.(path)
    this.error = error?.message ?? `open ${path}: no such file or directory`
    const isUnreadable = error !== undefined && !error.isAbsent
    if (this.#hasExisted || isUnreadable) this.fail(ports)
    return undefined
  }

  /** Marks the current load as failed, and counts it once in `coredns_reload_failed_total`. */
  fail(ports: Ports): void {
    if (!this.isFailing) ports.metrics.add('coredns_reload_failed_total', [])
    this.isFailing = true
  }
}
