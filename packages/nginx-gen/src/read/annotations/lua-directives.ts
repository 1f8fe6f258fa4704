// Builds the nginx directives that call Kubewire's Lua code, with one function for each hook, and the server through
// which the controller reaches that code. lua-setup.ts has the directives that load it.
//
// No user text is ever written into Lua source, which rules out code injection. Such text reaches Lua through nginx
// variables, shared dictionaries and the control socket.

import { block, type ConfigNode, directive, list, literal, lua } from '../../language/syntax/node.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import { hasLua } from '../flags/form.ts'

/** Renders the Lua balancer of the upstream that all locations share. It must precede the keepalive directives. */
export function renderLuaBalancer(): readonly ConfigNode[] {
  return [
    // nginx requires a `server` line, but the address is never used.
    directive('server', '0.0.0.1'),
    lua('balancer_by_lua_block', 'kubewire.balance()'),
  ]
}

/**
 * Renders the Lua balancer that picks an endpoint of the authentication service for an auth subrequest (a "question" in
 * the Lua code). It must precede the upstream's keepalive directives.
 */
export function renderLuaAuthBalancer(): readonly ConfigNode[] {
  return [directive('server', '0.0.0.1'), lua('balancer_by_lua_block', 'kubewire.balance_question()')]
}

/** Renders the hook that sends the auth subrequest over keepalive connections. */
export function luaAuthRequestHook(): ConfigNode {
  return lua('access_by_lua_block', 'kubewire.ask()')
}

/**
 * Renders the hook for the default server of a TLS listener. It selects the certificate by SNI, before nginx selects a
 * server.
 */
export function luaClientHelloHook(): ConfigNode {
  return lua('ssl_client_hello_by_lua_block', 'kubewire.client_hello()')
}

/**
 * Renders the hook for a server with its own TLS context. It selects the certificate by SNI, and staples an OCSP
 * response if `isStapled`.
 */
export function luaCertificateHook(isStapled: boolean): ConfigNode {
  return lua('ssl_certificate_by_lua_block', isStapled ? 'kubewire.stapled_certificate()' : 'kubewire.certificate()')
}

/**
 * Renders the hook for every location that proxies to a rule's backend. It redirects to HTTPS if required, returns 503
 * if there are no endpoints, and chooses between the main backend and the canary. With `countsConnections`, it also
 * enforces `limit-connections`.
 */
export function luaRewriteHook(countsConnections = false): ConfigNode {
  const limitCall = countsConnections ? '\nkubewire.limit_connections()' : ''
  return lua('rewrite_by_lua_block', `kubewire.rewrite()${limitCall}`)
}

/** Matches the request header in which lua/kubewire/hops.lua counts hops to detect loops. No annotation may set it. */
export const hopCountHeaderPattern: RegExp = /^x-ingress-hops$/i

/**
 * Renders the hook that keeps an error page or a mirror from feeding a proxy loop, in which nginx proxies to itself.
 * `count_hop` counts the request for an error page in the hop count header, and `mirror` drops a mirror subrequest that
 * is part of a loop. Returns no directives for a configuration without Lua.
 */
export function luaLoopProtectionHook(
  handler: 'count_hop' | 'mirror',
  options: ControllerOptions,
): readonly ConfigNode[] {
  return hasLua(options) ? [lua('rewrite_by_lua_block', `kubewire.${handler}()`)] : []
}

/**
 * Renders the hook for dynamic routing. It looks up the request's host and path in the routing table, and jumps to the
 * named location that has the route's settings.
 *
 * @param entry - the Lua function to call: `route` for Ingresses, `route_gateway` for a Gateway's servers, or
 * `route_challenge` for the paths of ACME HTTP-01 challenges
 */
export function luaRoutingHook(entry: 'route' | 'route_gateway' | 'route_challenge' = 'route'): ConfigNode {
  return lua('rewrite_by_lua_block', `kubewire.${entry}()`)
}

/** Renders the handler on the status port that lists the backends. */
export function luaListBackendsHandler(): ConfigNode {
  return lua('content_by_lua_block', 'kubewire.list_backends()')
}

/** Renders the log hook for the `http` block, which updates EWMA statistics and metrics when a request ends. */
export function luaLogHook(): ConfigNode {
  return lua('log_by_lua_block', 'kubewire.log()')
}

/**
 * Renders the server on the control socket, through which the controller pushes backends and certificates, checks
 * readiness and reads nginx's counters. Every request must carry the content of `control/token`, under nginx's prefix,
 * as a bearer token.
 *
 * @param extraDirectives - further directives for the server
 * @param controlSocket - the socket's path. nginx creates it with mode 0666, so its directory must be closed to other
 * users.
 */
export function renderLuaControlServer(controlSocket: string, extraDirectives: readonly ConfigNode[] = []): ConfigNode {
  return block(
    'server',
    [],
    [
      directive('listen', list('', 'unix:', literal(controlSocket))),
      directive('server_name', literal('')),
      ...extraDirectives,
      lua('rewrite_by_lua_block', 'kubewire.authenticate()'),
      directive('access_log', 'off'),
      // Overrides the global log level: at `debug`, nginx would log the header that contains the token.
      directive('error_log', 'stderr', 'error'),
      directive('keepalive_timeout', '0'),
      directive('client_max_body_size', 0),
      // Keeps pushed data, which includes private keys, out of temporary files. nginx allocates only as much as it
      // needs.
      directive('client_body_buffer_size', '256m'),
      block('location', ['/'], [lua('content_by_lua_block', 'kubewire.control()')]),
      block('location', ['=', '/nginx_status'], [directive('stub_status')]),
    ],
  )
}
