// Merges the offline prediction of `explain` with the observations of `--probe` into one diagnosis. Where they
// disagree, the observation wins.
//
// A diagnosis is a list of hops, the steps of the connection. Each has a stage, such as `dns`, `egress` or `backend`, a
// description (`what`), and a verdict: `reaches`, `fails`, `partly` (only some connections fail) or `unknownHop`. An
// `HopWithCandidateFixes` also has `candidateFixes`: candidate fixes for the offline engine to simulate, which are not part of the result.

import { escapeLine, printRef } from '@kubewire/kube-model'
import {
  combineTrafficShares,
  type Diagnosis,
  decidingHop,
  type Hop,
  type HopWithCandidateFixes,
  passingHop,
  unknownHop,
  verdictOf,
} from '../engine/hop.ts'
import { printDiagnosis } from '../engine/print-diagnosis.ts'
import type { CandidateCauses } from './diagnose-backend.ts'
import { diagnosePath, printCheck } from './diagnose-path.ts'
import type { PathObservations, ProbeObservations } from './observe.ts'
import type { ProbePlan } from './plan-probe.ts'
import { isConnected, isSuccess, printReply } from './read-output.ts'
import type { ProbeSession } from './session.ts'

/** One step of the connection, marked as observed or only predicted. */
export type ProbedHop = Hop & { readonly basis: 'observed' | 'predicted' }

/** The result of `explain --probe`. */
export interface ProbeDiagnosis extends Diagnosis {
  readonly hops: readonly ProbedHop[]
  readonly probe: {
    /** The verdict of the offline prediction. */
    readonly predicted: Diagnosis['verdict']
    /** Whether the final verdict is based on an observation. */
    readonly basis: ProbedHop['basis']
    /** One line for each request or connection that a client attempted, with its result. */
    readonly connections: readonly string[]
    /** What could not be observed, and what would make it possible. */
    readonly gaps: readonly string[]
    /** The changes that the probe made to the cluster, such as added ephemeral containers. */
    readonly changes: readonly string[]
  }
}

/**
 * Builds the final diagnosis. The first failing hop determines the verdict, which is `reaches` only if the connection
 * was observed to work.
 */
export function diagnoseProbe(
  plan: ProbePlan,
  predicted: Diagnosis,
  observations: ProbeObservations,
  session: Pick<ProbeSession, 'gaps' | 'changes'>,
): ProbeDiagnosis {
  const candidateCauses = candidateCausesOf(predicted)
  const diagnoses = observations.pathObservations.map((pathObservations) =>
    diagnosePath(plan, pathObservations, observations.backendObservations, candidateCauses),
  )
  const worksEndToEnd = diagnoses.length > 0 && diagnoses.every((one) => one.worksEndToEnd)
  // Take the worst client's path. If only some clients fail, the verdict is normally `partly`.
  const observedHops = combineTrafficShares(
    diagnoses.map(({ hops }) => hops),
    'client Pods',
  )
  // `unobserved` lists the notes about assumptions, each with its stage. Drop such a note once that stage is observed.
  const isObsoleteNote = (note: string): boolean =>
    (predicted.unobserved ?? []).some(
      (one) => one.note === note && observedHops.some(({ stage }) => stage === one.stage),
    )
  const revised = revisePrediction(predicted.hops, observedHops, observations, worksEndToEnd)
  const notes = [
    ...predicted.notes.filter((note) => !isObsoleteNote(note)),
    ...diagnoses.flatMap((one) => one.notes),
    ...revised.notes,
  ]
  const merged = mergeHops(revised.hops, observedHops)
  const isUnconfirmed = !worksEndToEnd && verdictOf(merged) === 'reaches'
  const hops = isUnconfirmed ? [...merged, unconfirmedHop(session.gaps)] : merged
  const verdict = verdictOf(hops)
  const deciding = decidingHop(hops) as ProbedHop | undefined
  // If every hop passes, none decides, and the summary describes the first client's last request instead.
  const { check, reply } = observations.pathObservations[0]?.exchanges.at(-1) ?? {}
  const lastExchangeText = check && reply && `${printCheck(check)} ${printReply(reply)}`
  const { cause, fix } = deciding ?? {}
  return {
    verdict,
    summary: `${plan.description}: ${deciding?.what ?? lastExchangeText}`,
    ...(cause && { cause }),
    ...(fix !== undefined && { fix }),
    hops,
    backends: verdict === 'fails' ? [] : (predicted.backends ?? []),
    // `assumptions` lists what could still fail. Nothing remains, because the connection was observed to work.
    ...(verdict === 'reaches' && { assumptions: [] }),
    notes: [...new Set(notes)],
    probe: {
      predicted: predicted.verdict,
      basis: deciding?.basis ?? 'observed',
      connections: observations.pathObservations.flatMap(printExchanges),
      gaps: [...session.gaps].sort(),
      changes: session.changes,
    },
  }
}

/** Returns one line for each request or connection that a client attempted. */
function printExchanges({ clientPath: { client }, exchanges }: PathObservations): readonly string[] {
  const from = client === 'here' || client === undefined ? 'this machine' : printRef(client.ref)
  return exchanges.map(
    ({ check, reply }) =>
      `from ${from}, ${printCheck(check)} ${printReply(reply)}${reply.certificateProblem ? ', if the certificate is not verified' : ''}`,
  )
}

