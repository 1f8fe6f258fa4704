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
import { type CorefileSurroundings, serverPlans } from '@kubewire/dns-core/corefile'
import { type ClusterSnapshot, type ConfigMap, keyOf, type Problem, serviceNameLabel } from '@kubewire/kube-model'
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
  /** The imports, files and environment variables that the Corefile names, and that were not there. */
  readonly unread: ReadonlySet<string>
}

/** Texts by absolute path. */
export type MountedFiles = { readonly [path: string]: string }

/** The Corefile of ConfigMap `kube-system/coredns` or of RKE2's, else that of kubeadm. */
export function corefileOf(snapshot: ClusterSnapshot): Corefile {
  const found = corefileConfigMap(snapshot)
  return found
    ? { text: found.data?.['Corefile'] ?? '', fileName: `ConfigMap ${keyOf(found)}` }
    : { text: kubeadmCorefile, fileName: assumedCorefile }
}

/** The name of the Corefile that stands in for a missing one. */
export const assumedCorefile = 'the default kubeadm Corefile'

function corefileConfigMap({ configMaps }: ClusterSnapshot): ConfigMap | undefined {
  return ['coredns', 'rke2-coredns-rke2-coredns']
    .map((name) => configMaps.get(name, 'kube-system'))
    .find((one) => one?.data?.['Corefile'] !== undefined)
}

/** The other keys of the Corefile's ConfigMap, and those of `coredns-custom` where AKS and k3s mount them. */
export function mountedFiles(snapshot: ClusterSnapshot): MountedFiles {
  const { Corefile: _, ...own } = corefileConfigMap(snapshot)?.data ?? {}
  const custom = Object.entries(snapshot.configMaps.get('coredns-custom', 'kube-system')?.data ?? {})
  const entries = [...Object.entries(own), ...custom.map(([key, text]) => [`custom/${key}`, text])]
  return Object.fromEntries(entries.sort().map(([path, text]) => [`/etc/coredns/${path}`, String(text)]))
}

/** Imports from these files, and adds what is missing to `unread`. */
export function surroundingsOf(files: MountedFiles, unread: Set<string> = new Set()): CorefileSurroundings {
  const read: CorefileSurroundings['files']['read'] = (pattern, importing) => {
    const directory = Object.hasOwn(files, importing) ? importing.replace(/[^/]*$/, '') : '/etc/coredns/'
    const path = pattern.startsWith('/') ? pattern : directory + pattern.replace(/^\.\//, '')
    const glob = new RegExp(
      `^${path
        .replaceAll(/[^\w*?]/g, '\\$&')
        .replace('?', '[^/]')
        .replace('*', '[^/]*')}$`,
    )
    const found = Object.entries(files).flatMap(([file, text]) => (glob.test(file) ? { file, text } : []))
    if (found.length === 0) unread.add(`import ${pattern}`)
    return found
  }
  return { files: { read }, environment: (name) => void unread.add(`variable ${name}`) }
}

/**
 * Starts the plugins of a Corefile over the snapshot.
 *
 * @throws InputError when it cannot be used, with every problem
 */
export function startClusterDns(
  snapshot: ClusterSnapshot,
  { text, fileName, plugins }: Corefile,
  files: MountedFiles = {},
): ClusterDns {
  const unread = new Set<string>()
  const surroundings = surroundingsOf(files, unread)
  const { value: plans, problems } = serverPlans(text, { fileName, root: '', defaultPort: 53, surroundings, plugins })
  const errors = problems.filter((problem) => problem.severity === 'error')
  const mayBeOwn = plugins === undefined && errors.some(({ reason }) => reason === 'NoSuchPlugin')
  const hint = mayBeOwn ? ['if it is a plugin of your own, the dns commands load its file with --extension'] : []
  if (/\r(?!\n)/.test(text)) hint.push('its lines end with CR alone, which CoreDNS does not take as a line break')
  if (errors.length > 0)
    throw new InputError(`${fileName}: ${[...errors.map(({ message }) => message), ...hint].join('; ')}`)
  const ports = plainPorts({ snapshot, files, localAddresses: ownAddresses(snapshot) })
  const readFile = (path: string): string | undefined => {
    // Every Pod has its own copy of these two.
    if (!Object.hasOwn(files, path) && !['/etc/resolv.conf', '/etc/hosts'].includes(path)) unread.add(`file ${path}`)
    return ports.readFile(path)
  }
  return { server: createDnsServer(plans, { ...ports, readFile }), problems, unread }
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
