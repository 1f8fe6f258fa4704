// Implements the `toServe` matcher, which compares one simulated request with an expected result. The expectation is
// validated first, so a typo in it always throws, even under `.not`.
//
// Both sides are compared as text, such as `backend shop/api:80 /cups` or `404`. A simulation has one "branch" for each
// weighted backend of a Gateway API rule, and the matcher passes if any of them gives the expected result.

import { type Problem, printExplanation, printProblem, printRef, quoteFound } from '@kubewire/kube-model'
import type { MatchResult } from '@kubewire/kube-model/internal'
import { explainRequest } from '../simulate/explain.ts'
import type { SimulatedRequest } from '../simulate/request.ts'
import { simulateController } from '../simulate/simulate-controller.ts'
import type { Trace } from '../simulate/trace.ts'
import { describeOutcome, matchingExpectations, normalizeExpectation } from './expectations.ts'
import type { IngressUnderTest } from './ingress-of.ts'
import { readRequest, throwIfUndecided } from './read-request.ts'
import type { ExpectedAnswer } from './request-row.ts'

/** The `toServe` matcher, to pass to `expect.extend` in Jest or Vitest. */
export const requestMatchers: { readonly toServe: typeof toServe } = { toServe }

function toServe(
  controller: IngressUnderTest,
  requestInput: string | SimulatedRequest,
  answer: ExpectedAnswer,
): MatchResult {
  if (typeof controller?.request !== 'function') throw new Error('expected the result of ingressOf or loadCluster')
  const request = readRequest(requestInput)
  if (!/^(?:[\w.*-]+|\[[\da-f:.]+\])(?::\d+)?$/i.test(request?.host ?? ''))
    throw new Error(`expected [METHOD] URL such as GET https://shop.example.org/, found ${quoteFound(requestInput)}`)
  const expected = normalizeExpectation(controller, answer)
  // `undefined` lets the host select the Gateway. The callback simulates the Ingresses.
  const simulation = simulateController(controller.model, request, undefined, () => controller.request(request))
  for (const { trace } of simulation.branches) throwIfUndecided(trace, expected)
  // Each outcome is the list of all expectations that would match it.
  const outcomes = simulation.branches.flatMap((branch) => matchingExpectations(controller, branch))
  const pass = outcomes.some((expectations) => expectations.includes(expected))
  throwIfInconclusive(controller, request, simulation, pass)
  // If the objects have no creation times, the result must be the same in every order of creation.
  if (controller.inOtherOrders?.(request).some((other) => toServe(other, request, answer).pass !== pass))
    throw new Error(
      'the answer is not known: the older of several Ingresses or routes wins, and they have no creationTimestamp',
    )
  const message = (): string => {
    const actual = outcomes.map(describeOutcome).join('; ')
    const summary = `expected ${pass ? 'anything but ' : ''}${answer}, found ${actual}`
    return `${summary}\n${printTraceAndProblems(controller, simulation.branches[0].trace)}`.trimEnd()
  }
  return { pass, message }
}

/**
 * Throws if the simulation may differ from a real cluster, so that a test does not pass or fail on a guess. A doubtful
 * result is tolerated only if it matches the expectation (`pass`) and comes from a rule of this controller. It is never
 * tolerated if a Gateway route has a regex that cannot be evaluated (`isUncertain`).
 */
function throwIfInconclusive(
  controller: IngressUnderTest,
  request: SimulatedRequest,
  { gatewayTrace, branches }: ReturnType<typeof simulateController>,
  pass: boolean,
): void {
  const undecided = controller.whyUndecided?.(request)
  if (undecided !== undefined) throw new Error(`the answer is not known: ${undecided}`)
  const [{ trace: firstTrace, decision }] = branches
  const matchesRouteOrIngress = gatewayTrace
    ? gatewayTrace.rules.length > 0
    : Boolean(firstTrace.variables['ingress_name'])
  const isGatewayUncertain = gatewayTrace?.isUncertain === true
  const hasUnevaluatedRegex = isGatewayUncertain || (decision.kind === 'unknown' && decision.by === 'regex')
  // `doubt` says why the manifests may not determine the result, for example because they lack the Pods.
  const reason = hasUnevaluatedRegex
    ? 'a regular expression could not be evaluated'
    : branches.map(({ trace }) => controller.doubt?.(request, trace, matchesRouteOrIngress)).find(Boolean)
  if (reason === undefined) return
  const isUnmatched = decision.kind === 'denied' && (decision.by === 'no-rule' || decision.by === 'listener')
  // A response such as a host-wide redirect names no Ingress, but also comes from a rule.
  const hasRule = matchesRouteOrIngress || !isUnmatched
  const isTolerated = pass && hasRule && !isGatewayUncertain
  if (!isTolerated) throw new Error(`the answer is not known: ${reason}`)
}

/** Prints the last steps of a trace, and the problems that may explain it. */
function printTraceAndProblems({ problems = [] }: IngressUnderTest, trace: Trace): string {
  const { steps = [] } = explainRequest(trace)
  const lastSteps = steps.filter(({ kind }) => kind !== 'detail').slice(-4)
  const { namespace, ingress_name: name } = trace.variables
  // Only the problems of the Ingress that served the request are relevant, or all problems if none did.
  const isRelevant = ({ object }: Problem): boolean =>
    !name || printRef(object) === printRef({ ...object, namespace, name } as typeof object)
  // `CLI_ASSUMED…` problems only say that the cluster IP or the endpoints of a Service were made up.
  const relevant = problems.filter((problem) => !problem.code.startsWith('CLI_ASSUMED') && isRelevant(problem))
  // A rejected Ingress has no location, so the trace cannot name it. Rejections are therefore always relevant.
  const rejections = problems.filter(({ effect }) => effect === 'rejects')
  const listed = new Set([...rejections.slice(0, 10), ...relevant.slice(0, 3)])
  return [
    ...lastSteps.map((step) => printExplanation(step, 1)),
    ...[...listed].map((problem) => `  ${printProblem(problem)}\n`),
  ].join('')
}
