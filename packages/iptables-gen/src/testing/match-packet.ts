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
  familyBits,
  type Ip,
  parseCidr,
  parseIp,
  quoteFound,
  snapshotOf,
} from '@kubewire/kube-model'
import { type MatchResult, usualPodCidrs } from '@kubewire/kube-model/internal'
import { explainPacket } from '../explain.ts'
import { buildRuleset } from '../proxy/build-ruleset.ts'
import type { Ruleset } from '../ruleset/ruleset.ts'
import { simulatePacket } from '../simulate/run.ts'
import { isPodAddress } from './assumed-setup.ts'
import { whyFailureIsInconclusive } from './inconclusive-failure.ts'
import {
  areResultsAsExpected,
  describeOutcome,
  parseExpectedResult,
  printServiceSteps,
  withPodName,
} from './packet-results.ts'
import {
  defaultNodeAddress,
  localAddressCidrs,
  type PacketSetup,
  podNetworks,
  proxyOptionsForSetup,
} from './packet-setup.ts'
import {
  primaryFamilyOf,
  resolveDestination,
  resolveTestAddress,
  serviceReferencePattern,
  type TestInput,
} from './resolve-address.ts'
import { testInputOf } from './test-input.ts'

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
  const input = testInputOf(setup)
  const { snapshot } = input
  if (serviceReferencePattern.test(from)) throw new Error(`a Service cannot be the client, found ${quoteFound(from)}`)
  const family = primaryFamilyOf(to, input)
  // `from` may be `node` or `node ADDRESS`, for a packet that the node itself sends.
  const { nodeAddresses = [] } = setup
  const nodeAddress =
    nodeAddresses.find((text) => parseIp(text)?.family === family) ?? nodeAddresses[0] ?? defaultNodeAddress
  const clientText = from.replace(/^node( +|$)/, '') || nodeAddress
  const source = resolveTestAddress(clientText, input, family).ip
  const match = (client: Client): MatchResult => matchPacketFromClient(client, setup, input, expectation, rules)
  // A client that is not a bare IP address is either a node, or a Pod or workload.
  const isNamedClient = parseIp(from) === undefined
  if (isNamedClient) return match({ source, isPod: !from.startsWith('node'), usesLoadBalancer: false })
  const isPod = isPodAddress(source, setup, snapshot)
  if (isPod !== undefined) return match({ source, isPod, usesLoadBalancer: !isPod })
  return matchAmbiguousClient(source, expectation, match)
}

/**
 * Matches a client whose address may or may not be a Pod's. It throws if the result differs between the cluster IP
 * and the load balancer, or if the test passes only for a Pod.
 */
function matchAmbiguousClient(
  source: Ip,
  { from, to }: Expectation,
  match: (client: Client) => MatchResult,
): MatchResult {
  const result = match({ source, isPod: false, usesLoadBalancer: false })
  const isLikelyPod = usualPodCidrs.flatMap((text) => parseCidr(text) ?? []).some((cidr) => contains(cidr, source))
  if (result.pass && isLikelyPod) return result
  const passesOnlyAsPod = !result.pass && match({ source, isPod: true, usesLoadBalancer: false }).pass
  if (passesOnlyAsPod || match({ source, isPod: false, usesLoadBalancer: true }).pass !== result.pass)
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
      entry: isNodeUnderTest(from, setup) ? 'local' : 'arriving',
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
  const otherKind = isNodeUnderTest(from, setup) ? 'node' : 'external'
  const packet = {
    from: { kind: isPod ? 'pod' : otherKind, ip: source.text },
    to: { ip: destination.ip.text, port: destination.port, protocol },
    service: placeholderService,
  } as const
  const reason =
    setup.doubtAboutPacket?.(packet, pass) ??
    (mayBeInconclusive &&
      service &&
      whyFailureIsInconclusive(service, snapshot, problems, setup, placeholderService !== undefined))
  if (reason && rules === undefined) throw new Error(`where ${from} → ${to} lands is not known: ${reason}`)
  const message = (): string => {
    const resultsWithPodNames = actualResults.map((result) => withPodName(result, snapshot)).join(' ')
    const summary = `wanted ${pass ? 'anything but ' : ''}${landsOn}, found ${resultsWithPodNames} with its ${isMasqueraded ? 'source rewritten' : 'own source'}`
    return `${summary}\n${printServiceSteps(explainPacket(trace), problems)}`.trimEnd()
  }
  return { pass, message }
}

/** Reports whether the client is `node`, `node ADDRESS`, or `node/NAME` with the name of the setup's node. */
function isNodeUnderTest(from: string, setup: PacketSetup): boolean {
  const [withoutPort] = from.split(':')
  return /^node( |$)/.test(from) || withoutPort === `node/${setup.node}`
}

/** If a Pod's address is outside the Pod network, makes that address the Pod network, so that the rules see a Pod. */
function withPodNetworkOf(podIp: Ip, setup: PacketSetup): PacketSetup {
  // An empty `podCidr` asks for rules without a Pod network.
  if (setup.podCidr === '' || podNetworks(setup).some((network) => contains(network, podIp))) return setup
  return { ...setup, podCidr: `${podIp.text}/${familyBits(podIp.family)}` }
}

function withNodeAddresses(setup: PacketSetup, { nodes }: ClusterSnapshot): PacketSetup {
  const statusAddresses = (nodes.get(setup.node)?.status?.addresses ?? []).map(({ address }) => address ?? '')
  return { ...setup, nodeAddresses: setup.nodeAddresses ?? [defaultNodeAddress, ...statusAddresses] }
}
