// Reconciles the hops that `explain` predicted offline with those that `--probe` observed.
//
// A hop has a stage, such as `dns`, `egress` or `backend`, a description (`what`), and a verdict: `reaches`, `fails`,
// `partly` (only some connections fail) or `unknown`.

import { printRef } from '@kubewire/kube-model'
import { type EngineHop, type Hop, passingHop, verdictOf } from '../engine/hop.ts'
import type { ProbeObservations } from './observe.ts'
import { isConnected, isSuccess } from './read-output.ts'

/** One step of the connection, marked as observed or only predicted. */
export type ProbedHop = Hop & { readonly basis: 'observed' | 'predicted' }

/** What the probe found, against which each predicted hop is checked. */
interface ProbeFindings {
  readonly observed: readonly Hop[]
  readonly observations: ProbeObservations
  readonly worksEndToEnd: boolean
  /** The objects that the observed hops name as causes, each as `printRef` prints it. */
  readonly observedCauses: readonly string[]
  readonly isFailureSeen: boolean
  /** Whether the last request of some client failed. */
  readonly hasFailedRequest: boolean
}

/** What becomes of a predicted hop. Without `hop`, it is dropped. */
interface Revision {
  readonly hop?: ProbedHop
  readonly note?: string
}

/**
 * Returns the predicted hops that remain in the light of the observations. Two kinds of prediction become notes: a
 * failure that the probe refuted, and an `unknown` verdict that an observed failure made irrelevant.
 *
 * @param worksEndToEnd - whether the connection was observed to work for every client
 */
export function revisePrediction(
  predicted: readonly Hop[],
  observed: readonly Hop[],
  observations: ProbeObservations,
  worksEndToEnd: boolean,
): { readonly hops: readonly ProbedHop[]; readonly notes: readonly string[] } {
  const finalReplies = observations.pathObservations.map(({ exchanges }) => exchanges.at(-1)?.reply)
  const findings: ProbeFindings = {
    observed,
    observations,
    worksEndToEnd,
    observedCauses: observed.flatMap(({ cause }) => (cause?.object ? printRef(cause.object) : [])),
    isFailureSeen: verdictOf(observed) !== 'reaches',
    hasFailedRequest: finalReplies.some((reply) => reply !== undefined && !isSuccess(reply)),
  }
  const revisions = predicted.map((hop) => reviseHop(hop, findings))
  return { hops: revisions.flatMap(({ hop }) => hop ?? []), notes: revisions.flatMap(({ note }) => note ?? []) }
}

function reviseHop(hop: Hop, findings: ProbeFindings): Revision {
  const { stage, verdict, what, cause } = hop
  const { observed, observations, observedCauses } = findings
  const wasSeenToPass = findings.worksEndToEnd || allClientsPassed(stage, observed, observations)
  // An observed `dns` or `backend` hop replaces the predicted one of that stage.
  const isReplaced = (stage === 'dns' || stage === 'backend') && observed.some((one) => one.stage === stage)
  if (verdict === 'reaches')
    return isReplaced ? {} : { hop: { ...hop, basis: wasSeenToPass ? 'observed' : 'predicted' } }
  // An `unknown` prediction is dropped if an observation replaces it, or names the same object as a cause.
  const hasObservedCause = cause?.object !== undefined && observedCauses.includes(printRef(cause.object))
  if (verdict === 'unknown' && (isReplaced || hasObservedCause)) return {}
  // A hop that was seen to pass overrides the prediction, unless only some connections were predicted to fail
  // (`partly` or `failsForSome`). One successful connection does not refute that.
  if (wasSeenToPass && verdict !== 'partly' && !hop.failsForSome) return reviseToPassing(hop)
  if (verdict === 'unknown' && findings.isFailureSeen) return { note: `not decided: ${what}` }
  // The prediction stands. A predicted failure counts as observed if some client's request did fail.
  const isConfirmed = verdict !== 'unknown' && findings.hasFailedRequest
  return { hop: { ...hop, basis: isConfirmed ? 'observed' : 'predicted' } }
}

/** Replaces a hop that was seen to pass against the prediction. A predicted failure also gets a note. */
function reviseToPassing({ stage, verdict, what, objects, cause }: Hop): Revision {
  const hop: ProbedHop = { ...passingHop(stage, `passed, although ${what}`, objects), basis: 'observed' }
  if (verdict !== 'fails') return { hop }
  const isPolicy = cause?.object?.kind === 'NetworkPolicy'
  const policyHint = isPolicy ? ', so the network plugin may not enforce NetworkPolicy' : ''
  return { hop, note: `the prediction did not hold${policyHint}: ${what}` }
}

/** Orders the remaining predicted hops and the observed ones into one path. */
export function mergeHops(predictedHops: readonly ProbedHop[], observed: readonly EngineHop[]): readonly ProbedHop[] {
  // `candidateFixes` are only for the offline engine to simulate, and are not part of the result.
  const observedHops = observed.map(({ candidateFixes: _, ...hop }): ProbedHop => ({ ...hop, basis: 'observed' }))
  const predictedFailure = predictedHops.find(({ verdict }) => verdict === 'fails' || verdict === 'partly')
  // The observed DNS lookup goes first if it passed, or if it is the first observed hop and no failure was predicted.
  const isLeadingDnsHop = (hop: Hop): boolean => {
    if (hop.stage !== 'dns') return false
    return hop.verdict === 'reaches' || (predictedFailure === undefined && hop === observedHops[0])
  }
  // A predicted failure names the field to fix, so it comes first. An observed failure follows it only if it may be a
  // separate problem.
  const isSeparateProblem = ({ verdict, stage }: Hop): boolean => {
    if (verdict === 'reaches') return false
    return stage === 'backend' || (stage === 'dns' && predictedFailure?.stage !== 'dns')
  }
  const trailing = observedHops.filter((hop) => !isLeadingDnsHop(hop))
  return [
    ...observedHops.filter(isLeadingDnsHop),
    ...predictedHops,
    ...(predictedFailure ? trailing.filter(isSeparateProblem) : trailing),
  ]
}

/** Reports whether every client got past a stage, even though the whole connection was not observed to work. */
function allClientsPassed(
  stage: Hop['stage'],
  observed: readonly Hop[],
  { pathObservations }: ProbeObservations,
): boolean {
  if (stage === 'dns') return observed.some((hop) => hop.stage === 'dns' && hop.verdict === 'reaches')
  // Apart from DNS, only the NetworkPolicy stages can be confirmed on their own, by connections that were accepted.
  if (stage !== 'egress' && stage !== 'ingress') return false
  return (
    pathObservations.length > 0 &&
    pathObservations.every(({ clientPath, directReplyByBackend, exchanges }) => {
      // If an ingress controller is on the path, it makes the direct connections to the backends, so
      // the client's first request, to the controller, must have connected too.
      const replies = [...directReplyByBackend.values(), ...(clientPath.controller ? [exchanges[0]?.reply] : [])]
      return directReplyByBackend.size > 0 && replies.every(isConnected)
    })
  )
}
