// Merges the offline prediction of `explain` with the observations of `--probe` into one diagnosis. Where they
// disagree, the observation wins.
//
// A diagnosis is a list of hops, the steps of the connection. Each has a stage, such as `dns`, `egress` or `backend`, a
// description (`what`), and a verdict: `reaches`, `fails`, `partly` (only some connections fail) or `unknown`.

import { escapeLine, printRef } from '@kubewire/kube-model'
import { summarizeTrafficShares } from '../engine/combine-paths.ts'
import { type Diagnosis, decidingHop, type EngineHop, inconclusiveHop, verdictOf } from '../engine/hop.ts'
import { printDiagnosis } from '../engine/print-diagnosis.ts'
import { printCheck } from './commands.ts'
import type { CandidateCauses } from './diagnose-backend.ts'
import { diagnosePath } from './diagnose-path.ts'
import { lacksUserHeaders, type PathObservations, type ProbeObservations } from './observe.ts'
import type { ProbePlan } from './plan-probe.ts'
import { printReply } from './read-output.ts'
import { mergeHops, type ProbedHop, revisePrediction } from './revise-prediction.ts'
import type { ProbeSession } from './session.ts'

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
  const observedHops = summarizeTrafficShares(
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
  return exchanges.map(({ check, reply }) => {
    const headersNote = lacksUserHeaders({ check, reply }) ? ' without the headers of -H' : ''
    return `from ${from}, ${printCheck(check)}${headersNote} ${printReply(reply)}${reply.certificateProblem ? ', if the certificate is not verified' : ''}`
  })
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

/** Returns the `unknown` hop for a connection in which nothing failed, but which was not seen to work end to end. */
function unconfirmedHop(gaps: ReadonlySet<string>): ProbedHop {
  // `candidateFixes` are only for the offline engine to simulate, and are not part of the result.
  const { candidateFixes: _, ...hop }: EngineHop = inconclusiveHop('client', {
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
