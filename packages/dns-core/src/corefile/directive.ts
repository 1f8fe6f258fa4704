// The tree of a Corefile: blocks of keys and directives, every word with its place.

import type { Name } from '../message/name.ts'

/** One word of a Corefile. */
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
  /** The last token read, the place of errors that are found behind the line or block. */
  readonly end: DirectiveToken
}

/** A server block as written: its addresses and directives. */
export interface CorefileBlock {
  readonly keys: readonly DirectiveToken[]
  readonly directives: readonly Directive[]
}

/** One address of a server block: its scheme, zone and port. */
export interface BlockKey {
  readonly scheme: Scheme
  readonly zone: Name
  readonly port: number
}

/** The transports that the address of a server block can name. */
export type Scheme = 'dns' | 'tls' | 'https' | 'https3' | 'quic' | 'grpc'

/** The zones, addresses and directive names of the server block that a plugin is in. */
export interface BlockFacts {
  readonly zones: readonly Name[]
  readonly keys: readonly BlockKey[]
  /** Names of all directives of the block. */
  readonly directives: readonly string[]
  /** Directory that relative paths start in; empty is the working directory. */
  readonly root: string
  /** The default port of the process (`-dns.port`). */
  readonly defaultPort: number
}
