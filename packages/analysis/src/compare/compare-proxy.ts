// Implements `kubewire proxy compare`. It simulates sample packets against the iptables or nftables rules saved from a
// node (`running`) and the rules that Kubewire generates from the same objects (`kubewire`).

import { buildNftTable, buildRuleset, type Machine } from '@kubewire/iptables-gen'
import { isNftRuleset } from '@kubewire/iptables-gen/internal'
import { type IpFamily, type Node, printRef, refOf } from '@kubewire/kube-model'
import { withoutUndefined } from '@kubewire/kube-model/internal'
import { ArgumentError } from '../errors.ts'
import type { Input } from '../input/input.ts'
import { nftOptionsOf, usesNftables } from '../input/nft-input.ts'
import {
  checkNodeName,
  localAddresses,
  nodeAddressCidrs,
  type ProxySettings,
  selectedNodeOf,
} from '../input/proxy-input.ts'
import { applicableVersionChanges, detectRunningVersions, printVersion } from '../versions/running-version.ts'
import type { VersionChange } from '../versions/version-changes.ts'
import { comparePacket, type PacketResultPair } from './compare-packet.ts'
import {
  buildComparison,
  type Comparison,
  type DumpFile,
  findServicesWithAssumedData,
  type SampleResult,
} from './comparison.ts'
import { wrapIptablesRuleset } from './iptables-ruleset.ts'
import { wrapNftablesTable } from './nftables-ruleset.ts'
import type { ComparedRuleset } from './proxy-sides.ts'
import { readSavedRules } from './read-rules.ts'
import {
  clientsAtRangeEnds,
  ipv4Loopback,
  type PacketDestination,
  type PacketSource,
  sampleClients,
  sampleDestinations,
} from './sample-packets.ts'

/** The saved rules, the node that they come from, and the configuration of that node's kube-proxy. */
export interface ProxyCompareOptions extends ProxySettings {
  readonly savedRules: DumpFile
  /** The name of the file that `configuration` was read from, for the report. */
  readonly configFile?: string
  readonly runningVersion?: string
  /**
   * True if the input has only some of the Services. Destinations that appear only in the saved rules are then not
   * compared.
   */
  readonly hasPartialInput?: boolean
  readonly progress?: (text: string) => void
}

/** What the comparison cannot detect. Every report lists these limitations. */
const limitations = [
  'the rules of other programs, such as a CNI or a firewall',
  'health check node ports, the bit that marks packets for masquerading, sync periods, connection tracking and sysctls',
  'whether a Service changed after the rules were saved: save them again, and see if a difference stays',
]

/**
 * Compares the saved rules with Kubewire's, for IPv4 and IPv6. If `options` has no configuration, the proxy mode is
 * taken from the format of the saved rules.
 *
 * @throws InputError if the rules cannot be used, ArgumentError if the Node is not in the input
 */
export function compareProxy(input: Input, options: ProxyCompareOptions): Comparison {
  const runningByFamily = readSavedRules(options.savedRules)
  checkNodeName([input.snapshot], options)
  const node = options.node ? selectedNodeOf(input.snapshot, options) : undefined
  if (node === undefined) throw new ArgumentError('expected --node with the name of a Node that is in the input')
  // Without a configuration, saved nftables rules imply nftables mode, with the chain layout of kube-proxy.
  const isNftDump = isNftRuleset(options.savedRules.text)
  const infersNftMode = options.configuration === undefined && isNftDump
  const settings: ProxyCompareOptions = infersNftMode
    ? { nftablesLayout: 'kube-proxy', ...withoutUndefined(options) }
    : options
  const pods = [...input.snapshot.pods].filter(({ spec }) => spec?.nodeName === options.node)
  // Prefer the version of a kube-proxy Pod on this node to any other in the input.
  const [version] = [pods, input.objects].flatMap((objects) =>
    detectRunningVersions('kube-proxy', objects, options.runningVersion),
  )
  // The changes in kube-proxy since that version, which may explain a difference.
  const versionChanges = applicableVersionChanges('kube-proxy', version, isNftDump ? 'nftables' : 'iptables')
  const inputNotes = [
    options.configFile
      ? `the configuration is from ${options.configFile}`
      : 'the default configuration is assumed; pass --config',
    printVersion('kube-proxy', version),
  ]
  const results = ([4, 6] as const).flatMap((family) =>
    compareFamily({ input, settings, node, versionChanges }, family, runningByFamily.get(family)),
  )
  return buildComparison('packets', results, {
    limits: limitations,
    read: inputNotes,
    // Each entry is `[change, affectedObjects?]`. No objects are listed, because these changes affect all of
    // kube-proxy.
    changes: version ? versionChanges.map((change) => [change]) : [],
  })
}

