// The result types of the simulator, which predicts how nginx would handle a request without running nginx: the steps
// that the request takes through nginx.conf, and its outcome. A `SourceNode` is a directive or block of that file.

import type { SourceNode } from './source-tree.ts'

/** One step of a simulated request: the nginx phase, the directive or block involved, and a description. */
export interface TraceStep {
  readonly phase: 'listen' | 'server' | 'rewrite' | 'location' | 'access' | 'content' | 'error-page'
  readonly node: SourceNode | undefined
  readonly what: string
  /** The reason for the step, such as why this location was selected. */
  readonly why?: string
  /**
   * A machine-readable tag for an event that the trace's other fields do not show:
   *
   * - `passthrough`: the TLS connection is forwarded to the backend without being terminated.
   * - `unknown-regex`: the simulator cannot evaluate a regex, so the outcome is uncertain.
   * - `enters-class`: Lua code has matched the path, and jumps to the named location that has the path's settings.
   * - `no-endpoints`: the backend has no endpoints.
   * - `address-denied`: the client's address is not allowed.
   * - `needs-password`, `needs-subrequest`: access depends on basic authentication, or on an `auth_request`.
   */
  readonly fact?:
    | 'passthrough'
    | 'unknown-regex'
    | 'enters-class'
    | 'no-endpoints'
    | 'address-denied'
    | 'needs-password'
    | 'needs-subrequest'
}

/** The final result of a simulated request. */
export type RequestOutcome =
  /** Nothing listens on the port, or the TLS handshake is rejected. */
  | { readonly kind: 'refused' }
  /** nginx sends the response itself. */
  | { readonly kind: 'answer'; readonly status: number; readonly location?: string; readonly body?: string }
  /** The request is proxied to a backend. */
  | {
      readonly kind: 'proxy'
      /** The directive: `proxy_pass`, `grpc_pass` or `fastcgi_pass`. */
      readonly by: string
      /** The directive's argument, with the known variables expanded. */
      readonly target: string
      /** The backend's name from `$proxy_upstream_name`, such as `shop-web-80`, or else the host in `target`. */
      readonly upstream: string
      /** `method` and `path` are the method and request target that the backend gets. */
      readonly method: string
      readonly path: string
      /**
       * The request headers that the configuration sets, by lower-case name. nginx does not send those with an empty
       * value.
       */
      readonly headers: { readonly [name: string]: string }
      /** The status that the client gets instead of the backend's, if `error_page` sets one. */
      readonly status?: number
    }
  /** Another handler serves the request, such as static files, Lua or the status page. */
  | {
      readonly kind: 'other'
      readonly by: string
      /** The fallback of `try_files` if no file exists: a named location, a URI, or `=` and a status code. */
      readonly otherwise?: string
    }

/** A part of a result that a snippet may change in a way that is not simulated. */
export interface UndecidedPart {
  /** `outcome` includes the other parts. `status` leaves the backend and its request decided. */
  readonly part: 'outcome' | 'status' | 'response header' | 'request header'
  /** The header's name in lower case. A final `*` matches any suffix. */
  readonly header?: string
  /** The directive, with its arguments unless they are Lua code. */
  readonly directive: string
  /** For a phase handler: true if it cannot admit a request that an access check denies. */
  readonly followsAccess?: boolean
}

/** The result of `simulateRequest`: the steps of the request, the selected server and location, and the outcome. */
export interface Trace {
  readonly steps: readonly TraceStep[]
  readonly server: SourceNode | undefined
  /** The location that served the request, preceded by any locations that enclose it. */
  readonly location: readonly SourceNode[]
  readonly outcome: RequestOutcome
  /** The response headers that the configuration adds, by lower-case name. */
  readonly responseHeaders: { readonly [name: string]: string }
  /** The final values of the variables that were set during the request. */
  readonly variables: { readonly [name: string]: string }
  /** The variables that were read but whose value only a running nginx knows. They were treated as empty. */
  readonly unknownVariables: readonly string[]
  /** The response headers that a snippet removes, written like `UndecidedPart.header`. */
  readonly clearedHeaders?: readonly string[]
  /** The other fields assume that the directives listed here have no effect. */
  readonly undecided?: readonly UndecidedPart[]
  /** The failure that an error page replaced. */
  readonly beforeErrorPage?: Pick<Trace, 'outcome' | 'variables'>
  /** True if the request was simulated for a Gateway API listener rather than for Ingresses. */
  readonly isGateway?: boolean
}
