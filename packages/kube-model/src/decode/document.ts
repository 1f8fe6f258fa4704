// The result type and the input limits that the YAML and JSON decoders share.

/** The path to a value, as mapping keys and list indexes. */
export type FieldPath = readonly (string | number)[]

/** A key that occurs more than once in the same mapping, with different values. */
export interface RepeatedKey {
  readonly path: FieldPath
  /** The position of the key's last occurrence in the text. */
  readonly offset: number
  /** The position of an earlier occurrence whose value differs from the last. */
  readonly earlierOffset: number
}

/**
 * One decoded document, or the error that prevented decoding it. Offsets are relative to the start of the whole text.
 */
export type DecodedDocument =
  | {
      readonly value: unknown
      readonly offset: number
      /** Returns the offset of a field, or of its nearest existing ancestor. It is computed on demand. */
      readonly offsetOf: (path: FieldPath) => number
      /** Returns the keys that a mapping repeats with a different value, or with any if `includesEqual`, on demand. */
      readonly repeatedKeys?: (includesEqual?: boolean) => readonly RepeatedKey[]
    }
  | { readonly error: string; readonly offset: number }

/**
 * The limits on a manifest. Input that exceeds them is rejected. `maxAliasNodes` bounds the expansion of YAML aliases:
 * a text may decode to one value for each of its characters, plus this many.
 */
export const manifestLimits: { readonly maxBytes: number; readonly maxDepth: number; readonly maxAliasNodes: number } =
  {
    maxBytes: 256 * 1024 * 1024,
    maxDepth: 200,
    maxAliasNodes: 250_000,
  }

/** The message for input that is nested too deeply. */
export const tooDeepMessage: string = `nested more than ${manifestLimits.maxDepth} levels deep`
