// Implements `explain`, which follows one connection from a client to a URL or port through DNS, Service rules,
// NetworkPolicies and routes. Each of these steps gives a hop with its own verdict, and is implemented in engine/. This
// file runs the steps for each environment (a directory, such as an overlay, with its own version of the objects), and
// adds fixes, lint notes and assumptions.

import { accountForUnreadInput, buildDiagnosis, followConnection } from '../engine/diagnosis.ts'
import { createExplainContext, type ExplainContext, type ExplainOptions } from '../engine/explain-context.ts'
import { combineAlternatives, type Diagnosis, type Hop } from '../engine/hop.ts'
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

/**
 * Returns the verdict of `explain` faster, by omitting the verification of fixes, the lint notes and the assumptions.
 */
export async function explainVerdict(
  source: Source,
  question: Question,
  options: ExplainOptions = {},
): Promise<Diagnosis> {
  const { context, hops } = await followInEachEnvironment(source, question, options)
  return finishDiagnosis(context, question, hops)
}

/** Builds the diagnosis. The verdict becomes `unknown` if input that could not be read might change it. */
function finishDiagnosis(context: ExplainContext, { from, to }: Question, hops: readonly Hop[]): Diagnosis {
  return buildDiagnosis(context, `${from || 'a client outside'} → ${to}`, accountForUnreadInput(context.cluster, hops))
}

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
    const environmentContext = {
      ...createExplainContext(input, options, question),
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
    'the directories that define these objects differ',
    'name one of them with -f or -k',
  )
  // If the environments agree, `combineAlternatives` returns the same array that one of them produced, so `===` finds
  // that environment. Otherwise the combined hops belong to none, and have no fix to verify.
  const decidingContext = environmentRuns.find((one) => one.hops === hops)?.context ?? context
  return {
    context: { ...context, reachedBackends: environmentRuns.flatMap((one) => one.context.reachedBackends) },
    decidingContext,
    hops,
  }
}
