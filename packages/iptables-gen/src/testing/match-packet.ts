// Implements the `toDeliver` matcher, and the check behind each row of a table-driven test (describe-packets.ts). It
// generates rules from the objects, simulates one packet, and compares the result with the expectation. All arguments
// are validated before the comparison, so a typo throws even under `.not`. It also throws if the result is
// inconclusive, that is, if it depends on something that the objects do not say.
//
//   expect(setup).toDeliver('pod/shop/client', 'svc/shop/api:80', 'deploy/shop/api:8080')
//
// The arguments are the client (`from`), the destination (`to`), and all expected results separated by spaces
// (`landsOn`). A result is a workload, an `ADDRESS:PORT`, `dropped`, `rejected` or `untouched` (no DNAT). The setup has
// the Kubernetes objects and names the node whose rules are tested.

import {
  type ClusterSnapshot,
  contains,
  type Explanation,
  familyBits,
  type Ip,
  joinHostPort,
  type KubeObject,
  type Problem,
  parseIp,
  printExplanation,
  printProblem,
  printRef,
  quoteFound,
  type Service,
  snapshotOf,
} from '@kubewire/kube-model'
import { manifestSnapshot } from '@kubewire/kube-model/infer'
import {
  type ConnectionEnd,
  type MatchResult,
  normalizeMatcherInput,
  parseConnectionEnd,
  resolveConnectionEnd,
} from '@kubewire/kube-model/internal'
import { explainPacket } from '../explain.ts'
import { buildRuleset } from '../proxy/build-ruleset.ts'
import type { Ruleset } from '../ruleset/ruleset.ts'
import { simulatePacket } from '../simulate/run.ts'
import type { Outcome } from '../simulate/trace.ts'
import {
  isPodAddress,
  whyFailureIsInconclusive,
  withNodeForDaemonSets,
  withPlaceholderLoadBalancer,
} from './assumed-setup.ts'
import {
  defaultNodeAddress,
  localAddressCidrs,
  type PacketSetup,
  podNetworks,
  proxyOptionsForSetup,
} from './packet-setup.ts'

/** The arguments of `toDeliver`. `isSourceRewritten` says whether to expect masquerading, if that is tested. */
interface Expectation {
  readonly from: string
  readonly to: string
  readonly landsOn: string
  readonly isSourceRewritten: boolean | undefined
}

interface Client {
  readonly source: Ip
  readonly isPod: boolean
  /** If true, the client reaches a Service that has source ranges through its load balancer IP. */
  readonly usesLoadBalancer: boolean
}

interface TestInput {
  readonly objects: readonly KubeObject[]
  readonly snapshot: ClusterSnapshot
  /** The problems found while building the snapshot. */
  readonly problems: readonly Problem[]
}

/** One item of `landsOn`, as a predicate on the text that `describeOutcome` returns. */
type ResultPredicate = (result: string) => boolean

const serviceReferencePattern = /^(?:svc|services?)\//i

/** The matcher `toDeliver`, for `expect.extend` of jest or vitest. */
export const packetMatchers: { readonly toDeliver: typeof toDeliver } = { toDeliver }

function toDeliver(
  setup: PacketSetup,
  from: string,
  to: string,
  landsOn: string,
  options: { readonly isSourceRewritten?: boolean } = {},
): MatchResult {
  const { isSourceRewritten, ...unknownOptions } = options
  if (typeof options !== 'object' || Object.keys(unknownOptions).length > 0)
    throw new Error(`expected options such as { isSourceRewritten: true }, found ${quoteFound(options)}`)
  const { pass, message } = matchPacket(setup, { from, to, landsOn, isSourceRewritten })
  return { pass, message: () => `${from} → ${to}: ${message()}` }
}

/**
 * Simulates the packet against `rules`, or by default the rules generated from the setup's objects, and compares the
 * result with the expectation.
 */
