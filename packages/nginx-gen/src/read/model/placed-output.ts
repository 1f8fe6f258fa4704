// The helpers with which the `render` method of an annotation family (group of related annotations) says where its
// output goes: into a section of the location, into an enclosing block, or into the routing table.
//
// With static routing, each path is a location in nginx.conf. With dynamic routing, Lua looks the request up in the
// routing table, and jumps to a named location that all routes with equal settings share.

import type { Argument, ConfigNode, TextArgument } from '../../language/syntax/node.ts'

/**
 * The sections of a location, in the order in which they are printed. The order matters for `set`, `if`, `return` and
 * `rewrite`, which nginx runs in file order. `pass` holds `proxy_pass` or its equivalent.
 */
export const locationSections = [
  'variables',
  'logs',
  'access',
  'cors',
  'auth',
  'limits',
  'body',
  'proxy',
  'snippet',
  'response',
  'errors',
  'return',
  'rewrite',
  'pass',
  'after-pass',
] as const

/** The name of a section of a location. */
export type LocationSection = (typeof locationSections)[number]

/**
 * Rendered output together with the nginx context in which it belongs. Create it with `at`, `inServer` and the like.
 */
export type PlacedOutput =
  | { readonly kind: 'location'; readonly slot: LocationSection; readonly nodes: readonly ConfigNode[] }
  | { readonly kind: 'server'; readonly nodes: readonly ConfigNode[] }
  | { readonly kind: 'http'; readonly nodes: readonly ConfigNode[] }
  | {
      readonly kind: 'request-header'
      readonly name: string
      readonly value: Argument
      /** Set if the header neither carries an identity nor was configured. A protocol may then keep the client's. */
      readonly isDefault?: boolean
    }
  | ({ readonly kind: 'host-redirect' } & HostRedirect)

/** A redirect for one path that applies to the whole host, before nginx selects a location. */
export interface HostRedirect {
  readonly path: string
  readonly status: number
  readonly target: TextArgument
}

/** Places directives in a section of the location. */
export function at(slot: LocationSection, ...nodes: readonly ConfigNode[]): PlacedOutput {
  return { kind: 'location', slot, nodes }
}

/** Places directives in the enclosing `server` block. Identical ones from several locations are written once. */
export function inServer(...nodes: readonly ConfigNode[]): PlacedOutput {
  return { kind: 'server', nodes }
}

/** Places directives in the `http` block. Identical ones from several locations are written once. */
export function inHttp(...nodes: readonly ConfigNode[]): PlacedOutput {
  return { kind: 'http', nodes }
}

/** Sets a header of the request to the backend, replacing any header of the same name. */
export function requestHeader(name: string, value: Argument): PlacedOutput {
  return { kind: 'request-header', name, value }
}

/** Redirects one path for the whole host, before nginx selects a location. */
export function hostRedirect(path: string, status: number, target: TextArgument): PlacedOutput {
  return { kind: 'host-redirect', path, status, target }
}

/**
 * Marks an argument as specific to one route. With static routing it is printed in the path's location as usual. With
 * dynamic routing it is stored in the routing table and read through a variable, so changing it needs no reload.
 * Unmarked arguments become part of the named location that routes with equal settings share.
 *
 * @param name - the nginx variable that carries the value; it must not be used for anything else
 * @param pattern - the regex whose capture groups the text may refer to
 */
export function markPerRoute(name: `route_${string}`, text: TextArgument, pattern?: string): TextArgument {
  return { ...text, carrier: { kind: 'variable', name, pattern } }
}

/** Marks a regex that, with dynamic routing, the Lua router has already matched, so nginx need not match it again. */
export function markMatchedByRouter(pattern: TextArgument): TextArgument {
  return { ...pattern, carrier: { kind: 'matched' } }
}
