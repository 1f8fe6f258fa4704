// Implements the `toServe` matcher, which compares one simulated request with an expected result. The expectation is
// validated first, so a typo in it always throws, even under `.not`.
//
// Both sides are compared as text, such as `backend shop/api:80 /cups` or `404`. A simulation has one "branch" for each
// weighted backend of a Gateway API rule, and the matcher passes if any of them gives the expected result.

import { type Problem, printExplanation, printProblem, printRef, quoteFound } from '@kubewire/kube-model'
import type { MatchResult } from '@kubewire/kube-model/internal'
import type { Backend } from '../read/model/backend.ts'
import { isBuiltInBackend } from '../simulate/decide.ts'
import { explainRequest } from '../simulate/explain.ts'
import type { SimulatedRequest } from '../simulate/request.ts'
import { type RequestBranch, simulateController } from '../simulate/simulate-controller.ts'
import type { Trace } from '../simulate/trace.ts'
import type { IngressUnderTest } from './ingress-of.ts'
import { expectationTextsOf, readRequest } from './read-request.ts'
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

/**
 * Picks the text for the failure message from the expectations that match one outcome: the second, which is the more
 * detailed (`backend NAME PATH` after `backend NAME`), or the only one. The built-in default backend is shown as `404`.
 */
function describeOutcome([first, second]: readonly string[]): string | undefined {
  return first === '404' ? first : (second ?? first)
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

/**
 * Validates an expectation and converts it to the format of `matchingExpectations`. Throws if it is malformed or names
 * an unknown Service.
 */
function normalizeExpectation(controller: IngressUnderTest, answer: ExpectedAnswer): string {
  // A failed connection, a status with an optional redirect URL, or the nginx handler that serves the request.
  const notProxied = /^(?:refused|[1-5]\d\d(?: \S+)?|static files|try_files|stub_status|content_by_lua\w*)$/
  if (typeof answer === 'string' && notProxied.test(answer)) return answer
  // A backend, such as `svc/shop/api:80 /cups`. The port and the path keep their separators.
  const [, name, port = '', path = ''] =
    /^(?:backend |(?:svc|service)\/)([^\s:]+)(:[\w-]+)?( \/\S*)?$/.exec(String(answer)) ?? []
  if (name === undefined)
    throw new Error(
      `expected svc/NAMESPACE/NAME[:PORT] [/PATH], a status such as '404', '301 URL' or 'refused', found ${quoteFound(answer)}`,
    )
  return `backend ${resolveService(controller, name, port)}${path}`
}

/**
 * Returns the full name of a Service or backend, followed by `port`, which is empty or starts with a colon. Throws,
 * with suggestions, if there is no such name.
 */
function resolveService({ model, servicePorts = [] }: IngressUnderTest, name: string, port: string): string {
  const withoutPort = (servicePort: string): string => servicePort.replace(/:.*/, '')
  const serviceNames = servicePorts.flat().flatMap((servicePort) => [servicePort, withoutPort(servicePort)])
  const knownNames = [...serviceNames, ...model.backends.flatMap(backendNamesOf)]
  if (knownNames.includes(`${name}${port}`)) return `${name}${port}`
  // A name without a namespace is accepted if only one namespace has it.
  const inAnyNamespace = [...new Set(knownNames)].filter((knownName) => knownName.endsWith(`/${name}${port}`))
  if (inAnyNamespace.length === 1) return inAnyNamespace[0] as string
  const portsOfService = knownNames.filter((knownName) => knownName.startsWith(`${name}:`))
  const allServices = knownNames.filter((knownName) => /^[^:]+\/[^:]+$/.test(knownName))
  const suggestions = [...new Set(portsOfService.length > 0 ? portsOfService : allServices)].sort()
  throw new Error(
    `Service ${name}${port} is not in the input; there is ${suggestions.slice(0, 8).join(', ') || 'none'}`,
  )
}

/** Returns the names by which a test may refer to a backend: `shop/api`, `shop/api:80`, and its upstream name. */
function backendNamesOf({ name, service, port, servicePort }: Backend): readonly string[] {
  if (service === undefined) return [name]
  const key = `${service.namespace}/${service.name}`
  return [key, `${key}:${servicePort?.port ?? port}`, name]
}

/** Returns, for each backend that may get the request, all the expectations that match it. */
function matchingExpectations(
  controller: IngressUnderTest,
  { trace, decision }: RequestBranch,
): readonly (readonly string[])[] {
  const { outcome } = trace
  const { receivingBackends: serving } = decision
  if (outcome.kind !== 'proxy' || serving.length === 0) return [expectationTextsOf(outcome)]
  return serving.map(({ backend }) => {
    const names = backendNamesOf(backend)
    const [, nameWithPort = ''] = names
    // Each item of `servicePorts` lists the names of one Service port: by number and by name.
    const portAliases = controller.servicePorts?.find((aliases) => aliases.includes(nameWithPort)) ?? []
    const expectations = [...names, ...portAliases, outcome.upstream].flatMap((name) => [
      `backend ${name}`,
      `backend ${name} ${outcome.path}`,
    ])
    return isBuiltInBackend(backend) ? ['404', ...expectations] : expectations
  })
}
