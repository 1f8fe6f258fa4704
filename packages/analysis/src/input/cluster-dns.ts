// A DNS server over objects, with no network: the Corefile that the cluster holds, or that of kubeadm.
// Pure: the commands and the browser page start it alike.

import {
  createDnsServer,
  type DnsServer,
  type ListedZone,
  type Listener,
  listClusterZones,
  type PluginDefinition,
  plainPorts,
} from '@kubewire/dns-core'
import { noSurroundings, serverPlans } from '@kubewire/dns-core/corefile'
import { type ClusterSnapshot, type Problem, serviceNameLabel } from '@kubewire/kube-model'
import { ArgumentError, InputError } from '../errors.ts'

/** A Corefile and what to call it. */
export interface Corefile {
  readonly text: string
  readonly fileName: string
  /** Plugins that it uses and that are not built in. */
  readonly plugins?: readonly PluginDefinition<unknown>[] | undefined
}

/** A server made of a Corefile and objects. */
export interface ClusterDns {
  readonly server: DnsServer
  readonly problems: readonly Problem[]
}

/** The Corefile of ConfigMap `kube-system/coredns`, else that of kubeadm. */
export function corefileOf(snapshot: ClusterSnapshot): Corefile {
  const mounted = snapshot.configMaps.get('coredns', 'kube-system')?.data?.['Corefile']
  if (mounted !== undefined) return { text: mounted, fileName: 'ConfigMap kube-system/coredns' }
  return { text: kubeadmCorefile, fileName: 'the default kubeadm Corefile' }
}

/**
 * Starts the plugins of a Corefile over the snapshot.
 *
 * @throws InputError when it cannot be used, with every problem
 */
export function startClusterDns(snapshot: ClusterSnapshot, { text, fileName, plugins }: Corefile): ClusterDns {
  const { value: plans, problems } = serverPlans(text, {
    fileName,
    root: '',
    defaultPort: 53,
    surroundings: noSurroundings,
    plugins,
  })
  const errors = problems.filter((problem) => problem.severity === 'error')
  const mayBeOwn = plugins === undefined && errors.some(({ reason }) => reason === 'NoSuchPlugin')
  const hint = mayBeOwn ? ['if it is a plugin of your own, the dns commands load its file with --extension'] : []
  if (/\r(?!\n)/.test(text)) hint.push('its lines end with CR alone, which CoreDNS does not take as a line break')
  if (errors.length > 0)
    throw new InputError(`${fileName}: ${[...errors.map(({ message }) => message), ...hint].join('; ')}`)
  const ports = plainPorts({ snapshot, localAddresses: ownAddresses(snapshot) })
  return { server: createDnsServer(plans, ports), problems }
}

/** Addresses of the pods behind the DNS Service of the cluster: CoreDNS names itself as server of its zones by them. */
function ownAddresses({ endpointSlices }: ClusterSnapshot): readonly string[] {
  const own = [...endpointSlices].filter(
    ({ metadata }) => metadata?.namespace === 'kube-system' && metadata.labels?.[serviceNameLabel] === 'kube-dns',
  )
  return own.flatMap(({ endpoints = [] }) => endpoints.flatMap(({ addresses = [] }) => addresses))
}

/**
 * The listener for plain DNS.
 *
 * @throws ArgumentError when no block of the Corefile listens for it
 */
export function plainListener(server: DnsServer): Listener {
  const listener = server.listeners.find(({ scheme }) => scheme === 'dns')
  if (listener === undefined) throw new ArgumentError('expected a Corefile with a block that listens for plain DNS')
  return listener
}

// What kubeadm writes. The way out is never taken: nothing here has a network.
const kubeadmCorefile = `.:53 {
    errors
    kubernetes cluster.local in-addr.arpa ip6.arpa {
        pods insecure
        fallthrough in-addr.arpa ip6.arpa
        ttl 30
    }
    forward . /etc/resolv.conf
    cache 30
    loadbalance
}
`

/** The zones that people mean: names, not the reverse trees that hold the same objects once more. */
export function forwardZones(server: DnsServer): readonly ListedZone[] {
  return listClusterZones(server).filter(({ zone }) => !/(?:^|\.)(?:in-addr|ip6)\.arpa\.$/.test(zone))
}
