// Resolves the Gateway API objects of a cluster, and merges the result into the model from which nginx's configuration
// is rendered. kube-model's `resolveGateways` validates the objects and follows their references.

import { compareText } from '@kubewire/kube-model'
import {
  type GatewayResolution,
  type GatewaySnapshot,
  gatewayKinds,
  resolveGateways,
} from '@kubewire/kube-model/gateway'
import type { HostClaimant } from '../claims/claims.ts'
import { buildListenerClaimants, buildRouteClaimant, isMultiTenant } from '../claims/gateway-claims.ts'
import { sharesAddress } from '../flags/gateway-options.ts'
import type { GatewayModel } from '../model/gateway.ts'
import type { Model } from '../model/model.ts'
import type { ReadContext } from './drafts.ts'
import type { ExtensionRefCache } from './gateway-extensions.ts'
import { buildResolverOptions } from './gateway-resolver-options.ts'
import type { IngressReader } from './read-ingress.ts'

/** Reports whether Gateway API is enabled and at least one of its resource kinds exists. */
export function servesGateways({ options, snapshot }: ReadContext): boolean {
  const kinds: GatewaySnapshot = snapshot
  return options.gateway !== undefined && Object.values(gatewayKinds).some((name) => kinds[name] !== undefined)
}

/** The resolved Gateway API objects of a snapshot, before it is decided which namespace may use which host name. */
export interface ParsedGateways {
  readonly resolution: GatewayResolution
  readonly extensionRefCache: ExtensionRefCache
  /**
   * The routes and listeners of Gateways that have no Service of their own, with the host names that they want. They
   * share the IP address and ports of Ingresses, and so compete with them for names.
   */
  readonly claimants: readonly HostClaimant[]
}

/** Resolves the Gateway API objects of the snapshot. Returns `undefined` unless `servesGateways` is true. */
export function readGateways(context: ReadContext, reader: IngressReader): ParsedGateways | undefined {
  const { snapshot } = context
  const options = context.options.gateway
  if (options === undefined || !servesGateways(context)) return undefined
  const extensionRefCache: ExtensionRefCache = new Map()
  const resolution = resolveGateways(snapshot, buildResolverOptions(context, reader, extensionRefCache))
  const gatewaysOnIngressAddress = resolution.gateways.filter(({ object }) => sharesAddress(options, object))
  const claimants = [
    ...routeClaimants(gatewaysOnIngressAddress),
    ...gatewaysOnIngressAddress.flatMap(buildListenerClaimants),
  ]
  return { resolution, extensionRefCache, claimants }
}

/** Returns each route of these Gateways once, with the host names that it uses on all its listeners. */
function routeClaimants(gateways: GatewayResolution['gateways']): readonly HostClaimant[] {
  // One entry for each pair of a route and a listener that it is attached to. `isMultiTenant` says whether the Gateway
  // accepts routes or ListenerSets from other namespaces.
  const attachments = gateways.flatMap(({ ref: gateway, object, listeners }) => {
    const parent = { gateway, isMultiTenant: isMultiTenant(object) }
    return listeners.flatMap(({ ref, hostname, routes }) =>
      routes.map((route) => ({ route, ref, hostname, ...parent })),
    )
  })
  const attachmentsByRoute = Map.groupBy(attachments, ({ route }) => route)
  return Array.from(attachmentsByRoute, ([route, listeners]) => buildRouteClaimant(route, listeners))
}

/**
 * Returns the model with `gateway` set, and with the Gateways' backends, files and certificates merged into its lists.
 */
export function withGatewayParts(
  model: Model,
  gateway: GatewayModel,
  { backends, files, certificates }: Pick<Model, 'backends' | 'files'> & Pick<Model['tls'], 'certificates'>,
): Model {
  return {
    ...model,
    gateway,
    backends: sortedUnion(model.backends, backends, ({ name }) => name),
    files: sortedUnion(model.files, files, ({ name }) => name),
    tls: { ...model.tls, certificates: sortedUnion(model.tls.certificates, certificates, ({ id }) => id) },
  }
}

function sortedUnion<T>(a: readonly T[], b: Iterable<T>, nameOf: (item: T) => string): readonly T[] {
  const byName = new Map([...a, ...b].map((item) => [nameOf(item), item]))
  return [...byName.values()].sort((x, y) => compareText(nameOf(x), nameOf(y)))
}
