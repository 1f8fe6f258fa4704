// The public `explainProxy` function, behind `kubewire proxy explain`. It simulates the first packet of a connection
// against rules generated from manifests, or against rules saved from a node.

import { buildNftTable, buildRuleset, type Packet, type Ruleset, type Trace } from '@kubewire/iptables-gen'
import { isNftRuleset } from '@kubewire/iptables-gen/internal'
import type { Explanation } from '@kubewire/kube-model'
import type { Input } from '../input/input.ts'
import { readInstalledRules } from '../input/installed-rules.ts'
import { nftOptionsOf, readInstalledTable, usesNftables } from '../input/nft-input.ts'
import { checkNodeName, type ProxySettings, selectedNodeOf, withAssumedPodAddress } from '../input/proxy-input.ts'
import { type Source, toInput } from '../input/to-input.ts'
import { assumedAddressNote, firstPortNote } from '../layers/connection-end.ts'
import type { Explained } from './explained.ts'
import { packetHints } from './hints/packet-hints.ts'
import { networkPolicyHints, type PolicyStep } from './hints/policy-hints.ts'
import { buildPacket, nodeForPacket } from './packet-of.ts'
import { resolveClientOrDestination } from './resolve-client-or-destination.ts'
import { traceNftOnNode } from './trace-nft-on-node.ts'
import { type NodeDetails, traceIptablesOnNode } from './trace-on-node.ts'

/** The connection that `explainProxy` traces, and the node whose rules apply to it. */
export interface Connection extends ProxySettings, NodeDetails {
  /** The source: an IP address, `pod/NAME`, `deploy/NAME` or `node/NAME`. A name may be `NAMESPACE/NAME`. */
  readonly from: string
  /** The destination: `ADDRESS:PORT`, `svc/NAME[:PORT]` or `node/NAME:PORT`. */
  readonly to: string
  /** Defaults to the protocol of the Service port, or else to `tcp`. */
  readonly protocol?: string
  /** The namespace of `from` and `to`, if they do not specify one. */
  readonly namespace?: string
}

/** A connection whose source, destination and node have been resolved. */
interface ResolvedConnection {
  /** The input, plus any Pods that were inferred for the source and destination. */
  readonly inputWithEnds: Input
  /** The connection, with its node and any assumed Pod address filled in. */
  readonly settings: ProxySettings
  readonly packet: Packet
  /** The choices and assumptions that were made for the user. */
  readonly notes: readonly string[]
}

/**
 * Traces the first packet of a connection through kube-proxy's rules on one node. The explanation also says why a
 * packet does not reach an endpoint, and whether a NetworkPolicy denies it.
 */
export function explainProxy(source: Source, connection: Connection): Explained & { readonly trace: Trace } {
  const { trace, explanation, problems, notes } = traceConnection(source, connection)
  return { trace, explanation, problems, notes }
}

/** A packet's trace through one node's rules. */
interface TracedRules extends Omit<Explained, 'notes'> {
  readonly trace: Trace
  /** The iptables rules, if they were generated from the objects. */
  readonly ruleset?: Ruleset
}

/** The result of `explainProxy`, with the parts from which its explanation is built. */
interface TracedConnection extends TracedRules, Explained {
  readonly hints: readonly Explanation[]
  /** The step of a NetworkPolicy that denies the packet, or may. */
  readonly policyStep: PolicyStep | undefined
}

