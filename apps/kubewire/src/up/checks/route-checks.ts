// Generates the checks of `kubewire up` for the user's routes. The expected response comes from the rule as it is
// written, so a rule whose Service is missing fails, although the controller is right to answer 500.

import { gatewayRoutesOf } from '@kubewire/analysis/internal'
import { printRef, refOf } from '@kubewire/kube-model'
import {
  coversHostname,
  type GatewayRoute,
  type GatewaySnapshot,
  type ResolvedMatch,
  type RouteRule,
  resolveGateways,
  type UrlRewrite,
} from '@kubewire/kube-model/gateway'
import { defaultGatewayController } from '@kubewire/nginx-gen/gateway'
import { type DemoCheck, programCheck } from './check.ts'
import { curlViaIngress } from './ingress.ts'
import { chooseRequest, type RouteRequest, type ServedMatch, servedMatchesOf } from './route-requests.ts'

/** Returns a check for each match of each rule. What cannot be checked gets one that is skipped with the reason. */
export function routeChecks(snapshot: GatewaySnapshot): readonly DemoCheck[] {
  const { gateways, routes } = resolveGateways(snapshot, {
    controllerName: defaultGatewayController,
    asksExternalAuth: true,
    checkExtensions: () => undefined,
    checkParameters: () => undefined,
    checkRegex: () => undefined,
  })
  const all = gateways.flatMap(({ listeners }) => listeners).flatMap(servedMatchesOf)
  return gatewayRoutesOf(snapshot).flatMap((route) => {
    const routeName = printRef(refOf(route))
    const parents = routes.find(({ ref }) => printRef(ref) === routeName)?.parents ?? []
    const failure = parents.flatMap(({ conditions }) => conditions).find(({ status }) => status === 'False')
    return (route.spec?.rules ?? []).flatMap((rule, index) => {
      const name = `${routeName} spec.rules[${index}]`
      if (route.kind !== 'HTTPRoute') return unchecked(name, 'only HTTPRoutes are checked')
      const served = all.filter((one) => printRef(one.route.ref) === routeName && one.ruleIndex === index)
      if (served.length === 0) return unchecked(name, failure?.message ?? 'no Gateway of the class kubewire serves it')
      const reason = whyResponseIsUnknown(rule, route, snapshot)
      if (reason !== undefined) return unchecked(name, reason)
      // With several backends, a request would reach the broken one only by chance.
      const { targets = [] } = served[0]?.route.rules.find((one) => one.index === index) ?? {}
      const broken = targets.length > 1 && targets.find((target) => target.weight > 0 && target.failure)?.failure
      if (broken)
        return { name, expected: 'valid', describeAction: () => 'its backendRefs', perform: async () => broken }
      const checks = [...Map.groupBy(served, ({ match }) => match)].map(([match, candidates]) => {
        const request = firstUsableRequest(candidates, all, snapshot)
        return typeof request === 'string' ? unchecked(name, request) : requestCheck(name, rule, match, request)
      })
      const unobserved = (rule.filters ?? []).filter(({ type }) => !observedFilters.includes(type))
      return [...checks, ...unobserved.map(({ type }) => unchecked(name, `its ${type} filter is not checked`))]
    })
  })
}

const observedFilters = ['RequestRedirect', 'URLRewrite']

function unchecked(name: string, whyUnchecked: string): DemoCheck {
  return { name, whyUnchecked, expected: '', describeAction: () => '', perform: async () => whyUnchecked }
}

function whyResponseIsUnknown(
  { filters = [], backendRefs = [] }: RouteRule,
  { metadata }: GatewayRoute,
  { services, backendTlsPolicies }: GatewaySnapshot,
): string | undefined {
  const deciding = filters.find(({ type }) => type === 'ExtensionRef' || type === 'ExternalAuth')
  if (deciding !== undefined) return `its ${deciding.type} filter decides the response`
  for (const { kind = 'Service', name, namespace = metadata?.namespace, port, filters = [] } of backendRefs) {
    const { type, ports = [] } = services.get(name, namespace)?.spec ?? {}
    const { appProtocol = '' } = ports.find((one) => one.port === port) ?? {}
    const hasTls = [...(backendTlsPolicies ?? [])].some(
      (policy) => policy.metadata?.namespace === namespace && policy.spec?.targetRefs.some((ref) => ref.name === name),
    )
    if (filters.length > 0) return `its backend ${name} has filters`
    if (kind !== 'Service' || type === 'ExternalName') return `its backend ${name} has no mock Pods`
    if (hasTls || /h2c|grpc|https|wss/i.test(appProtocol)) return `the mock Pods of ${name} serve only plain HTTP/1.1`
  }
  return undefined
}

