// The route types of Gateway API 1.7, with only the fields that this project reads. Some of the fields are from the
// API's experimental release channel.

import type { GatewayReference } from './gateway.ts'
import type { KubeObject } from './meta.ts'

/** An HTTPRoute, GRPCRoute, TLSRoute, TCPRoute or UDPRoute. The rules of the last three have only backends. */
export interface GatewayRoute extends KubeObject {
  readonly spec?: {
    readonly parentRefs?: readonly GatewayReference[]
    readonly hostnames?: readonly string[]
    readonly rules?: readonly RouteRule[]
  }
}

/** One entry of a route's `spec.rules`. */
export interface RouteRule {
  readonly name?: string
  readonly matches?: readonly RuleMatch[]
  readonly filters?: readonly RouteFilter[]
  readonly backendRefs?: readonly (GatewayReference & {
    readonly weight?: number
    readonly filters?: readonly RouteFilter[]
  })[]
  readonly timeouts?: { readonly request?: string; readonly backendRequest?: string }
  readonly retry?: { readonly codes?: readonly number[]; readonly attempts?: number; readonly backoff?: string }
  /** An experimental field that is not supported. A rule that sets it is rejected. */
  readonly sessionPersistence?: unknown
}

/** One entry of a rule's `matches`. `method` is a string in an HTTPRoute, and an object in a GRPCRoute. */
export interface RuleMatch {
  readonly path?: { readonly type?: string; readonly value?: string }
  readonly method?: string | { readonly type?: string; readonly service?: string; readonly method?: string }
  readonly headers?: readonly ValueMatch[]
  readonly queryParams?: readonly ValueMatch[]
}

/** A match on a header or query parameter. */
export interface ValueMatch {
  readonly type?: string
  readonly name: string
  readonly value: string
}

/** A filter of a rule or backendRef. `type` selects which other field is set. */
export interface RouteFilter {
  readonly type: string
  readonly requestHeaderModifier?: HeaderModifier
  readonly responseHeaderModifier?: HeaderModifier
  readonly requestRedirect?: RequestRedirect
  readonly urlRewrite?: UrlRewrite
  readonly requestMirror?: {
    readonly backendRef: GatewayReference
    readonly percent?: number
    readonly fraction?: { readonly numerator: number; readonly denominator?: number }
  }
  readonly cors?: CorsFilter
  readonly extensionRef?: GatewayReference
  readonly externalAuth?: ExternalAuthFilter
}

/** The ExternalAuth filter (experimental channel). */
export interface ExternalAuthFilter {
  readonly protocol?: string
  readonly backendRef?: GatewayReference
  readonly http?: {
    readonly path?: string
    readonly allowedHeaders?: readonly string[]
    readonly allowedResponseHeaders?: readonly string[]
  }
  readonly forwardBody?: { readonly maxSize?: number }
}

/** The settings of a RequestHeaderModifier or ResponseHeaderModifier filter. */
export interface HeaderModifier {
  readonly set?: readonly { readonly name: string; readonly value: string }[]
  readonly add?: readonly { readonly name: string; readonly value: string }[]
  readonly remove?: readonly string[]
}

/** The settings of a URLRewrite filter, which changes the host or path of the backend request. */
export interface UrlRewrite {
  readonly hostname?: string
  readonly path?: { readonly type: string; readonly replaceFullPath?: string; readonly replacePrefixMatch?: string }
}

/** The settings of a RequestRedirect filter, which responds with a redirect instead of forwarding. */
export interface RequestRedirect extends UrlRewrite {
  readonly scheme?: string
  readonly port?: number
  readonly statusCode?: number
}

/** The settings of a CORS filter. */
export interface CorsFilter {
  readonly allowOrigins?: readonly string[]
  readonly allowCredentials?: boolean
  readonly allowMethods?: readonly string[]
  readonly allowHeaders?: readonly string[]
  readonly exposeHeaders?: readonly string[]
  readonly maxAge?: number
}
