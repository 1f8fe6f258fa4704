// Finds the connections inside the cluster that NetworkPolicy allows on one side of a diff (the old or the new input)
// and denies on the other. `diff` reports them as opened or cut, and try-fixes.ts uses them to check a proposed fix.
//
// This file compares the connections from workloads to callees. A callee is a Service port, the cluster DNS or the
// internet, and its `endpoints` are the Pods or addresses behind it. workload-policies.ts compares single workloads.
//
// Each change becomes an entry of the report. `classifyDifference` compares the old and the new answer (whether that
// side allows the connection), and picks the entry's `section`, such as `cut`. The entry is headed by its `subject` and
// `question`, and its `witness` is an example that demonstrates the change.

import { keyOf, type ObjectRef, printRef, refOf } from '@kubewire/kube-model'
import type { Callee } from '../../engine/policy/connections.ts'
import type { Input } from '../../input/input.ts'
import { classifyDifference } from '../classify/classify.ts'
import { buildWitness, printFromArgument } from '../classify/witness.ts'
import type { AccessAnswer } from '../evaluate/answer.ts'
import { evaluatePoliciesAtBothEnds, policyDecidingObjects } from '../evaluate/policy-answers.ts'
import type { WorkloadSides } from '../samples/pod-classes.ts'
import { workloadSidesOf } from '../samples/predecessors.ts'
import {
  chooseServiceClientPairs,
  otherNamespacesClient,
  resolveClientPeer,
  type ServiceClientPair,
} from '../samples/service-pairs.ts'
import { type AccessComparison, type AccessEntry, hasUnknownOutcome, type PolicyEntry } from './entry.ts'
import { workloadPolicyEntries } from './workload-policies.ts'

/** A changed result for the connections from some clients to one callee. */
interface ServiceFinding {
  readonly section: AccessEntry['section']
  readonly calleeKey: string
  /** The callee on the new side. */
  readonly callee: Callee
  readonly clientNames: readonly string[]
  readonly oldAnswer: AccessAnswer
  readonly newAnswer: AccessAnswer
}

/**
 * Returns the changes for Service ports, followed by the changes for single workloads that those do not already cover.
 */
export function networkPolicyEntries(inputs: readonly [Input, Input]): AccessComparison<PolicyEntry> {
  const { entries, notCompared } = servicePolicyEntries(inputs)
  // A key is like `cut ingress Deployment shop/tea`. An entry of `workloadPolicyEntries` always has exactly one
  // affected workload.
  const coveredKeys = new Set(
    entries.flatMap(({ section, affectedWorkloads }) => affectedWorkloads.map((one) => `${section} ${one}`)),
  )
  const remaining = workloadPolicyEntries(inputs).filter(
    ({ section, affectedWorkloads }) => !coveredKeys.has(`${section} ${affectedWorkloads[0]}`),
  )
  return { entries: [...entries, ...remaining], notCompared }
}

/**
 * Compares what the policies of both ends allow for connections from workloads to Service ports. Clients with the same
 * results before and after share one entry.
 *
 * @param maxPairs - the approximate limit on the number of client and port pairs that are evaluated
 */
export function servicePolicyEntries(
  inputs: readonly [Input, Input],
  maxPairs = 20_000,
): AccessComparison<PolicyEntry> {
  const sides = workloadSidesOf(inputs)
  const { pairs, maxPairsPerChangedEnd } = chooseServiceClientPairs(sides[0], sides[1], maxPairs)
  const findings = pairs.flatMap((pair) => compareClientsToCallees(sides, pair))
  const groups = Map.groupBy(
    findings,
    ({ section, calleeKey, oldAnswer, newAnswer }) =>
      `${section} ${calleeKey} ${oldAnswer.outcome} ${newAnswer.outcome}`,
  )
  // A client that is not a workload comes last.
  const positions = new Map([...sides[1].podsByWorkload.keys()].map((name, index) => [name, index]))
  const positionOf = (name: string): number => positions.get(name) ?? positions.size
  const entries = [...groups.values()].flatMap((group) => {
    const [first] = group
    const clients = group.flatMap(({ clientNames }) => clientNames).sort((a, b) => positionOf(a) - positionOf(b))
    return first === undefined ? [] : [buildServiceEntry(inputs, sides, first, clients)]
  })
  const omittedNote = `connections beyond the ${maxPairsPerChangedEnd} nearest kinds of workload of each changed one; see the changed policies`
  return { entries, notCompared: maxPairsPerChangedEnd === undefined ? [] : [omittedNote] }
}

