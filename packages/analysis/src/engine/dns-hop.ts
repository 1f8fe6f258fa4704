// The DNS step of `explain`. It checks that the client's query reaches the DNS Pods, and interprets the simulated
// lookup from look-up.ts. If the name does not resolve, it finds the cause in the Service, the Pod's search list or the
// Corefile.
//
// A *hop* is one reported result, and a `Plan` lists hops and the steps still to run. In a plan, `next` names a step to
// run, `split` divides the connections among branches, and `after` runs a plan and passes its hops to a callback.
// `passes`, `fails` and `unknown` build a hop. `zone` is the cluster domain with its final dot: `cluster.local.`.

import { type Explanation, type Ip, keyOf, type ObjectRef, parseIp, printRef, type Service } from '@kubewire/kube-model'
import { corefileOf } from '../input/cluster-dns.ts'
import { routesOf } from '../input/gateway-input.ts'
import type { KnownPod } from '../input/pod-index.ts'
import { similarServices } from '../input/similar-services.ts'
import { slicesOf } from '../input/slices-of.ts'
import { usesClusterDns } from '../layers/pod-resolver.ts'
import { rulesOf, typicalDnsPod } from '../policy/network-policy.ts'
import { withField } from './edit.ts'
import {
  type ExplainContext,
  isExternalClient,
  isNode,
  isPrivate,
  missingObjectHop,
  peerOf,
} from './explain-context.ts'
import { decidingHop, fails, type Hop, passes, type UntriedHop, unknown } from './hop.ts'
import { whyNoBackend } from './no-backend.ts'
import { after, next, type Plan, type StepInputs, split } from './plan.ts'

const corednsConfigMap = { kind: 'ConfigMap', namespace: 'kube-system', name: 'coredns' }

/** Replaces a missing Service selector, which selects no Pod. The empty selector would select all of them. */
const selectsNothing = { '': '' }

/** The API server's Service, which every cluster has even if the input omits it. */
const apiService = { metadata: { namespace: 'default', name: 'kubernetes' } }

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

