// Reads a request body into one buffer. A list of its chunks could take far more memory than their length: each is an
// object, and may keep the 64 KiB that it arrived in.

import type { Readable } from 'node:stream'

/**
 * Resolves to the body, or to `undefined` if it exceeds `maxBytes`, `reserve` returns false or `closed` resolves. The
 * rest of the body is then discarded. The buffer is emptied once `closed` has resolved.
 */
export function readBody(
  request: Readable,
  maxBytes: number,
  reserve: (bytes: number) => boolean,
  closed: Promise<void>,
): Promise<Buffer | undefined> {
  const { promise, resolve } = Promise.withResolvers<Buffer | undefined>()
  let store: ArrayBuffer | undefined
  let length = 0
  const giveUp = (): void => {
    request.off('data', append).off('end', finish)
    resolve(undefined)
    // `transfer` frees the memory now, and not at a garbage collection.
    store?.transfer(0)
    store = undefined
  }
  const append = (chunk: Buffer): void => {
    const [needed, capacity] = [length + chunk.length, store?.byteLength ?? 0]
    const next = needed > capacity ? Math.min(maxBytes, Math.max(needed, 2 * capacity)) : capacity
    if (needed > maxBytes || !reserve(next - capacity)) {
      giveUp()
      return
    }
    if (store === undefined || next > capacity) store = store?.transferToFixedLength(next) ?? new ArrayBuffer(next)
    new Uint8Array(store).set(chunk, length)
    length = needed
  }
  const finish = (): void => resolve(store === undefined ? Buffer.alloc(0) : Buffer.from(store, 0, length))
  request.on('data', append).on('end', finish)
  void closed.then(giveUp)
  return promise
}
