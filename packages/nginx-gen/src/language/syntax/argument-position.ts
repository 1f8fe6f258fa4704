// The position of an argument in an nginx configuration, for quote.ts and directives.ts.

/**
 * Identifies an argument by its directive, index and enclosing block. These determine whether nginx expands variables
 * in it, and thus how it must be escaped.
 */
export interface ArgumentPosition {
  readonly directive: string
  /** The zero-based index among the directive's arguments. */
  readonly index: number
  /** The name of the enclosing block, or the empty string in the main context. */
  readonly parent: string
}
