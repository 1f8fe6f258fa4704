// Renders plain nginx directives for the decisions that Lua otherwise makes: HTTPS redirects, 503 for backends without
// endpoints, and canaries. Used for the static form of nginx.conf (`generateNginx` and `--dynamic=false`), in which
// every change of endpoints, weights or certificates needs a reload.
//
// Cookie affinity needs Lua and is not supported. Neither are ExternalName backends, because nginx would have to
// resolve their names before it starts.

import { parseIp } from '@kubewire/kube-model'
import { hashText } from '../../language/encoding/hash.ts'
import {
  block,
  type ConfigNode,
  directive,
  interpolated,
  literal,
  regex,
  type TextArgument,
  word,
} from '../../language/syntax/node.ts'
import type { SslRedirect } from '../../read/annotations/ssl-redirect.ts'
import type { Backend, CanaryPolicy } from '../../read/model/backend.ts'
import type { Model } from '../../read/model/model.ts'
import { headerVariable } from './request-headers.ts'

/** The backends of the model, keyed by name. */
export type Backends = ReadonlyMap<string, Backend>

/**
 * Returns the endpoints that can be written in an `upstream` block: those with an IP address rather than a DNS name.
 */
export function staticEndpoints(backend: Backend): Backend['endpoints'] {
  return backend.endpoints.filter(({ address }) => parseIp(address) !== undefined)
}

/**
 * Returns the upstream that a location proxies to: the backend's name or, if it has a canary, the variable that chooses
 * between the two.
 */
export function upstreamArgument(backend: string, backends: Backends): TextArgument {
  return canaryOf(backend, backends) === undefined ? literal(backend) : word(`$upstream_${idOf(backend)}`)
}

/**
 * Renders the redirect from HTTP to HTTPS. In the mode `tls`, only a host with a certificate redirects. It uses two
 * variables defined elsewhere: `$pass_access_scheme` (the client's scheme) and `$slashless_uri` (`$request_uri` without
 * a trailing slash).
 */
export function renderStaticRedirect(
  redirect: SslRedirect,
  mode: 'always' | 'tls' | 'off',
  hasCertificate: boolean,
  model: Model,
): readonly ConfigNode[] {
  const redirects = mode === 'always' || (mode === 'tls' && hasCertificate)
  const port = redirect.writesPort ? `:${model.options.httpsPort}` : ''
  const uri = redirect.keepsSlash ? '$request_uri' : '$slashless_uri'
  const target = interpolated(`https://$redirect_host${port}${uri}`)
  const code = model.settings['http-redirect-code']
  return redirects ? [block('if', ['$pass_access_scheme', '=', 'http'], [directive('return', code, target)])] : []
}

/** Renders `return 503` if the backend has no endpoints. Requests that go to its canary are still proxied. */
export function renderStaticUnavailable(name: string, backends: Backends): readonly ConfigNode[] {
  const backend = backends.get(name)
  if (backend !== undefined && staticEndpoints(backend).length > 0) return []
  const unavailable = [directive('return', 503)]
  if (canaryOf(name, backends) === undefined) return unavailable
  return [block('if', [upstreamArgument(name, backends), '=', literal(name)], unavailable)]
}

/**
 * Renders maps for the `http` block: `$redirect_host` (the requested host, `$best_http_host`, without its port), and
 * the choice between each backend and its canary.
 */
export function renderStaticHttpMaps(backends: Backends): readonly ConfigNode[] {
  const host = block(
    'map',
    ['$best_http_host', '$redirect_host'],
    [directive('default', '$best_http_host'), directive('~^(?<bare_host>[^:]+):', '$bare_host')],
  )
  return [host, ...[...backends.values()].flatMap((backend) => renderCanaryMaps(backend, backends))]
}

/**
 * Renders the maps that set `$upstream_ID` to a backend or its canary. The header decides first, then the cookie, then
 * the weight. They are rendered in reverse, because each map has the result of the next rule as its default.
 */
