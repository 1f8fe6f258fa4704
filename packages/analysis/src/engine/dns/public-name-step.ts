// The step of `explain` for a name that the cluster DNS does not answer. It finds the Ingress class, Gateway or Service
// that publishes the name.
//
// An *entry point* is an Ingress class or Gateway that could take the request. Its `hostMatchRank` is, from best to
// worst: `exactHostRank`, that of a wildcard, `anyHostRank` (a rule without a host), `unmatchedRank`.

import type { Service } from '@kubewire/kube-model'
import { simulateController } from '@kubewire/nginx-gen/internal'
import { unsimulated } from '../../cluster/doubt-reason.ts'
import { createLookup } from '../../input/lookup.ts'
import { vendorRoutesIn } from '../../input/vendor-objects.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import { findSnippetHop, prepareSimulation } from '../access/access-hops.ts'
import { type ExplainContext, noteAssumption } from '../explain-context.ts'
import { decidingHop, unknownHop } from '../hop.ts'
import { continueAfter, type EntryPoint, nextStep, type StepInputs, type StepPlan } from '../plan.ts'
import { externalAddresses, externalDnsHostnames, findPortByNumber } from '../service/service-addresses.ts'
import { buildWebRequest, planServiceCall } from '../web/controller-service.ts'
import { buildEntryPoints, entryPointsAtAddress, throughEntryPoints } from '../web/entry-points.ts'
import { anyHostRank, exactHostRank, unmatchedRank } from '../web/host-rank.ts'
import { checkVendorRoutes, possibleExactHostHop, unservedHostHop } from '../web/unserved-host.ts'
import { isHttp, type WebRequest } from '../web/web-request.ts'
import { isIngressOrRouteHost } from './intended-service.ts'

/**
 * Continues to what publishes the name. The first of these that applies is taken:
 *
 * 1. The entry points that match the name, or have it as their address.
 * 2. The Service that has the name as an external address or in its external-dns annotation.
 * 3. Nothing: the name is reported as not served, or as a host outside the cluster.
 */
export function runPublicNameStep(context: ExplainContext, { from, target, name }: StepInputs['publicName']): StepPlan {
  const request = buildWebRequest(from, target)
  const { port, protocol } = request
  const publishingServices = servicesThatPublish(context.snapshot.services, [name])
  const publishingService =
    publishingServices.find((one) => findPortByNumber(one, port, protocol)) ?? publishingServices[0]
  const allEntryPoints = buildEntryPoints(context, request)
  const isServiceAddress = publishingService !== undefined
  // The entry points whose own address is this name, such as that of a cloud load balancer.
  const withAddress = entryPointsAtAddress(allEntryPoints, name, port, isServiceAddress)
  // A rule without a host would match every name. It counts only if the client is not a Pod, whose request for an
  // arbitrary name does not go to the controller, and if no Service or entry point has this name as its address.
  const allowsRulesWithoutHost = from.kind === 'address' && publishingService === undefined && withAddress.length === 0
  const rankLimit = allowsRulesWithoutHost ? unmatchedRank : anyHostRank
  const entryPoints = allEntryPoints.filter((one) => one.hostMatchRank < rankLimit || withAddress.includes(one))
  const [firstEntryPoint] = entryPoints
  if (firstEntryPoint === undefined) {
    if (publishingService === undefined)
      return unlessSnippetServes(context, request, toUnservedName(context, from, request, name))
    return planServiceCall(context, target, { from, service: publishingService, port, protocol, via: 'loadBalancer' })
  }

  // A TCP or UDP listener accepts any name. If an Ingress or route elsewhere lists this name, DNS probably points at
  // that one instead.
  const matchesOnlyByPort =
    !isHttp(request) &&
    withAddress.length === 0 &&
    entryPoints.every(({ hostMatchRank }) => hostMatchRank >= anyHostRank)
  if (matchesOnlyByPort && isIngressOrRouteHost(context, name))
    return [
      unknownHop('route', {
        what: `${firstEntryPoint.name} listens on port ${port}, but ${name} belongs to another Gateway or Ingress`,
        object: firstEntryPoint.gateway?.ref,
        reason: unsimulated('public DNS'),
        fix: "ask for the Gateway's address",
      }),
    ]
  const plan = throughPublicDns(context, from, request, entryPoints, {
    name,
    isEntryPointAddress: withAddress.length > 0,
  })
  return entryPoints.some(({ hasOtherController }) => hasOtherController)
    ? plan
    : unlessSnippetServes(context, request, plan)
}

