// Compares what the NetworkPolicies of each single workload allow on the two sides of a diff (the old and the new
// input).
//
// Each change becomes an entry of the report. `classifyDifference` compares the old and the new answer (whether that
// side allows the connection), and picks the entry's `section`, such as `cut`. The entry is headed by its `subject` and
// `question`, and its `witness` is an example that demonstrates the change.

import { joinHostPort, type ObjectRef } from '@kubewire/kube-model'
import type { Input } from '../../input/input.ts'
import { classifyDifference } from '../classify/classify.ts'
import { buildWitness, printFromArgument } from '../classify/witness.ts'
import type { AccessAnswer } from '../evaluate/answer.ts'
import { createPodPolicyEvaluator, policyDecidingObjects } from '../evaluate/policy-answers.ts'
import { uniqueByJsonKey } from '../samples/clients.ts'
import type { WorkloadSides } from '../samples/pod-classes.ts'
import { choosePolicyChecks, type PolicyChecks } from '../samples/policy-checks.ts'
import { workloadSidesOf } from '../samples/predecessors.ts'
import { type AccessEntry, hasUnknownOutcome, type PolicyEntry } from './entry.ts'

/** A changed result for one connection to or from a workload. */
interface WorkloadFinding {
  readonly section: AccessEntry['section']
  readonly connection: PolicyChecks['connections'][number]
  readonly oldAnswer: AccessAnswer
  readonly newAnswer: AccessAnswer
}

// The positions of the two sides in the pairs `sides`, `portBySide` and `peerBySide`.
const oldSideIndex = 0
const newSideIndex = 1

/**
 * Compares what the policies of each workload allow. A workload gets at most one entry per direction and section, with
 * the first connection that demonstrates the change.
 */
export function workloadPolicyEntries(inputs: readonly [Input, Input]): readonly PolicyEntry[] {
  const sides = workloadSidesOf(inputs)
  return choosePolicyChecks(sides).flatMap((checks) => workloadEntriesFor(inputs, sides, checks))
}

/**
 * Compares the connections of one workload (`podUnderTest`) in one direction. `otherEnd` is a connection's opposite
 * end.
 */
function workloadEntriesFor(
  inputs: readonly [Input, Input],
  sides: WorkloadSides,
  checks: PolicyChecks,
): readonly PolicyEntry[] {
  const { podUnderTest, direction, connections } = checks
  const oldPolicies = createPodPolicyEvaluator(sides[oldSideIndex], oldSideIndex, checks)
  const newPolicies = createPodPolicyEvaluator(sides[newSideIndex], newSideIndex, checks)
  const findings = connections.flatMap((connection): readonly WorkloadFinding[] => {
    const [oldAnswer, newAnswer] = [oldPolicies.answer(connection), newPolicies.answer(connection)]
    // `wasMeantToBeDenied` marks a peer that represents any client or destination, or that the old policies explicitly
    // excluded. If only the new side admits such a peer, `classifyDifference` reports a lost protection.
    return (
      classifyDifference(oldAnswer, newAnswer, {
        checkKind: 'policy',
        wasMeantToBeDenied: connection.otherEnd.wasMeantToBeDenied ?? false,
      })
        // A `doubtful` finding is a connection that may be cut. Only `servicePolicyEntries` reports those.
        .filter(({ section }) => section !== 'doubtful')
        .map(({ section }) => ({ section, connection, oldAnswer, newAnswer }))
    )
  })
  // Only the first finding of each section is reported, so prefer those without an `unknown` outcome.
  const certainFirst = findings.toSorted((a, b) => Number(hasUnknownOutcome(a)) - Number(hasUnknownOutcome(b)))
  return uniqueByJsonKey(certainFirst, ({ section }) => section).map((finding) => {
    const { section, connection, oldAnswer, newAnswer } = finding
    const { otherEnd, protocol, portBySide } = connection
    const port = `${protocol} ${portBySide[newSideIndex]}`
    const witness = buildWorkloadWitness(inputs, sides, checks, finding)
    const isIsolationLost = section === 'lostProtections' && newPolicies.policyNames.length === 0
    const texts = isIsolationLost
      ? {
          question: direction,
          before: `restricted by NetworkPolicy ${oldPolicies.policyNames.join(', ')}`,
          after: 'not restricted',
        }
      : {
          question: `${direction}: ${port} ${direction === 'ingress' ? 'from' : 'to'} ${otherEnd.name}`,
          before: oldAnswer.text,
          after: newAnswer.text,
        }
    return {
      section,
      change: { subject: podUnderTest.name, ...texts, witness },
      affectedWorkloads: [`${direction} ${podUnderTest.name}`],
      isIsolationLost,
    }
  })
}

function buildWorkloadWitness(
  inputs: readonly [Input, Input],
  sides: WorkloadSides,
  { podUnderTest, direction }: PolicyChecks,
  { connection: { otherEnd, protocol, portBySide }, oldAnswer, newAnswer }: WorkloadFinding,
): ReturnType<typeof buildWitness> {
  const [client, destination] = direction === 'ingress' ? [otherEnd, podUnderTest] : [podUnderTest, otherEnd]
  const port = portBySide[newSideIndex]
  const source = sides[newSideIndex].podsByWorkload.get(client.name)
  const target = destination.peerBySide[newSideIndex]
  // An `explain` command is suggested only for a connection from a workload to an IP address.
  const explainArgs =
    source && target.kind === 'address' && target.ip
      ? [`${joinHostPort(target.ip.text, port)}/${protocol.toLowerCase()}`, '--from', printFromArgument(source.ref)]
      : undefined
  const sample = {
    client: client.name,
    request: `${protocol} ${port} of ${destination.name}`,
    explainArgs,
  }
  const objects = (): readonly ObjectRef[] =>
    ([newSideIndex, oldSideIndex] as const).flatMap((side) =>
      policyDecidingObjects(sides[side], podUnderTest.peerBySide[side], direction),
    )
  return buildWitness(inputs, sample, oldAnswer, newAnswer, objects)
}
