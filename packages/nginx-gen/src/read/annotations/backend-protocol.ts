// Parses and renders the annotations that decide how a request is passed to the backend: `backend-protocol`,
// `upstream-vhost` and `connection-proxy-header`. Their family (group of related annotations), which registry.ts lists,
// also includes the `fastcgi-*` annotations of fastcgi.ts.
// Source: ingress-nginx 1.15 annotations/{backendprotocol,fastcgi,upstreamvhost,connection}.

import { type ConfigNode, directive, interpolated } from '../../language/syntax/node.ts'
import { hostWithVariables, nginxArgument, oneOf, validatedText } from '../../language/values/values.ts'
import { hasLua } from '../flags/form.ts'
import { defineAnnotation, featureOf, type RenderContext } from '../model/annotation.ts'
import { defaultBackendName } from '../model/backend.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { at, markPerRoute, type PlacedOutput, requestHeader } from '../model/placed-output.ts'
import { fastcgiIndex, fastcgiParamsConfigMap, readFastcgiParams, renderFastcgi } from './fastcgi.ts'
import { requireKnownVariables } from './variables.ts'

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

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it, or `refuse` the whole Ingress.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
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

/**
 * The annotation family that renders `proxy_pass`, `grpc_pass` or `fastcgi_pass`, and the Host and Connection
 * overrides.
 */
export const backendProtocolFamily: BuiltInFamily<UpstreamSettings> = {
  name: 'upstreaming',
  annotations: [backendProtocol, upstreamVhost, connectionProxyHeader, fastcgiIndex, fastcgiParamsConfigMap],
  // The family as a whole has no Gateway API equivalent; some of its annotations name their own.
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
      fastcgiParams: configMapName === undefined ? [] : readFastcgiParams(configMapName, protocol === 'FCGI', context),
    }
  },
  render: (value, { location, options }) => {
    // This is the upstream for plain HTTP. generate/nginx-conf/connection-pools.ts replaces it for other protocols.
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

/** Reports whether the location uses gRPC to reach its backend. The default backend always gets plain HTTP. */
export function speaksGrpc(value: UpstreamSettings, backend: string): boolean {
  return backend !== defaultBackendName && (value.protocol === 'GRPC' || value.protocol === 'GRPCS')
}

/** The nginx module that talks to a backend, which is also the prefix of its directives. */
export type UpstreamModule = 'proxy' | 'grpc' | 'fastcgi'

export function upstreamModuleOf({ setHeader, location: { features, route } }: RenderContext): UpstreamModule {
  if (setHeader === 'grpc_set_header') return 'grpc'
  const { protocol } = featureOf(features, backendProtocolFamily)
  return protocol === 'FCGI' && route.backend !== defaultBackendName ? 'fastcgi' : 'proxy'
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
