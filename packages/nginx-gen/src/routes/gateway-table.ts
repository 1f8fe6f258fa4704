// The listeners and rules of Gateways as entries of the routing table, with the settings classes that they enter.

import {
  compareMatches,
  hostnamesIntersect,
  type ResolvedListener,
  type ResolvedRoute,
} from '@kubewire/kube-model/gateway'
import { type GatewayModel, socketName } from '../model/gateway.ts'
import { isSameList, oncePerObject } from '../model/once-per-object.ts'
import type { RenderModel } from '../render/render-model.ts'
import { createTargetSplitter } from './gateway-class.ts'
import { listenerKey, printRulesEntry, rulesKey } from './gateway-entry.ts'
import { commonClasses, type RenderedRoute, renderRoute } from './gateway-rules.ts'
import type { SettingsClass } from './settings-class.ts'
import type { SplitOnce } from './split.ts'

/** The Gateway API part of a table. */
export interface GatewayTable {
  readonly entries: ReadonlyMap<string, string>
  readonly classes: readonly SettingsClass[]
}

/** Creates a renderer that keeps the routes and entries that have not changed. */
export function createGatewayTable(render: RenderModel, splitOnce: SplitOnce): (gateway: GatewayModel) => GatewayTable {
  const split = createTargetSplitter(render, splitOnce)
  const renderedWith = oncePerObject((_: GatewayModel['features']) =>
    oncePerObject((_: ResolvedRoute['rules']) => new Map<string, RenderedRoute>()),
  )
  let known = new Map<string, { readonly routes: readonly RenderedRoute[]; readonly text: string }>()
  return (gateway) => {
    const entries = new Map<string, string>()
    const before = known
    known = new Map()
    const used = new Set<RenderedRoute>()
    for (const port of gateway.ports) {
      const { clientPairFile } = port
      const rendered = (route: ResolvedRoute): RenderedRoute => {
        const variants = renderedWith(gateway.features)(route.rules)
        const variant = `${clientPairFile} ${gateway.denied}`
        const found =
          variants.get(variant) ?? renderRoute(route, { gateway, clientPairFile, headers: render.headers, split })
        variants.set(variant, found)
        used.add(found)
        return found
      }
      for (const listener of port.listeners) {
        entries.set(
          listenerKey(socketName(port), listener.hostname),
          JSON.stringify({ name: listener.hostname, port: listener.object.port }),
        )
        for (const [hostname, attached] of routesByHostname(listener)) {
          const key = rulesKey(socketName(port), listener.hostname, hostname)
          const routes = attached.map(rendered)
          const old = before.get(key)
          const text = old !== undefined && isSameList(old.routes, routes) ? old.text : entryOf(hostname, routes)
          known.set(key, { routes, text })
          entries.set(key, text)
        }
      }
    }
    const classes = new Map(commonClasses(gateway, split).map((one) => [one.name, one]))
    for (const route of used) {
      for (const [key, text] of route.actions) entries.set(key, text)
      for (const one of route.classes) classes.set(one.name, one)
    }
    return { entries, classes: [...classes.values()] }
  }
}

function entryOf(hostname: string, routes: readonly RenderedRoute[]): string {
  const matches = routes.flatMap((route) => route.matches).sort((a, b) => compareMatches(a.match, b.match))
  return printRulesEntry(hostname, matches)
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
