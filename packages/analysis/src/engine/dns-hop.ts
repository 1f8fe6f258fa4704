// The DNS step of `explain`. It checks that the client's query reaches the DNS Pods (dns-query-path.ts), and interprets
// the simulated lookup from look-up.ts. If the name does not resolve, dns-failures.ts finds the cause.
//
// A *hop* is one reported result, and a `Plan` lists hops and the steps still to run. In a plan, `next` names a step to
// run, `split` divides the connections among branches, and `after` runs a plan and passes its hops to a callback.
// `passes`, `fails` and `unknown` build a hop. `zone` is the cluster domain with its final dot: `cluster.local.`.

import { type Ip, type ObjectRef, parseIp, printRef } from '@kubewire/kube-model'
import type { KnownPod } from '../input/pod-index.ts'
import { usesClusterDns } from '../layers/pod-resolver.ts'
import {
  corednsConfigMap,
  inOtherDomain,
  isDeniedByGateway,
  whyNoRecord,
  withoutClusterDns,
  withoutGatewayAddress,
} from './dns-failures.ts'
import { pathToDns } from './dns-query-path.ts'
import { type ExplainContext, isExternalClient, isNode, missingObjectHop } from './explain-context.ts'
import { fails, type Hop, passes, unknown } from './hop.ts'
import { intendedService, isIngressOrRouteHost } from './intended-service.ts'
import { whyNoBackend } from './no-backend.ts'
import { after, next, type Plan, type StepInputs, split } from './plan.ts'

/**
 * Resolves the destination's name, and continues to its addresses. A name that the cluster DNS does not answer may go
 * on to the `publicName` step, which finds the Ingress class, Gateway or Service that publishes it.
 */
export function nameHop(context: ExplainContext, step: StepInputs['name']): Plan {
  const { from, target, lookup } = step
  const { host: name } = target
  const pod = from.kind === 'pod' ? from.pod : undefined
  const intended = intendedService(context, name, lookup.namespace, lookup.zone)
  const toPublicName = next('publicName', { from, target, name })
  const ip = addressInHostsFile(context, pod, name)
  if (ip !== undefined)
    return [passes('dns', `/etc/hosts has ${name} as ${ip.text}`), next('address', { from, target, ip })]
  const isFromNode = isNode(context, from)
  if (isFromNode || isExternalClient(context, from)) {
    if (intended === undefined || isIngressOrRouteHost(context, name)) return [toPublicName]
    if (isFromNode) {
      const what = `${name} resolves only if the node asks the cluster's DNS, which few nodes do`
      return [unknown('dns', { what, object: intended, fix: 'use the cluster IP, or ask with --from a Pod' })]
    }
    const what = `${name} resolves only inside the cluster`
    const fix = 'use the host of an Ingress or route, or ask with --from a Pod'
    return [fails('dns', { what, object: intended, fix })]
  }
  if (pod === undefined) return interpretLookup(context, step, intended)
  if (!usesClusterDns(pod.spec, context.snapshot))
    return intended
      ? [withoutClusterDns(pod)]
      : [passes('dns', `${name} is left to resolvers outside the cluster`), toPublicName]
  // `after` defers the lookup's result, so that it is omitted if the query cannot reach the DNS Pods.
  return [...pathToDns(context, pod), after([], () => interpretLookup(context, step, intended))]
}

/** Looks the name up in the client's /etc/hosts, which has `localhost` and the Pod's `hostAliases`. */
function addressInHostsFile(context: ExplainContext, pod: KnownPod | undefined, name: string): Ip | undefined {
  // For a client other than a Pod, `localhost` is treated as a public name if an Ingress or route lists it.
  if (name === 'localhost' && (pod !== undefined || !isIngressOrRouteHost(context, name))) return parseIp('127.0.0.1')
  const podSpec = pod?.spec as { hostAliases?: { ip?: string; hostnames?: string[] }[] } | undefined
  return parseIp(podSpec?.hostAliases?.find(({ hostnames }) => hostnames?.includes(name))?.ip ?? '')
}

/** The `dns` hop for a lookup, followed by the steps that continue from it, if there are any. */
type LookupPlan = readonly [hop: Hop, ...rest: Plan]

