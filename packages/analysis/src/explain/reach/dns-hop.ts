// From a name to addresses: the way to the cluster's DNS Pods, the Pod's search list, and the Corefile.

import { explainQuery, type Listener, printRecord, queryOf, typeNumber } from '@kubewire/dns-core'
import {
  type ClusterSnapshot,
  type Explanation,
  emptySnapshot,
  type Ip,
  isOneEditAway,
  keyOf,
  type ObjectRef,
  parseIp,
  printRef,
  refOf,
  snapshotOf,
} from '@kubewire/kube-model'
import { InputError } from '../../errors.ts'
import { corefileOf, plainListener, startClusterDns } from '../../input/cluster-dns.ts'
import { routesOf } from '../../input/gateway-input.ts'
import type { KnownPod } from '../../input/pod-index.ts'
import { slicesOf } from '../../input/slices-of.ts'
import { type Peer, rulesOf, usualDnsPod } from '../../policy/network-policy.ts'
import { podResolver, usesClusterDns } from '../pod-resolver.ts'
import { searchNames } from '../search-list.ts'
import { decidingHop, fails, type Hop, passes, unknown } from './hop.ts'
import { whyNoBackend } from './no-backend.ts'
import { policyHop } from './policy-hop.ts'
import { isNode, isOutsider, isPrivate, missing, type Scene } from './scene.ts'
import { callService } from './service-hop.ts'

/** What a name stands for. With neither addresses nor `outside`, the last hop says why. */
export interface Resolution {
  readonly hops: readonly Hop[]
  readonly addresses?: readonly Ip[]
  /** The name that a server outside the cluster resolves. */
  readonly outside?: string
  /** The Service that the name belongs to. */
  readonly service?: ObjectRef | undefined
}

/** Resolves a name as the client would. */
export async function resolveName(scene: Scene, from: Peer, name: string, namespace: string): Promise<Resolution> {
  const corefile = scene.options.corefile ?? corefileOf(scene.snapshot)
  const domains = [...corefile.text.matchAll(/^\s*kubernetes\s+([a-z][\w.-]*)/gm)].map(([, zone = '']) =>
    zone.replace(/\.?$/, '.'),
  )
  const zone = domains.includes('cluster.local.') ? 'cluster.local.' : (domains[0] ?? 'cluster.local.')
  const pod = from.kind === 'pod' ? from.pod : undefined
  const meant = serviceMeant(scene, name, pod?.namespace ?? namespace, zone)
  const pinned = (
    pod?.spec as { hostAliases?: { ip?: string; hostnames?: string[] }[] } | undefined
  )?.hostAliases?.find(({ hostnames }) => hostnames?.includes(name))
  const alias = parseIp(name === 'localhost' && pod !== undefined ? '127.0.0.1' : (pinned?.ip ?? ''))
  if (alias !== undefined)
    return { hops: [passes('dns', `/etc/hosts has ${name} as ${alias.text}`)], addresses: [alias] }
  const isFromNode = isNode(scene, from)
  if (isFromNode || isOutsider(scene, from)) {
    if (meant === undefined || isRouted(scene, name)) return { hops: [], outside: name }
    if (isFromNode) {
      const what = `${name} resolves only if the node asks the cluster's DNS, which few nodes do`
      return { hops: [unknown('dns', { what, object: meant, fix: 'use the cluster IP, or ask with --from a Pod' })] }
    }
    return {
      hops: [
        fails('dns', {
          what: `${name} resolves only inside the cluster`,
          object: meant,
          fix: 'use the host of an Ingress or route, or ask with --from a Pod',
        }),
      ],
    }
  }
  if (pod !== undefined && !usesClusterDns(pod.spec, scene.snapshot)) return withoutClusterDns(pod, name, meant)
  const way = pod === undefined ? [] : wayToDns(scene, pod)
  // Policies that deny the query often deny the connection too, so the path goes on.
  if (way[0]?.verdict === 'fails' && way[0].cause?.object?.kind !== 'NetworkPolicy') return { hops: way }
  const names = searchNames(name, podResolver(pod?.spec ?? {}, pod?.namespace ?? namespace, zone))
  const { steps, addresses, found, openAlias, isForwarded } = await walk(scene, names, corefile, from)
  const serviceOf = (full: string): ObjectRef | undefined => serviceMeant(scene, full, namespace, zone)
  const done = (hop: Hop, rest: Omit<Resolution, 'hops'> = {}): Resolution => ({
    hops: [...way, { ...hop, steps }],
    ...rest,
  })
  if (addresses.length > 0) {
    const service = serviceOf(found)
    const isAssumed = !scene.input.isCluster && service !== undefined
    const result = isAssumed
      ? printRef(service)
      : addresses
          .slice(0, 3)
          .map(({ text }) => text)
          .join(', ')
    return done(passes('dns', `${found.replace(/\.$/, '')} resolves to ${result}`, service ? [service] : []), {
      addresses,
      service,
    })
  }
  const target = openAlias === undefined ? undefined : serviceOf(openAlias)
  const service = meant && scene.snapshot.services.get(meant.name, meant.namespace)
  if (meant && service?.spec?.type === 'ExternalName') {
    const { externalName = '' } = service.spec
    const trouble = { object: meant, field: 'spec.externalName' }
    if (parseIp(externalName) !== undefined)
      return done(
        fails('dns', {
          ...trouble,
          what: `${externalName} is an address, but an ExternalName must be a DNS name`,
          fix: 'use a Service without a selector and an EndpointSlice',
        }),
      )
    const inside =
      target ??
      (externalName.replace(/\.$/, '.').includes(`.svc.${zone.slice(0, -1)}`) ? serviceOf(externalName) : undefined)
    if (inside === undefined)
      return done(passes('dns', `${name} is an alias of ${externalName}`, [meant]), {
        outside: externalName.replace(/\.$/, ''),
      })
    const real = scene.snapshot.services.get(inside.name, inside.namespace)
    return done(
      real
        ? whyNoBackend(scene, real)
        : missing(scene, 'dns', inside, {
            ...trouble,
            message: `it names ${printRef(inside)}, which does not exist`,
            fix: 'correct the name',
          }),
    )
  }
  if (meant === undefined) {
    if (isForwarded || openAlias !== undefined)
      return done(passes('dns', `${name} is left to the upstream resolvers`), {
        outside: (openAlias ?? name).replace(/\.$/, ''),
      })
    const object = { kind: 'ConfigMap', namespace: 'kube-system', name: 'coredns' }
    return done(
      fails('dns', {
        what: `the Corefile neither answers nor forwards ${name}`,
        object,
        field: 'data.Corefile',
        fix: 'add the forward plugin, or correct the name',
      }),
    )
  }
  return done(whyNoRecord(scene, name, meant, names, zone, pod))
}

