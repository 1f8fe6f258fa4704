// Content hashes for the names of files, zones, variables and locations. Tenants choose what is hashed, and the names are
// global in nginx, so the hash must resist collisions.

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'

/** The first 128 bits of the SHA-256 digest of `text`, as 32 hex digits. */
export function hashText(text: string): string {
  return bytesToHex(sha256(utf8ToBytes(text)).subarray(0, 16))
}