/**
 * Turns the result of the lookup into a hop and the next step. `intended` is the Service that the name appears to refer
 * to.
 */
function interpretLookup(context: ExplainContext, step: StepInputs['name'], intended: ObjectRef | undefined): Plan {
  const [hop, ...rest] =
    step.lookup.addresses.length > 0 ? resolvedPlan(context, step) : unresolvedPlan(context, step, intended)
  // `steps` are the simulated queries, which the hop shows as its details.
  return [{ ...hop, steps: step.lookup.steps }, ...rest]
}

function resolvedPlan(context: ExplainContext, { from, target, lookup }: StepInputs['name']): LookupPlan {
  const { addresses, resolvedName, namespace, zone } = lookup
  const service = intendedService(context, resolvedName, namespace, zone)
  const firstAddresses = addresses.slice(0, 3).map(({ text }) => text)
  // Manifest files have no real addresses, so name the Service instead.
  const result = !context.input.isCluster && service !== undefined ? printRef(service) : firstAddresses.join(', ')
  return [
    passes('dns', `${resolvedName.replace(/\.$/, '')} resolves to ${result}`, service ? [service] : []),
    split(
      addresses.map((ip) => [next('address', { from, target, ip, named: service })]),
      'addresses',
    ),
  ]
}

/** Handles a lookup for which the cluster DNS returned no address. */
function unresolvedPlan(
  context: ExplainContext,
  step: StepInputs['name'],
  intended: ObjectRef | undefined,
): LookupPlan {
  if (intended === undefined) return outsideNamePlan(context, step)
  const service = context.snapshot.services.get(intended.name, intended.namespace)
  if (service?.spec?.type === 'ExternalName')
    return externalNamePlan(context, step, intended, service.spec.externalName)
  const { from, target, lookup } = step
  const pod = from.kind === 'pod' ? from.pod : undefined
  return [whyNoRecord(context, target.host, intended, lookup.names, lookup.zone, pod)]
}

/** Handles a name that does not look like that of a Service. */
function outsideNamePlan(context: ExplainContext, step: StepInputs['name']): LookupPlan {
  const { host: name } = step.target
  // `openAlias` is the target of a CNAME that the cluster DNS did not resolve to an address.
  const { steps, openAlias: unresolvedCname, isForwarded, zone } = step.lookup
  const wrongDomainHop = unresolvedCname === undefined ? inOtherDomain(context, name, zone) : undefined
  if (wrongDomainHop) return [wrongDomainHop]
  if (isForwarded || unresolvedCname !== undefined)
    return [passes('dns', `${name} is left to the upstream resolvers`), publicNameStep(step, unresolvedCname ?? name)]
  if (steps.some(isDeniedByGateway)) return [withoutGatewayAddress(context, name)]
  return [
    fails('dns', {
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
  const { openAlias: unresolvedCname, namespace, zone } = step.lookup
  const problem = { object: service, field: 'spec.externalName' }
  if (parseIp(externalName) !== undefined) {
    const what = `${externalName} is an address, but an ExternalName must be a DNS name`
    return [fails('dns', { ...problem, what, fix: 'use a Service without a selector and an EndpointSlice' })]
  }
  // The Service that the alias leads to, if it is a name inside the cluster.
  const serviceOf = (name: string): ObjectRef | undefined => intendedService(context, name, namespace, zone)
  let aliasedRef = unresolvedCname === undefined ? undefined : serviceOf(unresolvedCname)
  if (externalName.includes(`.svc.${zone.slice(0, -1)}`)) aliasedRef ??= serviceOf(externalName)
  if (aliasedRef === undefined)
    return [
      passes('dns', `${step.target.host} is an alias of ${externalName}`, [service]),
      publicNameStep(step, externalName),
    ]
  const aliasedService = context.snapshot.services.get(aliasedRef.name, aliasedRef.namespace)
  if (aliasedService) return [whyNoBackend(context, aliasedService)]
  const message = `it names ${printRef(aliasedRef)}, which does not exist`
  return [missingObjectHop(context, 'dns', aliasedRef, { ...problem, message, fix: 'correct the name' })]
}

function publicNameStep({ from, target }: StepInputs['name'], name: string): Plan[number] {
  return next('publicName', { from, target, name: name.replace(/\.$/, '') })
}