function whyNoRecord(
  scene: Scene,
  name: string,
  meant: ObjectRef,
  names: readonly string[],
  zone: string,
  pod: KnownPod | undefined,
): Hop {
  const service = scene.snapshot.services.get(meant.name, meant.namespace)
  const full = `${meant.name}.${meant.namespace}.svc.${zone}`
  if (service === undefined) {
    const all = [...scene.snapshot.services]
    const close =
      all.find(({ metadata }) => metadata?.name === meant.name) ??
      all.find(
        ({ metadata }) => metadata?.namespace === meant.namespace && isOneEditAway(metadata?.name ?? '', meant.name),
      )
    const better = close && `${close.metadata?.name}.${close.metadata?.namespace}`
    return missing(
      scene,
      'dns',
      meant,
      { fix: better ? `use the name ${better}` : 'create the Service, or correct the name' },
      close ? `; there is Service ${keyOf(close)}` : '',
    )
  }
  if (!names.some((one) => one === full || one.endsWith(`.${full}`)))
    return fails('dns', {
      what: `the search list does not complete ${name} to ${full}`,
      object: pod?.ref,
      field: 'spec.dnsConfig',
      fix: `use the name ${full}`,
    })
  if (service.spec?.clusterIP === 'None') {
    const ready = scene.pods
      .select(meant.namespace, { matchLabels: service.spec.selector ?? { '': '' } })
      .filter(({ isReady }) => isReady)
    if (names.includes(full) || ready.length === 0) return whyNoBackend(scene, service)
    const what = `no Pod of the headless ${printRef(meant)} has the hostname ${name.split('.')[0]}`
    return fails('dns', {
      what,
      object: ready[0]?.ref,
      field: 'spec.serviceName',
      fix: `check the replica number, and that serviceName or subdomain is ${meant.name}`,
    })
  }
  if (!names.includes(full))
    return fails('dns', {
      what: `${name} does not resolve: only headless Services have names for their Pods`,
      object: meant,
      field: 'spec.clusterIP',
      fix: 'use a Service with clusterIP: None',
    })
  const object = { kind: 'ConfigMap', namespace: 'kube-system', name: 'coredns' }
  return fails('dns', {
    what: `${printRef(meant)} exists, but the Corefile gives no address for it`,
    object,
    field: 'data.Corefile',
    fix: 'check the kubernetes plugin and what comes before it',
  })
}

