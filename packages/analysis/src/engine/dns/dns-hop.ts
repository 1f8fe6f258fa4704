// The DNS step of `explain`. It checks that the client's query reaches the DNS Pods (dns-query-path.ts), and interprets
// the simulated lookup from look-up.ts. If the name does not resolve, dns-failures.ts finds the cause.
//
// `clusterZone` is the cluster domain with its final dot: `cluster.local.`.

import { type Ip, type ObjectRef, parseIp, printRef } from '@kubewire/kube-model'
import { unsimulated } from '../../cluster/doubt-reason.ts'
import { isK8sGatewayNxdomain } from '../../cluster/query-doubts.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import { usesClusterDns } from '../../layers/pod-resolver.ts'
import { isExternalClient, isNodePeer, isOutsidePodRanges } from '../clients/peers.ts'
import { type ExplainContext, missingObjectHop } from '../explain-context.ts'
import { failingHop, type Hop, passingHop, unknownHop } from '../hop.ts'
import { continueAfter, nextStep, type StepInputs, type StepPlan, splitTraffic } from '../plan.ts'
import { explainNoReadyEndpoint } from '../service/no-backend.ts'
import {
  corednsConfigMap,
  explainMissingRecord,
  k8sGatewayNoAddressHop,
  noClusterDnsHop,
  wrongClusterDomainHop,
} from './dns-failures.ts'
import { planDnsQueryPath } from './dns-query-path.ts'
import { guessIntendedService, isIngressOrRouteHost } from './intended-service.ts'

/**
 * Resolves the destination's name, and continues to its addresses. A name that the cluster DNS does not answer may go
 * on to the `publicName` step, which finds the Ingress class, Gateway or Service that publishes it.
 */
export function runDnsStep(context: ExplainContext, step: StepInputs['name']): StepPlan {
  const { from, target, lookup } = step
  const { host: name } = target
  const pod = from.kind === 'pod' ? from.pod : undefined
  const intendedServiceRef = guessIntendedService(context, name, lookup.namespace, lookup.clusterZone)
  const toPublicName = nextStep('publicName', { from, target, name })
  const ip = addressInHostsFile(context, pod, name)
  if (ip !== undefined)
    return [passingHop('dns', `/etc/hosts has ${name} as ${ip.text}`), nextStep('address', { from, target, ip })]
  const isFromNode = isNodePeer(context, from)
  if (isFromNode || isExternalClient(context, from)) {
    if (intendedServiceRef === undefined || isIngressOrRouteHost(context, name)) return [toPublicName]
    if (isFromNode) {
      const what = `${name} resolves only if the node asks the cluster's DNS, which few nodes do`
      return [
        unknownHop('dns', {
          what,
          object: intendedServiceRef,
          reason: unsimulated("a node's resolver"),
          fix: 'use the cluster IP, or a Pod as the client',
        }),
      ]
    }
    const what = `${name} resolves only inside the cluster`
    const fix = 'use the host of an Ingress or route, or ask with --from a Pod'
    return [failingHop('dns', { what, object: intendedServiceRef, fix })]
  }
  if (isOutsidePodRanges(context, from) && isIngressOrRouteHost(context, name)) return [toPublicName]
  if (pod === undefined) return interpretLookup(context, step, intendedServiceRef)
  if (!usesClusterDns(pod.spec, context.snapshot))
    return intendedServiceRef
      ? [noClusterDnsHop(pod)]
      : [passingHop('dns', `${name} is left to resolvers outside the cluster`), toPublicName]
  // `continueAfter` defers the lookup's result, so that it is omitted if the query cannot reach the DNS Pods.
  return [
    ...planDnsQueryPath(context, pod),
    continueAfter([], () => interpretLookup(context, step, intendedServiceRef)),
  ]
}

/** Looks the name up in the client's /etc/hosts, which has `localhost` and the Pod's `hostAliases`. */
function addressInHostsFile(context: ExplainContext, pod: KnownPod | undefined, name: string): Ip | undefined {
  // For a client other than a Pod, `localhost` is treated as a public name if an Ingress or route lists it.
  if (name === 'localhost' && (pod !== undefined || !isIngressOrRouteHost(context, name))) return parseIp('127.0.0.1')
  const podSpec = pod?.spec as { hostAliases?: { ip?: string; hostnames?: string[] }[] } | undefined
  return parseIp(podSpec?.hostAliases?.find(({ hostnames }) => hostnames?.includes(name))?.ip ?? '')
}

/** The `dns` hop for a lookup, followed by the steps that continue from it, if there are any. */
type LookupPlan = readonly [hop: Hop, ...rest: StepPlan]

/**
 * Turns the result of the lookup into a hop and the next step. `intendedServiceRef` is the Service that the name
 * appears to refer to.
 */
