// Prints the Service rules, DNS zones and nginx configuration of a cluster that is simulated from manifests, for
// snapshot tests such as jest's `toMatchSnapshot`. The text is the same on every run. Manifests usually lack Pod and
// Service addresses, so the simulation assumes some; rules and zones show these as the names of their objects.
//
// `input.snapshot` is unrelated to snapshot tests: it holds the cluster's objects, indexed by kind and name.

import { ArgumentError, type Input } from '@kubewire/analysis'
import {
  createClusterDns,
  forwardLookupZones,
  isAnalysedKind,
  nftOptionsOf,
  type SimulatedCluster,
} from '@kubewire/analysis/internal'
import { printZone } from '@kubewire/dns-core'
import { buildNftTable, buildRuleset, printRestore } from '@kubewire/iptables-gen'
import { planNftLoad } from '@kubewire/iptables-gen/internal'
import { type IpFamily, keyOf } from '@kubewire/kube-model'
import { appliedObjects, assumedPods } from '@kubewire/kube-model/infer'
import { type Model, printConfig, renderConfig } from '@kubewire/nginx-gen'
import { withoutProtocolPools } from '@kubewire/nginx-gen/internal'

/** Returns the node's rules as the input of iptables-restore or nft. Throws `ArgumentError` for an unknown mode. */
export function printRules(input: Input, node: string, family: IpFamily, mode: string): string {
  if (mode !== 'iptables' && mode !== 'nftables')
    throw new ArgumentError(`expected iptables or nftables as mode, found ${JSON.stringify(mode)}`)
  const options = nftOptionsOf(input, { node, ...(mode === 'nftables' && { nftablesLayout: 'kube-proxy' }) }, family)
  const { ruleset, ports } = buildRuleset(input.snapshot, options)
  const text = mode === 'iptables' ? printRestore(ruleset) : planNftLoad(undefined, buildNftTable(ports, options))
  return replaceAssumedAddresses(text, input)
}

/**
 * Returns the cluster's zone files, without the reverse zones. The SOA serial number is a timestamp, so it is replaced
 * by `<serial>`.
 */
export function printZones({ input, dns }: SimulatedCluster): string {
  const { snapshot } = input
  // The zones are read from a temporary in-process DNS server.
  const { server } = createClusterDns(snapshot, dns().corefile)
  try {
    const text = forwardLookupZones(server).map(printZone).join('\n')
    return replaceAssumedAddresses(text.replaceAll(/(\sSOA\s+\S+\s+\S+\s+)\d+/g, '$1<serial>'), input)
  } finally {
    server.close()
  }
}

/**
 * Returns the `server` blocks of nginx.conf for one host, or for all hosts if `host` is `undefined`. Throws
 * `ArgumentError` for an unknown host. `model` is the ingress controller's configuration, before it is rendered.
 */
export function printServerBlocks(model: Model, host: string | undefined): string {
  const hosts = model.servers.map((server) => server.host)
  if (host !== undefined && !hosts.includes(host))
    throw new ArgumentError(
      `expected a host among ${hosts.join(', ')}, found ${host}; routes() shows Gateway API routes and other classes`,
    )
  const selectedHosts = host === undefined ? hosts : [host]
  const servers = renderConfig(model)
    .flatMap((node) => (node.kind === 'block' && node.name === 'http' ? node.children : []))
    .filter((node) => serverNameWords(node).some((name) => selectedHosts.includes(name)))
  return withoutProtocolPools(printConfig(servers))
}

/** Returns the words of a `server` block's `server_name` directives. Any other node has none. */
function serverNameWords(node: ReturnType<typeof renderConfig>[number]): readonly string[] {
  if (node.kind !== 'block' || node.name !== 'server') return []
  const directives = node.children.filter((child) => child.kind === 'directive' && child.name === 'server_name')
  // The printed text is, for example, `server_name "shop.example.org";`.
  return printConfig(directives).split(/[\s;"]+/)
}

/**
 * Replaces each assumed Pod or Service address with a name such as `<svc/shop/api>`. Addresses from the manifests are
 * kept.
 */
function replaceAssumedAddresses(text: string, { objects, snapshot, problems }: Input): string {
  const names = new Map<string | undefined, string>()
  // Derives the simulation's Pods from the Pod and workload manifests. `isAnalysedKind` keeps the kinds that are
  // simulated, and `appliedObjects` adds defaults and drops duplicates, as `kubectl apply` would.
  const pods = assumedPods(appliedObjects(objects.filter(isAnalysedKind)))
  for (const pod of pods.filter(({ isAddressAssumed }) => isAddressAssumed))
    for (const ip of [pod.ipv4, pod.ipv6]) names.set(ip, `pod/${pod.namespace}/${pod.name}`)
  // Loading the manifests reports `CLI_ASSUMED_ADDRESS` for each Service whose cluster IP is assumed.
  for (const { object } of problems.filter(({ code }) => code === 'CLI_ASSUMED_ADDRESS')) {
    const service = snapshot.services.get(object.name, object.namespace) ?? {}
    for (const ip of service.spec?.clusterIPs ?? []) names.set(ip, `svc/${keyOf(service)}`)
  }
  // Matches every IPv4 address, and the IPv6 addresses that start with `fd00:10:`, as all assumed ones do. In the name
  // of an nftables chain or set, the address follows `__`, and has dots for colons.
  return text.replaceAll(/(?<=__)fd00\.10\.[\da-f.]+|(?:\b|(?<=__))(?:\d+\.){3}\d+\b|\bfd00:10:[\da-f:]+/g, (found) => {
    const name = names.get(found.startsWith('fd00.') ? found.replaceAll('.', ':') : found)
    return name === undefined ? found : `<${name}>`
  })
}
