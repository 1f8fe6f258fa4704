// Decides the facts that a scenario or a matcher can state about a connection. Each fact has one function, which takes
// into account the doubts that affect this fact, and no others.

import { printRef } from '@kubewire/kube-model'
import { subdirectoryDoubt } from '../cluster/doubt.ts'
import { buildDiagnosis } from '../engine/diagnosis.ts'
import { createExplainContext, type EngineOptions } from '../engine/explain-context.ts'
import { type Diagnosis, unknownHop, type Verdict } from '../engine/hop.ts'
import type { Question } from '../engine/read-question.ts'
import type { Input } from '../input/input.ts'
import { matchBackend, printBackend } from './backend-name.ts'
import { type ConnectionAnswer, explain, explainVerdict } from './explain.ts'
import { explainAuth } from './explain-auth.ts'
import { explainAnyPath } from './isolation.ts'

export interface CheckedCluster {
  readonly input: Input
  readonly options: EngineOptions
  /** The same cluster with the objects of subdirectories that were not read. A fact must be the same in each. */
  readonly withSubdirectories?: readonly (Omit<CheckedCluster, 'withSubdirectories'> & { readonly directory: string })[]
}

export interface CheckResult {
  /** Undefined if the fact is undecided. */
  readonly holds: boolean | undefined
  readonly diagnosis: Diagnosis
  /** What was found about the fact, if the verdict does not show it. */
  readonly finding?: string
}

export interface ExpectedConnection {
  readonly verdict?: Verdict | undefined
  /** The object that is responsible for the verdict, such as `NetworkPolicy shop/deny`. */
  readonly cause?: string | undefined
  readonly backend?: string | undefined
}

/**
 * Checks a connection's verdict, cause and backend. Only if they do not hold does the diagnosis have verified fixes and
 * lint notes, which cost more than the verdict.
 *
 * @throws ArgumentError when the question is malformed, or its client is not in the input
 */
export async function checkConnection(
  cluster: CheckedCluster,
  question: Question,
  expected: ExpectedConnection,
): Promise<CheckResult> {
  const { input, options, withSubdirectories = [] } = cluster
  const answer = await explainVerdict(input, question, options)
  const result = compareAnswer(input, answer, expected)
  for (const other of withSubdirectories) {
    const otherAnswer = await explainVerdict(other.input, question, other.options)
    if (expected.verdict === 'unknown' && otherAnswer.verdict !== answer.verdict)
      return compareAnswer(input, { ...answer, verdict: 'unknown' }, expected)
    if (compareAnswer(other.input, otherAnswer, expected).holds !== result.holds)
      return undecidedBySubdirectory(cluster, question, other.directory)
  }
  return result.holds ? result : { ...result, diagnosis: await explain(input, question, options) }
}

function compareAnswer(input: Input, answer: ConnectionAnswer, expected: ExpectedConnection): CheckResult {
  const { verdict, cause } = answer
  const backend = expected.backend === undefined ? { holds: true } : compareBackend(input, answer, expected.backend)
  const isCertain = verdict === 'reaches' || verdict === 'fails'
  const hasVerdict = expected.verdict === undefined || expected.verdict === verdict
  const hasCause = expected.cause === undefined || expected.cause === (cause?.object && printRef(cause.object))
  if (hasVerdict && hasCause) return { ...backend, diagnosis: answer }
  return { holds: isCertain ? false : undefined, diagnosis: answer }
}

/** A doubt about the client's access, the Gateway or the Pods does not affect the backend. */
function compareBackend({ snapshot }: Input, answer: ConnectionAnswer, name: string): Omit<CheckResult, 'diagnosis'> {
  const { verdict, routedBackends } = answer
  if (routedBackends === undefined)
    return {
      holds: undefined,
      ...(verdict !== 'unknown' && { finding: 'unknown: rules with different backends conflict, so remove one' }),
    }
  const match = matchBackend(snapshot, routedBackends, name)
  if (typeof match === 'string') return { holds: false, finding: match }
  if (match) return { holds: true }
  if (routedBackends.length === 0) return { holds: verdict === 'unknown' ? undefined : false }
  const backends = [...new Set(routedBackends.map(printBackend))].join(' and ')
  return { holds: false, finding: `${verdict === 'unknown' ? 'unknown, but probably ' : ''}${backends}` }
}

/** Checks that a request without credentials is denied for that reason. */
export function checkLogin(cluster: CheckedCluster, question: Question): CheckResult {
  return checkWithSubdirectories(cluster, question, ({ input, options }) => {
    const { authentication, diagnosis } = explainAuth(input, question, options)
    if (authentication !== 'absent') return { holds: authentication === 'required' || undefined, diagnosis }
    return { holds: false, diagnosis, ...(diagnosis.verdict === 'unknown' && { finding: 'none' }) }
  })
}

/** Checks that no network path leads from the client to the Service or workload. */
export function checkIsolation(cluster: CheckedCluster, question: Question): CheckResult {
  return checkWithSubdirectories(cluster, question, ({ input, options }) => {
    const diagnosis = explainAnyPath(input, question, options)
    return { holds: diagnosis.verdict === 'unknown' ? undefined : diagnosis.verdict === 'fails', diagnosis }
  })
}

function checkWithSubdirectories(
  cluster: CheckedCluster,
  question: Question,
  check: (cluster: CheckedCluster) => CheckResult,
): CheckResult {
  const result = check(cluster)
  const differing = cluster.withSubdirectories?.find((other) => check(other).holds !== result.holds)
  return differing ? undecidedBySubdirectory(cluster, question, differing.directory) : result
}

function undecidedBySubdirectory(
  { input, options }: CheckedCluster,
  { from, to }: Question,
  directory: string,
): CheckResult {
  const hop = unknownHop('client', subdirectoryDoubt(directory, 'change the result'))
  const description = `${from || 'a client outside'} → ${to}`
  return { holds: undefined, diagnosis: buildDiagnosis(createExplainContext(input, options), description, [hop]) }
}
