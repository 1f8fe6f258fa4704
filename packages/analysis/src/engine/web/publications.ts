// Lists the Ingress and route rules that expose a Service, each with a sample request that probably matches the rule.
// To learn whether it really reaches the Service, a caller can simulate that request with `followPublishedHost`.

import { type Ingress, keyOf, type ObjectRef, refOf } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { gatewayRoutesOf, routeManifest } from '../../input/gateway-input.ts'
import type { Input } from '../../input/input.ts'
import { backendRefsWithWeight, type ServedRule, servedRules, servedStreams } from '../../input/served-routes.ts'
import { resolveOtherGateways } from '../../input/spec-gateways.ts'
import { regexExample } from '../../layers/regex-example.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import { followInEachCreationOrder } from '../creation-orders.ts'
import type { ExplainContext } from '../explain-context.ts'
import type { Arrival, Hop } from '../hop.ts'
import { runPlan } from '../hops.ts'
import { listIngressPathRules, nginxAnnotationPrefix } from '../ingress/ingress-rules.ts'
import { nextStep } from '../plan.ts'
import { parseConnectionTarget, type Question } from '../read-question.ts'

/**
 * One way in which a Service is exposed: a backend of an Ingress or route rule, with a sample request for that rule.
 */
export interface Publication {
  readonly owner: ObjectRef
  readonly service: ObjectRef
  readonly port: string | number | undefined
  readonly sampleRequest: Question
  /** The owner's field with the HTTP rule or path, such as `spec.rules[0]`. */
  readonly field?: string
  /**
   * An Ingress is served over both HTTP and HTTPS. True for the secondary scheme: HTTP if the Ingress uses TLS or SSL
   * passthrough, and HTTPS otherwise.
   */
  readonly isSecondaryScheme?: boolean
  /** True if the route's Gateway is not in the input, so that the request's scheme, host and port are guesses. */
  readonly lacksGateway?: boolean
}

/**
 * The steps of a connection, each with a verdict (`hops`), and the backends that may receive it (`reachedBackends`).
 */
export interface FollowedPath {
  readonly hops: readonly Hop[]
  readonly reachedBackends: readonly Arrival[]
}

/**
 * Returns the backends of Ingresses and of routes that are attached to a Gateway. It includes rules that the controller
 * rejects or that another rule shadows.
 */
export const listPublications: (input: Input) => readonly Publication[] = memoizeByIdentity((input: Input) => [
  ...[...input.snapshot.ingresses].flatMap(ingressPublications),
  ...routePublications(input),
])

/**
 * Follows a connection to a host name that an Ingress, Gateway or Service publishes. It skips the client's DNS lookup.
 */
export function followPublishedHost(context: ExplainContext, from: FlowEnd, question: Question): FollowedPath {
  const target = parseConnectionTarget(question)
  const pathContext: ExplainContext = { ...context, reachedBackends: [] }
  // The oldest of conflicting Ingresses wins. Manifests have no creation times, so several creation orders are
  // tried. `'verdict'` compares only whether the connection succeeds in each, not which backend it reaches.
  const hops = followInEachCreationOrder(pathContext, target.host, 'verdict', (orderContext) =>
    runPlan(orderContext, [nextStep('publicName', { from, target, name: target.host })]),
  )
  return { hops, reachedBackends: pathContext.reachedBackends }
}

/**
 * Builds a URL that matches the host and path of a rule. The host may be a wildcard, and the path a regular expression.
 */
