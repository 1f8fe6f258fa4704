// Finds the connections inside the cluster that NetworkPolicy allows on one side of a diff (the old or the new input)
// and denies on the other. `diff` reports them as opened or cut, and try-fixes.ts uses them to check a proposed fix.
//
// A callee is the destination of a connection: a Service port, the cluster DNS or the internet. Its `ends` are the Pods
// or addresses behind it. A `section` is the part of the report that lists a change, such as `cut`.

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
  readonly concerns: readonly string[]
  /** True if the workload was isolated in this direction and no policy selects it any more. */
  readonly isIsolationLost?: boolean
}

/**
 * Returns the changes for Service ports, followed by the changes for single workloads that those do not already cover.
 */
export function connectionEntries(inputs: readonly [Input, Input]): AccessComparison {
  const { entries, notCompared } = serviceEntries(inputs)
  const covered = new Set(entries.flatMap(({ section, concerns }) => concerns.map((one) => `${section} ${one}`)))
  const remaining = workloadEntries(inputs).filter(({ section, concerns }) => !covered.has(`${section} ${concerns[0]}`))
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
  const [before, after] = [workloadsOf(inputs[0]), workloadsOf(inputs[1])]
  const { pairs, limit } = servicePairs(before, after, pairBudget)
  // `key` identifies the callee, and `name` the client.
  const findings = pairs.flatMap(([key, name]) => {
    const [was, callee] = [before.callees.get(key), after.callees.get(key)]
    const [old, now] = [
      pairAnswer(before, clientIn(before, name), was),
      pairAnswer(after, clientIn(after, name), callee),
    ]
    if (callee === undefined || old === now) return []
    // Connections from a workload to a Service that only the workload itself backs are not reported.
    const isOwnService =
      workloadsBehind(callee).every((one) => one === name) && callee.ends.every(({ peer }) => peer.kind === 'pod')
    // This client represents Pods that are not in the input. Their labels are unknown, so `unknown` is no evidence of a
    // change.
    const isInconclusive = name === otherNamespacesClient && [old, now].some(({ outcome }) => outcome === 'unknown')
    // If the Pods of one side are only assumed from the Service's selector, they cannot be compared with the known Pods
    // of the other side.
    if (isOwnService || isInconclusive || isAssumed(was) !== isAssumed(callee)) return []
    return classify(old, now, { kind: 'policy' }).map(({ section }) => ({ section, key, callee, name, old, now }))
  })
  const groups = groupBy(findings, ({ key, old, now }) => `${key} ${old.outcome} ${now.outcome}`)
  const entries = [...groups.values()].flatMap(([first, ...remaining]) => {
    if (first === undefined) return []
    const { section, key, callee, name, old, now } = first
    const clients = [first, ...remaining].map((one) => one.name)
    const shown = `${clients.slice(0, 5).join(', ')}${clients.length > 5 ? ` and ${clients.length - 5} more` : ''}`
    const objects = (): readonly ObjectRef[] =>
      [after, before].flatMap((side) => [
        ...(side.callees.get(key)?.ends ?? []).flatMap(({ peer }) => policyObjects(side, peer, 'ingress')),
        ...policyObjects(side, clientIn(side, name), 'egress'),
        ...(callee.service ? [refOf(callee.service, 'Service')] : []),
      ])
    const sample = {
      client: name,
      request: `${callee.name} of ${callee.subject}`,
      explain: explainArgs(callee, after.clients.get(name)?.ref),
    }
    const change = {
      subject: callee.subject,
      question: `${callee.name} from ${shown}`,
      before: old.text,
      after: now.text,
      witness: witnessOf(inputs, sample, old, now, objects),
    }
    const concerns = [
      ...workloadsBehind(callee).map((one) => `ingress ${one}`),
      // A callee without a Service, such as the internet, has no specific address. Omit its clients, so that
      // `connectionEntries` keeps their entries from `workloadEntries`, which do name an address.
      ...(callee.service === undefined ? [] : clients.map((one) => `egress ${one}`)),
    ]
    return { section, change, concerns }
  })
  const omitted = `connections beyond the ${limit} nearest workloads of each changed one; see the changed policies`
  return { entries, notCompared: limit === undefined ? [] : [omitted] }
}

function workloadsBehind({ ends }: Callee): readonly string[] {
  return ends.flatMap(({ peer }) => (peer.kind === 'pod' ? printRef(peer.pod.ref) : []))
}

/** Reports whether the callee's Pods are missing from the input and were assumed from the Service's selector. */
function isAssumed(callee: Callee | undefined): boolean {
  return callee?.ends.some(({ peer }) => peer.kind === 'pod' && peer.pod.ref.kind === 'Service') === true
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
  return policyChecks(sides).flatMap((checks) => entriesOf(inputs, sides, checks))
}

function entriesOf(
  inputs: readonly [Input, Input],
  sides: WorkloadSides,
  checks: PolicyChecks,
): readonly PolicyEntry[] {
  const { subject, direction, connections } = checks
  const [was, is] = [podPolicies(sides[0], 0, checks), podPolicies(sides[1], 1, checks)]
  const findings = connections.flatMap((connection) => {
    const [old, now] = [was.answer(connection), is.answer(connection)]
    return (
      classify(old, now, { kind: 'policy', isExcluded: connection.other.isExcluded ?? false })
        // A `doubtful` finding is a connection that may be cut. Only `serviceEntries` reports those.
        .filter(({ section }) => section !== 'doubtful')
        .map(({ section }) => ({ section, connection, old, now }))
    )
  })
  const certainFirst = findings.toSorted((a, b) => Number(isUncertain(a)) - Number(isUncertain(b)))
  return firstOfEach(certainFirst, ({ section }) => section).map(({ section, connection, old, now }) => {
    const { other, protocol, ports } = connection
    const [client, destination] = direction === 'ingress' ? [other, subject] : [subject, other]
    // In `ports`, `peers` and `sides`, index 0 is the old side and index 1 the new side.
    const port = `${protocol} ${ports[1]}`
    const objects = (): readonly ObjectRef[] =>
      ([1, 0] as const).flatMap((at) => policyObjects(sides[at], subject.peers[at], direction))
    const [source, target] = [sides[1].clients.get(client.name), destination.peers[1]]
    const address = target.kind === 'address' && target.ip ? joinHostPort(target.ip.text, ports[1]) : undefined
    const explain = source && address && [`${address}/${protocol.toLowerCase()}`, '--from', clientArg(source.ref)]
    const sample = { client: client.name, request: `${port} of ${destination.name}`, explain: explain || undefined }
    const witness = witnessOf(inputs, sample, old, now, objects)
    const isIsolationLost = section === 'lostProtections' && is.names.length === 0
    const texts = isIsolationLost
      ? { question: direction, before: `restricted by NetworkPolicy ${was.names.join(', ')}`, after: 'not restricted' }
      : {
          question: `${direction}: ${port} ${direction === 'ingress' ? 'from' : 'to'} ${other.name}`,
          before: old.text,
          after: now.text,
        }
    return {
      section,
      change: { subject: subject.name, ...texts, witness },
      concerns: [`${direction} ${subject.name}`],
      isIsolationLost,
    }
  })
}

function isUncertain({ old, now }: { readonly old: AccessAnswer; readonly now: AccessAnswer }): boolean {
  return old.outcome === 'unknown' || now.outcome === 'unknown'
}
