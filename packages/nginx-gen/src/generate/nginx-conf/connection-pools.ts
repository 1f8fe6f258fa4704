// Gives each backend protocol and each set of backend TLS settings its own `upstream`, and thus its own connection pool.
//
// nginx reuses an idle upstream connection by address alone. With a shared pool, one Ingress could get a connection
// that speaks another protocol, or that was opened with another's client certificate and verification settings.
//
// With Lua, plain HTTP locations share the upstream `upstream_balancer`, in which Lua picks the endpoint. Without Lua,
// each backend has its own upstream, and `$proxy_upstream_name` contains its name.

import { hashText } from '../../language/encoding/hash.ts'
import { block, type ConfigNode, type Directive, directive } from '../../language/syntax/node.ts'
import { plainTree } from '../../language/syntax/plain.ts'
import { snippetDirectives } from '../../language/syntax/snippet.ts'
import { renderLuaBalancer } from '../../read/annotations/lua-directives.ts'
import { renderServerProxyTls } from '../../read/annotations/proxy-tls.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import { hasLua } from '../../read/flags/form.ts'
import type { RenderContext } from '../../read/model/annotation.ts'
import type { Location } from '../../read/model/location.ts'
import { backendSchemesOf, backendWithCanaries } from './backend-schemes.ts'
import type { RenderModel } from './render-model.ts'
import { renderBackendUpstream, renderKeepalive, renderNoKeepalive } from './upstreams.ts'

/** A location's directives, and the `upstream` blocks that they need in `http`. */
export interface PooledLocation {
  readonly body: readonly ConfigNode[]
  readonly http: readonly ConfigNode[]
}

/** Points a location's `*_pass` directive to the pool for its protocol and backend TLS settings. */
export function withConnectionPool(
  body: readonly ConfigNode[],
  { location, server }: RenderContext,
  render: RenderModel,
): PooledLocation {
  const tlsPass = findTlsPass(body, server, render)
  if (tlsPass === undefined) return withProtocolPool(body, location, render)
  return hasLua(render.model.options)
    ? withLuaPool(body, tlsPass, render)
    : withStaticUpstreams(body, tlsPass, location.route.backend, render)
}

/**
 * Replaces the pool of each protocol with `upstream_balancer` in the `*_pass` directives of printed text. Stored
 * snapshots and scenario files have that name, and the directive already shows the protocol.
 */
export function withoutProtocolPools(text: string): string {
  return text.replaceAll(/(_pass \S*upstream_balancer)_(?:https|grpcs?|fastcgi|\$scheme)\b/g, '$1')
}

/**
 * With Lua, any two backends can come to share an address without a reload, so each protocol has a pool. Without Lua,
 * only a backend with several protocols needs more than its own. The default TLS server name need not be kept, because
 * nginx neither sends nor verifies it without TLS settings.
 */
function withProtocolPool(body: readonly ConfigNode[], location: Location, render: RenderModel): PooledLocation {
  const { model, backends, schemeUse } = render
  const schemes = backendSchemesOf(location)
  const scheme = schemes.length > 1 ? '$scheme' : schemes[0]
  if (scheme === 'http') return { body, http: [] }
  const keepalive = renderKeepalive(model)
  const passingTo = (upstream: string): readonly ConfigNode[] => {
    const target = scheme === 'fastcgi' ? upstream : `${scheme}://${upstream}`
    return body.map((node) => (isPass(node) ? directive(node.name, target) : node))
  }
  if (hasLua(model.options))
    return {
      body: passingTo(`upstream_balancer_${scheme}`),
      http: schemes.map((one) =>
        block('upstream', [`upstream_balancer_${one}`], [...renderLuaBalancer(), ...keepalive]),
      ),
    }
  const reachable = backendWithCanaries(location.route.backend, backends)
  if (!reachable.some(({ name }) => schemeUse.mixedBackends.has(name))) return { body, http: [] }
  return {
    body: passingTo(`${scheme}~$proxy_upstream_name`),
    http: schemes.flatMap((one) =>
      reachable.map((backend) => renderBackendUpstream({ ...backend, name: `${one}~${backend.name}` }, keepalive)),
    ),
  }
}

function isPass(node: ConfigNode): node is Directive {
  return node.kind === 'directive' && /^(?:proxy|grpc|fastcgi)_pass$/.test(node.name)
}

/** A `proxy_pass` or `grpc_pass` directive that may use TLS, with the TLS settings that apply to it. */
interface TlsPass {
  readonly pass: Directive
  readonly scheme: string
  readonly prefix: 'proxy_ssl' | 'grpc_ssl'
  readonly tlsDirectives: ReturnType<typeof plainTree>
  /** The scheme and `tlsDirectives` as JSON. */
  readonly settingsText: string
  /** Whether the settings contain a variable. They can then differ between requests, so no connection may be reused. */
  readonly hasVariable: boolean
}

