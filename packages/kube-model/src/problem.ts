// `Problem`, the value with which all packages report errors and warnings about a user's input. Problems are collected
// and returned instead of thrown, so that one invalid object does not stop the rest.

import { escapeLine } from './escape-line.ts'
import type { ObjectRef } from './objects/meta.ts'
import { printRef } from './objects/meta.ts'

/** The stable code of a problem, with a prefix for its package, such as `DNS_`, `IPT_` or `NGX_`. */
export type ProblemCode = string

/** An error or warning about the user's input, and what is done about it. */
export interface Problem {
  readonly code: ProblemCode
  readonly severity: 'error' | 'warning'
  readonly object: ObjectRef
  /** The field path, such as `spec.ports[0].nodePort`, or empty for the whole object. */
  readonly path: string
  /**
   * What was expected and what was found. It starts in lower case, has no full stop, and quotes values with
   * `quoteFound`.
   */
  readonly message: string
  /** What happens as a result, such as `the default of 60 s is used`. */
  readonly fallback: string
  readonly position?: Position
  /**
   * The machine-readable form of `fallback`, for objects that route requests: the field is ignored, requests are
   * denied, or the object is rejected.
   */
  readonly effect?: 'ignored' | 'denies' | 'rejects'
  /** The missing object that causes the problem. */
  readonly missing?: ObjectRef
  /** The other object in a conflict. */
  readonly related?: ObjectRef
  /** The key in the ingress controller's ConfigMap that would allow the value. */
  readonly needsSetting?: string
  /** A stable identifier that distinguishes causes with the same code, such as `TooLarge`. */
  readonly reason?: string
}

/** A position in a text file. Lines and columns start at 1. */
export interface Position {
  readonly file: string
  readonly line: number
  readonly column?: number
}

/** A result and the problems found while computing it. The value is always usable. */
export interface WithProblems<T> {
  readonly value: T
  readonly problems: readonly Problem[]
}

/** Pairs a value with its problems (none by default). */
export function withProblems<T>(value: T, problems: readonly Problem[] = []): WithProblems<T> {
  return { value, problems }
}

/** Prints a problem as one line for a log or terminal: `FILE:LINE: SEVERITY: OBJECT PATH: MESSAGE; FALLBACK (CODE)`. */
export function printProblem(problem: Problem): string {
  const { position, object, path, message, fallback, code, severity } = problem
  const column = position?.column === undefined ? '' : `:${position.column}`
  const prefix = position ? `${position.file}:${position.line}${column}: ` : ''
  const objectAndPath = path === '' ? printRef(object) : `${printRef(object)} ${path}`
  return escapeLine(
    `${prefix}${severity}: ${objectAndPath}: ${message}${fallback === '' ? '' : `; ${fallback}`} (${code})`,
  )
}

/**
 * Quotes a user-supplied value for a problem's message: truncates it to 80 characters, and prints it as a JSON string
 * with control characters escaped.
 */
export function quoteFound(found: unknown): string {
  const text = typeof found === 'string' ? found : (JSON.stringify(found) ?? String(found))
  const cut = text.length > 80 ? `${text.slice(0, 79)}…` : text
  // `JSON.stringify` does not escape DEL, the C1 control characters, or the Unicode line and paragraph separators.
  return JSON.stringify(cut).replaceAll(
    /[\u007f-\u009f\u2028\u2029]/g,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
