// Implements `kubewire proxy compare`. It simulates sample packets against the iptables or nftables rules saved from a
// node (`theirs`) and the rules that Kubewire generates from the same objects (`ours`).

import {
  buildNftTable,
  buildRuleset,
  isNftRuleset,
  type Machine,
  type Packet,
  type PortView,
  type ProxyOptions,
} from '@kubewire/iptables-gen'
import {
  type Ip,
  type IpFamily,
  ipOf,
  joinHostPort,
  type Node,
  parseCidr,
  parseIp,
  printRef,
  refOf,
} from '@kubewire/kube-model'
import { definedOptions } from '@kubewire/kube-model/internal'
import { frontEnds, outsideAddress } from '../diff/questions/front-ends.ts'
import { ArgumentError } from '../errors.ts'
import type { Input } from '../input/input.ts'
import { nftOptionsOf, usesNftables } from '../input/nft-input.ts'
import { checkNode, localAddresses, nodeNetworks, nodeOf, type ProxySettings } from '../input/proxy-input.ts'
import { changesSince, printVersion, runningVersions } from '../versions/running-version.ts'
import type { VersionChange } from '../versions/version-changes.ts'
import {
  assumedCause,
  assumedServices,
  type Compared,
  type Comparison,
  comparisonOf,
  type Dump,
  knownAs,
  same,
} from './comparison.ts'
import { isSameFate, printFate } from './packet-fate.ts'
import { type AddressRange, iptablesSide, nftablesSide, type PacketAnswer, type ProxySide } from './proxy-sides.ts'
import { readRules } from './read-rules.ts'

/** The saved rules, the node that they come from, and the configuration of that node's kube-proxy. */
export interface ProxyCompareOptions extends ProxySettings {
  readonly rules: Dump
  /** The name of the file that `configuration` was read from, for the report. */
  readonly configFile?: string
  readonly runningVersion?: string
  /**
   * True if the input has only some of the Services. Destinations that appear only in the saved rules are then not
   * compared.
   */
  readonly isPartial?: boolean
  readonly progress?: (text: string) => void
}

/** The destination of a sample packet. */
interface Destination {
  readonly protocol: string
  readonly ip: Ip
  readonly port: number
  /** The Service, formatted by `printRef`. Absent if the destination appears only in the saved rules. */
  readonly service?: string
}

interface Client extends Pick<Packet, 'entry' | 'source' | 'inInterface'> {
  readonly name: string
}

/** What the comparison cannot detect. Every report lists these limitations. */
const limits = [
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
  const running = readRules(options.rules)
  checkNode([input.snapshot], options)
  const node = options.node ? nodeOf(input.snapshot, options) : undefined
  if (node === undefined) throw new ArgumentError('expected --node with the name of a Node that is in the input')
  const followsNft = options.configuration === undefined && isNftRuleset(options.rules.text)
  const settings: ProxyCompareOptions = followsNft
    ? { nftablesLayout: 'kube-proxy', ...definedOptions(options) }
    : options
  const pods = [...input.snapshot.pods].filter(({ spec }) => spec?.nodeName === options.node)
  const [version] = [pods, input.objects].flatMap((objects) =>
    runningVersions('kube-proxy', objects, options.runningVersion),
  )
  const changes = changesSince('kube-proxy', version, isNftRuleset(options.rules.text) ? 'nftables' : 'iptables')
  const read = [
    options.configFile
      ? `the configuration is from ${options.configFile}`
      : 'the default configuration is assumed; pass --config',
    printVersion('kube-proxy', version),
  ]
  const verdicts = ([4, 6] as const).flatMap((family) =>
    compareFamily(input, settings, node, family, running.get(family), changes),
  )
  return comparisonOf('packets', verdicts, { limits, read, changes: version ? changes.map((change) => [change]) : [] })
}

function compareFamily(
  input: Input,
  settings: ProxyCompareOptions,
  node: Node,
  family: IpFamily,
  running: ProxySide | undefined,
  changes: readonly VersionChange[],
): readonly Compared[] {
  const options = nftOptionsOf(input, settings, family)
  const { ruleset, ports } = buildRuleset(input.snapshot, options)
  const ours = usesNftables(settings) ? nftablesSide(buildNftTable(ports, options)) : iptablesSide(ruleset)
  const machine: Machine = { localAddresses: localAddresses(node) }
  const nodeIps = nodeNetworks(node).flatMap(({ address }) => (address.family === family ? address : []))
  const destinations = destinationsOf(ports, settings.isPartial ? undefined : running, nodeIps, family)
  const clients = clientsOf(node, options, nodeIps[0])
  const assumed = assumedServices(input)
  const localOnly = new Set(
    [...input.snapshot.services].flatMap((one) =>
      one.spec?.externalTrafficPolicy === 'Local' ? printRef(refOf(one, 'Service')) : [],
    ),
  )
  return destinations.flatMap(({ protocol, ip, port, service }, at) => {
    settings.progress?.(`IPv${family}: destination ${at + 1} of ${destinations.length}`)
    const ask = (client: Client): readonly [Client, PacketAnswer | undefined, PacketAnswer] => {
      const packet = { ...client, protocol, destination: ip, destinationPort: port, sourcePort: 40_000 }
      return [client, running?.ask(packet, machine), ours.ask(packet, machine)]
    }
    const answers = (
      ip.text === loopback.text ? [{ name: 'the node', entry: 'local', source: ip } as const] : clients
    ).map(ask)
    const ranges = answers.flatMap(([, theirs, mine]) => [...(theirs?.sourceRanges ?? []), ...mine.sourceRanges])
    return [...answers, ...clientsAround(ranges, family).map(ask)].map(([client, theirs, mine]) => {
      const question = `${protocol} to ${joinHostPort(ip.text, port)}${service ? ` (${service})` : ''} from ${client.name}`
      const witness = () => ({
        subject: service ?? joinHostPort(ip.text, port),
        question,
        running: theirs ? printAnswer(theirs) : 'not known',
        kubewire: printAnswer(mine),
      })
      const gap = (cause: string): Compared => ({ verdict: 'not compared', cause, witness: witness() })
      if (theirs === undefined) return gap(`the file has no IPv${family} rules`)
      if (theirs.unknown !== undefined) return gap('the packet meets a rule that is not understood')
      const cause = causeOf(theirs, mine)
      if (cause === undefined) return same
      if (assumed.has(service ?? '')) return gap(assumedCause)
      const isLocalDrop =
        theirs.fate.has('drop') &&
        answers.some(([{ name }, , outside]) => name === 'outside' && outside.fate.has('drop')) &&
        localOnly.has(service ?? '')
      const known = changes.filter(({ shows }) => isLocalDrop && shows?.test('local drop'))
      return { verdict: 'different', cause, ...knownAs(known), witness: witness() }
    })
  })
}