export function sampleUrl(scheme: string, host: string, path: string, port?: number, isLiteral = false): string {
  const example = !isLiteral && /[\^$*+?([|\\]/.test(path) ? regexExample(path) : path
  const defaultPort = scheme === 'https' ? 443 : 80
  const portSuffix = validPort(port) === undefined || port === defaultPort ? '' : `:${port}`
  const encodedPath = example.replace(/^\//, '').replaceAll(isLiteral ? /[\s?#]/g : /\s/g, encodeURIComponent)
  return `${scheme}://${sampleHost(host)}${portSuffix}/${encodedPath}`
}

/**
 * Returns a host name that matches a rule's host. An invalid host, such as one with an unexpanded variable, gives
 * `any.invalid`.
 */
export function sampleHost(host: string): string {
  const name = host.replace(/^\*\./, 'any.')
  // In a URL, a last label that is a number makes the host an IPv4 address.
  const isValid = /^(?:[\w-]{1,63}\.)*(?!\d+$|0x[\da-f]*$)[a-z\d][\w-]{0,62}$/.test(name)
  return name.length < 254 && isValid ? name : 'any.invalid'
}

function ingressPublications(ingress: Ingress): readonly Publication[] {
  const owner = refOf(ingress, 'Ingress')
  const annotation = (name: string): string | undefined => ingress.metadata?.annotations?.[nginxAnnotationPrefix + name]
  // For a canary Ingress, send the header or cookie that selects it.
  const [header, cookie] = [annotation('canary-by-header'), annotation('canary-by-cookie')]
  const value = annotation('canary-by-header-value') ?? regexExample(annotation('canary-by-header-pattern') ?? 'always')
  const headers = dropMalformedHeaders([
    ...(header ? [`${header}: ${value}`] : []),
    ...(cookie ? [`cookie: ${cookie}=always`] : []),
  ])
  const { tls = [], rules = [] } = ingress.spec ?? {}
  const schemes = tls.length > 0 || annotation('ssl-passthrough') ? ['https', 'http'] : ['http', 'https']
  return listIngressPathRules([ingress]).flatMap(({ host, path, pathType, backend, field }) => {
    const { name, port } = backend?.service ?? {}
    if (name === undefined) return []
    const isDefault = pathType === 'default'
    // A default backend serves the unmatched paths of the Ingress's own hosts.
    const hosts = isDefault && rules.length > 0 ? rules.map((rule) => rule.host ?? '') : [host]
    return hosts.flatMap((hostname) =>
      schemes.map((scheme) => ({
        owner,
        service: { ...owner, kind: 'Service', name },
        port: port?.name || port?.number,
        field,
        isSecondaryScheme: scheme !== schemes[0],
        sampleRequest: { to: sampleUrl(scheme, hostname, isDefault ? '/any' : path), headers },
      })),
    )
  })
}

function routePublications({ snapshot }: Input): readonly Publication[] {
  if (gatewayRoutesOf(snapshot).length === 0) return []
  // `undefined` excludes no Gateway, so all are resolved by the Gateway API specification, whatever their controller.
  // `placeholderGatewayKeys` has the Gateways that routes refer to but that are not in the input.
  const { resolution, placeholderGatewayKeys } = resolveOtherGateways(snapshot, undefined)
  return resolution.gateways.flatMap(({ object, listeners }) => {
    const lacksGateway = placeholderGatewayKeys.has(keyOf(object))
    return [
      // Streams are the routes that forward whole connections, such as TCPRoute and UDPRoute.
      ...servedStreams({ listeners }).map(({ route, hostname, port, backend: { port: servicePort, ...service } }) => ({
        owner: route,
        service,
        port: servicePort,
        sampleRequest: {
          to: `${sampleHost(hostname)}:${validPort(port) ?? 443}${route.kind === 'UDPRoute' ? '/udp' : ''}`,
        },
      })),
      // HTTPRoutes and GRPCRoutes. `servedRules` reads only the listeners, but expects them nested in this way.
      ...servedRules({ gateway: { ports: [{ listeners }] } }).flatMap((rule) => {
        const listener = lacksGateway ? assumedListener(rule.listener) : rule.listener.object
        return rulePublications(snapshot, rule, listener)
      }),
    ].map((publication) => ({ ...publication, ...(lacksGateway && { lacksGateway }) }))
  })
}

/** The protocol and port with which a client connects to a listener. */
interface ListenerAddress {
  readonly protocol: string
  readonly port: number | undefined
}

/** Returns a publication for each backendRef of an HTTPRoute or GRPCRoute rule that has a positive weight. */
function rulePublications(
  snapshot: Input['snapshot'],
  rule: ServedRule,
  listener: ListenerAddress,
): readonly Publication[] {
  const { route, ruleIndex } = rule
  return backendRefsWithWeight(routeManifest(snapshot, route)?.spec?.rules?.[ruleIndex]?.backendRefs).map(
    ({ reference }) => {
      const { kind = 'Service', namespace = route.namespace ?? '', name, port } = reference
      return {
        owner: route,
        service: { kind, namespace, name },
        port,
        field: `spec.rules[${ruleIndex}]`,
        sampleRequest: sampleRequestFor(rule, listener),
      }
    },
  )
}

/**
 * Guesses the protocol and port of a listener whose Gateway is not in the input, from the port and section name in the
 * routes' parentRefs.
 */
function assumedListener({ object, routes }: ServedRule['listener']): ListenerAddress {
  // `object` is a stand-in for the real listener, so its port counts only if a route names it.
  const isPortInParentRefs = routes.some((route) =>
    route.object.spec?.parentRefs?.some(({ port }) => port === object.port),
  )
  const port = isPortInParentRefs ? object.port : undefined
  return { protocol: port === 443 || /https|websecure|tls/.test(object.name) ? 'HTTPS' : 'HTTP', port }
}

export function sampleRequestFor({ hostname, match }: ServedRule, listener: ListenerAddress): Question {
  const printPairs = (matches: typeof match.headers, separator: string): readonly string[] =>
    matches.map(
      ({ name, value, type }) => `${name}${separator}${type === 'RegularExpression' ? regexExample(value) : value}`,
    )
  const query = printPairs(match.queryParams, '=')
    .map((pair) => pair.replaceAll(/[\s&+#%]/g, encodeURIComponent))
    .join('&')
  // `pathSuffix` is `/Method` for a gRPC match on a method of any service.
  const path = match.pathSuffix ? `/any${match.pathSuffix}` : match.path
  const scheme = listener.protocol === 'HTTPS' ? 'https' : 'http'
  const url = sampleUrl(scheme, hostname, path, listener.port, match.pathType !== 'RegularExpression')
  return {
    to: query ? `${url}?${query}` : url,
    headers: dropMalformedHeaders(printPairs(match.headers, ': ')),
    ...(match.method && { method: match.method }),
  }
}

// Drops malformed headers, so that an invalid object cannot make the sample request invalid.
const dropMalformedHeaders = (headers: readonly string[]): readonly string[] =>
  headers.filter((line) => /^[^:\s]+: .*$/.test(line))
const validPort = (port = 0): number | undefined =>
  Number.isInteger(port) && port > 0 && port < 65_536 ? port : undefined
