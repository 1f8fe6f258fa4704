// The types and constructors of the nginx configuration tree, which the renderers and the parser produce, and the
// printer and the simulator consume. An argument's kind states what its text means, and only quote.ts decides how to
// escape it.

import type { ObjectRef } from '@kubewire/kube-model'

/**
 * The Kubernetes object and field that a node was generated from. It is not printed in nginx.conf, but the command
 * `kubewire explain` shows it.
 */
export interface Origin {
  readonly object: ObjectRef
  /** The field's path, such as `spec.rules[0].http.paths[1]` or `metadata.annotations["…/app-root"]`. */
  readonly path: string
}

/** The position of a parsed node in its source text. Lines and columns start at 1. */
export interface ConfigPosition {
  readonly line: number
  readonly column: number
}

/**
 * One argument of a directive.
 *
 * - `word`: a constant from the generator, such as a keyword, a number or a `$variable`. Never user input.
 * - `literal`: text in which nothing expands, not even `$`.
 * - `interpolated`: text in which nginx variables expand, and no other character is special.
 * - `regex`: a pattern, in a position where nginx expects one; `$` is the end-of-text anchor.
 * - `list`: several parts that form one argument, joined by a separator (often the empty string).
 */
export type Argument = TextArgument | ListArgument

/**
 * An argument that is a single text, as opposed to a list. The functions `word`, `literal`, `interpolated` and `regex`
 * create it, and its kind decides the escaping.
 */
export interface TextArgument {
  readonly kind: 'word' | 'literal' | 'interpolated' | 'regex'
  readonly text: string
  /**
   * Set if the text is specific to one route. With dynamic routing, many routes share one location and Lua selects the
   * route, so the text cannot be written into that location. This field says what replaces it there. The printer
   * ignores it.
   */
  readonly carrier?: PerRouteMarker
}

/**
 * The replacement for a route-specific argument in a shared location.
 *
 * - `variable`: the argument becomes the nginx variable `name`, which Lua sets to the text of the selected route.
 * - `matched`: the argument is a regex that Lua has already matched when it selected the route.
 */
export type PerRouteMarker =
  | {
      readonly kind: 'variable'
      readonly name: string
      /** The regex, matched against the URI, whose capture groups the text refers to as `$1`, `$2` and so on. */
      readonly pattern: string | undefined
    }
  | { readonly kind: 'matched' }

/** An argument of several parts that are joined by a separator. `list` creates it. */
export interface ListArgument {
  readonly kind: 'list'
  readonly separator: string
  readonly items: readonly TextArgument[]
}

/** A simple directive: `name args;` */
export interface Directive {
  readonly kind: 'directive'
  readonly name: string
  readonly args: readonly Argument[]
  readonly origin?: Origin
  readonly position?: ConfigPosition
}

/** A block: `name args { children }`. The condition of an `if` is stored without its parentheses. */
export interface Block {
  readonly kind: 'block'
  readonly name: string
  readonly args: readonly Argument[]
  readonly children: readonly ConfigNode[]
  readonly origin?: Origin
  readonly position?: ConfigPosition
}

/** A comment: `# text`. The text must be a constant, never user input (CVE-2026-4342). */
export interface Comment {
  readonly kind: 'comment'
  readonly text: string
  readonly position?: ConfigPosition
}

/**
 * Text that is printed without escaping: an administrator's snippet, or a tenant's if the configured annotation risk
 * level allows it.
 */
export interface Raw {
  readonly kind: 'raw'
  readonly text: string
  readonly origin?: Origin
}

/** A Lua block: `name { lua code }`. The code is a constant of the generator, and is never built from user input. */
export interface LuaBlock {
  readonly kind: 'lua'
  /** The name of the directive, which ends in `_by_lua_block`. */
  readonly name: string
  readonly code: string
  readonly position?: ConfigPosition
}

/** One element of a configuration tree. Its `kind` tells which. */
export type ConfigNode = Directive | Block | Comment | Raw | LuaBlock

/** The nodes of a whole file, or the contents of a block. */
export type ConfigTree = readonly ConfigNode[]

/** An argument as the constructors accept it. A plain string or number becomes a `word`. */
export type ArgumentLike = Argument | string | number

/**
 * Creates an argument from a trusted constant, such as a keyword, a number or a `$variable`. Use `literal` for user
 * input.
 */
export function word(text: string | number): TextArgument {
  return { kind: 'word', text: String(text) }
}

/** Creates an argument that nginx reads as exactly this text. Variables do not expand, so it is safe for user input. */
export function literal(text: string): TextArgument {
  return { kind: 'literal', text }
}

/** Creates an argument in which nginx variables expand. No other character is special. */
export function interpolated(text: string): TextArgument {
  return { kind: 'interpolated', text }
}

/** Creates a regex argument, for a position where nginx expects a pattern. */
export function regex(text: string): TextArgument {
  return { kind: 'regex', text }
}

/** Joins several parts into one argument, as in `list('', word('X-Name: '), literal(value))`. */
export function list(separator: string, ...items: readonly (TextArgument | string | number)[]): ListArgument {
  return { kind: 'list', separator, items: items.map((item) => (typeof item === 'object' ? item : word(item))) }
}

/** Creates the directive `name args;`. Plain strings and numbers become `word` arguments. */
export function directive(name: string, ...args: readonly ArgumentLike[]): Directive {
  return { kind: 'directive', name, args: args.map(argumentOf) }
}

/** Creates the block `name args { children }`. For `if`, pass the condition without parentheses. */
export function block(name: string, args: readonly ArgumentLike[], children: ConfigTree): Block {
  return { kind: 'block', name, args: args.map(argumentOf), children }
}

/** Creates the comment `# text`. The text must be a constant, never user input. */
export function comment(text: string): Comment {
  return { kind: 'comment', text }
}

/** Creates a node that is printed without escaping, such as a snippet. */
export function raw(text: string, origin?: Origin): Raw {
  return origin === undefined ? { kind: 'raw', text } : { kind: 'raw', text, origin }
}

/** Creates the Lua block `name { code }`. The code must not contain user input. */
export function lua(name: `${string}_by_lua_block`, code: string): LuaBlock {
  return { kind: 'lua', name, code }
}

function argumentOf(arg: ArgumentLike): Argument {
  return typeof arg === 'object' ? arg : word(arg)
}