function interpretLookup(
  context: ExplainContext,
  step: StepInputs['name'],
  intendedServiceRef: ObjectRef | undefined,
): StepPlan {
  const { error, source: object } = context.cluster.dns()
  if (error !== undefined)
    return [
      failingHop('dns', {
        what: `CoreDNS does not start with ${error}`,
        object,
        field: 'data.Corefile',
        fix: 'correct the Corefile',
      }),
    ]
  const [hop, ...rest] =
    step.lookup.addresses.length > 0 ? resolvedPlan(context, step) : unresolvedPlan(context, step, intendedServiceRef)
  const outage = context.cluster.doubts.dnsOutage()
  // `steps` are the simulated queries, which the hop shows as its details.
  return [...(outage ? [unknownHop('dns', outage)] : []), { ...hop, steps: step.lookup.steps }, ...rest]
}

function resolvedPlan(context: ExplainContext, { from, target, lookup }: StepInputs['name']): LookupPlan {
  const { addresses, resolvedName, namespace, clusterZone } = lookup
  const service = guessIntendedService(context, resolvedName, namespace, clusterZone)
  const firstAddresses = addresses.slice(0, 3).map(({ text }) => text)
  // Manifest files have no real addresses, so name the Service instead.
  const result = !context.input.isCluster && service !== undefined ? printRef(service) : firstAddresses.join(', ')
  return [
    passingHop('dns', `${resolvedName.replace(/\.$/, '')} resolves to ${result}`, service ? [service] : []),
    splitTraffic(
      addresses.map((ip) => [nextStep('address', { from, target, ip, resolvedServiceRef: service })]),
      'addresses',
    ),
  ]
}

/** Handles a lookup for which the cluster DNS returned no address. */
function unresolvedPlan(
  context: ExplainContext,
  step: StepInputs['name'],
  intendedServiceRef: ObjectRef | undefined,
): LookupPlan {
  if (intendedServiceRef === undefined) return nonServiceNamePlan(context, step)
  const service = context.snapshot.services.get(intendedServiceRef.name, intendedServiceRef.namespace)
  if (service?.spec?.type === 'ExternalName')
    return externalNamePlan(context, step, intendedServiceRef, service.spec.externalName)
  const { from, target, lookup } = step
  const pod = from.kind === 'pod' ? from.pod : undefined
  return [
    explainMissingRecord(context, target.host, intendedServiceRef, lookup.searchListNames, lookup.clusterZone, pod),
  ]
}

/** Handles a name that does not look like that of a Service. */
function nonServiceNamePlan(context: ExplainContext, step: StepInputs['name']): LookupPlan {
  const { host: name } = step.target
  const { steps, unresolvedCname, isForwarded, clusterZone } = step.lookup
  const wrongDomainHop = unresolvedCname === undefined ? wrongClusterDomainHop(context, name, clusterZone) : undefined
  if (wrongDomainHop) return [wrongDomainHop]
  if (isForwarded || unresolvedCname !== undefined)
    return [
      passingHop('dns', `${name} is left to the upstream resolvers`),
      toPublicNameStep(step, unresolvedCname ?? name),
    ]
  if (steps.some(isK8sGatewayNxdomain)) return [k8sGatewayNoAddressHop(context, name)]
  return [
    failingHop('dns', {
      what: `the Corefile neither answers nor forwards ${name}`,
      object: corednsConfigMap,
      field: 'data.Corefile',
      fix: 'add the forward plugin, or correct the name',
    }),
  ]
}

/**
 * Handles the name of an ExternalName Service, whose `externalName` the cluster DNS did not resolve. That is a problem
 * only if the `externalName` is an IP address or refers to a Service.
 */
function externalNamePlan(
  context: ExplainContext,
  step: StepInputs['name'],
  service: ObjectRef,
  externalName = '',
): LookupPlan {
  const { unresolvedCname, namespace, clusterZone } = step.lookup
  const problem = { object: service, field: 'spec.externalName' }
  if (parseIp(externalName) !== undefined) {
    const what = `${externalName} is an address, but an ExternalName must be a DNS name`
    return [failingHop('dns', { ...problem, what, fix: 'use a Service without a selector and an EndpointSlice' })]
  }
  // The Service that the alias leads to, if it is a name inside the cluster.
  const serviceOf = (name: string): ObjectRef | undefined => guessIntendedService(context, name, namespace, clusterZone)
  let aliasedRef = unresolvedCname === undefined ? undefined : serviceOf(unresolvedCname)
  if (externalName.includes(`.svc.${clusterZone.slice(0, -1)}`)) aliasedRef ??= serviceOf(externalName)
  if (aliasedRef === undefined)
    return [
      passingHop('dns', `${step.target.host} is an alias of ${externalName}`, [service]),
      toPublicNameStep(step, externalName),
    ]
  const aliasedService = context.snapshot.services.get(aliasedRef.name, aliasedRef.namespace)
  if (aliasedService) return [explainNoReadyEndpoint(context, aliasedService)]
  const message = `it names ${printRef(aliasedRef)}, which does not exist`
  return [missingObjectHop(context, 'dns', aliasedRef, { ...problem, message, fix: 'correct the name' })]
}

function toPublicNameStep({ from, target }: StepInputs['name'], name: string): StepPlan[number] {
  return nextStep('publicName', { from, target, name: name.replace(/\.$/, '') })
}
