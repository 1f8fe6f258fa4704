// Implements `explain`, which follows one connection from a client to a URL or port through DNS, Service rules,
// NetworkPolicies and routes. Each of these steps gives a hop with its own verdict, and is implemented in engine/. This
// file runs the steps for each environment (a directory, such as an overlay, with its own version of the objects), and
// adds fixes, lint notes and assumptions.

import { type ObjectRef, printRef } from '@kubewire/kube-model'
import { unsimulated } from '../cluster/doubt-reason.ts'
import { combineAlternatives } from '../engine/combine-paths.ts'
import { accountForUnreadInput, buildDiagnosis, followConnection } from '../engine/diagnosis.ts'
import {
  createExplainContext,
  type EngineOptions,
  type ExplainContext,
  type ExplainOptions,
} from '../engine/explain-context.ts'
import {
  backendsOf,
  type Diagnosis,
  doubtfulHops,
  type EngineHop,
  type Hop,
  hopsOfAllBranches,
  type RoutedBackend,
  verdictOf,
} from '../engine/hop.ts'
import { parseConnectionTarget, type Question } from '../engine/read-question.ts'
import { ArgumentError } from '../errors.ts'
import { type Source, toInput } from '../input/to-input.ts'
import { listAssumptions } from './assumptions.ts'
import { collectLintNotes } from './lint-notes.ts'
import { splitIntoEnvironments } from './split-environments.ts'
import { withVerifiedFixes } from './try-fixes.ts'

/**
 * Determines whether a client reaches a URL or port and, if not, which object to fix. It simulates the DNS search list
 * and lookup, kube-proxy's rules, NetworkPolicy, Ingresses and routes of any class, and the backend's Pods. No traffic
 * is sent. Use `printDiagnosis` to format the result.
 *
 * @throws ArgumentError when `question` is malformed, or its client is not in the input
 * @example
 * const { verdict, cause, fix } = await explain(manifests, { from: 'deploy/shop/web', to: 'http://api/cups' })
 */
export async function explain(source: Source, question: Question, options: ExplainOptions = {}): Promise<Diagnosis> {
  const { context, decidingContext, hops } = await followInEachEnvironment(source, question, options)
  const hopsWithFixes = await withVerifiedFixes(decidingContext, question, hops)
  for (const note of collectLintNotes(decidingContext, hops)) context.notes.add(note)
  const diagnosis = finishDiagnosis(context, question, hopsWithFixes)
  if (diagnosis.verdict !== 'reaches') return diagnosis
  return { ...diagnosis, assumptions: listAssumptions(decidingContext, question, diagnosis) }
}

/** A diagnosis, with the backends to which the request is sent. */
export interface ConnectionAnswer extends Diagnosis {
  /** Includes Services that are not in the input. Empty if the verdict is `fails`, and undefined if the route is in doubt. */
  readonly routedBackends: readonly RoutedBackend[] | undefined
  /** The hop that denies the client, if a way around it is what keeps the verdict from being `fails`. */
  readonly bypassed?: EngineHop | undefined
  /** The workloads at which a branch of the connection fails because they have no replicas. */
  readonly idleWorkloads?: readonly ObjectRef[]
}

/**
 * Returns the verdict of `explain` faster, by omitting the verification of fixes, the lint notes and the assumptions.
 */
export async function explainVerdict(
  source: Source,
  question: Question,
  options: EngineOptions = {},
): Promise<ConnectionAnswer> {
  const { context, hops } = await followInEachEnvironment(source, question, options)
  const diagnosis = finishDiagnosis(context, question, hops)
  const bypassed = diagnosis.verdict === 'unknown' ? doubtfulHops(hops).find((hop) => hop.isBypassable) : undefined
  // A client that does not use the bypass reaches no backend.
  if (bypassed !== undefined) return { ...diagnosis, routedBackends: undefined, bypassed }
  const idleWorkloads = hopsOfAllBranches(hops).flatMap(
    ({ cause }) => (cause?.field === 'spec.replicas' && cause.object) || [],
  )
  return { ...diagnosis, routedBackends: findRoutedBackends(diagnosis, hops), idleWorkloads }
}

