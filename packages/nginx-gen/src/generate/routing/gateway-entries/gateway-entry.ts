// The types of the entries with which Gateway API rules are stored in the routing table. lua/kubewire/gateway_match.lua
// reads them in nginx, and gateway-match.ts in the simulator.
//
// Each route hostname of a listener has one `RulesEntry`, which lists the matches of all its rules. A match has
// *targets* (the rule's backendRefs), and a target may have an *action* (its filters, timeouts and retries).
//
// gateway-keys.ts defines the table's keys, and gateway-entry-json.ts prints and parses the entries.

import type { HeaderChange, RequestRedirect } from '@kubewire/kube-model/gateway'
import type { CorsHeader } from '../../../read/model/cors-policy.ts'
import type { IndexedRoute, PathIndex } from '../table/path-index.ts'
import type { RouteEntry } from '../table/route.ts'
import type { IdentityHeaders } from './client-identity.ts'

/**
 * The rules for the route hostname `name`. `routes` lists the matches of all rules, and `exact`, `prefix` and
 * `patterns` map a path to an index in that list.
 */
export interface RulesEntry extends PathIndex<MatchEntry> {
  readonly name: string
}

/** One match of a rule, with its targets. Exactly one of `exact`, `prefix` and `pattern` is set. */
export interface MatchEntry extends IndexedRoute {
  readonly exact?: string
  readonly prefix?: string
  readonly pattern?: string
  /** The required end of the path: `/Method`, for a match on a gRPC method of any service. */
  readonly suffix?: string | undefined
  readonly method?: string | undefined
  readonly headers?: readonly ValueEntry[] | undefined
  readonly query?: readonly ValueEntry[] | undefined
  /** The kind, namespace and name of the route, and the index of the rule. */
  readonly source: readonly [string, string, string, number]
  readonly targets: readonly TargetEntry[]
}

/** A condition on a header or query parameter: either an exact `value` or a regex `pattern`. */
export interface ValueEntry {
  readonly name: string
  readonly value?: string
  readonly pattern?: string
}

/**
 * A backendRef of a rule, which gets a weighted share of the requests. Without an `action` (filters, timeouts or
 * retries), it is served exactly like an Ingress path.
 */
export interface TargetEntry extends RouteEntry {
  readonly weight: number
  readonly backend?: string | undefined
  /** Whether an affinity cookie keeps a client on this target. */
  readonly isSticky?: boolean
  readonly action?: ActionEntry | undefined
  /**
   * The table key of the list of request headers that nginx sets. Lua drops a client's header that spells one of
   * these names with underscores, such as `X_Real_IP` for `X-Real-IP`.
   */
  readonly reserved?: string
  /**
   * Maps each `ssl-client-*` request header to the nginx variable with its value, or to `''` to remove the header. It
   * is set for all listeners of a route if the route has client certificate validation.
   */
  readonly identity?: IdentityHeaders
  /**
   * Alternative settings for WebSocket and gRPC requests to an h2c (cleartext HTTP/2) backend. `websocket` uses
   * HTTP/1.1, because nginx can upgrade only that. `grpc` has no mirrors, because a mirror would wait for the end of a
   * gRPC stream.
   */
  readonly websocket?: RouteEntry
  readonly grpc?: RouteEntry
}

/**
 * The filters, timeouts and retries that lua/kubewire/gateway_action.lua applies to a request. A target that needs none
 * has no action.
 */
export interface ActionEntry {
  /** If set, the request fails with this status. */
  readonly status?: number | undefined
  readonly redirect?: Omit<RequestRedirect, 'path'> | undefined
  /** Whether the redirect waits until the source ranges or an ExternalAuth filter have been checked. */
  readonly redirectsLate?: boolean | undefined
  /** The new path for the redirect or the backend. `value` is percent-encoded. */
  readonly path?: { readonly value: string; readonly isPrefix: boolean } | undefined
  /** Changes to request headers. For a header that nginx sets itself, `variable` names the variable to change. */
  readonly request?: readonly (HeaderChange & { readonly variable: string | undefined })[] | undefined
  readonly response?: readonly HeaderChange[] | undefined
  readonly cors?: CorsEntry | undefined
  readonly mirrors?: readonly { readonly backend: string; readonly fraction: number }[] | undefined
  /** Both timeouts are in seconds. */
  readonly requestTimeout?: number | undefined
  readonly backendTimeout?: number | undefined
  /** `proxy-read-timeout` in seconds. For an upgrade, it replaces a shorter timeout of the rule. */
  readonly idleTimeout?: number | undefined
  readonly retries?: number | undefined
  /** Whether an attempt that times out after connecting is final, rather than retried. */
  readonly endsOnTimeout?: boolean | undefined
  /** Whether the backend uses HTTP/2. `grpc_pass` takes no URI, so Lua then applies `path` to the request's own URI. */
  readonly isHttp2?: boolean | undefined
  readonly auth?: AuthEntry | undefined
  /**
   * Whether the route rule solves ACME challenges and is therefore exempt from an access restriction. It then accepts
   * only plain GET and HEAD requests, as an ACME server sends them.
   */
  readonly isChallenge?: boolean | undefined
}

/** An ExternalAuth filter, as lua/kubewire/gateway_auth.lua reads it. Header names are in lower case. */
export interface AuthEntry {
  readonly backend: string
  readonly pathPrefix: string
  /**
   * The headers that the backend gets from the auth service's response, and never from the client. If absent, all
   * headers of that response are copied.
   */
  readonly copied?: readonly string[] | undefined
  /**
   * Common request headers, such as `cookie`, are passed to the auth service through nginx variables. Each pair is the
   * variable to fill and the variable to copy from.
   */
  readonly sent?: readonly (readonly [target: string, source: string])[]
  /** How many of the request header changes come before this filter in the rule. */
  readonly changesBefore?: number
  /** `path` and `host` come from a URLRewrite filter that precedes this filter. */
  readonly path?: ActionEntry['path']
  readonly host?: string | undefined
  /** Maps each header that nginx sets itself to the variable with its value. */
  readonly variables: { readonly [header: string]: string }
}

/** A CORS filter, with its precomputed response headers. */
export interface CorsEntry {
  /** A regex that matches the allowed origins. */
  readonly origins: string
  readonly response: readonly CorsHeader[]
}
