// Remembers recently queried DNS names in constant memory, so that the server's cache of encoded responses can skip
// names that are queried only once. It is a Bloom filter that is cleared before it fills up.

import { hashFactor, hashStart } from './raw-question.ts'

/** The filter has 2^15 words of 32 bits, which is 128 KiB. */
const indexBits = 15
/** The filter is cleared after this many new names, because false positives increase as it fills. */
const maxNames = 65_536

/** Detects repeated names, with a false positive rate of about 1%. */
export class SeenNames {
  private readonly words = new Int32Array(2 ** indexBits)
  private count = 0

  /** Records a name and record type. Returns `seen` if the pair was probably recorded since the last clearing. */
  add(name: string, type: number): 'new' | 'seen' {
    // Compute the 32-bit FNV-1a hash of the type and the name.
    let hash = Math.imul(hashStart ^ type, hashFactor)
    for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), hashFactor)
    // The top bits of the hash select a 32-bit word, and its three lowest 5-bit fields each select a bit in that word.
    const index = hash >>> (32 - indexBits)
    const bits = (1 << (hash & 31)) | (1 << ((hash >>> 5) & 31)) | (1 << ((hash >>> 10) & 31))
    if (((this.words[index] as number) & bits) === bits) return 'seen'
    if (++this.count % maxNames === 0) this.words.fill(0)
    this.words[index] = (this.words[index] as number) | bits
    return 'new'
  }
}
