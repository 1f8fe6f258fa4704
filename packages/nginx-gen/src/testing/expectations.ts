// Converts both sides of a `toServe` assertion to text, so that match-request.ts can compare them. An "expectation" is
// such a text, for example `backend shop/api:80 /cups` or `404`.
//
// What the test expects becomes one expectation. What the simulation found becomes the list of all expectations that it
// satisfies, such as `backend shop/api`, `backend shop/api /cups` and `backend shop/api:80`.

import { quoteFound } from '@kubewire/kube-model'
import type { Backend } from '../read/model/backend.ts'
import { isBuiltInBackend } from '../simulate/decide.ts'
import type { RequestBranch } from '../simulate/simulate-controller.ts'
import type { IngressUnderTest } from './ingress-of.ts'
import { expectationTextsOf } from './read-request.ts'
import type { ExpectedAnswer } from './request-row.ts'

/**
 * Validates an expectation and converts it to the format of `matchingExpectations`. Throws if it is malformed or names
 * an unknown Service.
 */
export function normalizeExpectation(controller: IngressUnderTest, answer: ExpectedAnswer): string {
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
export function matchingExpectations(
  controller: IngressUnderTest,
  { trace, decision }: RequestBranch,
): readonly (readonly string[])[] {
  const { outcome } = trace
  const { receivingBackends } = decision
  if (outcome.kind !== 'proxy' || receivingBackends.length === 0) return [expectationTextsOf(outcome)]
  return receivingBackends.map(({ backend }) => {
    const names = backendNamesOf(backend)
    // The second name is the one with the port, such as `shop/api:80`.
    const [, nameWithPort = ''] = names
    // Each item of `servicePorts` lists the names of one Service port: by number and by name.
    const portAliases = controller.servicePorts?.find((aliases) => aliases.includes(nameWithPort)) ?? []
    const expectations = [...names, ...portAliases, outcome.upstream].flatMap((name) => [
      `backend ${name}`,
      `backend ${name} ${outcome.path}`,
    ])
    const status = outcome.status ?? (isBuiltInBackend(backend) ? 404 : undefined)
    return status === undefined ? expectations : [String(status), ...expectations]
  })
}

/**
 * Picks the text for the failure message from the expectations that match one outcome: the second, which is the more
 * detailed (`backend NAME PATH` after `backend NAME`), or the only one. The built-in default backend is shown as `404`,
 * and a redirect with its URL.
 */
export function describeOutcome([first, second]: readonly string[]): string | undefined {
  const isRedirect = /^\d{3} /.test(first ?? '')
  return first === '404' || isRedirect ? first : (second ?? first)
}
