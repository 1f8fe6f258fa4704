// Parses and renders the annotations that decide how a request is passed to the backend: `backend-protocol`,
// `fastcgi-index`, `fastcgi-params-configmap`, `upstream-vhost` and `connection-proxy-header`. registry.ts lists this
// family (group of related annotations).
// Source: ingress-nginx 1.15 annotations/{backendprotocol,fastcgi,upstreamvhost,connection}.

import { type ConfigNode, directive, interpolated } from '../../language/syntax/node.ts'
import {
  basicChars,
  hostWithVariables,
  nginxArgument,
  oneOf,
  textMatching,
  validatedText,
} from '../../language/values/values.ts'
import { hasLua } from '../flags/form.ts'
import {
  at,
  defineAnnotation,
  markPerRoute,
  type PlacedOutput,
  parseObjectReference,
  type ResolveContext,
  requestHeader,
} from '../model/annotation.ts'
import { defaultBackendName } from '../model/backend.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { entriesWithRenamedCaptures } from './captures.ts'
import { crossNamespaceError, missingObjectError } from './reference-errors.ts'
import { findUnknownVariable, requireKnownVariables } from './variables.ts'

/** The protocol between nginx and the backend. `AUTO_HTTP` uses the scheme of the client's request. */
export type BackendProtocol = 'HTTP' | 'HTTPS' | 'AUTO_HTTP' | 'GRPC' | 'GRPCS' | 'FCGI'

/** The parsed annotations. `host` and `connection` override the request headers of those names. */
export interface UpstreamSettings {
  readonly protocol: BackendProtocol
  readonly host: string | undefined
  readonly connection: string | undefined
  readonly fastcgiIndex: string | undefined
  readonly fastcgiParams: readonly (readonly [name: string, value: string])[]
}

// In the definitions below, `invalid` is the effect of a malformed value: `ignore` it, or `refuse` the whole Ingress.
// `access` is for `kubewire diff`, which previews a change: `harmless` cannot affect which clients are admitted, and
// the other two values say whether the tool simulates that effect. `risk` is compared with `annotations-risk-level`,
// `fallback` describes the default, and `tier` ranks usage from 1 (common) to 3 (rare).
const backendProtocol = defineAnnotation({
  names: ['backend-protocol'],
  access: 'simulated',
  group: 'proxy',
  scope: 'location',
  risk: 'Low',
  value: oneOf(['HTTP', 'HTTPS', 'AUTO_HTTP', 'GRPC', 'GRPCS', 'FCGI'], { ignoreCase: true }),
  invalid: 'ignore',
  fallback: 'HTTP',
  summary: 'protocol towards the backend',
  tier: 1,
  gatewayApi:
    'Service: appProtocol; GRPCRoute for gRPC; for TLS a BackendTLSPolicy, or an ExtensionRef of ingress-ts with backend-protocol and proxy-ssl-verify: "off"',
})

const upstreamVhost = defineAnnotation({
  names: ['upstream-vhost'],
  access: 'not-simulated',
  group: 'balancing',
  scope: 'location',
  risk: 'Low',
  value: hostWithVariables,
  invalid: 'refuse',
  fallback: 'the Host of the request',
  summary: 'sends this Host header to the backend; nginx variables expand',
  tier: 1,
  gatewayApi: 'HTTPRoute: URLRewrite filter with hostname',
})

const connectionProxyHeader = defineAnnotation({
  names: ['connection-proxy-header'],
  access: 'harmless',
  group: 'headers',
  scope: 'location',
  risk: 'Low',
  value: validatedText(/^(?:close|keep-alive)$/, 'one of close, keep-alive', nginxArgument),
  invalid: 'refuse',
  fallback: 'as keep-alive and websockets need it',
  summary: 'sends this Connection header to the backend',
  tier: 3,
})

const fastcgiIndex = defineAnnotation({
  names: ['fastcgi-index'],
  access: 'not-simulated',
  group: 'proxy',
  scope: 'location',
  risk: 'Medium',
  value: textMatching(/^[A-Za-z0-9.\-_]+$/, 'a file name'),
  invalid: 'refuse',
  fallback: 'none',
  summary: 'file that FastCGI gets for a path that ends in a slash',
  tier: 3,
})

const fastcgiParamsConfigMap = defineAnnotation({
  names: ['fastcgi-params-configmap'],
  access: 'not-simulated',
  group: 'proxy',
  scope: 'location',
  risk: 'Medium',
  value: basicChars,
  invalid: 'refuse',
  fallback: 'no further parameters',
  summary: 'ConfigMap of further FastCGI parameters',
  tier: 3,
})

const parameterName = /^[A-Za-z0-9.\-_]+$/
// A value may have letters, digits, `-_/.` and nginx variables, written as `$name` or `${name}`.
const parameterValue = textMatching(/^(?:[A-Za-z0-9\-_/.]|\$(?=[a-z_])|\$\{[a-z_][a-z0-9_]*\})*$/, 'a parameter')

function isValidParameterValue(value: string): boolean {
  return parameterValue.parse(value) !== undefined && findUnknownVariable(value) === undefined
}

/**
 * The annotation family that renders `proxy_pass`, `grpc_pass` or `fastcgi_pass`, and the Host and Connection
 * overrides.
 */
