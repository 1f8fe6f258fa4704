// Renders the `server` blocks for Gateways on the *shared address*: the HTTP and HTTPS ports of Ingresses. Such a
// Gateway normally uses the Ingresses' server, and needs servers here only if Ingress hosts have server blocks of their
// own.
//
// In each server, a Lua router looks up the route of a request and jumps to its settings class. A server's `head` is
// the directives before its locations. It is derived from the head of the Ingresses' default server, which
// `renderRouterParts` returns.

import { anyHostname, servedHostnames } from '@kubewire/kube-model/gateway'
import { quoteRegex } from '../../../language/encoding/quote-regex.ts'
import { type ConfigNode, directive, regex } from '../../../language/syntax/node.ts'
import { renderModsecurityOptOut } from '../../../read/annotations/modsecurity.ts'
import type { GatewayModel, GatewayPort } from '../../../read/model/gateway.ts'
import type { Model } from '../../../read/model/model.ts'
import { catchAllHost } from '../../../read/model/server.ts'
import { emptyCatchAllServer, type RenderModel } from '../../nginx-conf/render-model.ts'
import type { SettingsClass } from '../classes/settings-class.ts'
import { sharedAddressListeners } from '../hosts/listed-names.ts'
import { placeholderServerName, renderRouterParts, renderRouterServer } from '../hosts/router-server.ts'
import { renderSharedRouter } from './gateway-headers.ts'

/** Reports whether an Ingress without a host uses the default server. */
export function hasCatchAllIngress({ servers }: Model): boolean {
  const { locations, snippet, clientAuth } = servers.find(({ host }) => host === catchAllHost) ?? emptyCatchAllServer
  if (snippet !== undefined || clientAuth !== undefined) return true
  return locations.some(({ route }) => route.ingress !== undefined)
}

/**
 * Renders the HTTP and HTTPS servers for Gateways on the shared address. Their names are regexes and they follow the
 * servers of Ingresses, so they never take an Ingress's host.
 */
export function renderSharedServers(
  { ports }: GatewayModel,
  classes: readonly SettingsClass[],
  render: RenderModel,
): readonly ConfigNode[] {
  // The empty server name gives `listen` directives without `default_server`. The name is replaced below.
  const { head } = renderRouterParts(render, '')
  const sharedPorts = ports.filter(({ localPort }) => localPort === undefined)
  const schemes = new Set(sharedPorts.map(({ scheme }) => scheme))
  return [...schemes].flatMap((scheme) => {
    const names = sharedServerNamePatterns(scheme, render.model)
    if (names.length === 0) return []
    const { head: headerDirectives, router } = renderSharedRouter(render.model)
    return renderGatewayServer(
      [directive('server_name', ...names.map(regex)), ...headForScheme(head, scheme), ...headerDirectives],
      classes,
      [router],
      render,
    )
  })
}

/** Removes the `server_name` from a server's head, and the `listen` directives of the other scheme. */
function headForScheme(head: readonly ConfigNode[], scheme: GatewayPort['scheme']): readonly ConfigNode[] {
  return head.filter((node) => {
    if (node.kind !== 'directive') return true
    if (node.name !== 'listen') return node.name !== 'server_name'
    const isTls = node.args.some((arg) => arg.kind === 'word' && arg.text === 'ssl')
    return isTls === (scheme === 'https')
  })
}

/**
 * Renders a server whose `server_name` lists hostnames that must reach the Lua router, such as route hostnames that a
 * wildcard or regex `server-alias` would otherwise match.
 */
export function renderListedNamesServer(
  names: readonly ConfigNode[],
  classes: readonly SettingsClass[],
  render: RenderModel,
): ConfigNode {
  const { head: headerDirectives, router } = renderSharedRouter(render.model)
  return renderGatewayServer(
    [...renderRouterParts(render, placeholderServerName).head, ...names, ...headerDirectives],
    classes,
    [router],
    render,
  )
}

/**
 * Returns the `server_name` regexes of a shared server. Normally one regex matches every name, so that a new hostname
 * needs no reload. The hostnames are listed only if unknown names must reach the default server, because it has an
 * Ingress without a host or must reject their TLS handshakes.
 */
function sharedServerNamePatterns(scheme: GatewayPort['scheme'], model: Model): readonly string[] {
  const routeHostnames = sharedAddressListeners(model.gateway)
    .filter(({ socket }) => socket === scheme)
    .flatMap(({ hostname, routes }) => routes.flatMap((route) => servedHostnames(route.hostnames, hostname)))
  const rejectsUnknown = scheme === 'https' && model.settings['ssl-reject-handshake']
  const acceptsEveryName = !rejectsUnknown || routeHostnames.includes(anyHostname)
  if (acceptsEveryName && !hasCatchAllIngress(model)) return ['~.']
  return [...new Set(routeHostnames)]
    .filter((name) => name !== anyHostname)
    .sort()
    .map((name) => `~^${name.split('*').map(quoteRegex).join('.+')}$`)
}

/** Renders a server from the directives before its locations (`head`), and those that run the Lua `router`. */
export function renderGatewayServer(
  head: readonly ConfigNode[],
  classes: readonly SettingsClass[],
  router: readonly ConfigNode[],
  { model: { settings, options } }: RenderModel,
): ConfigNode {
  // The ConfigMap's `server-snippet` runs before the router, and reads `$route_host` in place of `$server_name`.
  const setRouteHost = settings['server-snippet'] === '' ? [] : [directive('set', '$route_host', '$host')]
  // ModSecurity is off in the router's location, so that it inspects a request only once, in the route's own named
  // location.
  const routerBody = [...renderModsecurityOptOut(settings, options), ...router]
  return renderRouterServer([...setRouteHost, ...head], classes, routerBody).server
}