function findRoutedBackends(
  { verdict, hops, backends = [] }: Diagnosis,
  path: readonly Hop[],
): ConnectionAnswer['routedBackends'] {
  if (verdict === 'fails') return []
  if ([...hops, ...doubtfulHops(path)].some(({ directive, doubtsPath }) => directive !== undefined || doubtsPath))
    return undefined
  // A headless or ExternalName Service is reached through DNS, so no hop has its port.
  const afterRouting = hops
    .slice(hops.findLastIndex(({ stage }) => stage === 'route') + 1)
    .flatMap(({ objects }) => objects)
  const services = [
    ...backends.flatMap(({ service }) => service ?? []),
    ...afterRouting.filter(({ kind }) => kind === 'Service'),
  ]
  const withPort = backendsOf(path)
  const known = new Set(withPort.map(({ service }) => printRef(service)))
  return [...withPort, ...services.filter((service) => !known.has(printRef(service))).map((service) => ({ service }))]
}

/** Builds the diagnosis. The verdict becomes `unknown` if input that could not be read might change it. */
function finishDiagnosis(context: ExplainContext, { from, to }: Question, hops: readonly Hop[]): Diagnosis {
  return buildDiagnosis(context, `${from || 'a client outside'} → ${to}`, accountForUnreadInput(context.cluster, hops))
}

/** Further environments are followed only while all agree. */
const maxEnvironments = 20

/**
 * Follows the connection in each environment that defines its objects, and combines the hops. `context` covers the
 * whole input. `decidingContext` covers the environment that the returned hops come from, or the whole input if they
 * come from no single environment.
 */
async function followInEachEnvironment(
  source: Source,
  question: Question,
  options: ExplainOptions,
): Promise<{
  readonly context: ExplainContext
  readonly decidingContext: ExplainContext
  readonly hops: readonly Hop[]
}> {
  const { host, hostHeader } = parseConnectionTarget(question)
  const context = createExplainContext(toInput(source), options, question)
  // The first pass over the whole input shows which objects are on the path.
  const firstHops = await followConnection(context, question)
  const environmentRuns: { readonly context: ExplainContext; readonly hops: readonly Hop[] }[] = []
  for (const input of splitIntoEnvironments(context, firstHops, hostHeader ?? host)) {
    // No further environment can decide a verdict on which two differ.
    if (
      environmentRuns.length >= maxEnvironments &&
      new Set(environmentRuns.map(({ hops }) => verdictOf(hops))).size > 1
    )
      break
    const environmentContext = {
      ...createExplainContext(input, options, question),
      wholeInput: context.input,
      // These are shared, so that the notes of all environments end up in one diagnosis.
      notes: context.notes,
      unverifiedNotes: context.unverifiedNotes,
    }
    try {
      environmentRuns.push({ context: environmentContext, hops: await followConnection(environmentContext, question) })
    } catch (error) {
      // Skips an environment that does not contain the client.
      if (!(error instanceof ArgumentError)) throw error
    }
  }
  if (environmentRuns.length > 1)
    context.notes.add(`${environmentRuns.length} directories define these objects; each was followed on its own`)
  // If no environment was followed separately, the first pass is the result.
  if (environmentRuns.length === 0) environmentRuns.push({ context, hops: firstHops })
  const hops = combineAlternatives(
    environmentRuns.map((one) => one.hops),
    {
      what: 'the directories that define these objects differ',
      reason: unsimulated('several definitions'),
      fix: 'read only one of them',
    },
  )
  // If the environments disagree, the combined hops belong to none, and have no fix to verify.
  const agree = environmentRuns.every((one) => verdictOf(one.hops) === verdictOf(hops))
  const decidingContext = (agree && environmentRuns[0]?.context) || context
  return {
    context: { ...context, reachedBackends: environmentRuns.flatMap((one) => one.context.reachedBackends) },
    decidingContext,
    hops,
  }
}