/** The Service that a name is meant for; `undefined` for a name outside the cluster. */
function serviceMeant(scene: Scene, name: string, namespace: string, zone: string): ObjectRef | undefined {
  const { snapshot, pods } = scene
  const bare = name.toLowerCase().replace(/\.$/, '')
  const suffix = [`.svc.${zone.slice(0, -1)}`, '.svc'].find((one) => bare.endsWith(one))
  const labels = bare.slice(0, bare.length - (suffix?.length ?? 0)).split('.')
  const [last = '', before] = labels.toReversed()
  const ref = (service: string, place: string): ObjectRef => ({ kind: 'Service', namespace: place, name: service })
  if (before === undefined) return ref(last, namespace)
  if (suffix !== undefined || (labels.length <= 3 && snapshot.services.get(before, last) !== undefined))
    return ref(before, last)
  if (labels.length > 2 || isRouted(scene, bare)) return undefined
  if (snapshot.services.get(last, namespace)?.spec?.clusterIP === 'None') return ref(last, namespace)
  // The last label may be a top-level domain, even if a namespace has that name.
  if (/^(?:com|org|net|dev|app|cloud|info|[a-z]{2})$/.test(last)) return undefined
  const isNamespace = snapshot.namespaces.get(last) !== undefined || pods.select(last, {}).length > 0
  const isHidden = scene.input.partial?.['Namespace'] !== undefined
  return isNamespace || isHidden || [...snapshot.services].some(({ metadata }) => metadata?.name === before)
    ? ref(before, last)
    : undefined
}

/** Whether an Ingress or route names this host. */
export function isRouted({ snapshot }: Scene, host: string): boolean {
  return (
    [...snapshot.ingresses].some(({ spec }) => spec?.rules?.some((rule) => rule.host === host)) ||
    routesOf(snapshot).some(({ spec }) => spec?.hostnames?.includes(host))
  )
}

function withoutClusterDns(pod: KnownPod, name: string, meant: ObjectRef | undefined): Resolution {
  const { dnsPolicy = 'ClusterFirst', hostNetwork } = pod.spec
  if (meant === undefined)
    return { hops: [passes('dns', `${name} is left to resolvers outside the cluster`)], outside: name }
  const trouble = {
    what: `the Pod does not use the cluster's DNS: its dnsPolicy is ${dnsPolicy}${hostNetwork ? ' and it has hostNetwork' : ''}`,
    object: pod.ref,
    field: pod.ref.kind === 'Pod' ? 'spec.dnsPolicy' : 'spec.template.spec.dnsPolicy',
    fix: `set dnsPolicy: ${hostNetwork ? 'ClusterFirstWithHostNet' : 'ClusterFirst'}`,
  }
  // A private name server may be the cluster's own, at an address that the input does not show.
  const server = parseIp(pod.spec.dnsConfig?.nameservers?.[0] ?? '')
  return {
    hops: [
      dnsPolicy === 'None' && server !== undefined && isPrivate(server)
        ? unknown('dns', trouble)
        : fails('dns', trouble),
    ],
  }
}