function renderCanaryMaps(main: Backend, backends: Backends): readonly ConfigNode[] {
  const canaryInfo = canaryOf(main.name, backends)
  if (canaryInfo === undefined) return []
  const { canary, policy } = canaryInfo
  const id = idOf(main.name)
  const choice: CanaryChoice = { id, main: literal(main.name), canary: literal(canary) }
  const nodes: ConfigNode[] = []
  // The outcome of the rules that are rendered so far. A rule that the canary does not use has no map.
  let result = choice.main
  const byWeight = renderWeight(policy, choice)
  if (byWeight !== undefined) {
    nodes.push(byWeight)
    result = word(`$canary_weight_${id}`)
  }
  const cookie = cookieVariable(policy.cookie)
  if (cookie !== undefined) {
    nodes.push(renderChoiceByValue('cookie', cookie, result, [], choice))
    result = word(`$canary_cookie_${id}`)
  }
  if (policy.header !== undefined) {
    nodes.push(renderChoiceByValue('header', headerVariable(policy.header), result, headerKeys(policy), choice))
    result = word(`$canary_header_${id}`)
  }
  // This map has only a default, so its source is irrelevant. It serves to define the variable.
  return [...nodes, block('map', ['$request_id', `$upstream_${id}`], [directive('default', result)])]
}

/** The two upstreams to choose between, and the suffix of their variable names. */
interface CanaryChoice {
  readonly id: string
  readonly main: TextArgument
  readonly canary: TextArgument
}

/**
 * Renders the random split by canary weight. `split_clients` accepts hundredths of a percent and rejects 0%, so the
 * share is rounded. Returns `undefined` if it rounds to 0.
 */
function renderWeight(
  { weight, weightTotal }: CanaryPolicy,
  { id, main, canary }: CanaryChoice,
): ConfigNode | undefined {
  const hundredths = Math.round((10_000 * weight) / weightTotal)
  if (hundredths <= 0) return undefined
  const entries =
    hundredths >= 10_000
      ? [directive('*', canary)]
      : [directive(`${(hundredths / 100).toFixed(2)}%`, canary), directive('*', main)]
  return block('split_clients', ['$request_id', `$canary_weight_${id}`], entries)
}

/**
 * Renders a map that chooses the backend by a cookie or header. A value in `keys` selects the canary. If `keys` is
 * empty, `always` selects the canary and `never` the main backend. Any other value gives `fallback`.
 */
function renderChoiceByValue(
  kind: 'cookie' | 'header',
  source: string,
  fallback: TextArgument,
  keys: readonly string[],
  { id, main, canary }: CanaryChoice,
): ConfigNode {
  const decisions =
    keys.length > 0
      ? keys.map((key) => directive(key, canary))
      : [directive('always', canary), directive('never', main)]
  return block('map', [word(source), `$canary_${kind}_${id}`], [directive('default', fallback), ...decisions])
}

/** Returns the map key for `canary-by-header-value` or `canary-by-header-pattern`, or none if neither is set. */
function headerKeys({ headerValue, headerPattern }: CanaryPolicy): readonly string[] {
  // The backslash stops nginx from reading the value as a map keyword, such as `default`, or as a regex.
  if (headerValue !== undefined) return [`\\${headerValue}`]
  return headerPattern === undefined ? [] : [regex(`~${headerPattern}`).text]
}

/**
 * Returns the `$cookie_` variable of a cookie. nginx has one only for names that consist of letters, digits and
 * underscores.
 */
function cookieVariable(name: string | undefined): string | undefined {
  return name !== undefined && /^[A-Za-z0-9_]+$/.test(name) ? `$cookie_${name}` : undefined
}

/**
 * Returns the first of a backend's canaries (`alternatives`), or `undefined` if there is none or it has no endpoint
 * with an IP address.
 */
function canaryOf(
  name: string,
  backends: Backends,
): { readonly canary: string; readonly policy: CanaryPolicy } | undefined {
  const canaryName = backends.get(name)?.alternatives[0] ?? ''
  const backend = backends.get(canaryName)
  if (backend?.canary === undefined || staticEndpoints(backend).length === 0) return undefined
  return { canary: backend.name, policy: backend.canary }
}

/** Returns a hash of the backend's name, for use in nginx variable names. It is the `ID` of `$upstream_ID`. */
function idOf(backend: string): string {
  return hashText(backend).slice(0, 16)
}
