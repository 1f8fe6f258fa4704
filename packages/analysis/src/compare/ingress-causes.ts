// Explains why a running ingress-nginx and ingress-ts (Kubewire's ingress controller) handle a request differently, for
// `ingress compare`: whether the difference is intended or caused by a version change, and how to fix it.
//
// - `theirs` and `oldAnswer` describe what ingress-nginx does; `ours` and `newAnswer` describe what ingress-ts does.
// - A request's `owner` is the Ingress whose location matched it.
// - `translation` has the model that ingress-ts builds from the objects, and the problems that it finds in them.
// - A result's `witness` is the example that the report shows. `attributeToVersionChanges` adds the version changes that explain it.

import { type ObjectRef, type Problem, printRef } from '@kubewire/kube-model'
import { backendsByName, type Model, settings } from '@kubewire/nginx-gen'
import { type Decision, listHostClaims, simulateIngressesOnly } from '@kubewire/nginx-gen/internal'
import type { RequestFinding } from '../diff/classify/compare-host.ts'
import { printRequest } from '../diff/classify/witness.ts'
import { notFoundAnswer } from '../diff/evaluate/answer.ts'
import { printClient, rangesContain, sampleInternetAddress } from '../engine/client.ts'
import type { InferredController } from '../input/find-controller.ts'
import type { Input } from '../input/input.ts'
import type { VersionChange } from '../versions/version-changes.ts'
import {
  attributeToVersionChanges,
  type ComparedSample,
  type DifferenceCause,
  type SampleResult,
} from './comparison.ts'
import type { ConfigSimulationResult } from './config-simulator.ts'
import type { DirectiveDifference } from './directives.ts'

/** Kubewire's view of the input, and the changes since the running version, each with the Ingresses that it affects. */
export interface IngressCompareContext extends InferredController {
  readonly input: Input
  readonly versionChanges: ReadonlyMap<VersionChange, readonly string[]>
}

// Links to the manual's lists of intended differences.
const stricterLink = 'docs/compat/ingress-nginx.md#stricter'
const improvementsLink = 'docs/compat/ingress-nginx.md#improvements'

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
  oldAnswer,
  newAnswer,
  finding,
}: RequestFinding): ComparedSample {
  const isPlainClient = client.address === sampleInternetAddress && client.credentials.length === 0
  const question = `${printRequest(request).request}${isPlainClient ? '' : ` from ${printClient(client)}`}`
  // If both answers read the same, print the detail in which they differ instead.
  const [running, kubewire] =
    oldAnswer.text === newAnswer.text ? [finding.before, finding.after] : [oldAnswer.text, newAnswer.text]
  return { subject: hostname, question, running, kubewire }
}