/** Does the work of `explainProxy`. */
export function traceConnection(source: Source, connection: Connection): TracedConnection {
  const input = toInput(source)
  const { inputWithEnds, settings, packet, notes } = resolveConnection(input, connection)
  const traced = traceRules(inputWithEnds, { ...connection, ...settings }, packet)
  const { trace, explanation, problems } = traced
  const accepted = trace.outcomes.filter(({ verdict }) => verdict === 'accept')
  const isDnat = accepted.some((outcome) => outcome.packet.isDnat)
  const alwaysReachesEndpoint = isDnat && accepted.length === trace.outcomes.length
  // The hints are derived from the manifests, so they do not apply to saved rules.
  const hasSavedRules = connection.rules !== undefined
  const failureHints = alwaysReachesEndpoint || hasSavedRules ? [] : packetHints(inputWithEnds, settings, packet)
  // If a NetworkPolicy denies, or may deny, the packets that kube-proxy accepts, this is one step that says so. Its
  // text then starts the summary (`what`).
  const policySteps = networkPolicyHints(
    input,
    packet,
    accepted.map((one) => one.packet),
  )
  const [firstPolicyStep] = policySteps
  return {
    ...traced,
    hints: failureHints,
    policyStep: firstPolicyStep,
    explanation: {
      ...explanation,
      what:
        firstPolicyStep === undefined
          ? explanation.what
          : `${firstPolicyStep.what}; by the Service rules alone it ${explanation.what}`,
      steps: [...(explanation.steps ?? []), ...failureHints, ...policySteps],
    },
    problems: [...input.problems, ...problems],
    notes,
  }
}

/** Resolves the source and destination, selects the node, and builds the connection's first packet. */
function resolveConnection(input: Input, connection: Connection): ResolvedConnection {
  const { protocol = '' } = connection
  const namespace = connection.namespace || input.namespace
  // Each end is normalized to text that `buildPacket` can parse; a workload, for example, becomes one of its Pods. If
  // that Pod had to be inferred, it is added to the returned `snapshot`, and `notes` says so.
  const from = resolveClientOrDestination(connection.from, input, namespace)
  const to = resolveClientOrDestination(connection.to, { ...input, snapshot: from.snapshot }, namespace)
  const { snapshot } = to
  const inputWithEnds = { ...input, snapshot }
  const ends = { from: from.expandedText, to: to.expandedText, protocol }
  checkNodeName([snapshot], connection)
  const connectionOnNode = { ...connection, node: connection.node || nodeForPacket(ends, snapshot) }
  const node = selectedNodeOf(snapshot, connectionOnNode)
  const packet = buildPacket(ends, snapshot, node)
  // Manifests rarely give a Pod's address, so one may have been assumed, which a note then reports. In that case, make
  // kube-proxy treat the source address as part of the Pod network.
  const isSourceAssumed = from.notes.length > 0 || assumedAddressNote(from.expandedText, snapshot).length > 0
  const settings = isSourceAssumed ? withAssumedPodAddress(connectionOnNode, node, packet.source) : connectionOnNode
  // If the user named no node, a note says which one was used. `settings.node` is then the node of the packet's source
  // or destination. If it is empty, the first Node is used, which needs a note only if there are several.
  const hadChoice = settings.node === '' ? snapshot.nodes.size > 1 : snapshot.nodes.size > 0
  const isNodeAutoSelected = !connection.node && hadChoice
  return {
    inputWithEnds,
    settings,
    packet,
    notes: [
      ...(isNodeAutoSelected ? [`using the rules of node ${node?.metadata?.name} (--node selects another)`] : []),
      ...[from, to].flatMap(({ expandedText, notes }) => [...notes, ...assumedAddressNote(expandedText, snapshot)]),
      ...firstPortNote(to.expandedText, snapshot),
    ],
  }
}

/**
 * Traces the packet through the saved rules if there are any, and otherwise through rules generated from the manifests.
 */
function traceRules(input: Input, connection: Connection, packet: Packet): TracedRules {
  const { rules } = connection
  const { family } = packet.destination
  const node = selectedNodeOf(input.snapshot, connection)
  if (rules !== undefined && isNftRuleset(rules.text))
    return {
      ...traceNftOnNode(readInstalledTable(rules.text, family, rules.fileName), packet, node, connection),
      problems: [],
    }
  if (rules !== undefined) {
    const installed = readInstalledRules(rules.text, family, rules.fileName)
    return { ...traceIptablesOnNode(installed, packet, node, connection), problems: installed.problems }
  }
  const options = nftOptionsOf(input, connection, family)
  const { ruleset, ports, problems } = buildRuleset(input.snapshot, options)
  const traced = usesNftables(connection)
    ? traceNftOnNode({ table: buildNftTable(ports, options), assumptions: [] }, packet, node, connection)
    : traceIptablesOnNode({ value: ruleset, problems }, packet, node, connection)
  return { ...traced, ruleset, problems }
}
