// Finds out why a name does not resolve, for the DNS step of `explain` (dns-hop.ts). The cause is in the Service, in
// the Pod's DNS settings or in the Corefile.
//
// A *hop* is one reported result. `fails` builds one for a certain failure, and `unknown` for a possible one. `zone` is
// the cluster domain with its final dot: `cluster.local.`.

import { type Explanation, keyOf, type ObjectRef, parseIp, printRef } from '@kubewire/kube-model'
import { corefileOf } from '../input/cluster-dns.ts'
import type { KnownPod } from '../input/pod-index.ts'
import { similarServices } from '../input/similar-services.ts'
import { withField } from './edit.ts'
import { type ExplainContext, isPrivate, missingObjectHop } from './explain-context.ts'
import { fails, type Hop, unknown } from './hop.ts'
import { isIngressOrRouteHost } from './intended-service.ts'
import { whyNoBackend } from './no-backend.ts'

export const corednsConfigMap = { kind: 'ConfigMap', namespace: 'kube-system', name: 'coredns' }

/** Replaces a missing Service selector, which selects no Pod. The empty selector would select all of them. */
export const selectsNothing = { '': '' }

/** The API server's Service, which every cluster has even if the input omits it. */
const apiService = { metadata: { namespace: 'default', name: 'kubernetes' } }

/** Returns a hop if the name refers to a known Service but uses the wrong cluster domain. */
export function inOtherDomain({ snapshot, options }: ExplainContext, name: string, zone: string): Hop | undefined {
  const [, service = '', namespace, domain = ''] = /([^.]+)\.([^.]+)\.svc\.(.+?)\.?$/.exec(name) ?? []
  const isKnown =
    snapshot.services.get(service, namespace) !== undefined || `${namespace}/${service}` === keyOf(apiService)
  if (!isKnown || isIngressOrRouteHost({ snapshot }, name)) return undefined
  // A Corefile that mentions the domain may serve or forward it on purpose.
  const corefileTokens = (options.corefile ?? corefileOf(snapshot)).text.split(/[\s:]+/)
  if (corefileTokens.some((token) => token.replace(/\.$/, '') === domain)) return undefined
  // Only `cluster.local` is certainly a mistake. Another domain may belong to another cluster, or to a real Corefile
  // that is not in the input.
  const hopOf = domain === 'cluster.local' ? fails : unknown
  return hopOf('dns', {
    what: `the cluster's domain is ${zone.slice(0, -1)}, not ${domain}`,
    object: corednsConfigMap,
    field: 'data.Corefile',
    fix: `use the name ${service}.${namespace}.svc.${zone.slice(0, -1)}`,
  })
}

/** Reports whether the k8s_gateway plugin answered NXDOMAIN in this step or a nested one. */
export function isDeniedByGateway({ name, result, steps = [] }: Explanation): boolean {
  return (name === 'k8s_gateway' && result === 'NXDOMAIN') || steps.some(isDeniedByGateway)
}

/**
 * Returns the hop for a name that k8s_gateway cannot resolve. The plugin reads addresses from `status`, which manifest
 * files lack, so the failure is certain only for a live cluster.
 */
export function withoutGatewayAddress({ input }: ExplainContext, name: string): Hop {
  const problem = {
    what: `k8s_gateway has no object with an address for ${name}`,
    object: corednsConfigMap,
    field: 'data.Corefile',
  }
  return input.isCluster
    ? fails('dns', { ...problem, fix: 'check the status of its Ingress, Gateway or Service, or add fallthrough' })
    : unknown('dns', { ...problem, fix: 'read the objects from the cluster, which have a status' })
}

/**
 * Explains why the name of a Service, or of one of its Pods, has no address. `names` are the queries that the search
 * list produced.
 */