/** Recognizes the documented differences of ingress-ts. `decision` is how ingress-ts handles the request. */
function intendedCause(
  { client, oldAnswer, newAnswer }: RequestFinding,
  runningResult: ConfigSimulationResult,
  kubewireResult: ConfigSimulationResult,
  decision: Decision,
  context: IngressCompareContext,
): DifferenceCause | undefined {
  // ingress-nginx ignores `block-cidrs` on an Ingress that has its own source ranges. ingress-ts applies both.
  const blockedCidrs = context.translation.value.settings['block-cidrs']
  if (newAnswer.deniedBy === 'source ranges' && rangesContain(blockedCidrs, client.address))
    return { cause: 'block-cidrs also applies beside source ranges', intended: stricterLink }
  // ingress-nginx either serves the canary Ingress as an ordinary one, or lacks a path whose backend has a canary.
  const isRunning404 = runningResult.accessPath.answer === notFoundAnswer || oldAnswer.status === 404
  if (
    isCanary(runningResult.matchedIngress, context) ||
    (isRunning404 && decision.ruleBackends[0]?.backend.canary !== undefined)
  )
    return { cause: 'a canary shares its Service with another Ingress', intended: improvementsLink }
  const bothRequireAuth = [oldAnswer, newAnswer].every(({ deniedBy }) => deniedBy === 'external authentication')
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

function isCanary(ingress: ObjectRef | undefined, { snapshot, translation }: InferredController): boolean {
  const annotations = ingress && snapshot.ingresses.get(ingress.name, ingress.namespace)?.metadata?.annotations
  return annotations?.[`${translation.value.options.annotationsPrefix}/canary`] === 'true'
}

/**
 * Reports whether a directive differs because of a documented improvement of ingress-ts. There are three cases:
 * ingress-nginx lacks an error page on a path with a sign-in page, the path belongs to a canary Ingress, or
 * ingress-nginx sets a globally configured request header twice.
 */
function isImprovement(
  directiveName: string,
  runningResult: ConfigSimulationResult,
  context: InferredController,
): boolean {
  if (directiveName.startsWith('error_page'))
    return (
      Boolean(runningResult.accessPath.answer.details?.['sign-in page']) &&
      !runningResult.collectDirectives().has(directiveName)
    )
  if (isCanary(runningResult.matchedIngress, context)) return true
  const isGlobalHeader = context.translation.value.global.requestHeaders.some(
    ([header]) => directiveName === `proxy_set_header ${header.toLowerCase()}`,
  )
  // The values of a repeated directive are joined with `; `.
  return isGlobalHeader && runningResult.collectDirectives().get(directiveName)?.includes('; ') === true
}

/**
 * Returns the error for which ingress-ts rejects `owner`. Without an owner, looks for a rejected Ingress that claims
 * `host`.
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

/**
 * Returns the changes since the running ingress-nginx version that affect this Ingress. A change's `setting` is the key
 * and value that keep the old behaviour. `strict-validate-path-type` is omitted, because it affects only the admission
 * webhook and no response.
 */
function changesAffecting(
  ingress: ObjectRef | undefined,
  versionChanges: IngressCompareContext['versionChanges'],
): readonly VersionChange[] {
  if (ingress === undefined) return []
  return [...versionChanges]
    .filter(([, affected]) => affected.includes(printRef(ingress)))
    .map(([change]) => change)
    .filter(({ setting }) => setting?.[0] !== 'strict-validate-path-type')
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
  { oldAnswer, newAnswer, finding: { section, protection, isDetailChange } }: RequestFinding,
  runningResult: ConfigSimulationResult,
  kubewireResult: ConfigSimulationResult,
): string {
  if (protection !== undefined)
    return `${protection}: ${section === 'lostProtections' ? 'ingress-nginx' : 'ingress-ts'} is stricter`
  if (oldAnswer.outcome !== newAnswer.outcome)
    return `only ${oldAnswer.outcome === 'admitted' ? 'ingress-nginx' : 'ingress-ts'} leads to a backend`
  if (oldAnswer.outcome === 'not-admitted') return 'another redirect or refusal'
  if (isDetailChange) return 'another setting'
  return upstreamOf(runningResult) === upstreamOf(kubewireResult) ? 'another rewrite' : 'another backend'
}

/**
 * The ConfigMap keys, annotations or flags to check when a directive differs, where the directive's name does not
 * suggest them.
 */
const settingsByDirective = new Map([
  ['client_max_body_size', 'proxy-body-size'],
  ['listen', 'use-proxy-protocol, --http-port and --https-port'],
  ['real_ip_header', 'use-forwarded-headers and use-proxy-protocol'],
  ['set_real_ip_from', 'proxy-real-ip-cidr'],
  ['proxy_intercept_errors', 'custom-http-errors'],
  ['limit_req', 'limit-rps and limit-rpm'],
])

/**
 * Determines why a directive or setting differs, and which ConfigMap key to check. With `theirs`, the running
 * controller's result for the request, it also recognizes intended improvements.
 */
export function explainDirectiveDifference(
  { name, ...values }: DirectiveDifference,
  sample: Pick<ComparedSample, 'subject' | 'question'>,
  context: IngressCompareContext,
  runningResult?: ConfigSimulationResult,
): SampleResult {
  const witness = { ...sample, ...values }
  if (runningResult && isImprovement(name, runningResult, context))
    return { verdict: 'different', cause: `${name} is corrected`, intended: improvementsLink, witness }
  // Guess the ConfigMap key from the directive's name: `ssl_ciphers` gives `ssl-ciphers`.
  const candidateKeys = ['', 'use-', 'enable-'].map((prefix) => prefix + name.replaceAll('_', '-'))
  const key = settingsByDirective.get(name) ?? candidateKeys.find((one) => Object.hasOwn(settings, one))
  return {
    verdict: 'different',
    cause: `${name} differs`,
    ...(key && { fix: `check ${key}` }),
    ...attributeToVersionChanges([...context.versionChanges.keys()].filter(({ symptoms }) => symptoms?.test(name))),
    witness,
  }
}

/**
 * Reports each path where only the canary has endpoints: ingress-nginx answers 503, and ingress-ts uses the canary.
 * This is derived from the objects, because nginx.conf does not list endpoints.
 */
export function canaryDifferences(model: Model): readonly SampleResult[] {
  const backends = backendsByName(model)
  return model.servers.flatMap(({ host, locations }) =>
    locations.flatMap(({ route, denied }): SampleResult | [] => {
      const stable = backends.get(route.backend)
      // `alternatives` lists the canary backends, of which nginx uses only the first.
      const canary = backends.get(stable?.alternatives[0] ?? '')
      if (denied !== undefined || stable === undefined || canary === undefined) return []
      const hasOnlyCanaryEndpoints = stable.endpoints.length === 0 && canary.endpoints.length > 0
      if (!hasOnlyCanaryEndpoints) return []
      const requestText = `a request for the canary of ${host}${route.path}`
      const sample = {
        subject: host,
        question: requestText,
        running: 'answers 503',
        kubewire: `goes to ${canary.name}`,
      }
      return {
        verdict: 'different',
        cause: 'only the canary has endpoints',
        intended: improvementsLink,
        witness: sample,
      }
    }),
  )
}
