// Computes the content hashes used in the names of files, zones, variables and locations. Tenants control the hashed
// text and the names are global in nginx, so the hash must be collision-resistant.

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'

/** Returns the first 128 bits of the SHA-256 digest of `text`, as 32 hex digits. */
export function hashText(text: string): string {
  return bytesToHex(sha256(utf8ToBytes(text)).subarray(0, 16))
}
