// The two errors that are thrown when an analysis cannot run at all. Mistakes in individual objects are returned as
// `Problem` values instead.

/** An argument is malformed, or names an object that is not in the input. */
export class ArgumentError extends Error {
  override readonly name: string = 'ArgumentError'
}

/** An argument is well formed, but the input has no such object or port, or several. */
export class UnknownNameError extends ArgumentError {}

/** An input cannot be read or used. */
export class InputError extends Error {
  override readonly name = 'InputError'
}
