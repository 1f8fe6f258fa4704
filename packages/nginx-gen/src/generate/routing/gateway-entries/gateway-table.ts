// Builds the entries for Gateway listeners and their routes in the routing table (gateway-entry.ts defines the format).
// It also collects the settings classes that the routes use.
//
// A Gateway either has its own ports or shares nginx's HTTP and HTTPS ports with Ingresses. A *socket* identifies a
// port in the table's keys: `http` or `https` for a shared port, or else the port's local number.
//
// A listener's key has its socket and hostname, as in `Lhttps *.example.org`. The key of its rules for one route
// hostname also ends with that hostname, as in `Rhttps *.example.org shop.example.org`.

import {
  coversHostname,
  hostnamesIntersect,
  type ResolvedListener,
  type ResolvedRoute,
} from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { RestrictedRoute } from '../../../read/claims/without-claims.ts'
import type { GatewayModel } from '../../../read/model/gateway.ts'
import { routerPortKey } from '../../../read/model/gateway-keys.ts'
import type { RenderModel } from '../../nginx-conf/render-model.ts'
import type { SettingsClass } from '../classes/settings-class.ts'
import type { TargetSplitter } from '../gateway-conf/gateway-settings-class.ts'
import { printEntry, splitEntryIntoParts } from './gateway-entry-parts.ts'
import { challengeSocket, listenerKey, rulesKey } from './gateway-keys.ts'
import { addPlaceholderEntries, printListener } from './gateway-placeholders.ts'
import { renderCommonSettingsClasses, renderRoute } from './gateway-rules.ts'

/** The Gateway API entries of a routing table, with the settings classes that they use. */
export interface GatewayTable {
  readonly entries: ReadonlyMap<string, string>
  readonly classes: readonly SettingsClass[]
}

/**
 * Renders the entries of all listeners and their attached routes at once.
 *
 * @param splitTarget - divides the settings of a route's backend into a settings class and values for the routing table
 */
export function renderGatewayTable(
  gateway: GatewayModel,
  { requestHeaders, model: { settings } }: RenderModel,
  splitTarget: TargetSplitter,
): GatewayTable {
  const entries = new Map<string, string>()
  // The common settings classes are included even if unused, so that adding a typical route needs no reload.
  const classes = new Map(
    renderCommonSettingsClasses(gateway, splitTarget, settings).map((settingsClass) => [
      settingsClass.name,
      settingsClass,
    ]),
  )
  for (const port of gateway.ports) {
    const { clientPairFile, policy } = port
    const validatesClients = port.clientValidation !== undefined
    // Renders a route once for each port, and records the shared entries and settings classes that it needs.
    const renderAndRecord = memoizeByIdentity((route: ResolvedRoute) => {
      const result = renderRoute(route, {
        gateway,
        clientPairFile,
        validatesClients,
        policy,
        settings,
        headers: requestHeaders,
        splitTarget,
      })
      for (const [key, text] of result.sharedEntries) entries.set(key, text)
      for (const settingsClass of result.classes) classes.set(settingsClass.name, settingsClass)
      return result
    })
    const socket = routerPortKey(port)
    for (const listener of port.listeners) {
      entries.set(listenerKey(socket, listener.hostname), printListener(listener))
      for (const [key, routes] of routesByKey(listener, socket)) {
        const renderedRoutes = routes.map(renderAndRecord)
        for (const source of splitEntryIntoParts(key, renderedRoutes)) entries.set(source.key, printEntry(source))
      }
    }
  }
  // Some listeners serve no HTTP rules, but need entries so that other listeners do not get their requests.
  addPlaceholderEntries(entries, gateway)
  return { entries, classes: [...classes.values()] }
}

/**
 * Returns the keys of the entries through which the route answers ACME HTTP-01 challenges on a listener. These entries
 * contain only such routes, so no other route can intercept a challenge.
 */
export function challengeKeys(
  { challenges = [] }: RestrictedRoute,
  socket: string,
  listenerHostname: string,
): readonly string[] {
  if (socket !== 'http') return []
  const hosts = new Set(challenges.map(({ host }) => host).filter((host) => coversHostname(listenerHostname, host)))
  return Array.from(hosts, (host) => rulesKey(challengeSocket, listenerHostname, host))
}

// Groups a listener's routes by entry key. Precedence depends on the hostname as written in the route, not on its
// intersection with the listener's hostname.
function routesByKey(
  { hostname, routes }: ResolvedListener,
  socket: string,
): ReadonlyMap<string, readonly ResolvedRoute[]> {
  const byKey = new Map<string, ResolvedRoute[]>()
  for (const route of routes) {
    const keys = route.hostnames
      .filter((name) => hostnamesIntersect(name, hostname))
      .map((name) => rulesKey(socket, hostname, name))
    for (const key of [...keys, ...challengeKeys(route, socket, hostname)]) {
      if (!byKey.has(key)) byKey.set(key, [])
      byKey.get(key)?.push(route)
    }
  }
  return byKey
}