/** Formats the result like `printDiagnosis`, and adds the basis of each hop and what the probe did. */
export function printProbeDiagnosis(probed: ProbeDiagnosis, options: { readonly isVerbose?: boolean } = {}): string {
  const { connections, gaps, changes } = probed.probe
  const hops = probed.hops.map((hop) => ({ ...hop, what: `${hop.basis.padEnd(10)}${hop.what}` }))
  const lines = [
    ...connections.map((text) => `seen: ${text}`),
    ...gaps.map((text) => `not observed: ${text}`),
    ...changes.map((text) => `changed: ${text}`),
  ]
  return (
    printDiagnosis({ ...probed, hops, assumptions: [] }, options) +
    lines.map((line) => `${escapeLine(line)}\n`).join('')
  )
}

/**
 * Returns the `unknownHop` hop for a connection in which nothing failed, but which was not observed to work end to end.
 */
function unconfirmedHop(gaps: ReadonlySet<string>): ProbedHop {
  const { candidateFixes: _, ...hop }: HopWithCandidateFixes = unknownHop('client', {
    what: 'predicted only: the configuration allows it, but the connection was not seen to its end',
    fix:
      gaps.size > 0
        ? 'see what was not observed, below'
        : 'a proxy on the way accepts any connection; ask for a URL, or try the real client',
  })
  return { ...hop, basis: 'predicted' }
}

/** Picks from the prediction the unevaluated policy and the Ingress or route that could explain an observed failure. */
function candidateCausesOf({ hops }: Diagnosis): CandidateCauses {
  const undecidedHops = hops.filter(({ verdict }) => verdict === 'unknown')
  const unevaluated = undecidedHops.flatMap(({ cause }) => cause?.object ?? [])
  return {
    unevaluatedPolicy: unevaluated.find(({ kind }) => /Policy$|^VirtualService$/.test(kind)),
    route: hops.flatMap(({ objects }) => objects).findLast(({ kind }) => /^Ingress$|Route$/.test(kind)),
  }
}

/**
 * Returns the predicted hops that remain in the light of the observations. Two kinds of prediction become notes: a
 * failure that the probe refuted, and an `unknownHop` verdict that an observed failure made irrelevant.
 *
 * @param works - whether the connection was observed to work end to end for every client
 */
function revisePrediction(
  predicted: readonly Hop[],
  observed: readonly HopWithCandidateFixes[],
  observations: ProbeObservations,
  worksEndToEnd: boolean,
): { readonly hops: readonly ProbedHop[]; readonly notes: readonly string[] } {
  const notes: string[] = []
  const hasObservedHop = (stage: Hop['stage']): boolean => observed.some((hop) => hop.stage === stage)
  const observedCauses = observed.flatMap(({ cause }) => (cause?.object ? printRef(cause.object) : []))
  const isFailureSeen = verdictOf(observed) !== 'reaches'
  const finalReplies = observations.pathObservations.map(({ exchanges }) => exchanges.at(-1)?.reply)
  const hops = predicted.flatMap((hop): readonly ProbedHop[] => {
    const { stage, verdict, what, objects, cause } = hop
    const wasSeenToPass = worksEndToEnd || allClientsPassed(stage, observed, observations)
    // An observed `dns` or `backend` hop replaces the predicted one of that stage.
    const isReplaced = (stage === 'dns' || stage === 'backend') && hasObservedHop(stage)
    if (verdict === 'reaches') return isReplaced ? [] : [{ ...hop, basis: wasSeenToPass ? 'observed' : 'predicted' }]
    // An `unknownHop` prediction is dropped if an observation replaces it, or names the same object as a cause.
    const hasObservedCause = cause?.object !== undefined && observedCauses.includes(printRef(cause.object))
    if (verdict === 'unknown' && (isReplaced || hasObservedCause)) return []
    // A hop that was seen to pass overrides the prediction, unless only some connections were predicted to fail
    // (`partly` or `failsForSome`). One successful connection does not refute that.
    if (wasSeenToPass && verdict !== 'partly' && !hop.failsForSome) {
      const isPolicy = cause?.object?.kind === 'NetworkPolicy'
      if (verdict === 'fails')
        notes.push(
          `the prediction did not hold${isPolicy ? ', so the network plugin may not enforce NetworkPolicy' : ''}: ${what}`,
        )
      return [{ ...passingHop(stage, `passed, although ${what}`, objects), basis: 'observed' }]
    }
    if (verdict === 'unknown' && isFailureSeen) {
      notes.push(`not decided: ${what}`)
      return []
    }
    // The prediction stands. A predicted failure counts as observed if some client's request did fail.
    const isConfirmed = verdict !== 'unknown' && finalReplies.some((reply) => reply !== undefined && !isSuccess(reply))
    return [{ ...hop, basis: isConfirmed ? 'observed' : 'predicted' }]
  })
  return { hops, notes }
}

/** Orders the remaining predicted hops and the observed ones into one path. */
function mergeHops(
  predictedHops: readonly ProbedHop[],
  observed: readonly HopWithCandidateFixes[],
): readonly ProbedHop[] {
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
      // `directReplyByBackend` has the results of connecting straight to each backend. If an ingress controller is on the path, it
      // makes those connections, so the client's first request, to the controller, must have connected too.
      const replies = [...directReplyByBackend.values(), ...(clientPath.controller ? [exchanges[0]?.reply] : [])]
      return directReplyByBackend.size > 0 && replies.every(isConnected)
    })
  )
}