/** One hop if queries may not get to the DNS Pods; else none. */
function wayToDns(scene: Scene, pod: KnownPod): readonly Hop[] {
  const from: Peer = { kind: 'pod', pod, ip: pod.addresses[0] }
  const service = scene.snapshot.services.get('kube-dns', 'kube-system')
  const isKnown =
    service?.spec?.ports?.some(({ port, protocol }) => port === 53 && protocol === 'UDP') &&
    (scene.pods.select('kube-system', { matchLabels: service.spec.selector ?? { '': '' } }).length > 0 ||
      (scene.input.isCluster &&
        slicesOf(scene.snapshot, service).every(({ endpoints = [] }) => endpoints.length === 0) &&
        scene.knows('Pod', 'kube-system')))
  const hops =
    service && isKnown
      ? callService(scene, { from, service, port: 53, protocol: 'UDP', via: 'clusterIP', onward: () => [] })
      : policyHop(scene, { from, to: { kind: 'pod', pod: usualDnsPod }, port: 53, protocol: 'UDP' }, 'egress')
  const hop = decidingHop(hops)
  if (hop === undefined) return []
  const lookup = { ...hop, stage: 'dns', what: `the DNS query: ${hop.what}` } as const
  if (
    hop.verdict === 'fails' &&
    scene.pods.select('kube-system', { matchLabels: { 'k8s-app': 'node-local-dns' } }).length > 0
  )
    return [{ ...lookup, verdict: 'unknown', fix: 'NodeLocal DNSCache may answer it instead; try the lookup' }]
  if (isKnown || hop.verdict !== 'fails') return [lookup]
  // A rule for port 53 of other peers may be right for this cluster's DNS.
  const isElsewhere = scene.policies
    .isolating(pod, 'egress')
    .flatMap((policy) => rulesOf(policy, 'egress') ?? [])
    .some(
      ({ ports, peers }) =>
        ports.some(({ port, protocol }) => protocol === 'UDP' && (port === 53 || port === 5353)) &&
        peers.some(({ ipBlock, namespaceSelector }) => ipBlock !== undefined || namespaceSelector !== undefined),
    )
  const fix = "it is denied if the DNS Pods are kube-system's k8s-app=kube-dns; add them to the input to decide it"
  return [isElsewhere ? { ...lookup, verdict: 'unknown', fix } : lookup]
}

interface Walk {
  readonly steps: readonly Explanation[]
  readonly addresses: readonly Ip[]
  readonly found: string
  readonly openAlias?: string | undefined
  readonly isForwarded: boolean
}

async function walk(
  scene: Scene,
  names: readonly string[],
  corefile: ReturnType<typeof corefileOf>,
  from: Peer,
): Promise<Walk> {
  const snapshot = withNamespaces(scene.snapshot)
  let dns: ReturnType<typeof startClusterDns>
  try {
    dns = startClusterDns(snapshot, corefile)
  } catch (error) {
    if (!(error instanceof InputError) || scene.options.corefile !== undefined) throw error
    scene.notes.add(`kubeadm's Corefile is assumed, since the cluster's cannot be run offline: ${error.message}`)
    dns = startClusterDns(snapshot, corefileOf(emptySnapshot))
  }
  try {
    const steps: Explanation[] = []
    let isForwarded = false
    for (const name of names) {
      for (const type of ['A', 'AAAA']) {
        const { explanation, addresses } = await ask(plainListener(dns.server), name, type, from)
        const { outcome, openAlias, zone: _, ...step } = explanation
        if (type === 'A' || addresses.length > 0) steps.push(step)
        isForwarded ||= outcome === 'forwarded'
        if (addresses.length > 0 || openAlias !== undefined)
          return { steps, addresses, found: name, openAlias, isForwarded }
        if (outcome !== 'no records') break
      }
    }
    return { steps, addresses: [], found: '', isForwarded }
  } finally {
    dns.server.close()
  }
}

async function ask(
  listener: Listener,
  name: string,
  type: string,
  { ip }: Peer,
): Promise<{ readonly explanation: Awaited<ReturnType<typeof explainQuery>>; readonly addresses: readonly Ip[] }> {
  const query = queryOf(
    name,
    typeNumber(type) ?? 1,
    ip === undefined ? {} : { client: { address: ip.text, port: 53_000 } },
  )
  const explanation = await explainQuery(listener, query)
  const answer = explanation.outcome === 'records' ? await listener.answer(query) : undefined
  const records = answer?.kind === 'reply' ? answer.reply.answer : []
  const texts = records.flatMap((record) => / (?:A|AAAA) (\S+)$/.exec(printRecord(record))?.[1] ?? [])
  return { explanation, addresses: texts.sort().flatMap((text) => parseIp(text) ?? []) }
}

/** RBAC may hide the Namespaces, without which the kubernetes plugin answers nothing. */
function withNamespaces(snapshot: ClusterSnapshot): ClusterSnapshot {
  const used = [...snapshot.services].map((service) => ({
    kind: 'Namespace',
    metadata: { name: refOf(service).namespace ?? '' },
  }))
  return { ...snapshot, namespaces: snapshotOf([...used, ...snapshot.namespaces]).namespaces }
}