/** Compares the connection from the first client to the first callee, and returns that result for each callee. */
function compareClientsToCallees(
  [before, after]: WorkloadSides,
  [calleeKeys, allClientNames]: ServiceClientPair,
): readonly ServiceFinding[] {
  const [[firstKey = ''], [clientName = '']] = [calleeKeys, allClientNames]
  const oldCallee = before.servicePortsByKey.get(firstKey)
  const newCallee = after.servicePortsByKey.get(firstKey)
  const oldAnswer = evaluatePoliciesAtBothEnds(before, resolveClientPeer(before, clientName), oldCallee)
  const newAnswer = evaluatePoliciesAtBothEnds(after, resolveClientPeer(after, clientName), newCallee)
  if (oldAnswer === newAnswer) return []
  // `otherNamespacesClient` represents the Pods that are not in the input. Their labels are unknown, so the outcome
  // `unknown` is no evidence of a change.
  if (clientName === otherNamespacesClient && hasUnknownOutcome({ oldAnswer, newAnswer })) return []
  // If the Pods of one side are only assumed from the Service's selector, they cannot be compared with the known Pods
  // of the other side.
  if (hasAssumedPods(oldCallee) !== hasAssumedPods(newCallee)) return []
  const differences = classifyDifference(oldAnswer, newAnswer, { checkKind: 'policy' })
  return calleeKeys.flatMap((calleeKey) => {
    const callee = after.servicePortsByKey.get(calleeKey)
    if (callee === undefined) return []
    // Connections from a workload to a Service that only the workload itself backs are not reported.
    const workloads = new Set(workloadsBehind(callee))
    const hasOneWorkload = workloads.size === 1 && callee.endpoints.every(({ peer }) => peer.kind === 'pod')
    const clientNames = allClientNames.filter((name) => !(hasOneWorkload && workloads.has(name)))
    if (clientNames.length === 0) return []
    return differences.map(({ section }) => ({ section, calleeKey, callee, clientNames, oldAnswer, newAnswer }))
  })
}

/** Builds one entry for all `clients` that have the same results. The given finding serves as its example. */
function buildServiceEntry(
  inputs: readonly [Input, Input],
  [before, after]: WorkloadSides,
  { section, calleeKey, callee, oldAnswer, newAnswer }: ServiceFinding,
  clients: readonly string[],
): PolicyEntry {
  const [clientName = ''] = clients
  // The objects whose changed fields the example lists.
  const objects = (): readonly ObjectRef[] =>
    [after, before].flatMap((side) => [
      ...(side.servicePortsByKey.get(calleeKey)?.endpoints ?? []).flatMap(({ peer }) =>
        policyDecidingObjects(side, peer, 'ingress'),
      ),
      ...policyDecidingObjects(side, resolveClientPeer(side, clientName), 'egress'),
      ...(callee.service ? [refOf(callee.service, 'Service')] : []),
    ])
  const sample = {
    client: clientName,
    request: `${callee.protocolAndPort} of ${callee.destinationName}`,
    explainArgs: explainArgs(callee, after.podsByWorkload.get(clientName)?.ref),
  }
  // Two answers that read alike differ in their doubts.
  const print = ({ text, uncertainties = [] }: AccessAnswer): string =>
    oldAnswer.text === newAnswer.text && uncertainties.length > 0
      ? `${text}; needs ${uncertainties.join(', and ')}`
      : text
  const change = {
    subject: callee.destinationName,
    question: `${callee.protocolAndPort} from ${printClients(clients)}`,
    before: print(oldAnswer),
    after: print(newAnswer),
    witness: buildWitness(inputs, sample, oldAnswer, newAnswer, objects),
  }
  const affectedWorkloads = [
    ...workloadsBehind(callee).map((one) => `ingress ${one}`),
    // If the callee is not a Service, such as the internet, this entry names no destination address. Do not list its
    // clients as affected, so that `networkPolicyEntries` also keeps their entries from `workloadPolicyEntries`, which
    // name one.
    ...(callee.service === undefined ? [] : clients.map((one) => `egress ${one}`)),
  ]
  return { section, change, affectedWorkloads }
}

const maxListedClients = 5

function printClients(names: readonly string[]): string {
  const omitted = names.length - maxListedClients
  return names.slice(0, maxListedClients).join(', ') + (omitted > 0 ? ` and ${omitted} more` : '')
}

function workloadsBehind({ endpoints }: Callee): readonly string[] {
  return endpoints.flatMap(({ peer }) => (peer.kind === 'pod' ? printRef(peer.pod.ref) : []))
}

/**
 * Reports whether the callee's Pods are missing from the input and were assumed from the Service's selector. Such a Pod
 * has the Service as its `ref`.
 */
function hasAssumedPods(callee: Callee | undefined): boolean {
  return callee?.endpoints.some(({ peer }) => peer.kind === 'pod' && peer.pod.ref.kind === 'Service') === true
}

/**
 * Returns the arguments of `kubewire explain` for this connection, or `undefined` if it has no Service or client
 * workload.
 */
function explainArgs(
  { service, protocolAndPort, protocol }: Callee,
  client: ObjectRef | undefined,
): readonly string[] | undefined {
  if (service === undefined || client === undefined) return undefined
  const suffix = protocol === 'TCP' ? '' : `/${protocol.toLowerCase()}`
  // `protocolAndPort` is like `TCP 80`, so removing the non-digits leaves the port.
  return [`svc/${keyOf(service)}:${protocolAndPort.replace(/\D+/, '')}${suffix}`, '--from', printFromArgument(client)]
}