function firstUsableRequest(
  candidates: readonly ServedMatch[],
  all: readonly ServedMatch[],
  { ingresses, gateways }: GatewaySnapshot,
): RouteRequest | string {
  const ingressHosts = [...ingresses].flatMap(({ spec }) => spec?.rules ?? []).map(({ host = '' }) => host)
  const results = candidates.map((served) => {
    const gateway = [...(gateways ?? [])].find((one) => printRef(refOf(one)) === printRef(served.listener.ref))
    const { addresses, infrastructure } = gateway?.spec ?? {}
    if (addresses?.length || infrastructure?.parametersRef || infrastructure?.annotations)
      return 'its Gateway needs an address of its own'
    if (served.hostname === '*' && ingressHosts.includes('')) return 'an Ingress also serves every host'
    const request = chooseRequest(served, all)
    if (typeof request === 'string') return request
    const { hostname } = request.url
    return ingressHosts.some((host) => coversHostname(host, hostname)) ? `an Ingress also serves ${hostname}` : request
  })
  return results.find((result) => typeof result !== 'string') ?? results[0] ?? ''
}

function requestCheck(name: string, rule: RouteRule, match: ResolvedMatch, request: RouteRequest): DemoCheck {
  const { url, method, headers } = request
  const { expected, hasBody } = expectedResponse(rule, match, request)
  const methodFlags = method === 'HEAD' ? ['--head'] : ['-X', method]
  const command = curlViaIngress(
    url.href,
    '-k',
    ...(method === 'GET' ? [] : methodFlags),
    ...headers.flatMap((header) => ['-H', `${header.name}: ${header.value}`]),
    ...(hasBody ? [] : ['-o', '/dev/null']),
    ...['-w', '%{http_code} %{redirect_url}\\n'],
  )
  const check = programCheck(`${name} serves ${url.href}`, 'outside', command, expected, { isInTour: true })
  return { ...check, needsIngress: true }
}

/** The output is the body, if `hasBody` is set, followed by the status and the target of a redirect. */
function expectedResponse(
  { filters = [], backendRefs = [] }: RouteRule,
  match: ResolvedMatch,
  { url, method }: RouteRequest,
): { readonly expected: string | RegExp; readonly hasBody: boolean } {
  const redirect = filters.find(({ requestRedirect }) => requestRedirect)?.requestRedirect
  if (redirect !== undefined) {
    const target = modifiedUrl(url, match, redirect)
    target.protocol = redirect.scheme ?? url.protocol
    target.port = String(redirect.port ?? '')
    return { expected: `${redirect.statusCode ?? 302} ${target.href}`, hasBody: false }
  }
  const names = backendRefs.filter(({ weight }) => weight !== 0).map(({ name }) => name)
  if (names.length === 0) return { expected: '500', hasBody: false }
  if (method === 'HEAD') return { expected: '200', hasBody: false }
  const { pathname, search, host } = modifiedUrl(url, match, filters.find(({ urlRewrite }) => urlRewrite)?.urlRewrite)
  const received = `${method} ${pathname}${search} host ${host}`.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&')
  // A mock Pod starts its reply with the names of all its Services.
  return { expected: new RegExp(`^(?:\\S+,)?(?:${names.join('|')})(?:,\\S+)? at \\S+ got ${received} `), hasBody: true }
}

function modifiedUrl(url: URL, match: ResolvedMatch, { hostname = url.hostname, path }: UrlRewrite = {}): URL {
  const modified = new URL(url)
  modified.hostname = hostname
  if (path?.replaceFullPath !== undefined) modified.pathname = path.replaceFullPath
  if (path?.replacePrefixMatch !== undefined) {
    const rest = url.pathname.slice(match.path.replace(/\/$/, '').length)
    modified.pathname = path.replacePrefixMatch.replace(/\/$/, '') + rest
  }
  return modified
}
