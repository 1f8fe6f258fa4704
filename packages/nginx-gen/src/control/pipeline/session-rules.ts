// The pipeline's tables, as the lookups that open sessions are checked with.

import { type ObjectRef, objectKey, printRef } from '@kubewire/kube-model'
import type { RouteTable } from '../../generate/routing/table.ts'
import type { Model } from '../../read/model/model.ts'
import { oncePerObject } from '../../read/model/once-per-object.ts'
import type { Server } from '../../read/model/server.ts'
import type { Hosts } from '../../read/translate/model-parts.ts'
import type { Table } from '../graph/graph.ts'
import type { SessionRules } from '../sessions/session-rules.ts'
import type { GatewayStages } from './gateway-stages.ts'
import type { IngressStages } from './ingress-stages.ts'
import type { StageParts } from './stage-parts.ts'

/** The rules of the latest `update`. They must not be used after the next one. */
export function createSessionRules(
  { outputs, view }: Pick<StageParts, 'outputs' | 'view'>,
  { ingress, gateway }: { readonly ingress: IngressStages; readonly gateway: GatewayStages },
  models: { readonly frame: Model; readonly streams: Model },
): SessionRules {
  const indexOf = (ingressKey: string | undefined): GroupIndex | undefined => {
    const group = ingressKey === undefined ? undefined : ingress.hostsAround(ingressKey)
    return group && indexGroup(group)
  }
  return {
    ...models,
    table: asRouteTable(outputs.data.routes),
    serverNamed: (name) => indexOf(ingress.groups.firstOnHost(name))?.byName.get(name),
    serversOf: (ref) => [...(indexOf(keyOfRef(ref))?.byIngress.get(keyOfRef(ref)) ?? [])],
    route: (ref) => gateway.routes.peek(printRef(ref))[0],
    features: gateway.featuresOf,
    permits: gateway.permits,
    hasService: ({ name, namespace }) => view.snapshot().services.get(name, namespace) !== undefined,
  }
}

interface GroupIndex {
  readonly byName: ReadonlyMap<string, Server>
  readonly byIngress: ReadonlyMap<string, ReadonlySet<Server>>
}

const indexGroup = oncePerObject(({ servers }: Hosts): GroupIndex => {
  const byName = new Map<string, Server>()
  const byIngress = new Map<string, Set<Server>>()
  for (const { server } of servers) {
    for (const name of [server.host, ...server.aliases]) byName.set(name.toLowerCase(), server)
    for (const key of server.locations.flatMap(({ route }) => (route.ingress ? keyOfRef(route.ingress) : [])))
      byIngress.set(key, (byIngress.get(key) ?? new Set<Server>()).add(server))
  }
  return { byName, byIngress }
})

function keyOfRef({ namespace, name }: ObjectRef): string {
  return objectKey(namespace, name)
}

/** A view, because a copy would take time in proportion to the cluster after every change. */
function asRouteTable(routes: Table<string>): RouteTable {
  const read = (key: string | symbol): string | undefined => routes.peek(String(key))[0]
  return new Proxy({}, { get: (_, key) => read(key), has: (_, key) => read(key) !== undefined })
}