/** What the comparisons of both IP families share. */
interface ProxyCompareContext {
  readonly input: Input
  /** The caller's options, with the inferred proxy mode. */
  readonly settings: ProxyCompareOptions
  readonly node: Node
  readonly versionChanges: readonly VersionChange[]
}

/** Simulates the packets of one IP family, from every client to every destination. */
function compareFamily(
  { input, settings, node, versionChanges }: ProxyCompareContext,
  family: IpFamily,
  running: ComparedRuleset | undefined,
): readonly SampleResult[] {
  const ruleOptions = nftOptionsOf(input, settings, family)
  const { ruleset, ports } = buildRuleset(input.snapshot, ruleOptions)
  const kubewire = usesNftables(settings)
    ? wrapNftablesTable(buildNftTable(ports, ruleOptions))
    : wrapIptablesRuleset(ruleset)
  const rules: NodeRules = { running, kubewire, machine: { localAddresses: localAddresses(node) } }
  const nodeIps = nodeAddressCidrs(node).flatMap(({ address }) => (address.family === family ? address : []))
  const destinations = sampleDestinations(ports, settings.hasPartialInput ? undefined : running, nodeIps, family)
  const clients = sampleClients(node, ruleOptions, nodeIps[0])
  // The Services whose cluster IP or endpoints are not in the input, and were inferred.
  const servicesWithAssumedData = findServicesWithAssumedData(input)
  const localPolicyServices = servicesWithLocalPolicy(input)
  return destinations.flatMap((destination, index) => {
    settings.progress?.(`IPv${family}: destination ${index + 1} of ${destinations.length}`)
    const { service = '' } = destination
    const results = simulateClients(rules, destination, clients, family)
    // `comparePacket` uses `dropsExternalTraffic` to recognize a known difference: before 1.34, kube-proxy's nftables
    // mode also dropped in-cluster packets where `externalTrafficPolicy: Local` drops external ones.
    const dropsOutsideClient = results.some(
      ({ client, kubewire }) => client.name === 'outside' && kubewire.outcomes.has('drop'),
    )
    const context = {
      family,
      destination,
      hasAssumedEndpoints: servicesWithAssumedData.has(service),
      dropsExternalTraffic: dropsOutsideClient && localPolicyServices.has(service),
      versionChanges,
    }
    return results.map((result) => comparePacket(result, context))
  })
}

/** Both sets of rules of one IP family, and the node that they run on. */
interface NodeRules {
  /** Undefined if the saved rules have none for this IP family. */
  readonly running: ComparedRuleset | undefined
  readonly kubewire: ComparedRuleset
  readonly machine: Machine
}

/**
 * Simulates a packet from each client. If such a packet meets a rule that matches on a source CIDR, clients at both
 * ends of that CIDR are simulated too.
 */
function simulateClients(
  { running, kubewire, machine }: NodeRules,
  { protocol, ip, port }: PacketDestination,
  clients: readonly PacketSource[],
  family: IpFamily,
): readonly PacketResultPair[] {
  const simulate = (client: PacketSource): PacketResultPair => {
    // The source port is arbitrary.
    const packet = { ...client, protocol, destination: ip, destinationPort: port, sourcePort: 40_000 }
    return { client, running: running?.simulate(packet, machine), kubewire: kubewire.simulate(packet, machine) }
  }
  // Only the node itself can reach its loopback address.
  const sources = ip.text === ipv4Loopback.text ? [{ name: 'the node', entry: 'local', source: ip } as const] : clients
  const results = sources.map(simulate)
  const ranges = results.flatMap((result) => [...(result.running?.sourceRanges ?? []), ...result.kubewire.sourceRanges])
  return [...results, ...clientsAtRangeEnds(ranges, family).map(simulate)]
}

function servicesWithLocalPolicy({ snapshot }: Input): ReadonlySet<string> {
  const services = [...snapshot.services].filter(({ spec }) => spec?.externalTrafficPolicy === 'Local')
  return new Set(services.map((service) => printRef(refOf(service, 'Service'))))
}
