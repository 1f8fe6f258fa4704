// Remembers recently queried names in constant memory, so that `HotAnswers` can store responses only for names that
// repeat. It is a Bloom filter that is cleared before it fills up.

import { hashFactor, hashStart } from './hot-question.ts'

const wordBits = 15
const maxNames = 65_536

/** Detects repeated names, with a false positive rate of about 1%. */
export class SeenNames {
  private readonly words = new Int32Array(2 ** wordBits)
  private count = 0

  /** Records a name and type, and reports whether they were recorded before. */
  repeats(name: string, type: number): boolean {
    let hash = Math.imul(hashStart ^ type, hashFactor)
    for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), hashFactor)
    const at = hash >>> (32 - wordBits)
    const bits = (1 << (hash & 31)) | (1 << ((hash >>> 5) & 31)) | (1 << ((hash >>> 10) & 31))
    if (((this.words[at] as number) & bits) === bits) return true
    if (++this.count % maxNames === 0) this.words.fill(0)
    this.words[at] = (this.words[at] as number) | bits
    return false
  }
}
