// Finds the Ingress classes and Gateway listeners that receive a request according to the API specification alone,
// without simulating a controller. A side is the old or the new input of a diff.

import { type Ingress, keyOf, printRef, refOf } from '@kubewire/kube-model'
import { coveringHostnames, type ResolvedGateway } from '@kubewire/kube-model/gateway'
import { classOf } from '@kubewire/kube-model/infer'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { SimulatedRequest } from '@kubewire/nginx-gen'
import {
  type IngressPathRule,
  listIngressPathRules,
  nginxAnnotationPrefix,
  rankHostMatch,
} from '../../engine/ingress/ingress-rules.ts'
import { gatewayRoutesOf } from '../../input/gateway-input.ts'
import { resolveOtherGateways } from '../../input/spec-gateways.ts'
import { ingressExposure } from './exposure.ts'
import { hostRanks, type RankedEntryPoint, routeHostnames } from './host-ranks.ts'
import { unsimulatedIngresses } from './served-objects.ts'
import type { DiffSide } from './sides.ts'
import { evaluateIngressesBySpec } from './specified-paths.ts'

/**
 * Returns a function that evaluates a request against the Ingresses that are not simulated: those of other classes, and
 * the rejected ones named in `assumedServedObjects`. Each class gives a public and an internal entry point, as needed,
 * with a name such as `class alb as written, public`.
 */
export function createSpecIngressEvaluator(
  side: DiffSide,
  assumedServedObjects: ReadonlySet<string>,
): (request: SimulatedRequest) => readonly RankedEntryPoint[] {
  const isAssumedServed = (ingress: Ingress): boolean => assumedServedObjects.has(printRef(refOf(ingress, 'Ingress')))
  // Another controller may serve a canary like any Ingress, so only the usual spelling is trusted.
  const ingresses = [...unsimulatedIngresses(side), ...[...side.snapshot.ingresses].filter(isAssumedServed)].filter(
    ({ metadata }) => metadata?.annotations?.[`${nginxAnnotationPrefix}canary`] !== 'true',
  )
  const byHost = Map.groupBy(listIngressPathRules(ingresses), ({ host }) => host)
  const entryPointName = ({ ingress }: IngressPathRule): string => {
    const exposure = ingressExposure(ingress).isInternal ? 'internal' : 'public'
    return `class ${classOf(ingress) ?? ''} as written, ${exposure}`
  }
  return (request) => {
    const rules = [request.host, request.host.replace(/^[^.]+/, '*'), ''].flatMap((host) => byHost.get(host) ?? [])
    return [...Map.groupBy(rules, entryPointName)].map(([name, classRules]) => ({
      name,
      rank: rankHostMatch(classRules[0]?.host ?? '', request.host) ?? hostRanks.unmatched,
      paths: evaluateIngressesBySpec(side.input, classRules, request),
    }))
  }
}

/**
 * A Gateway resolved according to the Gateway API specification. `isAssumed` is true if routes refer to it but it is
 * not in the input.
 */
export type SpecResolvedGateway = ResolvedGateway & { readonly isAssumed: boolean }

/** Returns the Gateways of a side with their HTTP and HTTPS listeners, keyed by each hostname of their routes. */
export const specGatewaysByHostname: (side: DiffSide) => ReadonlyMap<string, readonly SpecResolvedGateway[]> =
  memoizeByIdentity(({ input: { snapshot } }: DiffSide) => {
    const byHostname = new Map<string, SpecResolvedGateway[]>()
    if (gatewayRoutesOf(snapshot).length === 0) return byHostname
    // The second argument lists Gateways to skip, so `undefined` resolves all of them.
    const { resolution, placeholderGatewayKeys } = resolveOtherGateways(snapshot, undefined)
    for (const resolved of resolution.gateways) {
      const listeners = resolved.listeners.filter(({ object }) => /^HTTPS?$/.test(object.protocol))
      const gateway = { ...resolved, listeners, isAssumed: placeholderGatewayKeys.has(keyOf(resolved.object)) }
      for (const name of new Set(listeners.flatMap((listener) => [...routeHostnames(listener)])))
        byHostname.set(name, [...(byHostname.get(name) ?? []), gateway])
    }
    return byHostname
  })

/**
 * Returns the listeners that may receive a request. A Gateway that is not in the input (`isAssumed`) is treated as
 * serving only HTTPS on port 443.
 */
export function listenersFor(
  { listeners, isAssumed }: SpecResolvedGateway,
  { scheme, port, host }: SimulatedRequest,
): ResolvedGateway['listeners'] {
  if (isAssumed) return scheme === 'https' && port === 443 ? listeners : []
  const onPort = listeners.filter(({ object }) => object.port === port && object.protocol.toLowerCase() === scheme)
  const [best] = coveringHostnames(host).flatMap((name) => onPort.filter(({ hostname }) => hostname === name))
  return best === undefined ? [] : [best]
}
