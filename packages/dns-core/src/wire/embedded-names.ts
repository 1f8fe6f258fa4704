// Decompresses the names inside the data of DNS records that the decoder otherwise keeps as opaque bytes. An upstream
// server may compress such names (RFC 3597 §4). A compression pointer is an offset into the upstream's message, so it
// would be invalid once the record is copied to another message.

import { writeName } from './compress.ts'
import { maxNameBytes } from './layout.ts'
import { readName } from './reader.ts'

/** For each record type with embedded names, the number of bytes before the names, and the number of names. */
const layouts: ReadonlyMap<number, { readonly prefixBytes: number; readonly nameCount: number }> = new Map([
  [3, { prefixBytes: 0, nameCount: 1 }], // MD
  [4, { prefixBytes: 0, nameCount: 1 }], // MF
  [7, { prefixBytes: 0, nameCount: 1 }], // MB
  [8, { prefixBytes: 0, nameCount: 1 }], // MG
  [9, { prefixBytes: 0, nameCount: 1 }], // MR
  [14, { prefixBytes: 0, nameCount: 2 }], // MINFO
  [17, { prefixBytes: 0, nameCount: 2 }], // RP
  [18, { prefixBytes: 2, nameCount: 1 }], // AFSDB
  [21, { prefixBytes: 2, nameCount: 1 }], // RT
  [24, { prefixBytes: 18, nameCount: 1 }], // SIG
  [26, { prefixBytes: 2, nameCount: 2 }], // PX
  [36, { prefixBytes: 2, nameCount: 1 }], // KX
  [46, { prefixBytes: 18, nameCount: 1 }], // RRSIG
  [47, { prefixBytes: 0, nameCount: 1 }], // NSEC
])

/**
 * Copies the record data between `start` and `end` of the whole message `bytes`, with its names decompressed. Returns
 * `undefined` if it is malformed. The data of a type that is not in `layouts` is copied unchecked.
 */
export function decompressRecordData(
  bytes: Uint8Array,
  start: number,
  end: number,
  type: number,
): Uint8Array | undefined {
  const layout = layouts.get(type)
  if (layout === undefined) return bytes.slice(start, end)
  if (start + layout.prefixBytes > end) return undefined
  const out = new Uint8Array(end - start + layout.nameCount * maxNameBytes)
  out.set(bytes.subarray(start, start + layout.prefixBytes))
  let [readAt, writeAt] = [start + layout.prefixBytes, layout.prefixBytes]
  for (let i = 0; i < layout.nameCount; i++) {
    const embedded = readName(bytes, readAt)
    if (embedded === undefined || embedded.end > end) return undefined
    // The last two arguments turn compression off. The result is the offset after the name, or negative on failure.
    writeAt = writeName(out, writeAt, out.length, embedded.name, undefined, false)
    if (writeAt < 0) return undefined
    readAt = embedded.end
  }
  out.set(bytes.subarray(readAt, end), writeAt)
  return out.slice(0, writeAt + end - readAt)
}
