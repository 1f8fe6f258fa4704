// Explains why a running ingress-nginx and ingress-ts (Kubewire's ingress controller) handle a request differently, for
// `ingress compare`: whether the difference is intended or caused by a version change, and how to fix it.
//
// The difference arrives as a `RequestFinding` of `kubewire diff`, whose old side is ingress-nginx and whose new side
// is ingress-ts. A result's `witness` is the example that the report shows.

import { type ObjectRef, type Problem, printRef } from '@kubewire/kube-model'
import { type Decision, listHostClaims, simulateIngressesOnly } from '@kubewire/nginx-gen/internal'
import type { InferredController } from '../cluster/controllers.ts'
import type { RequestFinding } from '../diff/classify/compare-host.ts'
import { printRequest } from '../diff/classify/witness.ts'
import { notFoundAnswer } from '../diff/evaluate/answer.ts'
import { printClient, rangesContain, sampleInternetAddress } from '../engine/clients/client.ts'
import {
  attributeToVersionChanges,
  type ComparedSample,
  type DifferenceCause,
  type SampleResult,
} from './comparison.ts'
import type { ConfigSimulationResult } from './config-simulator.ts'
import { explainDirectiveDifference } from './directive-causes.ts'
import {
  changesAffecting,
  type IngressCompareContext,
  improvementsLink,
  isCanary,
  stricterLink,
} from './ingress-compare-context.ts'

/** Determines why the two controllers handle a request differently. */
export function explainRequestDifference(
  requestFinding: RequestFinding,
  runningResult: ConfigSimulationResult,
  kubewireResult: ConfigSimulationResult,
  context: IngressCompareContext,
): SampleResult {
  const { matchedIngress } = runningResult
  const { hostname, request, client } = requestFinding
  const { value: model, problems } = context.translation
  const sample = buildComparedSample(requestFinding)
  const port = request.scheme === 'https' ? model.options.httpsPort : model.options.httpPort
  const { decision } = simulateIngressesOnly(model, { ...request, port, clientAddress: client.address }, problems)
  // The configuration error for which ingress-ts denies this request or, failing that, rejects the whole Ingress.
  const denyingProblem = decision.kind === 'denied' && decision.by === 'problem' ? decision.problems[0] : undefined
  const problem = denyingProblem ?? findRejectionError(hostname, matchedIngress, context)
  if (problem !== undefined) return explainRejection(problem, sample, context)
  const intended = intendedCause(requestFinding, runningResult, kubewireResult, decision, context)
  if (intended !== undefined) return { verdict: 'different', ...intended, witness: sample }
  // Before 1.12, ingress-nginx omits the port from the redirect of `from-to-www-redirect`.
  if (model.wwwRedirects.some(({ from }) => from === hostname) && differInRedirectPort(runningResult, kubewireResult)) {
    const { running, kubewire } = sample
    return explainDirectiveDifference({ name: 'redirect port', running, kubewire }, sample, context)
  }
  return {
    verdict: 'different',
    cause: describeDifference(requestFinding, runningResult, kubewireResult),
    ...attributeToVersionChanges(changesAffecting(matchedIngress, context.versionChanges)),
    witness: sample,
  }
}

/** Describes the request and both answers for the report. */
function buildComparedSample({
  hostname,
  request,
  client,
  oldAnswer: runningAnswer,
  newAnswer: kubewireAnswer,
  finding,
}: RequestFinding): ComparedSample {
  const isPlainClient = client.address === sampleInternetAddress && client.credentials.length === 0
  const question = `${printRequest(request).request}${isPlainClient ? '' : ` from ${printClient(client)}`}`
  // If both answers read the same, print the detail in which they differ instead.
  const [running, kubewire] =
    runningAnswer.text === kubewireAnswer.text
      ? [finding.before, finding.after]
      : [runningAnswer.text, kubewireAnswer.text]
  return { subject: hostname, question, running, kubewire }
}

