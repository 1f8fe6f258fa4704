// Creates an in-memory DNS server from a Corefile and a cluster's objects. It does no I/O, so the command line and the
// browser page can both use it.

import {
  createDnsServer,
  type DnsServer,
  type ListedZone,
  type Listener,
  listClusterZones,
  plainPorts,
} from '@kubewire/dns-core'
import { serverPlans } from '@kubewire/dns-core/corefile'
import { type ClusterSnapshot, type Problem, serviceNameLabel } from '@kubewire/kube-model'
import { ArgumentError, InputError } from '../errors.ts'
import { type Corefile, createParserEnvironment, type MountedFiles } from './corefile.ts'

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
export function createClusterDns(
  snapshot: ClusterSnapshot,
  { text, fileName, plugins }: Corefile,
  files: MountedFiles = {},
): ClusterDns {
  const missingInputs = new Set<string>()
  const parserEnvironment = createParserEnvironment(files, missingInputs)
  // `plans` is the parsed Corefile. `root` is the base of relative paths, and is empty for the working directory.
  const { value: plans, problems } = serverPlans(text, {
    fileName,
    root: '',
    defaultPort: 53,
    surroundings: parserEnvironment,
    plugins,
  })
  const errors = problems.filter((problem) => problem.severity === 'error')
  // `--extension` is the command-line flag that loads the user's own plugins. Suggest it only if none were passed.
  const mayBeCustomPlugin = plugins === undefined && errors.some(({ reason }) => reason === 'NoSuchPlugin')
  const hint = mayBeCustomPlugin
    ? ['if it is a plugin of your own, the dns commands load its file with --extension']
    : []
  if (/\r(?!\n)/.test(text)) hint.push('its lines end with CR alone, which CoreDNS does not take as a line break')
  if (errors.length > 0)
    throw new InputError(`${fileName}: ${[...errors.map(({ message }) => message), ...hint].join('; ')}`)
  // The server's I/O interface, here backed by the snapshot and `files`.
  const serverIo = plainPorts({ snapshot, files, localAddresses: dnsPodAddresses(snapshot) })
  const readFile = (path: string): string | undefined => {
    // Every Pod has these two files, so they are not reported as missing.
    if (!Object.hasOwn(files, path) && !['/etc/resolv.conf', '/etc/hosts'].includes(path))
      missingInputs.add(`file ${path}`)
    return serverIo.readFile(path)
  }
  return { server: createDnsServer(plans, { ...serverIo, readFile }), problems, missingInputs }
}

/**
 * Returns the addresses of the Pods behind the `kube-dns` Service. CoreDNS uses its own addresses to find the name
 * server records of its zones.
 */
function dnsPodAddresses({ endpointSlices }: ClusterSnapshot): readonly string[] {
  const kubeDnsSlices = [...endpointSlices].filter(
    ({ metadata }) => metadata?.namespace === 'kube-system' && metadata.labels?.[serviceNameLabel] === 'kube-dns',
  )
  return kubeDnsSlices.flatMap(({ endpoints = [] }) => endpoints.flatMap(({ addresses = [] }) => addresses))
}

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