const loopback = parseIp('127.0.0.1') as Ip

/** Returns the addresses of every Service port, and any other destination that the saved rules translate. */
function destinationsOf(
  ports: readonly PortView[],
  running: ProxySide | undefined,
  nodeIps: readonly Ip[],
  family: IpFamily,
): readonly Destination[] {
  const ofRules = (running?.targets() ?? []).flatMap(({ protocol, address, port }): Destination | readonly [] => {
    const ip = address === undefined ? nodeIps[0] : parseIp(address)
    return ip === undefined ? [] : { protocol, ip, port }
  })
  const ofServices = ports.flatMap((view) =>
    [undefined, ...nodeIps, ...(family === 4 ? [loopback] : [])]
      .flatMap((ip) => frontEnds(view, { ip, name: '' }))
      .map(({ ip, port }) => ({
        protocol: view.facts.protocol.toLowerCase(),
        ip,
        port,
        service: printRef(view.facts.service),
      })),
  )
  return [
    ...new Map([...ofRules, ...ofServices].map((one) => [`${one.protocol} ${one.ip.text} ${one.port}`, one])).values(),
  ]
}

/** Returns the standard packet sources: a Pod on the node, the node itself, and a client outside the cluster. */
function clientsOf(node: Node, { family, detector }: ProxyOptions, nodeIp: Ip | undefined): readonly Client[] {
  const ownNetwork = node.spec?.podCIDRs?.map((text) => parseCidr(text)).find((cidr) => cidr?.family === family)
  const podNetwork = ownNetwork ?? (detector?.kind === 'cidr' ? detector.cidr : undefined)
  const pod = podNetwork?.address ?? ipOf(family, outsideAddress(family).value - 1n)
  const inInterface = detector?.kind === 'interface' ? detector.name.replace(/\+$/, '0') : 'pod0'
  return [
    { name: 'a Pod', entry: 'arriving', source: pod, inInterface },
    ...(nodeIp === undefined ? [] : [{ name: 'the node', entry: 'local', source: nodeIp } as const]),
    outsider(outsideAddress(family), 'outside'),
  ]
}

function outsider(source: Ip, name = source.text): Client {
  return { name, entry: 'arriving', source, inInterface: 'uplink0' }
}

/**
 * Returns a client at the first and last address of each source range. If one side allows a wider range, one of these
 * clients gets different results.
 */
function clientsAround(ranges: readonly AddressRange[], family: IpFamily): readonly Client[] {
  const ends = ranges.flatMap(({ first, last }) => [ipOf(family, first), ipOf(family, last)])
  return [...new Map(ends.map((ip) => [ip.text, outsider(ip)])).values()]
}

/** Describes how two results differ, or returns undefined if they agree. */
function causeOf(theirs: PacketAnswer, ours: PacketAnswer): string | undefined {
  if (isSameFate(theirs.fate, ours.fate))
    return theirs.affinitySeconds === ours.affinitySeconds ? undefined : 'other session affinity'
  const ends = ({ fate }: PacketAnswer): string => [...fate.keys()].sort().join()
  const targets = (answer: PacketAnswer): string => ends(answer).replaceAll(' masqueraded', '')
  if (targets(theirs) === targets(ours))
    return ends(theirs) === ends(ours)
      ? 'other shares of the endpoints'
      : 'other masquerading; --config must be that of the node'
  if (targets(theirs) === 'untouched') return 'only Kubewire has a rule'
  if (targets(ours) === 'untouched') return 'only the node has a rule'
  return [theirs, ours].some(({ fate }) => fate.has('drop') || fate.has('reject'))
    ? 'refused otherwise'
    : 'other endpoints'
}

function printAnswer({ fate, affinitySeconds, unknown }: PacketAnswer): string {
  if (unknown !== undefined) return `depends on ${unknown}`
  return `${printFate(fate)}${affinitySeconds === 0 ? '' : `; affinity for ${affinitySeconds} s`}`
}
