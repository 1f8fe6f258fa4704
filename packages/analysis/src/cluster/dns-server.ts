// Creates an in-memory DNS server from a Corefile and a cluster's objects. It does no I/O, so the command line and the
// browser page can both use it.

import {
  createDnsServer,
  type DnsServer,
  type ListedZone,
  type Listener,
  listClusterZones,
  type WatchRequest,
  type ZoneIndex,
} from '@kubewire/dns-core'
import { createZoneIndex, offlinePorts } from '@kubewire/dns-core/internal'
import { type ClusterSnapshot, type Problem, refOf, serviceNameLabel, snapshotOf } from '@kubewire/kube-model'
import { memoizeByIdentity, memoizeByIdentityAndInput } from '@kubewire/kube-model/internal'
import { ArgumentError, InputError } from '../errors.ts'
import { type MountedCorefile, planCorefile } from './corefile.ts'

/** An in-memory DNS server, with the problems found in its Corefile. */
export interface ClusterDns {
  readonly server: DnsServer
  readonly problems: readonly Problem[]
  /** The imports, files and environment variables that the Corefile refers to and that were not available. */
  readonly missingInputs: ReadonlySet<string>
}

/**
 * Creates a DNS server that runs the plugins of a Corefile and answers from the snapshot, the cluster's objects.
 *
 * @throws InputError when the Corefile has errors; the message lists all of them
 */
export function createClusterDns(snapshot: ClusterSnapshot, corefile: MountedCorefile): ClusterDns {
  const { files = {} } = corefile
  const { value: plans, problems, missingInputs, failure } = planCorefile(corefile)
  if (failure !== undefined) throw new InputError(failure)
  // The server's I/O interface, here backed by the snapshot and `files`.
  const serverIo = offlinePorts({ snapshot, files, localAddresses: dnsPodAddresses(snapshot) })
  const readFile = (path: string): string | undefined => {
    // Every Pod has these two files, so they are not reported as missing.
    if (!Object.hasOwn(files, path) && !['/etc/resolv.conf', '/etc/hosts'].includes(path))
      missingInputs.add(`file ${path}`)
    return serverIo.readFile(path)
  }
  const sharedIndex = (request: WatchRequest, keepsZones: boolean): { index: ZoneIndex; close(): void } => ({
    index: zoneIndexOf(snapshot, { request, keepsZones }),
    close: () => {},
  })
  return { server: createDnsServer(plans, { ...serverIo, readFile, sharedIndex }), problems, missingInputs }
}

/** Each simulated lookup has its own server, and so an empty cache. They share the index of the objects. */
const zoneIndexOf = memoizeByIdentityAndInput(
  (snapshot: ClusterSnapshot, { request, keepsZones }: { request: WatchRequest; keepsZones: boolean }): ZoneIndex => {
    const index = createZoneIndex({ keepsZones })
    offlinePorts({ snapshot }).watchCluster(request, index)
    // It never changes, so it keeps no listeners.
    return { ...index, onChange: () => {} }
  },
)

/**
 * Returns the addresses of the Pods behind the `kube-dns` Service. CoreDNS uses its own addresses to find the name
 * server records of its zones.
 */
const dnsPodAddresses = memoizeByIdentity(({ endpointSlices }: ClusterSnapshot): readonly string[] => {
  const kubeDnsSlices = [...endpointSlices].filter(
    ({ metadata }) => metadata?.namespace === 'kube-system' && metadata.labels?.[serviceNameLabel] === 'kube-dns',
  )
  return kubeDnsSlices.flatMap(({ endpoints = [] }) => endpoints.flatMap(({ addresses = [] }) => addresses))
})

/**
 * Returns the server's listener for plain DNS.
 *
 * @throws ArgumentError when no block of the Corefile listens for plain DNS
 */
export function plainDnsListener(server: DnsServer): Listener {
  const listener = server.listeners.find(({ scheme }) => scheme === 'dns')
  if (listener === undefined) throw new ArgumentError('expected a Corefile with a block that listens for plain DNS')
  return listener
}

/**
 * Returns the cluster's forward lookup zones. The reverse zones are omitted, because they list the same objects again.
 */
export function forwardLookupZones(server: DnsServer): readonly ListedZone[] {
  return listClusterZones(server).filter(({ zone }) => !/(?:^|\.)(?:in-addr|ip6)\.arpa\.$/.test(zone))
}

/**
 * Adds a Namespace for every Service. RBAC may hide the real Namespaces, and the `kubernetes` plugin does not resolve a
 * Service whose Namespace it does not know.
 */
export const withServiceNamespaces: (snapshot: ClusterSnapshot) => ClusterSnapshot = memoizeByIdentity((snapshot) => {
  const serviceNamespaces = [...snapshot.services].map((service) => ({
    kind: 'Namespace',
    metadata: { name: refOf(service).namespace ?? '' },
  }))
  return { ...snapshot, namespaces: snapshotOf([...serviceNamespaces, ...snapshot.namespaces]).namespaces }
})
