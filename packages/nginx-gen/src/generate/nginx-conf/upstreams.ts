// Renders the `upstream` blocks of `http`. With Lua there is a single upstream, and Lua picks the endpoint. Without Lua
// each backend has an upstream that lists its endpoints, so every endpoint change needs a reload.

import { joinHostPort } from '@kubewire/kube-model'
import { block, type ConfigNode, directive, interpolated, literal } from '../../language/syntax/node.ts'
import { renderLuaBalancer } from '../../read/annotations/lua-directives.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import { hasLua } from '../../read/flags/form.ts'
import { hasDefaultUpstreamKeepalive } from '../../read/flags/nginx-version.ts'
import type { Backend } from '../../read/model/backend.ts'
import type { Model } from '../../read/model/model.ts'
import { staticEndpoints } from './static-balancing.ts'

/** Renders the shared Lua upstream, or one upstream per backend if Lua is not used. */
export function renderUpstreams(model: Model): readonly ConfigNode[] {
  if (hasLua(model.options)) {
    return [block('upstream', ['upstream_balancer'], [...renderLuaBalancer(), ...renderKeepalive(model)])]
  }
  return model.backends.map((backend) => renderBackendUpstream(backend, renderKeepalive(model)))
}

/** Renders an `upstream` block that lists the endpoints of a backend. Endpoints that are DNS names are omitted. */
export function renderBackendUpstream(backend: Backend, keepalive: readonly ConfigNode[]): ConfigNode {
  const servers = staticEndpoints(backend).map(({ address, port }) =>
    directive('server', literal(joinHostPort(address, port))),
  )
  // nginx requires at least one `server`. One that is marked `down` gives an immediate 502.
  const lines = servers.length > 0 ? servers : [directive('server', '127.0.0.1:1', 'down')]
  const { balancing } = backend
  const hash = balancing.kind === 'hash' ? [directive('hash', interpolated(balancing.key), 'consistent')] : []
  return block('upstream', [literal(backend.name)], [...hash, ...lines, ...keepalive])
}

/** Renders an upstream's keepalive directives from the `upstream-keepalive-*` settings. */
export function renderKeepalive({ settings, options }: Model): readonly ConfigNode[] {
  const connections = settings['upstream-keepalive-connections']
  if (connections <= 0) return renderNoKeepalive(options)
  return [
    directive('keepalive', connections),
    directive('keepalive_time', literal(settings['upstream-keepalive-time'])),
    directive('keepalive_timeout', `${settings['upstream-keepalive-timeout']}s`),
    directive('keepalive_requests', settings['upstream-keepalive-requests']),
  ]
}

/** Disables keepalive in an upstream. Only nginx versions that enable it by default need a directive for that. */
export function renderNoKeepalive(options: ControllerOptions): readonly ConfigNode[] {
  return hasDefaultUpstreamKeepalive(options) ? [directive('keepalive', 0)] : []
}
