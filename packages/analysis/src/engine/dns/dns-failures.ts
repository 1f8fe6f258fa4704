// Finds out why a name does not resolve, for the DNS step of `explain` (dns-hop.ts). The cause is in the Service, in
// the Pod's DNS settings or in the Corefile.
//
// `zone` is the cluster domain with its final dot: `cluster.local.`.

import { type Endpoint, keyOf, type ObjectRef, parseIp, printRef, refOf, type Service } from '@kubewire/kube-model'
import { invalidField, missingObject } from '../../cluster/doubt-reason.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import { similarServices } from '../../input/similar-services.ts'
import { endpointSlicesOf, readyEndpoints } from '../../input/slices-of.ts'
import { isPrivateIp } from '../clients/peers.ts'
import { withField } from '../edit.ts'
import { type ExplainContext, missingObjectHop } from '../explain-context.ts'
import { failingHop, type Hop, unknownHop } from '../hop.ts'
import { explainNoReadyEndpoint } from '../service/no-backend.ts'
import { isIngressOrRouteHost } from './intended-service.ts'

export const corednsConfigMap = { kind: 'ConfigMap', namespace: 'kube-system', name: 'coredns' }

/** Replaces a missing Service selector, which selects no Pod. The empty selector would select all of them. */
export const labelsMatchingNoPod = { '': '' }

/** The API server's Service, which every cluster has even if the input omits it. */
const apiServerService = { metadata: { namespace: 'default', name: 'kubernetes' } }

/** Returns a hop if the name refers to a known Service but uses the wrong cluster domain. */
export function wrongClusterDomainHop(
  { snapshot, cluster }: ExplainContext,
  name: string,
  zone: string,
): Hop | undefined {
  const [, service = '', namespace, domain = ''] = /([^.]+)\.([^.]+)\.svc\.(.+?)\.?$/.exec(name) ?? []
  const isKnown =
    snapshot.services.get(service, namespace) !== undefined || `${namespace}/${service}` === keyOf(apiServerService)
  if (!isKnown || isIngressOrRouteHost({ snapshot }, name)) return undefined
  // A Corefile that mentions the domain may serve or forward it on purpose.
  const corefileTokens = cluster.dns().corefile.text.split(/[\s:]+/)
  if (corefileTokens.some((token) => token.replace(/\.$/, '') === domain)) return undefined
  // Only `cluster.local` is certainly a mistake. Another domain may belong to another cluster, or to a real Corefile
  // that is not in the input.
  const hopOf = domain === 'cluster.local' ? failingHop : unknownHop
  return hopOf('dns', {
    what: `the cluster's domain is ${zone.slice(0, -1)}, not ${domain}`,
    object: corednsConfigMap,
    field: 'data.Corefile',
    reason: missingObject(corednsConfigMap),
    fix: `use the name ${service}.${namespace}.svc.${zone.slice(0, -1)}`,
  })
}

/**
 * Returns the hop for a name that k8s_gateway cannot resolve. The plugin reads addresses from `status`, which manifest
 * files lack, so the failure is certain only for a live cluster.
 */
export function k8sGatewayNoAddressHop({ input }: ExplainContext, name: string): Hop {
  const problem = {
    what: `k8s_gateway has no object with an address for ${name}`,
    object: corednsConfigMap,
    field: 'data.Corefile',
  }
  return input.isCluster
    ? failingHop('dns', { ...problem, fix: 'check the status of its Ingress, Gateway or Service, or add fallthrough' })
    : unknownHop('dns', {
        ...problem,
        reason: missingObject({ kind: 'status' }),
        fix: 'read the objects from the cluster, which have a status',
      })
}

/**
 * Explains why the name of a Service, or of one of its Pods, has no address. `queriedNames` are the queries that the
 * search list produced.
 */
export function explainMissingRecord(
  context: ExplainContext,
  name: string,
  serviceRef: ObjectRef,
  queriedNames: readonly string[],
  zone: string,
  pod: KnownPod | undefined,
): Hop {
  const service = context.snapshot.services.get(serviceRef.name, serviceRef.namespace)
  const fullName = `${serviceRef.name}.${serviceRef.namespace}.svc.${zone}`
  if (service === undefined) return missingServiceHop(context, serviceRef)
  const queriesService = queriedNames.includes(fullName)
  const queriesPodOfService = queriedNames.some((one) => one.endsWith(`.${fullName}`))
  if (!queriesService && !queriesPodOfService)
    return failingHop('dns', {
      what: `the search list does not complete ${name} to ${fullName}`,
      object: pod?.ref,
      field: 'spec.dnsConfig',
      fix: `use the name ${fullName}`,
    })
  if (service.spec?.clusterIP === 'None')
    return queriesService ? explainNoReadyEndpoint(context, service) : explainMissingMember(context, name, service)
  if (!queriesService)
    return failingHop('dns', {
      what: `${name} does not resolve: only headless Services have names for their Pods`,
      object: serviceRef,
      field: 'spec.clusterIP',
      fix: 'use a Service with clusterIP: None',
    })
  return failingHop('dns', {
    what: `${printRef(serviceRef)} exists, but the Corefile gives no address for it`,
    object: corednsConfigMap,
    field: 'data.Corefile',
    fix: 'check the kubernetes plugin and what comes before it',
  })
}

