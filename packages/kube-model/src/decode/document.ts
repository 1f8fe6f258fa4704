// What the YAML and JSON readers return, and the limits they share.

/** The path to a value: keys, and indexes of list elements. */
export type FieldPath = readonly (string | number)[]

/** The last occurrence of a key, and an earlier one that has another value. */
export interface RepeatedKey {
  readonly path: FieldPath
  readonly offset: number
  readonly earlierOffset: number
}

/** One document of a text, or why it cannot be read. Offsets count from the start of the text. */
export type DecodedDocument =
  | {
      readonly value: unknown
      readonly offset: number
      /** Where a field starts, or its nearest ancestor that exists. Computed on demand. */
      readonly offsetOf: (path: FieldPath) => number
      /** The keys that a mapping repeats with another value. Computed on demand. */
      readonly repeatedKeys?: () => readonly RepeatedKey[]
    }
  | { readonly error: string; readonly offset: number }

/** Input beyond these is rejected. */
export const manifestLimits: { readonly maxBytes: number; readonly maxDepth: number; readonly maxAliasNodes: number } =
  {
    maxBytes: 256 * 1024 * 1024,
    maxDepth: 200,
    maxAliasNodes: 250_000,
  }

/** The message for input that is nested too deeply. */
export const tooDeep: string = `nested more than ${manifestLimits.maxDepth} levels deep`
