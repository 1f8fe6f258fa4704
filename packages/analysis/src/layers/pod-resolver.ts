// Works out how a Pod resolves names: the search list and ndots that the kubelet writes to its resolv.conf, and whether
// its queries go to the cluster DNS. The commands `explain`, `diff` and `lint` use this to resolve names as it would.
//
// Source: Kubernetes pkg/kubelet/network/dns/dns.go (GetPodDNS); resolv.conf(5).

import {
  type ClusterSnapshot,
  type KubeObject,
  type Pod,
  printRef,
  refOf,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import { workloadKinds } from '@kubewire/kube-model/infer'

/** The resolver settings of a Pod. */
export interface PodResolverConfig {
  /** The search suffixes in order, each with a trailing dot. */
  readonly searches: readonly string[]
  /** A name with at least this many dots is tried as an absolute name before the search suffixes. */
  readonly ndots: number
  /** Notes for the user on how these settings differ from the defaults of `dnsPolicy: ClusterFirst`. */
  readonly notes: readonly string[]
}

type PodSpec = NonNullable<Pod['spec']>

/**
 * Returns the resolver settings that the kubelet gives a Pod in `namespace`. The node's own search suffixes are unknown
 * and omitted. `zone` is the cluster domain, with a trailing dot.
 */
export function buildPodResolverConfig(spec: PodSpec, namespace: string, zone = 'cluster.local.'): PodResolverConfig {
  const { dnsConfig: { nameservers = [], searches = [], options = [] } = {} } = spec
  const policy = effectiveDnsPolicy(spec)
  const isClusterFirst = policy.startsWith('ClusterFirst')
  const clusterSuffixes = isClusterFirst ? [`${namespace}.svc.${zone}`, `svc.${zone}`, zone] : []
  const added = searches.map((suffix) => (suffix.endsWith('.') ? suffix : `${suffix}.`))
  // The kubelet sets `ndots:5` for the ClusterFirst policies. Otherwise, assume the resolver's default of 1.
  const ndots = Number(options.find(({ name }) => name === 'ndots')?.value ?? (isClusterFirst ? 5 : 1))
  const servers = nameservers.join(' and ')
  const notes = [
    policy === 'None' ? `dnsPolicy None: this Pod queries ${servers || 'no name server'}` : '',
    policy === 'Default' ? `${whyDefault(spec)}: this Pod uses the name servers and search list of its node` : '',
    policy !== 'None' && servers !== '' ? `dnsConfig: ${servers} is queried if earlier name servers time out` : '',
    searches.length > 0 ? `dnsConfig: the search list has ${searches.join(', ')} as well` : '',
    isClusterFirst && ndots !== 5 ? `dnsConfig: ndots is ${ndots} instead of 5` : '',
  ]
  return { searches: [...new Set([...clusterSuffixes, ...added])], ndots, notes: notes.filter((note) => note !== '') }
}

/**
 * Returns the spec of the named Pod. Manifests rarely contain Pods, so for a StatefulSet-style name such as `web-0`, it
 * falls back to the Pod template of any workload named `web`. Returns an empty spec if neither exists.
 */
export function findPodSpec(objects: Iterable<KubeObject>, namespace: string, name: string): PodSpec {
  const candidateRefs = [`Pod ${namespace}/${name}`]
  const owner = /^(.+)-\d+$/.exec(name)?.[1]
  if (owner !== undefined) candidateRefs.push(...[...workloadKinds].map((kind) => `${kind} ${namespace}/${owner}`))
  const candidates = [...objects].filter((object) =>
    candidateRefs.includes(printRef(refOf(withDefaultNamespace(object)))),
  )
  const pod = candidates.find(({ kind }) => kind === 'Pod') ?? candidates[0]
  const { spec } = (pod ?? {}) as { readonly spec?: PodSpec & { readonly template?: Pod } }
  return (pod?.kind === 'Pod' ? spec : spec?.template?.spec) ?? {}
}

/** Returns the effective `dnsPolicy`: with `hostNetwork`, `ClusterFirst` falls back to `Default`. */
function effectiveDnsPolicy({ dnsPolicy = 'ClusterFirst', hostNetwork = false }: PodSpec): string {
  return dnsPolicy === 'ClusterFirst' && hostNetwork ? 'Default' : dnsPolicy
}

function whyDefault({ dnsPolicy = 'ClusterFirst' }: PodSpec): string {
  return dnsPolicy === 'Default' ? 'dnsPolicy Default' : 'hostNetwork without dnsPolicy ClusterFirstWithHostNet'
}

/**
 * Reports whether a Pod's queries go to the cluster DNS. With `dnsPolicy: None`, its first name server must be
 * the conventional address of NodeLocal DNSCache, or a cluster IP of the `kube-dns` Service. If that Service is not
 * known, kubeadm's default of 10.96.0.10 is assumed.
 */
export function usesClusterDns(spec: PodSpec, { services }: ClusterSnapshot): boolean {
  const policy = effectiveDnsPolicy(spec)
  if (policy !== 'None') return policy !== 'Default'
  const [server = ''] = spec.dnsConfig?.nameservers ?? []
  const nodeLocalCache = '169.254.20.10'
  const serviceIps = services.get('kube-dns', 'kube-system')?.spec?.clusterIPs ?? ['10.96.0.10']
  return server === nodeLocalCache || serviceIps.includes(server)
}
