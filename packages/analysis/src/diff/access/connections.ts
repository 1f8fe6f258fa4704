// Finds the connections inside the cluster that NetworkPolicy allows on one side of a diff (the old or the new input)
// and denies on the other. `diff` reports them as opened or cut, and try-fixes.ts uses them to check a proposed fix.
//
// A callee is the destination of a connection: a Service port, the cluster DNS or the internet. Its `endpoints` are the
// Pods or addresses behind it. An "answer" says whether one side allows a connection.
//
// Each change becomes an entry of the report, for example "TCP 80 from the frontend" (its `question`) under a Service
// (its `subject`). Its `witness` is an example that demonstrates the change. `classify` compares the old and the new
// answer and picks the entry's `section` of the report, such as `cut`.

import { groupBy, joinHostPort, keyOf, type ObjectRef, printRef, refOf } from '@kubewire/kube-model'
import type { Callee } from '../../engine/connections.ts'
import type { Input } from '../../input/input.ts'
import { classify } from '../classify/classify.ts'
import { clientArg, witnessOf } from '../classify/witness.ts'
import type { AccessAnswer } from '../evaluate/answer.ts'
import { pairAnswer, podPolicies, policyObjects } from '../evaluate/policy-answers.ts'
import { firstOfEach } from '../samples/clients.ts'
import type { WorkloadSides } from '../samples/pod-classes.ts'
import { type PolicyChecks, policyChecks } from '../samples/policy-checks.ts'
import { clientIn, otherNamespacesClient, servicePairs } from '../samples/service-pairs.ts'
import { workloadsOf } from '../samples/workloads.ts'
import type { AccessComparison, AccessEntry } from './entry.ts'

/** A change in what NetworkPolicy allows. */
export interface PolicyEntry extends AccessEntry {
  /** The affected workloads, each as `ingress NAME` or `egress NAME`. */
  readonly affectedWorkloads: readonly string[]
  /** True if the workload was isolated in this direction and no policy selects it any more. */
  readonly isIsolationLost?: boolean
}

/** A changed result for the connections from one client to one callee. */
interface ServiceFinding {
  readonly section: AccessEntry['section']
  readonly calleeKey: string
  /** The callee on the new side. */
  readonly callee: Callee
  readonly clientName: string
  readonly oldAnswer: AccessAnswer
  readonly newAnswer: AccessAnswer
}

/** A changed result for one connection to or from a workload. */
interface WorkloadFinding {
  readonly section: AccessEntry['section']
  readonly connection: PolicyChecks['connections'][number]
  readonly oldAnswer: AccessAnswer
  readonly newAnswer: AccessAnswer
}

/**
 * Returns the changes for Service ports, followed by the changes for single workloads that those do not already cover.
 */
export function connectionEntries(inputs: readonly [Input, Input]): AccessComparison {
  const { entries, notCompared } = serviceEntries(inputs)
  // An entry of `workloadEntries` always has exactly one affected workload.
  const covered = new Set(
    entries.flatMap(({ section, affectedWorkloads }) => affectedWorkloads.map((one) => `${section} ${one}`)),
  )
  const remaining = workloadEntries(inputs).filter(
    ({ section, affectedWorkloads }) => !covered.has(`${section} ${affectedWorkloads[0]}`),
  )
  return { entries: [...entries, ...remaining], notCompared }
}

/**
 * Compares what the policies of both ends allow for connections from workloads to Service ports. Clients with the same
 * results before and after share one entry.
 *
 * @param pairBudget - the approximate limit on the number of client and port pairs that are evaluated
 */
export function serviceEntries(
  inputs: readonly [Input, Input],
  pairBudget = 20_000,
): Omit<AccessComparison, 'entries'> & { readonly entries: readonly PolicyEntry[] } {
  const sides = [workloadsOf(inputs[0]), workloadsOf(inputs[1])] as const
  const { pairs, limit } = servicePairs(sides[0], sides[1], pairBudget)
  const findings = pairs.flatMap(([calleeKey, clientName]) => comparePair(sides, calleeKey, clientName))
  const groups = groupBy(
    findings,
    ({ calleeKey, oldAnswer, newAnswer }) => `${calleeKey} ${oldAnswer.outcome} ${newAnswer.outcome}`,
  )
  const entries = [...groups.values()].flatMap((group) => {
    const [first] = group
    const clients = group.map(({ clientName }) => clientName)
    return first === undefined ? [] : [serviceEntry(inputs, sides, first, clients)]
  })
  const omitted = `connections beyond the ${limit} nearest workloads of each changed one; see the changed policies`
  return { entries, notCompared: limit === undefined ? [] : [omitted] }
}

