// Creates an in-memory DNS server from a set of objects, using the cluster's Corefile or kubeadm's default. It does no
// I/O, so the command line and the browser page can both use it.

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

/** The text of a Corefile, and the name to use for it in messages. */
export interface Corefile {
  readonly text: string
  readonly fileName: string
  /** The definitions of any plugins that the Corefile uses and that are not built in. */
  readonly plugins?: readonly PluginDefinition<unknown>[] | undefined
}

/** An in-memory DNS server, with the problems found in its Corefile. */
export interface ClusterDns {
  readonly server: DnsServer
  readonly problems: readonly Problem[]
  /** The imports, files and environment variables that the Corefile refers to and that were not available. */
  readonly missingInputs: ReadonlySet<string>
}

/** File contents by absolute path. */
export type MountedFiles = { readonly [path: string]: string }

/**
 * Returns the Corefile from the ConfigMap `kube-system/coredns` or its RKE2 equivalent, or kubeadm's default if there
 * is neither.
 */
export function corefileOf(snapshot: ClusterSnapshot): Corefile {
  const configMap = corefileConfigMap(snapshot)
  return configMap
    ? { text: configMap.data?.['Corefile'] ?? '', fileName: `ConfigMap ${keyOf(configMap)}` }
    : { text: kubeadmCorefile, fileName: defaultCorefileName }
}

/** The `fileName` of the default Corefile that is used if the input has none. */
export const defaultCorefileName = 'the default kubeadm Corefile'

function corefileConfigMap({ configMaps }: ClusterSnapshot): ConfigMap | undefined {
  return ['coredns', 'rke2-coredns-rke2-coredns']
    .map((name) => configMaps.get(name, 'kube-system'))
    .find((one) => one?.data?.['Corefile'] !== undefined)
}

/**
 * Returns the files that CoreDNS would find under /etc/coredns: the other keys of the Corefile's ConfigMap, and those
 * of `coredns-custom` in `custom/`, where AKS and k3s mount them.
 */
export function mountedFiles(snapshot: ClusterSnapshot): MountedFiles {
  const { Corefile: _, ...siblingFiles } = corefileConfigMap(snapshot)?.data ?? {}
  const custom = Object.entries(snapshot.configMaps.get('coredns-custom', 'kube-system')?.data ?? {})
  const entries = [...Object.entries(siblingFiles), ...custom.map(([key, text]) => [`custom/${key}`, text])]
  return Object.fromEntries(entries.sort().map(([path, text]) => [`/etc/coredns/${path}`, String(text)]))
}

/**
 * Returns the file system and environment for the Corefile parser. Imports are read from `files`, and no environment
 * variable is set. Each missing import, and each variable that the parser looks up, is recorded in `missingInputs`.
 */
export function createParserEnvironment(
  files: MountedFiles,
  missingInputs: Set<string> = new Set(),
): CorefileSurroundings {
  const read: CorefileSurroundings['files']['read'] = (pattern, importingFile) => {
    const directory = Object.hasOwn(files, importingFile) ? importingFile.replace(/[^/]*$/, '') : '/etc/coredns/'
    const path = pattern.startsWith('/') ? pattern : directory + pattern.replace(/^\.\//, '')
    // Converts the import's glob to a regex. Only the first `?` and the first `*` are converted to wildcards.
    const escaped = path.replaceAll(/[^\w*?]/g, '\\$&')
    const glob = new RegExp(`^${escaped.replace('?', '[^/]').replace('*', '[^/]*')}$`)
    const matchingFiles = Object.entries(files).flatMap(([file, text]) => (glob.test(file) ? { file, text } : []))
    if (matchingFiles.length === 0) missingInputs.add(`import ${pattern}`)
    return matchingFiles
  }
  const environment = (name: string): undefined => {
    missingInputs.add(`variable ${name}`)
  }
  return { files: { read }, environment }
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
  // `ports` is the server's I/O interface (not network ports), here backed by the snapshot and `files`.
  const ports = plainPorts({ snapshot, files, localAddresses: dnsPodAddresses(snapshot) })
  const readFile = (path: string): string | undefined => {
    // Every Pod has these two files, so they are not reported as missing.
    if (!Object.hasOwn(files, path) && !['/etc/resolv.conf', '/etc/hosts'].includes(path))
      missingInputs.add(`file ${path}`)
    return ports.readFile(path)
  }
  return { server: createDnsServer(plans, { ...ports, readFile }), problems, missingInputs }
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

// Based on the Corefile that kubeadm installs. `forward` never sends a query, because this server has no network.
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

/**
 * Returns the cluster's forward lookup zones. The reverse zones are omitted, because they list the same objects again.
 */
export function forwardLookupZones(server: DnsServer): readonly ListedZone[] {
  return listClusterZones(server).filter(({ zone }) => !/(?:^|\.)(?:in-addr|ip6)\.arpa\.$/.test(zone))
}