export function matchPacket(setup: PacketSetup, expectation: Expectation, rules?: Ruleset): MatchResult {
  const { from, to, landsOn, isSourceRewritten } = expectation
  if ([from, to, landsOn].some((text) => typeof text !== 'string' || text.trim() === ''))
    throw new Error('expected three strings: the client, the destination and where the packet lands')
  if (!['boolean', 'undefined'].includes(typeof isSourceRewritten))
    throw new Error(`expected true or false for isSourceRewritten, found ${quoteFound(isSourceRewritten)}`)
  // `normalizeMatcherInput` validates the objects. `manifestSnapshot` invents any missing IPs and EndpointSlices.
  const objects = withNodeForDaemonSets(normalizeMatcherInput(setup?.objects), setup.node)
  const { snapshot, problems } = manifestSnapshot(objects)
  const input = { objects, snapshot, problems }
  // `from` may be `node` or `node ADDRESS`, for a packet that the node itself sends.
  const nodeAddress = setup.nodeAddresses?.[0] ?? defaultNodeAddress
  const clientText = from.replace(/^node( +|$)/, '') || nodeAddress
  const source = resolveTestAddress(clientText, input).ip
  if (serviceReferencePattern.test(from)) throw new Error(`a Service cannot be the client, found ${quoteFound(from)}`)
  const match = (client: Client): MatchResult => matchPacketFromClient(client, setup, input, expectation, rules)
  // A client that is not a bare IP address is either the node, or a Pod or workload.
  const isNamedClient = parseIp(from) === undefined
  if (isNamedClient) return match({ source, isPod: !from.startsWith('node'), usesLoadBalancer: false })
  const isPod = isPodAddress(source, setup, snapshot)
  if (isPod !== undefined) return match({ source, isPod, usesLoadBalancer: !isPod })
  // It is not known whether the address is a Pod's. The test passes if it does for a client that is not a Pod and uses
  // the cluster IP. If it passes only for a Pod, or only through the load balancer, it is inconclusive, so throw.
  const result = match({ source, isPod: false, usesLoadBalancer: false })
  if (result.pass) return result
  const passesAsPod = match({ source, isPod: true, usesLoadBalancer: false }).pass
  if (passesAsPod || match({ source, isPod: false, usesLoadBalancer: true }).pass)
    throw new Error(`where ${from} → ${to} lands is not known: it depends on whether ${from} is a Pod; pass podCidr`)
  return result
}

/** Simulates the packet for a client that is known to be, or not to be, a Pod, and compares the result. */
function matchPacketFromClient(
  { source, isPod, usesLoadBalancer }: Client,
  setup: PacketSetup,
  input: TestInput,
  { from, to, landsOn, isSourceRewritten }: Expectation,
  rules: Ruleset | undefined,
): MatchResult {
  const { snapshot, problems } = input
  const { destination, protocol, service, placeholderService } = resolveDestination(
    to,
    { source, usesLoadBalancer },
    input,
  )
  // The placeholder has the same name as the Service, and so replaces it.
  const { services } = placeholderService ? snapshotOf([...snapshot.services, placeholderService]) : snapshot
  const expectedResults = landsOn
    .trim()
    .split(/\s+/)
    .map((token) => parseExpectedResult(token, input))
  const clientSetup = isPod ? withPodNetworkOf(source, setup) : setup
  const trace = simulatePacket(
    rules ?? buildRuleset({ ...snapshot, services }, proxyOptionsForSetup(clientSetup, source.family)).ruleset,
    {
      entry: from.startsWith('node') ? 'local' : 'arriving',
      protocol,
      source,
      destination: destination.ip,
      // An arbitrary ephemeral port.
      sourcePort: 40_000,
      destinationPort: destination.port,
      inInterface: 'eth0',
    },
    { localAddresses: localAddressCidrs(withNodeAddresses(setup, snapshot)) },
  )
  const actualResults = [...new Set(trace.outcomes.map(describeOutcome))].sort()
  const isMasqueraded = trace.outcomes.some(({ packet, verdict }) => packet.isSnat && verdict === 'accept')
  const isSourceAsExpected = isSourceRewritten === undefined || isSourceRewritten === isMasqueraded
  const pass = areResultsAsExpected(actualResults, expectedResults) && isSourceAsExpected
  // A dropped or rejected packet may only mean that the manifests lack something, such as the Service's Pods. The
  // exception is a passing test that expects `rejected`: it states that the Service is meant to have no endpoints.
  const mayBeInconclusive = actualResults.includes('dropped') || (actualResults.includes('rejected') && !pass)
  if (mayBeInconclusive && rules === undefined && service) {
    const isExternal = placeholderService !== undefined
    const reason = whyFailureIsInconclusive(service, snapshot, problems, setup, isExternal)
    if (reason !== undefined) throw new Error(`where ${from} → ${to} lands is not known: ${reason}`)
  }
  const message = (): string => {
    const resultsWithPodNames = actualResults.map((result) => withPodName(result, snapshot)).join(' ')
    const summary = `wanted ${pass ? 'anything but ' : ''}${landsOn}, found ${resultsWithPodNames} with its ${isMasqueraded ? 'source rewritten' : 'own source'}`
    return `${summary}\n${printServiceSteps(explainPacket(trace), problems)}`.trimEnd()
  }
  return { pass, message }
}