export const backendProtocolFamily: BuiltInFamily<UpstreamSettings> = {
  name: 'upstreaming',
  annotations: [backendProtocol, upstreamVhost, connectionProxyHeader, fastcgiIndex, fastcgiParamsConfigMap],
  // Only the annotations that name one above have a Gateway API equivalent.
  gatewayApi: '',
  // These annotations do not alter the upstream that Ingresses share, and add no access control or limit.
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read, context) => {
    const protocol = read(backendProtocol) ?? 'HTTP'
    const configMapName = read(fastcgiParamsConfigMap)
    return {
      protocol,
      host: requireKnownVariables(upstreamVhost, read(upstreamVhost), context),
      connection: requireKnownVariables(connectionProxyHeader, read(connectionProxyHeader), context),
      fastcgiIndex: read(fastcgiIndex),
      fastcgiParams: configMapName === undefined ? [] : readFastcgiParams(configMapName, protocol, context),
    }
  },
  render: (value, { location, options }) => {
    // With Lua, all locations share one upstream, whose balancer picks the endpoint. Otherwise each backend has one.
    const upstream = hasLua(options) ? 'upstream_balancer' : '$proxy_upstream_name'
    // A location is printed in named sections. `pass` is the one for the directives that hand the request over.
    const placed: PlacedOutput[] = [at('pass', ...renderPass(value, location.route.backend, upstream))]
    // If Lua routes the host, `markPerRoute` keeps the value in shared memory, so that changing it needs no reload.
    if (value.host !== undefined)
      placed.push(requestHeader('Host', markPerRoute('route_vhost', interpolated(value.host))))
    if (value.connection !== undefined) placed.push(requestHeader('Connection', interpolated(value.connection)))
    return placed
  },
}

/**
 * Returns the parameters in the ConfigMap, sorted by name. Returns none after an error, or if the protocol is not FCGI.
 * `context.deny` makes the Ingress's paths return 503, and `context.refuse` rejects the whole Ingress.
 */
function readFastcgiParams(
  configMapName: string,
  protocol: BackendProtocol,
  context: ResolveContext,
): UpstreamSettings['fastcgiParams'] {
  const { namespace, name } = parseObjectReference(configMapName, context.namespace)
  if (namespace !== context.namespace && !context.settings['allow-cross-namespace-resources']) {
    if (protocol === 'FCGI') context.deny(fastcgiParamsConfigMap, crossNamespaceError('ConfigMap', name))
    return []
  }
  // COMPAT: a ConfigMap in a permitted namespace is checked even if the protocol is not FCGI (fastcgi/main.go Parse).
  const configMap = context.snapshot.configMaps.get(name, namespace)
  if (configMap === undefined)
    context.deny(fastcgiParamsConfigMap, missingObjectError('ConfigMap', name, { namespace, name }))
  // A value may refer to a named group of a regex path. Such groups are renamed in nginx.conf, so references are too.
  const entries = entriesWithRenamedCaptures(configMap?.data ?? {}, context)
  const areValid = entries.every(([key, value]) => parameterName.test(key) && isValidParameterValue(value))
  if (!areValid) {
    context.refuse(fastcgiParamsConfigMap, 'the ConfigMap holds a name or value that is not a valid FastCGI parameter')
    return []
  }
  return protocol === 'FCGI' ? entries.sort(([a], [b]) => (a < b ? -1 : 1)) : []
}

/** Reports whether the location uses gRPC to reach its backend. The default backend always gets plain HTTP. */
export function speaksGrpc(value: UpstreamSettings, backend: string): boolean {
  return backend !== defaultBackendName && (value.protocol === 'GRPC' || value.protocol === 'GRPCS')
}

function renderPass(value: UpstreamSettings, backend: string, upstream: string): ConfigNode[] {
  const protocol = backend === defaultBackendName ? 'HTTP' : value.protocol
  switch (protocol) {
    case 'HTTP':
      return [directive('proxy_pass', `http://${upstream}`)]
    case 'HTTPS':
      return [directive('proxy_pass', `https://${upstream}`)]
    case 'AUTO_HTTP':
      return [directive('proxy_pass', `$scheme://${upstream}`)]
    case 'GRPC':
      return [directive('grpc_pass', `grpc://${upstream}`)]
    case 'GRPCS':
      return [directive('grpc_pass', `grpcs://${upstream}`)]
    case 'FCGI':
      return renderFastcgi(value, upstream)
  }
}

function renderFastcgi(value: UpstreamSettings, upstream: string): ConfigNode[] {
  return [
    ...standardFastcgiParams.map(([name, text]) => directive('fastcgi_param', name, interpolated(text))),
    directive('fastcgi_param', 'HTTPS', '$https', 'if_not_empty'),
    ...value.fastcgiParams.map(([name, text]) => directive('fastcgi_param', interpolated(name), interpolated(text))),
    ...(value.fastcgiIndex === undefined ? [] : [directive('fastcgi_index', interpolated(value.fastcgiIndex))]),
    directive('fastcgi_pass', upstream),
  ]
}

/** Parameters from the `fastcgi_params` file that ships with nginx. */
const standardFastcgiParams: readonly (readonly [string, string])[] = [
  ['QUERY_STRING', '$query_string'],
  ['REQUEST_METHOD', '$request_method'],
  ['CONTENT_TYPE', '$content_type'],
  ['CONTENT_LENGTH', '$content_length'],
  ['SCRIPT_NAME', '$fastcgi_script_name'],
  ['REQUEST_URI', '$request_uri'],
  ['DOCUMENT_URI', '$document_uri'],
  ['DOCUMENT_ROOT', '$document_root'],
  ['SERVER_PROTOCOL', '$server_protocol'],
  ['REQUEST_SCHEME', '$scheme'],
  ['GATEWAY_INTERFACE', 'CGI/1.1'],
  ['SERVER_SOFTWARE', 'nginx/$nginx_version'],
  ['REMOTE_ADDR', '$remote_addr'],
  ['REMOTE_PORT', '$remote_port'],
  ['SERVER_ADDR', '$server_addr'],
  ['SERVER_PORT', '$server_port'],
  ['SERVER_NAME', '$server_name'],
  ['REDIRECT_STATUS', '200'],
]
