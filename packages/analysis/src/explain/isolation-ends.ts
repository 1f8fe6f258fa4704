// Resolves the client and the destination of an isolation check (isolation.ts), such as `deploy/shop/web` or
// `svc/shop/api`, to all their Pods. A `FlowEnd` is one end of a connection: a Pod, an address, or a Pod that is not in
// the input (`unseen`).

import { keyOf, refOf, type Service } from '@kubewire/kube-model'
import { peerOf, printPeer } from '../engine/clients/peers.ts'
import { resolveClients } from '../engine/clients/resolve-clients.ts'
import type { ExplainContext } from '../engine/explain-context.ts'
import { resolveServiceName } from '../engine/service/named-service-step.ts'
import { findServiceEndpoints, knownOrInferredSlices } from '../engine/service/service-endpoints.ts'
import { UnknownNameError } from '../errors.ts'
import type { FlowEnd } from '../policy/network-policy.ts'

export function resolvePeers(context: ExplainContext, name: string): readonly FlowEnd[] {
  // `resolveClients` resolves the name in `from` and ignores `to`, so it can resolve a destination workload as well.
  // Lift its limit on the number of Pods, because any of them may have an open path.
  const maxPods = Number.POSITIVE_INFINITY
  const peers = resolveClients(context, { from: name, to: '' }, maxPods)
  // If `resolveClients` cannot find the Pods, it returns a hop, recognized by `stage`.
  if ('stage' in peers) throw new UnknownNameError(peers.what)
  return peers
}

/** Resolves `to` into Pods or addresses, and finds every Service that leads to one of them. */
export function resolveDestination(
  context: ExplainContext,
  client: FlowEnd,
  to: string,
): { readonly endpoints: readonly FlowEnd[]; readonly services: readonly Service[] } {
  const [, name] = /^(?:svc|services?)\/(.*)$/.exec(to) ?? []
  const service = name === undefined ? undefined : resolveServiceName(context, client, name, 'default').service
  if (name !== undefined && service === undefined) throw new UnknownNameError(`Service ${name} is not in the input`)
  if (service?.spec?.type === 'ExternalName')
    throw new UnknownNameError(
      `Service ${name} is only a name for ${service.spec.externalName}; name what it stands for`,
    )
  const endpoints = service ? peersBehind(context, service) : resolvePeers(context, to)
  const names = new Set(endpoints.map(printPeer))
  const all = [...context.snapshot.services]
  const selectingServices = all.filter(
    (one) => one === service || peersBehind(context, one).some((endpoint) => names.has(printPeer(endpoint))),
  )
  // ExternalName Services that point to one of these Services lead there too.
  const aliases = all.filter(({ spec }) =>
    selectingServices.some(({ metadata }) =>
      `${spec?.externalName}.`.startsWith(`${metadata?.name}.${metadata?.namespace}.`),
    ),
  )
  return { endpoints, services: [...selectingServices, ...aliases] }
}

/**
 * Returns the Pods or addresses behind a Service. Pods that are not ready are included, because they may become ready.
 */
function peersBehind(context: ExplainContext, service: Service): readonly FlowEnd[] {
  const { selector = {}, ports = [] } = service.spec ?? {}
  const selected =
    Object.keys(selector).length === 0 ? [] : context.pods.select(refOf(service).namespace, { matchLabels: selector })
  const endpoints =
    selected.length > 0
      ? selected.map(peerOf)
      : ports
          .flatMap((port) => findServiceEndpoints(context, knownOrInferredSlices(context, service), port))
          .map(({ peer }) => peer)
  return endpoints.length > 0 ? endpoints : [{ kind: 'unseen', name: `the Pods of Service ${keyOf(service)}` }]
}