/** Compares the connection from one client to one callee. */
function comparePair([before, after]: WorkloadSides, calleeKey: string, clientName: string): readonly ServiceFinding[] {
  const oldCallee = before.callees.get(calleeKey)
  const callee = after.callees.get(calleeKey)
  const oldAnswer = pairAnswer(before, clientIn(before, clientName), oldCallee)
  const newAnswer = pairAnswer(after, clientIn(after, clientName), callee)
  if (callee === undefined || oldAnswer === newAnswer) return []
  // Connections from a workload to a Service that only the workload itself backs are not reported.
  const isOwnService =
    workloadsBehind(callee).every((workload) => workload === clientName) &&
    callee.endpoints.every(({ peer }) => peer.kind === 'pod')
  if (isOwnService) return []
  // `otherNamespacesClient` represents the Pods that are not in the input. Their labels are unknown, so the outcome
  // `unknown` is no evidence of a change.
  if (clientName === otherNamespacesClient && isUncertain({ oldAnswer, newAnswer })) return []
  // If the Pods of one side are only assumed from the Service's selector, they cannot be compared with the known Pods
  // of the other side.
  if (isAssumed(oldCallee) !== isAssumed(callee)) return []
  return classify(oldAnswer, newAnswer, { kind: 'policy' }).map(({ section }) => ({
    section,
    calleeKey,
    callee,
    clientName,
    oldAnswer,
    newAnswer,
  }))
}