/** Reports whether every actual result is expected, and every expected result occurs. */
function areResultsAsExpected(actual: readonly string[], expected: readonly ResultPredicate[]): boolean {
  const areAllExpected = actual.every((result) => expected.some((matches) => matches(result)))
  const areAllFound = expected.every((matches) => actual.some(matches))
  return areAllExpected && areAllFound
}

interface ResolvedDestination {
  readonly destination: { readonly ip: Ip; readonly port: number }
  readonly protocol: string
  /** The Service whose cluster IP `to` refers to, if any. */
  readonly service: Service | undefined
  /** That Service with a placeholder load balancer IP, if the packet is sent there instead of to the cluster IP. */
  readonly placeholderService: Service | undefined
}

/** Resolves `to`, such as `svc/dns:53/udp` or `10.96.0.1:443`, to the packet's destination. */
function resolveDestination(
  to: string,
  { source, usesLoadBalancer }: Omit<Client, 'isPod'>,
  input: TestInput,
): ResolvedDestination {
  const [, target = '', protocolSuffix] = /^(.*?)(?:\/(tcp|udp|sctp))?$/is.exec(to) ?? []
  const { ip: targetIp, port, protocol: serviceProtocol } = resolveTestAddress(target, input)
  const service = [...input.snapshot.services].find(({ spec }) => spec?.clusterIPs?.includes(targetIp.text))
  // Source ranges apply only at a load balancer IP, which manifests lack, so such a Service gets a placeholder.
  const placeholder =
    serviceReferencePattern.test(target) && usesLoadBalancer ? withPlaceholderLoadBalancer(service, source) : undefined
  const ip = placeholder?.ip ?? targetIp
  if (port === undefined) throw new Error(`expected a destination with a port, found ${quoteFound(to)}`)
  if (ip.family !== source.family)
    throw new Error(`expected two addresses of one family, found ${source.text} and ${ip.text}`)
  const protocol = protocolSuffix?.toLowerCase() ?? serviceProtocol ?? 'tcp'
  return { destination: { ip, port }, protocol, service, placeholderService: placeholder?.service }
}

/** If a Pod's address is outside the Pod network, makes that address the Pod network, so that the rules see a Pod. */
function withPodNetworkOf(podIp: Ip, setup: PacketSetup): PacketSetup {
  // An empty `podCidr` asks for rules without a Pod network.
  if (setup.podCidr === '' || podNetworks(setup).some((network) => contains(network, podIp))) return setup
  return { ...setup, podCidr: `${podIp.text}/${familyBits(podIp.family)}` }
}