export function whyNoRecord(
  context: ExplainContext,
  name: string,
  intended: ObjectRef,
  names: readonly string[],
  zone: string,
  pod: KnownPod | undefined,
): Hop {
  const service = context.snapshot.services.get(intended.name, intended.namespace)
  const fullName = `${intended.name}.${intended.namespace}.svc.${zone}`
  if (service === undefined) return missingServiceHop(context, intended)
  const queriesService = names.includes(fullName)
  const queriesPodOfService = names.some((one) => one.endsWith(`.${fullName}`))
  if (!queriesService && !queriesPodOfService)
    return fails('dns', {
      what: `the search list does not complete ${name} to ${fullName}`,
      object: pod?.ref,
      field: 'spec.dnsConfig',
      fix: `use the name ${fullName}`,
    })
  if (service.spec?.clusterIP === 'None') {
    const selected = context.pods.select(intended.namespace, { matchLabels: service.spec.selector ?? selectsNothing })
    const ready = selected.filter(({ isReady }) => isReady)
    // For the Service's own name, or if no Pod is ready, the cause is the lack of endpoints.
    if (queriesService || ready.length === 0) return whyNoBackend(context, service)
    return unknownHostnameHop(name, intended, ready)
  }
  if (!queriesService)
    return fails('dns', {
      what: `${name} does not resolve: only headless Services have names for their Pods`,
      object: intended,
      field: 'spec.clusterIP',
      fix: 'use a Service with clusterIP: None',
    })
  return fails('dns', {
    what: `${printRef(intended)} exists, but the Corefile gives no address for it`,
    object: corednsConfigMap,
    field: 'data.Corefile',
    fix: 'check the kubernetes plugin and what comes before it',
  })
}

/** Returns the hop for a Service that is not in the input. It suggests a Service with a similar name, if any. */
function missingServiceHop(context: ExplainContext, intended: ObjectRef): Hop {
  const isApi = keyOf({ metadata: intended }) === keyOf(apiService)
  const candidates = [...context.snapshot.services, ...(isApi ? [] : [apiService])]
  const [closest] = similarServices(candidates, intended.name, intended.namespace)
  const suggestedName = closest && `${closest.metadata?.name}.${closest.metadata?.namespace}`
  const fix = suggestedName ? `use the name ${suggestedName}` : 'create the Service, or correct the name'
  return missingObjectHop(context, 'dns', intended, { fix }, closest ? `; there is Service ${keyOf(closest)}` : '')
}

/** Explains why `HOSTNAME.SERVICE…` does not resolve, although the headless Service has ready Pods. */
function unknownHostnameHop(name: string, service: ObjectRef, readyPods: readonly KnownPod[]): Hop {
  const [hostname] = name.split('.')
  const pod = readyPods.find((one) => one.name === hostname || one.spec.hostname === hostname) ?? readyPods[0]
  const problem = { what: `no Pod of the headless ${printRef(service)} has the hostname ${hostname}`, object: pod?.ref }
  if (pod === undefined || isOfStatefulSet(pod))
    return fails('dns', {
      ...problem,
      field: pod?.ref.kind === 'Pod' ? 'spec.subdomain' : 'spec.serviceName',
      fix: `check the replica number, and that serviceName or subdomain is ${service.name}`,
    })
  return fails('dns', {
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
export function withoutClusterDns(pod: KnownPod): Hop {
  const { dnsPolicy = 'ClusterFirst', hostNetwork } = pod.spec
  const field = `${podSpecField(pod)}.dnsPolicy`
  const wanted = hostNetwork ? 'ClusterFirstWithHostNet' : 'ClusterFirst'
  const fix = `set dnsPolicy: ${wanted}`
  const problem = {
    what: `the Pod does not use the cluster's DNS: its dnsPolicy is ${dnsPolicy}${hostNetwork ? ' and it has hostNetwork' : ''}`,
    object: pod.ref,
    field,
    fix,
    // `explain` applies each of `edits` in memory, to verify the fix before it suggests it.
    edits: [{ text: fix, object: withField(pod.object, field, wanted) }],
  }
  // A name server with a private address may be the cluster DNS, at an address that the input does not show.
  const server = parseIp(pod.spec.dnsConfig?.nameservers?.[0] ?? '')
  const mayUseClusterDns = dnsPolicy === 'None' && server !== undefined && isPrivate(server)
  return mayUseClusterDns ? unknown('dns', problem) : fails('dns', problem)
}