const servicesThatPublish = createLookup((service: Service) => [
  ...externalAddresses(service),
  ...externalDnsHostnames(service.metadata?.annotations),
])

/** A request that no rule serves fails, unless a snippet of the controller's ConfigMap may serve it. */
function unlessSnippetServes({ cluster }: ExplainContext, request: WebRequest, plan: StepPlan): StepPlan {
  return [
    continueAfter(plan, (hops) => {
      const { verdict, stage, needsLogin, ranges } = decidingHop(hops) ?? {}
      if (!isHttp(request) || verdict !== 'fails' || stage !== 'route' || needsLogin || ranges) return hops
      const { value: model } = cluster.controller().translation
      const [{ trace, decision }] = simulateController(...prepareSimulation(model, request, 'actual')).branches
      const snippet = findSnippetHop(trace)
      return snippet && (!snippet.followsAccess || decision.kind === 'unknown') ? [snippet.hop] : hops
    }),
  ]
}

/** Continues through the entry points, on the assumption that public DNS points the name at their controller. */
function throughPublicDns(
  context: ExplainContext,
  from: FlowEnd,
  request: WebRequest,
  entryPoints: readonly EntryPoint[],
  { name, isEntryPointAddress }: { readonly name: string; readonly isEntryPointAddress: boolean },
): StepPlan {
  noteAssumption(context, 'dns', [], `public DNS is assumed to point ${name} at the controller`)
  const plan = throughEntryPoints(entryPoints, from, request)
  // If another product's routing object also names the host, public DNS may point at that product instead. Report that
  // as `unknown`, and keep only the hops that pass.
  const vendorRouteHop = isEntryPointAddress
    ? undefined
    : checkVendorRoutes(context, request.host, vendorRoutesIn(context.input.objects))
  if (vendorRouteHop)
    return [continueAfter(plan, (hops) => [vendorRouteHop, ...hops.filter(({ verdict }) => verdict === 'reaches')])]
  if (entryPoints.some(({ hostMatchRank }) => hostMatchRank === exactHostRank)) return plan
  // An operator or an unrendered chart that names the host may create an exact match, which would win.
  const possibleExactMatch = possibleExactHostHop(context, request.host)
  return possibleExactMatch ? [possibleExactMatch] : plan
}

/** Handles a public name that nothing in the input serves. */
function toUnservedName(context: ExplainContext, from: FlowEnd, request: WebRequest, name: string): StepPlan {
  const { port, protocol } = request
  // The hop that reports that no Ingress or route has the host. Its cause names the object with a similar one, if any.
  const unservedHop = isHttp(request) ? unservedHostHop(context, request.host, from.kind === 'address') : undefined
  // Without a similar host in the input, a Pod's request is taken to be for a host outside the cluster.
  const isMeantForCluster = from.kind === 'address' || unservedHop?.cause?.object !== undefined
  const lastHop =
    unservedHop !== undefined && isMeantForCluster
      ? unservedHop
      : unknownHop('backend', {
          what: `the connection leaves the cluster for ${name}; nothing in the input serves that name`,
          reason: unsimulated('upstream'),
          fix: 'try the connection; the rest of the way is not in the input',
        })
  return [
    nextStep('policy', { flow: { from, to: { kind: 'address' }, port, protocol }, directions: ['egress'] }),
    // `continueAfter` makes the hop conditional: it is omitted if the egress policy denies the connection.
    continueAfter([], () => [lastHop]),
  ]
}