/** Returns the hop for a Service that is not in the input. It suggests a Service with a similar name, if any. */
function missingServiceHop(context: ExplainContext, serviceRef: ObjectRef): Hop {
  const isApi = keyOf({ metadata: serviceRef }) === keyOf(apiServerService)
  const candidates = [...context.snapshot.services, ...(isApi ? [] : [apiServerService])]
  const [closest] = similarServices(candidates, serviceRef.name, serviceRef.namespace)
  const suggestedName = closest && `${closest.metadata?.name}.${closest.metadata?.namespace}`
  const fix = suggestedName ? `use the name ${suggestedName}` : 'create the Service, or correct the name'
  return missingObjectHop(context, 'dns', serviceRef, { fix }, closest ? `; there is Service ${keyOf(closest)}` : '')
}

/** Explains why `HOSTNAME.SERVICE…` does not resolve for a headless Service. */
function explainMissingMember(context: ExplainContext, name: string, service: Service): Hop {
  const object = refOf(service, 'Service')
  const [hostname] = name.split('.')
  const slices = endpointSlicesOf(context.snapshot, service)
  const { selector = {} } = service.spec ?? {}
  const selected =
    Object.keys(selector).length === 0 ? [] : context.pods.select(object.namespace, { matchLabels: selector })
  const readyPods = selected.filter(({ isReady }) => isReady)
  // If no member is ready, the cause is that of the whole Service.
  if (readyPods.length === 0 && readyEndpoints(slices).length === 0) return explainNoReadyEndpoint(context, service)
  const isUnreadyMember = (one: Endpoint): boolean => one.hostname === hostname && one.conditions?.ready === false
  const slice = slices.find(({ endpoints = [] }) => endpoints.some(isUnreadyMember))
  const pod = selected.find(
    ({ ref, isReady, spec }) =>
      ref.kind === 'Pod' && !isReady && spec.hostname === hostname && spec.subdomain === object.name,
  )
  if (slice !== undefined || pod !== undefined)
    return failingHop('dns', {
      what: `${hostname} is not ready, so the headless ${printRef(object)} gives it no name`,
      object: pod?.ref ?? refOf(slice ?? {}, 'EndpointSlice'),
      field: pod ? 'status' : `endpoints[${slice?.endpoints?.findIndex(isUnreadyMember)}].conditions.ready`,
      fix: `make ${hostname} ready, or use the Service's own name`,
    })
  if (readyPods.length > 0) return unknownHostnameHop(name, object, readyPods)
  const names = readyEndpoints(slices).flatMap((one) => one.hostname ?? [])
  if (names.some((one) => one === hostname)) return explainNoReadyEndpoint(context, service)
  return failingHop('dns', {
    what: `no endpoint of the headless ${printRef(object)} has the hostname ${hostname}`,
    object: refOf(slices[0] ?? {}, 'EndpointSlice'),
    field: 'endpoints',
    fix: names.length > 0 ? `use a hostname such as ${names[0]}` : 'give the endpoint a hostname',
  })
}

/** Explains why `HOSTNAME.SERVICE…` does not resolve, although the headless Service has ready Pods. */
function unknownHostnameHop(name: string, service: ObjectRef, readyPods: readonly KnownPod[]): Hop {
  const [hostname] = name.split('.')
  const pod = readyPods.find((one) => one.name === hostname || one.spec.hostname === hostname) ?? readyPods[0]
  const problem = { what: `no Pod of the headless ${printRef(service)} has the hostname ${hostname}`, object: pod?.ref }
  if (pod === undefined || isOfStatefulSet(pod))
    return failingHop('dns', {
      ...problem,
      field: pod?.ref.kind === 'Pod' ? 'spec.subdomain' : 'spec.serviceName',
      fix: `check the replica number, and that serviceName or subdomain is ${service.name}`,
    })
  return failingHop('dns', {
    ...problem,
    field: `${podSpecField(pod)}.${pod.spec.hostname === hostname ? 'subdomain' : 'hostname'}`,
    fix: `set hostname: ${hostname} and subdomain: ${service.name}`,
  })
}

function isOfStatefulSet({ ref, object }: KnownPod): boolean {
  return [ref, ...(object.metadata?.ownerReferences ?? [])].some(({ kind }) => kind === 'StatefulSet')
}

function podSpecField({ ref }: KnownPod): string {
  return { Pod: 'spec', CronJob: 'spec.jobTemplate.spec.template.spec' }[ref.kind] ?? 'spec.template.spec'
}

/** Returns the hop for a Service name that is looked up by a Pod which does not use the cluster DNS. */
export function noClusterDnsHop(pod: KnownPod): Hop {
  const { dnsPolicy = 'ClusterFirst', hostNetwork } = pod.spec
  const field = `${podSpecField(pod)}.dnsPolicy`
  const requiredDnsPolicy = hostNetwork ? 'ClusterFirstWithHostNet' : 'ClusterFirst'
  const fix = `set dnsPolicy: ${requiredDnsPolicy}`
  const problem = {
    what: `the Pod does not use the cluster's DNS: its dnsPolicy is ${dnsPolicy}${hostNetwork ? ' and it has hostNetwork' : ''}`,
    object: pod.ref,
    field,
    fix,
    // `explain` applies each of `candidateFixes` in memory, to verify the fix before it suggests it.
    candidateFixes: [{ instruction: fix, changedObject: withField(pod.object, field, requiredDnsPolicy) }],
  }
  // A name server with a private address may be the cluster DNS, at an address that the input does not show.
  const server = parseIp(pod.spec.dnsConfig?.nameservers?.[0] ?? '')
  const mayUseClusterDns = dnsPolicy === 'None' && server !== undefined && isPrivateIp(server)
  return mayUseClusterDns ? unknownHop('dns', { ...problem, reason: invalidField(field) }) : failingHop('dns', problem)
}
