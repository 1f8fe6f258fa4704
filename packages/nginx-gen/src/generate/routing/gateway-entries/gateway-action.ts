// Converts the filters, timeouts and retries of a Gateway API rule into an "action": JSON in the routing table that Lua
// applies to each request. The values never appear in nginx.conf, so they need no nginx escaping. gateway-entry.ts
// describes each field of the result (`ActionEntry`).
//
// A *managed header* is a request header that nginx sets itself, such as `Host` or `X-Forwarded-For`. Lua cannot change
// it in the request, and changes the nginx variable that supplies its value instead.

import type {
  CorsFilter,
  HeaderChange,
  RequestRedirect,
  ResolvedAuth,
  ResolvedRule,
  UrlRewrite,
} from '@kubewire/kube-model/gateway'
import { escapePath } from '../../../language/encoding/escape-path.ts'
import { proxy } from '../../../read/annotations/proxy.ts'
import type { Settings } from '../../../read/config-map/registry.ts'
import { featureOf } from '../../../read/model/annotation.ts'
import { buildCorsHeaders, type EchoedRequestHeader, originsRegex } from '../../../read/model/cors-policy.ts'
import { gatewayBackendName } from '../../../read/model/gateway-keys.ts'
import { anchorRegex } from '../../../read/model/gateway-values.ts'
import type { RequestHeader } from '../../nginx-conf/request-headers.ts'
import { headerVariable } from '../../nginx-conf/request-headers.ts'
import {
  authHeaderVariable,
  headerValueVariable,
  isPredeclaredAuthHeader,
  managedHeaderVariable,
} from '../gateway-conf/header-variables.ts'
import type { ActionEntry, AuthEntry, CorsEntry } from './gateway-entry.ts'
import type { EffectiveTarget } from './target-features.ts'
import { redirectsAfterAccessCheck } from './target-features.ts'

/**
 * Returns the action for one target (weighted backend) of a rule, or `undefined` if requests are forwarded unchanged.
 * `features` holds the Ingress-style settings that apply to the target, such as source ranges. `isExempt` is true if
 * the target is exempt from access rules because it only answers ACME challenges.
 */
export function buildActionEntry(
  rule: ResolvedRule,
  { target: { backend, filters, failure }, isExempt, features }: EffectiveTarget,
  isGrpc: boolean,
  { headers: managedHeaders, settings }: { readonly headers: readonly RequestHeader[]; readonly settings: Settings },
): ActionEntry | undefined {
  // A target with a `failure`, such as a missing Service, answers an error. gRPC clients interpret 503 as UNAVAILABLE.
  if (failure !== undefined) return { status: isGrpc ? 503 : 500 }
  const { redirect, rewrite, cors, externalAuth } = filters
  // A RequestRedirect or a URLRewrite filter can replace the path. The action's `path` field serves both.
  const path = (redirect ?? rewrite)?.path
  // `before` has the filters that precede the ExternalAuth filter in the rule. If a redirect is among them, the request
  // is redirected without authentication.
  const authenticates = externalAuth !== undefined && externalAuth.before?.redirect === undefined
  const hasTimeout = (rule.requestTimeoutMs ?? rule.backendTimeoutMs) !== undefined
  const action: ActionEntry = {
    redirect: redirect && withoutPath(redirect),
    // False becomes `undefined` here and below, so that the field is omitted from the JSON.
    redirectsLate: redirectsAfterAccessCheck(filters, features) || undefined,
    path: path && encodeReplacementPath(path),
    request: requestChangesOf(filters, managedHeaders),
    response: undefinedIfEmpty(filters.responseHeaders),
    cors: cors && buildCorsEntry(cors),
    mirrors: undefinedIfEmpty(
      filters.mirrors.map(({ backend, fraction }) => ({ backend: gatewayBackendName(backend), fraction })),
    ),
    requestTimeout: toTimeoutSeconds(rule.requestTimeoutMs),
    backendTimeout: toTimeoutSeconds(rule.backendTimeoutMs),
    idleTimeout: hasTimeout ? featureOf(features, proxy).readTimeout : undefined,
    // A rule with a timeout but no `retry` still fails over to two more endpoints, but not after a timeout.
    retries: rule.retry?.attempts ?? (hasTimeout ? 2 : undefined),
    endsOnTimeout: (hasTimeout && rule.retry === undefined) || undefined,
    auth: authenticates ? buildAuthEntry(externalAuth, managedHeaders, settings) : undefined,
    // For an exempt target, Lua accepts only requests that look like ACME challenges.
    isChallenge: isExempt || undefined,
  }
  const isEmpty = Object.values(action).every((value) => value === undefined)
  // `isHttp2` only tells Lua how to apply `path`, so it does not make an action necessary.
  return isEmpty ? undefined : { ...action, isHttp2: backend?.isHttp2 }
}

function withoutPath({ path: _path, ...redirect }: RequestRedirect): ActionEntry['redirect'] {
  return redirect
}

