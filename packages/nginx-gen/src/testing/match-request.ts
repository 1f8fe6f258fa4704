// Implements the `toServe` matcher, which compares one simulated request with an expected result. The expectation is
// validated first, so a typo in it always throws, even under `.not`.

import { printExplanation, printProblem, printRef, quoteFound } from '@kubewire/kube-model'
import type { MatchResult } from '@kubewire/kube-model/internal'
import type { Backend } from '../read/model/backend.ts'
import { isBuiltInBackend } from '../simulate/decide.ts'
import { explainRequest } from '../simulate/explain.ts'
import type { SimulatedRequest } from '../simulate/request.ts'
import { type RequestBranch, simulateController } from '../simulate/simulate-controller.ts'
import type { IngressUnderTest } from './ingress-of.ts'
import { answersOf, readRequest } from './read-request.ts'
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
  const wanted = readAnswer(controller, answer)
  const { gateway: gatewayTrace, branches } = simulateController(controller.model, request, undefined, () =>
    controller.request(request),
  )
  const [{ trace: first, decision }] = branches
  const isServed = gatewayTrace ? gatewayTrace.rules.length > 0 : Boolean(first.variables['ingress_name'])
  const uncertainty =
    gatewayTrace?.isUncertain || (decision.kind === 'unknown' && decision.by === 'regex')
      ? 'a regular expression could not be evaluated'
      : branches.map(({ trace }) => controller.doubt?.(request, trace, isServed)).find(Boolean)
  const found = branches.flatMap((branch) => matchingExpectations(controller, branch))
  const pass = found.some((names) => names.includes(wanted))
  // An uncertain result throws, with one exception. If this controller has a rule for the request and the result
  // passes, it stands even if another controller also serves the host. A Gateway regex that cannot be evaluated always
  // throws.
  const hasRule = isServed || decision.kind !== 'denied' || (decision.by !== 'no-rule' && decision.by !== 'listener')
  if (uncertainty !== undefined && !(pass && hasRule && !gatewayTrace?.isUncertain))
    throw new Error(`the answer is not known: ${uncertainty}`)
  // If the objects have no creation times, the result must be the same in every order of creation.
  if (controller.inOtherOrders?.(request).some((other) => toServe(other, request, answer).pass !== pass))
    throw new Error(
      'the answer is not known: the older of several Ingresses or routes wins, and they have no creationTimestamp',
    )
  const message = (): string => {
    const { steps = [] } = explainRequest(first)
    const { namespace, ingress_name: name } = first.variables
    // Show the problems of the Ingress that served the request, or all problems if none did.
    const problems = (controller.problems ?? []).filter(
      ({ code, object }) =>
        !code.startsWith('CLI_ASSUMED') &&
        (!name || printRef(object) === printRef({ ...object, namespace, name } as typeof object)),
    )
    // A rejected Ingress has no location, so the trace cannot name it. Rejections are therefore always listed.
    const rejections = (controller.problems ?? []).filter(({ effect }) => effect === 'rejects')
    return [
      // `names` lists the equivalent expectations for one outcome. Show `404` if that comes first, and otherwise the
      // second entry, if any, which for a backend includes the path.
      `expected ${pass ? 'anything but ' : ''}${answer}, found ${found.map((names) => (names[0] === '404' ? names[0] : names.slice(0, 2).at(-1))).join('; ')}\n`,
      ...steps
        .filter(({ kind }) => kind !== 'detail')
        .slice(-4)
        .map((step) => printExplanation(step, 1)),
      ...[...new Set([...rejections.slice(0, 10), ...problems.slice(0, 3)])].map(
        (problem) => `  ${printProblem(problem)}\n`,
      ),
    ]
      .join('')
      .trimEnd()
  }
  return { pass, message }
}

/**
 * Validates an expectation and converts it to the format of `matchingExpectations`. Throws if it is malformed or names an unknown
 * Service.
 */
function readAnswer({ model, servicePorts = [] }: IngressUnderTest, answer: ExpectedAnswer): string {
  if (
    typeof answer === 'string' &&
    /^(?:refused|[1-5]\d\d(?: \S+)?|static files|try_files|stub_status|content_by_lua\w*)$/.test(answer)
  )
    return answer
  const [, name, port = '', path = ''] =
    /^(?:backend |(?:svc|service)\/)([^\s:]+)(:[\w-]+)?( \/\S*)?$/.exec(String(answer)) ?? []
  if (name === undefined)
    throw new Error(
      `expected svc/NAMESPACE/NAME[:PORT] [/PATH], a status such as '404', '301 URL' or 'refused', found ${quoteFound(answer)}`,
    )
  const known = [
    ...servicePorts.flat().flatMap((one) => [one, one.replace(/:.*/, '')]),
    ...model.backends.flatMap(namesOf),
  ]
  if (known.includes(`${name}${port}`)) return `backend ${name}${port}${path}`
  // A name without a namespace is accepted if only one namespace has it.
  const inAnyNamespace = [...new Set(known)].filter((one) => one.endsWith(`/${name}${port}`))
  if (inAnyNamespace.length === 1) return `backend ${inAnyNamespace[0]}${path}`
  const portsOfService = known.filter((one) => one.startsWith(`${name}:`))
  const suggestions = [
    ...new Set(portsOfService.length > 0 ? portsOfService : known.filter((one) => /^[^:]+\/[^:]+$/.test(one))),
  ].sort()
  throw new Error(
    `Service ${name}${port} is not in the input; there is ${suggestions.slice(0, 8).join(', ') || 'none'}`,
  )
}

function namesOf({ name, service, port, servicePort }: Backend): readonly string[] {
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
  const { backends: serving } = decision
  if (outcome.kind !== 'proxy' || serving.length === 0) return [answersOf(outcome)]
  return serving.map(({ backend }) => {
    const names = namesOf(backend)

    const expectations = [
      ...names,
      ...(controller.servicePorts?.find((aliases) => aliases.includes(names[1] ?? '')) ?? []),
      outcome.upstream,
    ].flatMap((name) => [`backend ${name}`, `backend ${name} ${outcome.path}`])
    return isBuiltInBackend(backend) ? ['404', ...expectations] : expectations
  })
}
