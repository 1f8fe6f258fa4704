// The matchers over `explain`. Only a certain verdict counts: `unknown` throws, with and without `.not`.

import { explain, printDiagnosis, type Question } from '@kubewire/analysis'
import { explainAnyWay } from '@kubewire/analysis/internal'
import { printRef, quoteFound } from '@kubewire/kube-model'
import type { MatchResult } from '@kubewire/kube-model/internal'
import type { ClusterUnderTest } from './load-cluster.ts'

/** The method and headers of the request. */
export type ReachOptions = Pick<Question, 'method' | 'headers'>

/** The matcher `toReach`. */
export async function toReach(
  cluster: ClusterUnderTest,
  from: string,
  to: string,
  options: ReachOptions = {},
): Promise<MatchResult> {
  if (cluster?.input === undefined) throw new Error('expected the result of loadCluster')
  if (typeof from !== 'string' || Object.keys(options).some((key) => key !== 'method' && key !== 'headers'))
    throw new Error(
      `expected a client, a destination and { method, headers }, found ${quoteFound([from, to, options])}`,
    )
  const diagnosis = await explain(cluster.input, { ...options, from, to }, cluster.explainOptions)
  const { verdict, cause, hops } = diagnosis
  const message = (): string =>
    printDiagnosis({ ...diagnosis, hops: verdict === 'reaches' ? hops : [], notes: [], assumptions: [] }).trimEnd()
  // A misspelt name fails too, and so would satisfy `.not`.
  const isAbsent =
    cause?.object?.kind === 'Service' &&
    cause.field === '' &&
    !cluster.input.snapshot.services.get(cause.object.name, cause.object.namespace)
  if (isAbsent && cause.object) throw new Error(`${printRef(cause.object)} is not in the input`)
  if (verdict === 'unknown' || verdict === 'partly') throw new Error(`expected a certain verdict, found ${message()}`)
  return { pass: verdict === 'reaches', message }
}

/** The matcher `toIsolate`. It returns no promise, so a forgotten `await` cannot hide a failure. */
export function toIsolate(cluster: ClusterUnderTest, from: string, to: string): MatchResult {
  if (cluster?.input === undefined) throw new Error('expected the result of loadCluster')
  if (typeof from !== 'string' || typeof to !== 'string')
    throw new Error(`expected a client and a Service or workload, found ${quoteFound([from, to])}`)
  const diagnosis = explainAnyWay(cluster.input, { from, to }, cluster.explainOptions)
  const message = (): string => printDiagnosis({ ...diagnosis, notes: [] }).trimEnd()
  if (diagnosis.verdict === 'unknown') throw new Error(`expected a certain verdict, found ${message()}`)
  return { pass: diagnosis.verdict === 'fails', message }
}