/**
 * Prints a short excerpt of the trace for a failure message: the last two rules that were generated for a Service, and
 * the warning (`CLI_NO_PODS`) for each Service on the path whose selector matches no Pods.
 */
function printServiceSteps(explanation: Explanation, problems: readonly Problem[]): string {
  const steps = serviceSteps(explanation)
  const tracedServices = new Set(steps.flatMap(({ origin = [] }) => origin.map(printRef)))
  return [
    ...steps.slice(-2).map((step) => printExplanation({ ...step, steps: [] }, 1)),
    ...problems
      .filter(({ code, object }) => code === 'CLI_NO_PODS' && tracedServices.has(printRef(object)))
      .map((problem) => `  ${printProblem(problem)}\n`),
  ].join('')
}

/** Returns where a path ends: `ip:port`, `untouched`, `rejected` or `dropped`. */
function describeOutcome({ verdict, packet }: Outcome): string {
  if (verdict !== 'accept') return verdict === 'drop' ? 'dropped' : 'rejected'
  return packet.isDnat ? joinHostPort(packet.destination.text, packet.destinationPort ?? 0) : 'untouched'
}

/** Resolves the client or destination of a test, such as `svc/tea` or `192.0.2.9:80`, to an address and port. */
function resolveTestAddress(text: string, input: TestInput): ConnectionEnd {
  // First expand a short name or a workload to a full name such as `service/shop/tea`, and then look up its address.
  const resolved = resolveConnectionEnd(text, input)
  return parseConnectionEnd(resolved.expandedText, resolved.snapshot)
}

function withNodeAddresses(setup: PacketSetup, { nodes }: ClusterSnapshot): PacketSetup {
  const statusAddresses = (nodes.get(setup.node)?.status?.addresses ?? []).map(({ address }) => address ?? '')
  return { ...setup, nodeAddresses: setup.nodeAddresses ?? [defaultNodeAddress, ...statusAddresses] }
}

function parseExpectedResult(token: string, input: TestInput): ResultPredicate {
  if (['untouched', 'rejected', 'dropped'].includes(token)) return (result) => result === token
  const resolved = resolveConnectionEnd(token, input)
  const isAddress = /^[^/]+:\d+$/.test(token)
  if (resolved.pods === undefined && !isAddress)
    throw new Error(
      `expected untouched, rejected, dropped, ADDRESS:PORT or a workload such as deploy/shop/api:8080, found ${quoteFound(token)}`,
    )
  const { ip, port } = parseConnectionEnd(resolved.expandedText, resolved.snapshot)
  // `ip` is only one address of a workload. Any address of any of its Pods satisfies the expectation.
  const podIps = (resolved.pods ?? []).flatMap(({ status }) => status?.podIPs ?? [])
  const addresses = [ip.text, ...podIps.map((podIp) => podIp.ip)]
  return (result) => {
    const [, address, portText] = /^\[?(.*?)\]?:(\d+)$/.exec(result) ?? []
    if (address === undefined || !addresses.includes(address)) return false
    return port === undefined || port === Number(portText)
  }
}

// Appends the Pod's name to an `ip:port` result, if an EndpointSlice names one.
function withPodName(result: string, { endpointSlices }: ClusterSnapshot): string {
  const address = result.replace(/^\[|\]?:\d+$/g, '')
  const allEndpoints = [...endpointSlices].flatMap(({ endpoints = [] }) => endpoints)
  const { name, namespace } = allEndpoints.find(({ addresses }) => addresses?.includes(address))?.targetRef ?? {}
  return name === undefined ? result : `${result} (pod/${namespace}/${name})`
}

/** Returns the steps, at any depth, that have an `origin`: the Service that the step's rule was generated for. */
function serviceSteps(step: Explanation): readonly Explanation[] {
  return [...(step.origin?.length ? [step] : []), ...(step.steps ?? []).flatMap(serviceSteps)]
}