/** Recognizes the documented differences of ingress-ts. `decision` is how ingress-ts handles the request. */
function intendedCause(
  { client, oldAnswer: runningAnswer, newAnswer: kubewireAnswer }: RequestFinding,
  runningResult: ConfigSimulationResult,
  kubewireResult: ConfigSimulationResult,
  decision: Decision,
  context: IngressCompareContext,
): DifferenceCause | undefined {
  // ingress-nginx ignores `block-cidrs` on an Ingress that has its own source ranges. ingress-ts applies both.
  const blockedCidrs = context.translation.value.settings['block-cidrs']
  if (kubewireAnswer.deniedBy === 'source ranges' && rangesContain(blockedCidrs, client.address))
    return { cause: 'block-cidrs also applies beside source ranges', intended: stricterLink }
  // ingress-nginx either serves the canary Ingress as an ordinary one, or lacks a path whose backend has a canary.
  const isRunning404 = runningResult.accessPath.answer === notFoundAnswer || runningAnswer.status === 404
  if (
    isCanary(runningResult.matchedIngress, context) ||
    (isRunning404 && decision.ruleBackends[0]?.backend.canary !== undefined)
  )
    return { cause: 'a canary shares its Service with another Ingress', intended: improvementsLink }
  const bothRequireAuth = [runningAnswer, kubewireAnswer].every(
    ({ deniedBy }) => deniedBy === 'external authentication',
  )
  if (bothRequireAuth && onlyAddsRootPath(authUrlOf(runningResult), authUrlOf(kubewireResult)))
    return { cause: 'an auth-url without a path is asked for /', intended: improvementsLink }
  return undefined
}

function authUrlOf({ accessPath }: ConfigSimulationResult): string | undefined {
  return accessPath.requirements?.find(({ kind }) => kind === 'external authentication')?.accepts[0]
}

function onlyAddsRootPath(runningUrl: string | undefined, kubewireUrl: string | undefined): boolean {
  return runningUrl !== undefined && /:\/\/[^/]+$/.test(runningUrl) && kubewireUrl === `${runningUrl}/`
}

function differInRedirectPort(
  { outcome: runningOutcome }: ConfigSimulationResult,
  { outcome: kubewireOutcome }: ConfigSimulationResult,
): boolean {
  if (
    runningOutcome.kind !== 'answer' ||
    kubewireOutcome.kind !== 'answer' ||
    runningOutcome.status !== kubewireOutcome.status
  )
    return false
  return runningOutcome.location === kubewireOutcome.location?.replace(/:\d+/, '')
}

function upstreamOf({ outcome }: ConfigSimulationResult): string | undefined {
  return outcome.kind === 'proxy' ? outcome.upstream : undefined
}

/**
 * Returns the error for which ingress-ts rejects `matchedIngress`. If no Ingress matched, looks for a rejected Ingress
 * that claims `host`.
 */
function findRejectionError(
  host: string,
  matchedIngress: ObjectRef | undefined,
  { translation, snapshot }: InferredController,
): Problem | undefined {
  const isCandidate = (ref: ObjectRef): boolean =>
    matchedIngress === undefined
      ? listHostClaims(snapshot.ingresses.get(ref.name, ref.namespace) ?? {}).some(({ name }) => name === host)
      : printRef(ref) === printRef(matchedIngress)
  const rejected = translation.refused.filter(isCandidate).map(printRef)
  return translation.problems.find(
    ({ severity, object }) => severity === 'error' && rejected.includes(printRef(object)),
  )
}

function explainRejection(
  problem: Problem,
  baseSample: ComparedSample,
  { input, versionChanges }: IngressCompareContext,
): SampleResult {
  const ingress = printRef(problem.object)
  const sample = { ...baseSample, kubewire: `${baseSample.kubewire}: ${ingress} ${problem.path}: ${problem.message}` }
  if (problem.missing?.kind === 'Secret' && !input.objects.some(({ kind }) => kind === 'Secret'))
    return {
      verdict: 'not compared',
      cause: 'the input has no Secrets; read the cluster with --context',
      witness: sample,
    }
  const relevantChanges = changesAffecting(problem.object, versionChanges)
  const cause =
    relevantChanges.length > 0
      ? { cause: 'ingress-ts refuses an Ingress by default', ...attributeToVersionChanges(relevantChanges) }
      : { cause: 'ingress-ts refuses where a setting is invalid', intended: stricterLink, fix: 'correct the Ingress' }
  return { verdict: 'different', ...cause, witness: sample }
}

/** Summarizes a difference that has no more specific explanation. */
function describeDifference(
  {
    oldAnswer: runningAnswer,
    newAnswer: kubewireAnswer,
    finding: { section, protection, isDetailChange },
  }: RequestFinding,
  runningResult: ConfigSimulationResult,
  kubewireResult: ConfigSimulationResult,
): string {
  if (protection !== undefined)
    return `${protection}: ${section === 'lostProtections' ? 'ingress-nginx' : 'ingress-ts'} is stricter`
  if (runningAnswer.outcome !== kubewireAnswer.outcome)
    return `only ${runningAnswer.outcome === 'admitted' ? 'ingress-nginx' : 'ingress-ts'} leads to a backend`
  if (runningAnswer.outcome === 'not-admitted') return 'another redirect or refusal'
  if (isDetailChange) return 'another setting'
  return upstreamOf(runningResult) === upstreamOf(kubewireResult) ? 'another rewrite' : 'another backend'
}