/** Returns a hop if the name refers to a known Service but uses the wrong cluster domain. */
function inOtherDomain({ snapshot, options }: ExplainContext, name: string, zone: string): Hop | undefined {
  const [, service = '', namespace, domain = ''] = /([^.]+)\.([^.]+)\.svc\.(.+?)\.?$/.exec(name) ?? []
  const isKnown =
    snapshot.services.get(service, namespace) !== undefined || `${namespace}/${service}` === keyOf(apiService)
  if (!isKnown || isIngressOrRouteHost({ snapshot }, name)) return undefined
  // A Corefile that mentions the domain may serve or forward it on purpose.
  const corefileTokens = (options.corefile ?? corefileOf(snapshot)).text.split(/[\s:]+/)
  if (corefileTokens.some((token) => token.replace(/\.$/, '') === domain)) return undefined
  // Only `cluster.local` is certainly a mistake. Another domain may belong to another cluster, or to a real Corefile
  // that is not in the input.
  return (domain === 'cluster.local' ? fails : unknown)('dns', {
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
function withoutGatewayAddress({ input }: ExplainContext, name: string): Hop {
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
function whyNoRecord(
  context: ExplainContext,
  name: string,
  intended: ObjectRef,
  names: readonly string[],
  zone: string,
  pod: KnownPod | undefined,
): Hop {
  const service = context.snapshot.services.get(intended.name, intended.namespace)
  const fullName = `${intended.name}.${intended.namespace}.svc.${zone}`
  if (service === undefined) {
    const isApi = keyOf({ metadata: intended }) === keyOf(apiService)
    const all = [...context.snapshot.services, ...(isApi ? [] : [apiService])]
    const [closest] = similarServices(all, intended.name, intended.namespace)
    const suggestedName = closest && `${closest.metadata?.name}.${closest.metadata?.namespace}`
    return missingObjectHop(
      context,
      'dns',
      intended,
      { fix: suggestedName ? `use the name ${suggestedName}` : 'create the Service, or correct the name' },
      closest ? `; there is Service ${keyOf(closest)}` : '',
    )
  }
  if (!names.some((one) => one === fullName || one.endsWith(`.${fullName}`)))
    return fails('dns', {
      what: `the search list does not complete ${name} to ${fullName}`,
      object: pod?.ref,
      field: 'spec.dnsConfig',
      fix: `use the name ${fullName}`,
    })
  if (service.spec?.clusterIP === 'None') {
    const selected = context.pods.select(intended.namespace, { matchLabels: service.spec.selector ?? selectsNothing })
    const ready = selected.filter(({ isReady }) => isReady)
    // If the name is the Service's own, or no Pod is ready, the cause is the lack of endpoints. Otherwise the name is
    // that of one Pod.
    if (names.includes(fullName) || ready.length === 0) return whyNoBackend(context, service)
    return unknownHostnameHop(name, intended, ready)
  }
  if (!names.includes(fullName))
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

/**
 * Guesses which Service a name refers to, even if that Service does not exist. Returns undefined for a name outside the
 * cluster.
 */
function intendedService(
  context: ExplainContext,
  name: string,
  namespace: string,
  zone: string,
): ObjectRef | undefined {
  const { snapshot, pods } = context
  const bare = name.toLowerCase().replace(/\.$/, '')
  const suffix = [`.svc.${zone.slice(0, -1)}`, '.svc'].find((one) => bare.endsWith(one))
  const labels = bare.slice(0, bare.length - (suffix?.length ?? 0)).split('.')
  const [last = '', secondLast] = labels.toReversed()
  const ref = (service: string, serviceNamespace: string): ObjectRef => ({
    kind: 'Service',
    namespace: serviceNamespace,
    name: service,
  })
  // A single label is a Service in the client's namespace.
  if (secondLast === undefined) return ref(last, namespace)
  if (suffix !== undefined || bare === 'kubernetes.default') return ref(secondLast, last)
  // The name is `SERVICE.NAMESPACE` or `POD.SERVICE.NAMESPACE`.
  if (labels.length <= 3 && snapshot.services.get(secondLast, last) !== undefined) return ref(secondLast, last)
  if (labels.length > 2 || isIngressOrRouteHost(context, bare)) return undefined
  // `POD.SERVICE` names a Pod of a headless Service in the client's namespace.
  if (snapshot.services.get(last, namespace)?.spec?.clusterIP === 'None') return ref(last, namespace)
  // The last label may be a top-level domain, even if a namespace has that name.
  if (/^(?:com|org|net|dev|app|cloud|info|[a-z]{2})$/.test(last)) return undefined
  const isNamespace = snapshot.namespaces.get(last) !== undefined || pods.select(last, {}).length > 0
  // `partial` has the kinds that could not be listed in full, as when RBAC forbids it. The namespace may then exist.
  const isHidden = context.input.partial?.['Namespace'] !== undefined
  if (isNamespace || isHidden) return ref(secondLast, last)
  const isServiceName = [...snapshot.services].some(({ metadata }) => metadata?.name === secondLast)
  return isServiceName ? ref(secondLast, last) : undefined
}

/** Reports whether an Ingress or route lists exactly this host. */
export function isIngressOrRouteHost({ snapshot }: Pick<ExplainContext, 'snapshot'>, host: string): boolean {
  return (
    [...snapshot.ingresses].some(({ spec }) => spec?.rules?.some((rule) => rule.host === host)) ||
    routesOf(snapshot).some(({ spec }) => spec?.hostnames?.includes(host))
  )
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

/** Follows the Pod's query to the DNS Pods. Yields one hop if the query may not arrive, and none otherwise. */
function pathToDns(context: ExplainContext, pod: KnownPod): Plan {
  const from = peerOf(pod)
  const service = context.snapshot.services.get('kube-dns', 'kube-system')
  // If the DNS Pods are not known, check only the client's egress to a typical DNS Pod.
  const areDnsPodsKnown = service !== undefined && hasKnownDnsPods(context, service)
  const flow = { from, to: peerOf(typicalDnsPod), port: 53, protocol: 'UDP' }
  const query = areDnsPodsKnown
    ? next('service', { from, service, port: 53, protocol: 'UDP', via: 'clusterIP', purpose: { kind: 'dns' } })
    : next('policy', { flow, directions: ['egress'] })
  return [after([query], (hops) => queryHops(context, pod, decidingHop(hops), areDnsPodsKnown))]
}

/** Reports whether the input shows the Pods behind UDP port 53 of the kube-dns Service, or shows that it has none. */
function hasKnownDnsPods(context: ExplainContext, service: Service): boolean {
  if (!service.spec?.ports?.some(({ port, protocol }) => port === 53 && protocol === 'UDP')) return false
  const pods = context.pods.select('kube-system', { matchLabels: service.spec.selector ?? selectsNothing })
  if (pods.length > 0) return true
  if (!context.input.isCluster) return false
  // A cluster shows that there are no DNS Pods if the Service has no endpoints and all Pods of kube-system were listed.
  const hasNoEndpoints = slicesOf(context.snapshot, service).every(({ endpoints = [] }) => endpoints.length === 0)
  return hasNoEndpoints && context.hasAll('Pod', 'kube-system')
}

/**
 * Converts the hop that blocks the DNS query, if any, into a `dns` hop.
 *
 * @param areDnsPodsKnown - If false, the labels of the DNS Pods were assumed.
 */
function queryHops(
  context: ExplainContext,
  pod: KnownPod,
  hop: Hop | undefined,
  areDnsPodsKnown: boolean,
): readonly Hop[] {
  if (hop === undefined) return []
  const dnsHop = { ...hop, stage: 'dns', what: `the DNS query: ${hop.what}` } as const
  const unknownHop = (fix: string): UntriedHop => ({ ...dnsHop, verdict: 'unknown', fix, edits: [] })
  if (hop.verdict !== 'fails') return [dnsHop]
  if (context.pods.select('kube-system', { matchLabels: { 'k8s-app': 'node-local-dns' } }).length > 0)
    return [unknownHop('NodeLocal DNSCache may answer it instead; try the lookup')]
  if (areDnsPodsKnown) return [dnsHop]
  // The query is denied only to the assumed DNS Pod. If an egress rule allows a DNS port to other peers, those may be
  // this cluster's real DNS Pods.
  const allowsOtherDnsPeers = context.policies
    .isolating(pod, 'egress')
    .flatMap((policy) => rulesOf(policy, 'egress') ?? [])
    .some(
      ({ ports, peers }) =>
        ports.some(({ port, protocol }) => protocol === 'UDP' && (port === 53 || port === 5353)) &&
        peers.some(({ ipBlock, namespaceSelector }) => ipBlock !== undefined || namespaceSelector !== undefined),
    )
  const fix = "it is denied if the DNS Pods are kube-system's k8s-app=kube-dns; add them to the input to decide it"
  return [allowsOtherDnsPeers ? unknownHop(fix) : dnsHop]
}