/** Returns `undefined` if the location does not proxy over TLS, or has no backend TLS settings. */
function findTlsPass(
  body: readonly ConfigNode[],
  server: RenderContext['server'],
  render: RenderModel,
): TlsPass | undefined {
  const pass = body.find(isPass)
  const target = pass?.args[0]
  // The scheme is `undefined` if the backend cannot be reached over TLS. `$scheme` follows the client's scheme.
  const scheme = target?.kind === 'word' ? /^(https|grpcs|\$scheme):/.exec(target.text)?.[1] : undefined
  if (pass === undefined || scheme === undefined) return undefined
  const prefix = pass.name === 'grpc_pass' ? 'grpc_ssl' : 'proxy_ssl'
  // Locations may share a pool only if these `proxy_ssl_*` or `grpc_ssl_*` directives are equal.
  const tlsDirectives = applicableDirectives(body, server, render).filter(({ name }) => name.startsWith(prefix))
  if (tlsDirectives.length === 0) return undefined
  const settingsText = JSON.stringify([scheme, tlsDirectives])
  return { pass, scheme, prefix, tlsDirectives, settingsText, hasVariable: settingsText.includes('$') }
}

/** With Lua, the location gets a copy of `upstream_balancer` that is named after its TLS settings. */
function withLuaPool(body: readonly ConfigNode[], tlsPass: TlsPass, { model }: RenderModel): PooledLocation {
  const { prefix, settingsText, hasVariable } = tlsPass
  const keepalive = hasVariable ? renderWithoutReuse(model.options, hasVariable) : renderKeepalive(model)
  const name = `upstream_balancer_${hashText(settingsText + JSON.stringify(keepalive))}`
  return {
    // nginx uses the upstream's name as the default TLS server name. Keep the name that the shared upstream would give.
    body: withUpstream(body, tlsPass, name, [directive(`${prefix}_name`, 'upstream_balancer')]),
    http: [block('upstream', [name], [...renderLuaBalancer(), ...keepalive])],
  }
}

/**
 * Without Lua, the backend and its canaries (`alternatives`) each get a second upstream, `tls~NAME`, which never reuses
 * connections. The TLS server name, which defaults to the upstream's name, is set back to plain `NAME`.
 */
function withStaticUpstreams(
  body: readonly ConfigNode[],
  tlsPass: TlsPass,
  backendName: string,
  { model, backends }: RenderModel,
): PooledLocation {
  const { prefix, hasVariable } = tlsPass
  const withoutReuse = renderWithoutReuse(model.options, hasVariable)
  return {
    body: withUpstream(body, tlsPass, 'tls~$proxy_upstream_name', [
      directive(`${prefix}_name`, '$proxy_upstream_name'),
      directive(`${prefix}_session_reuse`, 'off'),
    ]),
    http: backendWithCanaries(backendName, backends).map((backend) =>
      renderBackendUpstream({ ...backend, name: `tls~${backend.name}` }, withoutReuse),
    ),
  }
}

/** Returns the body with `upstream` as its target, and with those `defaults` that no existing directive sets. */
function withUpstream(
  body: readonly ConfigNode[],
  { pass, scheme, tlsDirectives }: TlsPass,
  upstream: string,
  defaults: readonly Directive[],
): readonly ConfigNode[] {
  return [
    ...body.map((node) => (node === pass ? directive(pass.name, `${scheme}://${upstream}`) : node)),
    ...defaults.filter((node) => !tlsDirectives.some(({ name }) => name === node.name)),
  ]
}

/** Returns the directives of the enclosing snippets, of the server's backend TLS settings, and of the location. */
function applicableDirectives(
  body: readonly ConfigNode[],
  server: RenderContext['server'],
  { model, filePath }: RenderModel,
): ReturnType<typeof plainTree> {
  const snippets = [model.settings['http-snippet'], model.settings['server-snippet'], server.snippet]
  const serverDirectives = server.proxyTls === undefined ? [] : renderServerProxyTls(server.proxyTls, filePath)
  return [...snippets.flatMap(snippetDirectives), ...plainTree([...serverDirectives, ...body])]
}

/**
 * Renders the directives that disable connection reuse in an upstream. Since 1.29.7, nginx needs `keepalive 0` for
 * that, whereas older versions reject it and need nothing. An unknown version is assumed to be old. If the TLS settings
 * contain a variable, a wrong guess is unsafe, so `keepalive_requests 1` is used, which all versions accept.
 */
function renderWithoutReuse(options: ControllerOptions, hasVariable: boolean): readonly ConfigNode[] {
  if (hasVariable && options.nginxVersion === undefined) return [directive('keepalive_requests', 1)]
  return renderNoKeepalive(options)
}