/** Returns the changes of the RequestHeaderModifier filter, followed by the `Host` that a URLRewrite filter sets. */
function requestChangesOf(
  { requestHeaders, rewrite }: EffectiveTarget['target']['filters'],
  managedHeaders: readonly RequestHeader[],
): ActionEntry['request'] {
  const hostChange: readonly HeaderChange[] =
    rewrite?.hostname === undefined ? [] : [{ action: 'set', name: 'Host', value: rewrite.hostname }]
  const changes = [...requestHeaders, ...hostChange].map((change) => {
    const isManaged = managedHeaders.some(({ name }) => name.toLowerCase() === change.name.toLowerCase())
    return { ...change, variable: isManaged ? managedHeaderVariable(change.name) : undefined }
  })
  return undefinedIfEmpty(changes)
}

/** Converts an ExternalAuth filter. */
function buildAuthEntry(
  { backend, pathPrefix, requestHeaders, responseHeaders, before: precedingFilters }: ResolvedAuth,
  managedHeaders: readonly RequestHeader[],
  settings: Settings,
): AuthEntry {
  const { requestHeaders: changes = [], rewrite } = precedingFilters ?? {}
  // A route could bypass its Gateway's source ranges by changing a header that carries the client address, such as
  // `X-Forwarded-For`. The first such change and all later ones are therefore applied after the access checks.
  const addressHeaders = [settings['forwarded-for-header'], settings['forwarded-for-proxy-protocol-header']]
  const addressVariables = addressHeaders.map(headerVariable)
  // Headers are compared by their nginx variables. `headerVariable` includes the `$`, and `headerValueVariable` does
  // not.
  const firstAddressChange = changes.findIndex(({ name }) =>
    addressVariables.includes(`$${headerValueVariable(name, managedHeaders)}`),
  )
  return {
    // Common headers, such as `cookie`, reach the auth service through variables. Each pair is the variable to fill and
    // the variable to copy from.
    sent: requestHeaders
      .filter(isPredeclaredAuthHeader)
      .map((name) => [authHeaderVariable(name), headerValueVariable(name, managedHeaders)]),
    // The number of header changes that Lua applies before the auth subrequest.
    changesBefore: firstAddressChange === -1 ? changes.length : firstAddressChange,
    path: rewrite?.path && encodeReplacementPath(rewrite.path),
    host: rewrite?.hostname,
    backend: gatewayBackendName(backend),
    pathPrefix,
    copied: undefinedIfEmpty(responseHeaders.map((name) => name.toLowerCase())),
    variables: Object.fromEntries(managedHeaders.map(({ name }) => [name.toLowerCase(), managedHeaderVariable(name)])),
  }
}

/**
 * Returns `undefined` for an empty list, because Lua can test for a missing field more cheaply than for an empty one.
 */
export function undefinedIfEmpty<T>(list: readonly T[]): readonly T[] | undefined {
  return list.length === 0 ? undefined : list
}

/**
 * The timeout that replaces 0 (disabled) and any longer value. nginx cannot disable a timeout, and stores milliseconds
 * in 31 bits.
 */
const longestTimeoutMs = 2 ** 31 - 1000

function toTimeoutSeconds(ms: number | undefined): number | undefined {
  if (ms === undefined) return undefined
  const limitedMs = ms === 0 ? longestTimeoutMs : Math.min(ms, longestTimeoutMs)
  return limitedMs / 1000
}

/**
 * Percent-encodes a replacement path and gives it a leading slash. Escapes that it already has are kept. A prefix loses
 * its trailing slash.
 */
function encodeReplacementPath({
  replaceFullPath,
  replacePrefixMatch = '',
}: NonNullable<UrlRewrite['path']>): ActionEntry['path'] {
  // `escapePath` turns an existing escape such as `%20` into `%2520`, which the first replacement undoes.
  const escaped = escapePath(replaceFullPath ?? replacePrefixMatch)
    .replaceAll(/%25(?=[0-9a-f]{2})/gi, '%')
    .replace(/^\/?/, '/')
  return replaceFullPath === undefined
    ? { value: escaped.replace(/\/$/, ''), isPrefix: true }
    : { value: escaped, isPrefix: false }
}

/** Converts a CORS filter. In its origins, `*` may match several DNS labels (`many-labels`). */
function buildCorsEntry({
  allowOrigins = [],
  allowMethods = [],
  allowHeaders = [],
  exposeHeaders = [],
  allowCredentials = false,
  maxAge = 5,
}: CorsFilter): CorsEntry {
  // Browsers omit the default port from the Origin header.
  const origins = allowOrigins.map((origin) => origin.toLowerCase().replace(/^(http:.*):80$|^(https:.*):443$/, '$1$2'))
  // Browsers take `*` literally in a request with credentials. For `*`, the response therefore repeats the request
  // header named by `echoes`. `exposeHeaders` has nothing to repeat, so it drops `*` if credentials are allowed.
  const listOrEcho = (list: readonly string[], echoes: string): string | EchoedRequestHeader =>
    list.join() === '*' ? { echoes } : list.join(', ')
  return {
    origins: anchorRegex(originsRegex(origins, 'many-labels')),
    response: buildCorsHeaders({
      origin: { echoes: 'origin' },
      allowsCredentials: allowCredentials,
      methods: listOrEcho(allowMethods, 'access-control-request-method'),
      headers: listOrEcho(allowHeaders, 'access-control-request-headers'),
      exposeHeaders: exposeHeaders.filter((name) => name !== '*' || !allowCredentials).join(', '),
      maxAgeSeconds: maxAge,
    }),
  }
}