/** Builds one entry for all `clients` that have the same results. The given finding serves as its example. */
function serviceEntry(
  inputs: readonly [Input, Input],
  [before, after]: WorkloadSides,
  { section, calleeKey, callee, clientName, oldAnswer, newAnswer }: ServiceFinding,
  clients: readonly string[],
): PolicyEntry {
  // The objects whose changed fields the example lists.
  const objects = (): readonly ObjectRef[] =>
    [after, before].flatMap((side) => [
      ...(side.callees.get(calleeKey)?.endpoints ?? []).flatMap(({ peer }) => policyObjects(side, peer, 'ingress')),
      ...policyObjects(side, clientIn(side, clientName), 'egress'),
      ...(callee.service ? [refOf(callee.service, 'Service')] : []),
    ])
  const sample = {
    client: clientName,
    request: `${callee.name} of ${callee.subject}`,
    explain: explainArgs(callee, after.clients.get(clientName)?.ref),
  }
  const change = {
    subject: callee.subject,
    question: `${callee.name} from ${printClients(clients)}`,
    before: oldAnswer.text,
    after: newAnswer.text,
    witness: witnessOf(inputs, sample, oldAnswer, newAnswer, objects),
  }
  const affectedWorkloads = [
    ...workloadsBehind(callee).map((one) => `ingress ${one}`),
    // If the callee is not a Service, such as the internet, this entry names no destination address. Do not list its
    // clients as affected, so that `connectionEntries` also keeps their entries from `workloadEntries`, which name one.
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
function isAssumed(callee: Callee | undefined): boolean {
  return callee?.endpoints.some(({ peer }) => peer.kind === 'pod' && peer.pod.ref.kind === 'Service') === true
}

/**
 * Returns the arguments of `kubewire explain` for this connection, or `undefined` if it has no Service or client
 * workload.
 */
function explainArgs(
  { service, name, protocol }: Callee,
  client: ObjectRef | undefined,
): readonly string[] | undefined {
  if (service === undefined || client === undefined) return undefined
  const suffix = protocol === 'TCP' ? '' : `/${protocol.toLowerCase()}`
  // `name` is like `TCP 80`, so removing the non-digits leaves the port.
  return [`svc/${keyOf(service)}:${name.replace(/\D+/, '')}${suffix}`, '--from', clientArg(client)]
}

/**
 * Compares what the policies of each workload allow. A workload gets at most one entry per direction and section, with
 * the first connection that demonstrates the change.
 */
export function workloadEntries(inputs: readonly [Input, Input]): readonly PolicyEntry[] {
  const sides = [workloadsOf(inputs[0]), workloadsOf(inputs[1])] as const
  return policyChecks(sides).flatMap((checks) => workloadEntriesFor(inputs, sides, checks))
}

// The positions of the two sides in the pairs `sides`, `ports` and `peers`.
const oldSide = 0
const newSide = 1

/** Compares the connections of one workload (`subject`) in one direction. `other` is a connection's opposite end. */
function workloadEntriesFor(
  inputs: readonly [Input, Input],
  sides: WorkloadSides,
  checks: PolicyChecks,
): readonly PolicyEntry[] {
  const { subject, direction, connections } = checks
  const oldPolicies = podPolicies(sides[oldSide], oldSide, checks)
  const newPolicies = podPolicies(sides[newSide], newSide, checks)
  const findings = connections.flatMap((connection): readonly WorkloadFinding[] => {
    const [oldAnswer, newAnswer] = [oldPolicies.answer(connection), newPolicies.answer(connection)]
    // `isExcluded` marks a peer that stands for any client or destination, or that the old policies explicitly
    // excluded. If only the new side admits such a peer, `classify` reports a lost protection.
    return (
      classify(oldAnswer, newAnswer, { kind: 'policy', isExcluded: connection.other.isExcluded ?? false })
        // A `doubtful` finding is a connection that may be cut. Only `serviceEntries` reports those.
        .filter(({ section }) => section !== 'doubtful')
        .map(({ section }) => ({ section, connection, oldAnswer, newAnswer }))
    )
  })
  // Only the first finding of each section is reported, so prefer those without an `unknown` outcome.
  const certainFirst = findings.toSorted((a, b) => Number(isUncertain(a)) - Number(isUncertain(b)))
  return firstOfEach(certainFirst, ({ section }) => section).map((finding) => {
    const { section, connection, oldAnswer, newAnswer } = finding
    const { other, protocol, ports } = connection
    const port = `${protocol} ${ports[newSide]}`
    const witness = workloadWitness(inputs, sides, checks, finding)
    const isIsolationLost = section === 'lostProtections' && newPolicies.names.length === 0
    const texts = isIsolationLost
      ? {
          question: direction,
          before: `restricted by NetworkPolicy ${oldPolicies.names.join(', ')}`,
          after: 'not restricted',
        }
      : {
          question: `${direction}: ${port} ${direction === 'ingress' ? 'from' : 'to'} ${other.name}`,
          before: oldAnswer.text,
          after: newAnswer.text,
        }
    return {
      section,
      change: { subject: subject.name, ...texts, witness },
      affectedWorkloads: [`${direction} ${subject.name}`],
      isIsolationLost,
    }
  })
}

function workloadWitness(
  inputs: readonly [Input, Input],
  sides: WorkloadSides,
  { subject, direction }: PolicyChecks,
  { connection: { other, protocol, ports }, oldAnswer, newAnswer }: WorkloadFinding,
): ReturnType<typeof witnessOf> {
  const [client, destination] = direction === 'ingress' ? [other, subject] : [subject, other]
  const port = ports[newSide]
  const source = sides[newSide].clients.get(client.name)
  const target = destination.peers[newSide]
  // An `explain` command is suggested only for a connection from a workload to an IP address.
  const explain =
    source && target.kind === 'address' && target.ip
      ? [`${joinHostPort(target.ip.text, port)}/${protocol.toLowerCase()}`, '--from', clientArg(source.ref)]
      : undefined
  const sample = { client: client.name, request: `${protocol} ${port} of ${destination.name}`, explain }
  const objects = (): readonly ObjectRef[] =>
    ([newSide, oldSide] as const).flatMap((side) => policyObjects(sides[side], subject.peers[side], direction))
  return witnessOf(inputs, sample, oldAnswer, newAnswer, objects)
}

function isUncertain({
  oldAnswer,
  newAnswer,
}: {
  readonly oldAnswer: AccessAnswer
  readonly newAnswer: AccessAnswer
}): boolean {
  return oldAnswer.outcome === 'unknown' || newAnswer.outcome === 'unknown'
}
