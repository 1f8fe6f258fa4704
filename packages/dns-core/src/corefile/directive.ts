// The syntax tree of a Corefile, which parse.ts produces and plugins read: server blocks, directives, and tokens with
// their positions.

import type { Name } from '../message/name.ts'

/** A token of a Corefile, with its position. */
export interface DirectiveToken {
  readonly text: string
  readonly file: string
  /** Counts from 1. */
  readonly line: number
}

/** A line `name args… { block }`; properties inside a block have the same shape. */
export interface Directive {
  readonly name: DirectiveToken
  readonly args: readonly DirectiveToken[]
  /** Lines inside the braces; `undefined` without braces. */
  readonly block?: readonly Directive[]
  /** The last token of the directive. Errors that are detected after the line or block are reported at its position. */
  readonly end: DirectiveToken
}

/** A server block as written. Its `keys` are the addresses before the opening brace, such as `example.org:53`. */
export interface CorefileBlock {
  readonly keys: readonly DirectiveToken[]
  readonly directives: readonly Directive[]
}

/** One parsed address of a server block, such as `tls://example.org:853`. */
export interface BlockKey {
  readonly scheme: Scheme
  readonly zone: Name
  readonly port: number
}

/** The transports that the address of a server block can name. */
export type Scheme = 'dns' | 'tls' | 'https' | 'https3' | 'quic' | 'grpc'

/** What a plugin is told about the server block that it is in. */
export interface BlockFacts {
  readonly zones: readonly Name[]
  readonly keys: readonly BlockKey[]
  /** The names of all directives in the block. */
  readonly directives: readonly string[]
  /** The base directory of relative paths. An empty string means the working directory. */
  readonly root: string
  /** The default port of the process (`-dns.port`). */
  readonly defaultPort: number
}
