// The types of the routing table's entries for Ingress hosts. The routing table takes the place of a `server` block per
// host. It is read by the Lua router (lua/kubewire/route.lua) and by its TypeScript copy in match.ts. A number that
// refers to a route is a zero-based index into `routes`. A list of `TemplatePart` is a text with variables, which the
// router fills in for each request.

import type { TemplatePart } from './template.ts'

/** The routing table's entry for one host name. */
export type HostEntry = HostRoutes | HostAlias | WwwRedirectEntry

/** The entry of a host with paths: its routes, and lookup tables from paths to routes. */
export interface HostRoutes {
  readonly kind: 'host'
  /** The host name as written in the Ingress rules, which may start with `*.`, or `_` for the catch-all host. */
  readonly name: string
  /** Redirects that are checked before any route, such as that of `app-root`. */
  readonly redirects: readonly PathRedirect[]
  /** The route of each exact path. */
  readonly exact: { readonly [path: string]: number }
  /** The route of each path prefix that ends in a slash. */
  readonly prefix: { readonly [path: string]: number }
  /** The length of the longest key of `prefix`, in bytes. The router looks up no longer prefix of a request's path. */
  readonly longest: number
  /** The route of each path prefix that does not end in a slash, longest prefix first. */
  readonly odd: readonly (readonly [path: string, route: number])[]
  /** The regex paths, in the order that they would have in nginx.conf. The first match wins. */
  readonly patterns: readonly PathPattern[]
  readonly routes: readonly RouteEntry[]
  /**
   * The paths of the host's ACME challenges. Set only if its Ingresses have no other paths, in which case Gateway API
   * routes may serve the rest of the host.
   */
  readonly challenges?: readonly string[]
}

/** The entry of a `server-alias`. `of` is the host whose entry applies. */
export interface HostAlias {
  readonly kind: 'alias'
  readonly of: string
}

/** The entry of a host that only redirects to the same name with `www.` added or removed. */
export interface WwwRedirectEntry {
  readonly kind: 'moved'
  readonly status: number
  readonly target: readonly TemplatePart[]
}

/** A redirect for one exact path of a host. */
export interface PathRedirect {
  readonly path: string
  readonly status: number
  readonly target: readonly TemplatePart[]
}

/** A regex path, which is matched case-insensitively for Ingresses. */
export interface PathPattern {
  /** A lower-case literal prefix of every match. It lets the router skip most regexes without running them. */
  readonly start: string
  readonly pattern: string
  readonly route: number
}

/** One route: the named location that serves it, and the variables that the router sets first. */
export interface RouteEntry {
  /** The name of the route's settings class: a named location that is shared by all routes with the same settings. */
  readonly class: string
  /** The variables to set, as a flat list of alternating names and values. */
  readonly set: readonly string[]
  /** The variables whose values are templates that refer to other variables or to capture groups of `pattern`. */
  readonly fill?: readonly { readonly variable: string; readonly parts: readonly TemplatePart[] }[]
  /** The regex that is matched against the URI to get the capture groups for `fill`. */
  readonly pattern?: string
  /** The key of a separate routing table entry, which holds the route's source ranges, CORS origins and timeouts. */
  readonly data?: string
  /** The maximum request body size in bytes. Absent if there is no limit. */
  readonly maxBody?: number
  /**
   * The route's path, escaped for the Location header. Set only if a request that lacks the path's trailing slash is
   * redirected to it, as from `/app` to `/app/`.
   */
  readonly slash?: string
}
