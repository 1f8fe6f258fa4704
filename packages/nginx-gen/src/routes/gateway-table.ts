// The listeners and rules of Gateways as entries of the routing table, with the settings classes that they enter.

import {
  compareMatches,
  hostnamesIntersect,
  type ResolvedListener,
  type ResolvedRoute,
} from '@kubewire/kube-model/gateway'
import { type GatewayModel, socketName } from '../model/gateway.ts'
import { oncePerObject } from '../model/once-per-object.ts'
import type { RequestHeader } from '../render/request-headers.ts'
import type { SplitTarget } from './gateway-class.ts'
import { listenerKey, printRulesEntry, rulesKey } from './gateway-entry.ts'
import { commonClasses, type RenderedRoute, renderRoute } from './gateway-rules.ts'
import type { SettingsClass } from './settings-class.ts'

/** The Gateway API part of a table. */
export interface GatewayTable {
  readonly entries: ReadonlyMap<string, string>
  readonly classes: readonly SettingsClass[]
}

/** Renders the listeners and the routes that they have. */
export function renderGatewayTable(
  gateway: GatewayModel,
  headers: readonly RequestHeader[],
  split: SplitTarget,
): GatewayTable {
  const entries = new Map<string, string>()
  const classes = new Map(commonClasses(gateway, split).map((one) => [one.name, one]))
  for (const port of gateway.ports) {
    const rendered = oncePerObject((route: ResolvedRoute) => {
      const result = renderRoute(route, { gateway, clientPairFile: port.clientPairFile, headers, split })
      for (const [key, text] of result.shared) entries.set(key, text)
      for (const one of result.classes) classes.set(one.name, one)
      return result
    })
    for (const listener of port.listeners) {
      const socket = socketName(port)
      entries.set(
        listenerKey(socket, listener.hostname),
        JSON.stringify({ name: listener.hostname, port: listener.object.port }),
      )
      for (const [hostname, routes] of routesByHostname(listener))
        entries.set(rulesKey(socket, listener.hostname, hostname), entryOf(hostname, routes.map(rendered)))
    }
  }
  return { entries, classes: [...classes.values()] }
}

/** The entry for the routes of one listener and hostname, which must be in order of precedence. */
export function entryOf(hostname: string, routes: readonly RenderedRoute[]): string {
  const matches: RenderedRoute['matches'][number][] = []
  const classes = new Set<string>()
  for (const route of routes) {
    matches.push(...route.matches)
    for (const { name } of route.classes) classes.add(name)
  }
  matches.sort((a, b) => compareMatches(a.match, b.match))
  return printRulesEntry(hostname, matches, [...classes].sort())
}

// Precedence goes by the hostname as the route writes it, not by its intersection with the listener's.
function routesByHostname({ hostname, routes }: ResolvedListener): ReadonlyMap<string, readonly ResolvedRoute[]> {
  const byName = new Map<string, ResolvedRoute[]>()
  for (const route of routes) {
    for (const name of route.hostnames.filter((one) => hostnamesIntersect(one, hostname))) {
      if (!byName.has(name)) byName.set(name, [])
      byName.get(name)?.push(route)
    }
  }
  return byName
}
