// Reads credential files that may be rotated in place, such as a service account token. The content is cached for a
// minute, as client-go does for token files.

import { readFile } from 'node:fs/promises'

const cacheDurationMs = 60_000

/** A cached reader of one file. */
export interface CachedFileReader {
  /**
   * Returns the content, and reads the file again once the content is a minute old. If that read fails, it returns the
   * earlier content or the fallback, and rejects only if there is neither.
   */
  read(): Promise<string>
  /** Expires the cache, so that the next `read` reads the file. */
  expireCache(): void
}

/**
 * Creates a reader for `path`. An empty file counts as unreadable. `fallback` is returned until the first successful
 * read.
 */
export function createCachedFileReader(path: string, fallback?: string): CachedFileReader {
  let content = fallback
  let readAtMs = Number.NEGATIVE_INFINITY
  return {
    read: async () => {
      if (content !== undefined && performance.now() - readAtMs < cacheDurationMs) return content
      try {
        const text = await readFile(path, 'utf8')
        if (text.trim() === '') throw new Error(`${path} is empty`)
        content = text
        readAtMs = performance.now()
      } catch (error) {
        // During a rotation the file may briefly be missing or empty, so keep using the previous content.
        if (content === undefined) throw error
      }
      return content
    },
    expireCache: () => {
      readAtMs = Number.NEGATIVE_INFINITY
    },
  }
}
