// A file that a plugin serves, with the files that it includes. A change counts as seen only once all of them were read.

import type { Ports } from '../../chain/plugin.ts'

/** Remembers what the last load has read. */
export class FollowedFile {
  /** Why the last load could not read a file. */
  error: string | undefined
  /** Whether that load has failed for more than a file that was never there. */
  isFailing = false
  #hasExisted = false
  readonly #stamps = new Map<string, string | undefined>()

  /** Begins a load, unless the last one has read every file and none has changed since. */
  beginLoad(ports: Ports): boolean {
    const isSame = [...this.#stamps].every(([path, stamp]) => stamp !== undefined && stamp === ports.fileStamp(path))
    if (this.#stamps.size > 0 && this.error === undefined && isSame) return false
    this.#stamps.clear()
    this.error = undefined
    this.isFailing = false
    return true
  }

  /** The text of one file of this load. */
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
    if (this.#hasExisted || error?.isAbsent === false) this.fail(ports)
    return undefined
  }

  /** Counts this load as failed. */
  fail(ports: Ports): void {
    if (!this.isFailing) ports.metrics.add('coredns_reload_failed_total', [])
    this.isFailing = true
  }
}
