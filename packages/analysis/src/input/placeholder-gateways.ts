// Creates placeholders for the Gateways that routes refer to but that are not among the analysed objects. Called by
// spec-gateways.ts before it works out which routes attach.

import { refOf } from '@kubewire/kube-model'
import {
  type Gateway,
  type GatewayRoute,
  type GatewaySnapshot,
  gatewayGroup,
  parentKey,
} from '@kubewire/kube-model/gateway'

/**
 * Creates a placeholder for each Gateway that routes refer to and the input lacks. Its listeners follow the routes'
 * parentRefs and admit every namespace, so that the routes' backends are still resolved.
 */
export function buildPlaceholderGateways(
  { gateways }: GatewaySnapshot,
  routes: readonly GatewayRoute[],
): readonly Gateway[] {
  const references = routes
    .flatMap(gatewayReferencesOf)
    .filter(({ name, namespace }) => gateways?.get(name, namespace) === undefined)
  const byGateway = Map.groupBy(references, ({ name, namespace }) => `${namespace}/${name}`)
  return [...byGateway.values()].map(placeholderGateway)
}

/** A route's parentRef to a Gateway. */
interface GatewayParentRef {
  readonly name: string
  readonly namespace: string
  readonly sectionName?: string | undefined
  readonly port?: number | undefined
  /** The listener protocol that the kind of route needs: `TLS`, `TCP`, `UDP` or `HTTP`. */
  readonly protocol: string
}

function gatewayReferencesOf(route: GatewayRoute): readonly GatewayParentRef[] {
  // A parent key is `Kind namespace/name`.
  const toGateways = (route.spec?.parentRefs ?? []).filter((one) => parentKey(refOf(route), one).startsWith('Gateway '))
  const protocol = /^(TLS|TCP|UDP)Route$/.exec(route.kind ?? '')?.[1] ?? 'HTTP'
  return toGateways.map((one) => ({ ...one, namespace: one.namespace ?? route.metadata?.namespace ?? '', protocol }))
}

/** Builds a Gateway from the parentRefs that name it, with one listener for each section name, or protocol and port. */
function placeholderGateway(references: readonly GatewayParentRef[]): Gateway {
  const { name = '', namespace = '' } = references[0] ?? {}
  const byListenerName = Map.groupBy(
    references,
    ({ sectionName, port, protocol }) => sectionName ?? `${protocol.toLowerCase()}-${port ?? 'listener'}`,
  )
  const listeners = [...byListenerName].map(([listenerName, parents], index) => ({
    name: listenerName,
    // If no route names a port, any distinct number will do.
    port: parents.find(({ port }) => port !== undefined)?.port ?? index + 1,
    // TLS is preferred, because a TLS listener in Terminate mode accepts TCPRoutes too.
    protocol: (parents.find(({ protocol }) => protocol === 'TLS') ?? parents[0])?.protocol ?? 'HTTP',
    allowedRoutes: { namespaces: { from: 'All' } },
  }))
  return {
    apiVersion: `${gatewayGroup}/v1`,
    kind: 'Gateway',
    metadata: { name, namespace },
    spec: { gatewayClassName: 'unknown', listeners },
  }
}
