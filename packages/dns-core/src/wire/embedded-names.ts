// Decompresses the names inside record data that decode-message.ts otherwise keeps as opaque bytes. An upstream may
// compress them (RFC 3597 §4), and its pointers would be invalid in another message.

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

/** Copies the record data from `start` to `end` with its names decompressed. Returns `undefined` if it is malformed. */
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
  let [from, to] = [start + layout.prefixBytes, layout.prefixBytes]
  for (let i = 0; i < layout.nameCount; i++) {
    const embedded = readName(bytes, from)
    if (embedded === undefined || embedded.end > end) return undefined
    to = writeName(out, to, out.length, embedded.name, undefined, false)
    if (to < 0) return undefined
    from = embedded.end
  }
  out.set(bytes.subarray(from, end), to)
  return out.slice(0, to + end - from)
}
