// What one side does with a request, in terms that mean the same for an Ingress and for a route.

import {
  type ClusterSnapshot,
  groupBy,
  keyOf,
  printGoDuration,
  printPercent,
  printRef,
  refOf,
} from '@kubewire/kube-model'
import {
  type Backend,
  backendsByName,
  isInspected,
  type Model,
  printOutcome,
  type SimulatedRequest,
  type Trace,
} from '@kubewire/nginx-gen'
import { type Protections, protectionsOf, simulateGateway } from '@kubewire/nginx-gen/gateway'
import { decideRequest } from '@kubewire/nginx-gen/internal'
import { simulateIngress } from '../layers/simulate-ingress.ts'
import { type Side, unknownPortsLabel } from './answers/sides.ts'
import { flattenValue } from './flatten-value.ts'
import { admits, clientsAround, outsideClient } from './lost-protections.ts'

/** The fate of a request from a client that passes the source ranges and the authentication. */
export interface Observation {
  /** The object and the rule that take it. */
  readonly source: string | undefined
  readonly isGateway: boolean
  /** Whether the implementation decides: the dialect or precedence of a regex, or a vendor's filter or backend. */
  readonly isUncertain: boolean
  readonly answer: string
  /** Set where no backend gets the request. */
  readonly status: number | undefined
  readonly isHttpsRedirect: boolean
  /** Of each share that reaches a backend; of the rule where none does. */
  readonly protections: readonly Protections[]
  /** Further protections, which are either there or not. */
  readonly guards: readonly string[]
  /** Headers and settings by name. */
  readonly details: { readonly [name: string]: string | undefined }
}

/** An observation before it is put into words. */
interface Routed extends Pick<Observation, 'source' | 'isGateway' | 'isUncertain' | 'guards' | 'details'> {
  readonly shares: readonly Share[]
}

interface Share {
  readonly probability: number
  readonly trace: Trace
  readonly backend: Backend | undefined
  readonly protections: Protections | undefined
}

/** Prepares a side for many requests. */
export function createObserver(side: Side): (request: SimulatedRequest) => Observation {
  const viaIngress = ingressRouter(side)
  const route = (request: SimulatedRequest): Routed => viaGateway(side, request) ?? viaIngress(request)
  return (given) => {
    const request = { ...given, clientAddress: outsideClient }
    const first = route(request)
    const guarded = first.shares
      .map(({ protections }) => protections)
      .find((one) => one && (one.basicAuth || !admits(one, outsideClient)))
    const admitted = guarded && {
      ...request,
      clientAddress: clientsAround(guarded).find((one) => admits(guarded, one)) ?? outsideClient,
      headers: { authorization: 'Basic x', ...request.headers },
    }
    return describe(side, request, admitted === undefined ? first : route(admitted))
  }
}

function viaGateway(side: Side, request: SimulatedRequest): Routed | undefined {
  const foreign = side.foreign.size === 0 ? undefined : simulateGateway(side.foreignModel, request)
  const isForeign = foreign !== undefined && side.foreign.has(printRef(foreign.port.gateway))
  const model = isForeign ? side.foreignModel : side.model
  const traced = isForeign ? foreign : simulateGateway(model, request)
  if (traced === undefined) return undefined
  const {
    rules: [winner],
    branches,
    port,
    listener,
    others,
  } = traced
  const hasRivalRegex = traced.rules.length > 1 && traced.rules.some(({ match }) => match.pattern)
  const [{ features = model.plain, target }] = branches
  return {
    source: winner && `${printRef(winner.route)} spec.rules[${winner.rule.index}]`,
    isGateway: true,
    isUncertain:
      traced.isUncertain || (isForeign && (hasRivalRegex || branches.some((one) => one.target?.isUnsupported))),
    shares: branches.map(({ probability, trace, features, target }) => ({
      probability,
      trace,
      backend: backendsByName(model).get(trace.variables['proxy_upstream_name'] ?? ''),
      protections: features && protectionsOf(model, features, trace.variables['location_path'] ?? '', target),
    })),
    guards: commonGuards(
      model,
      port.clientValidation?.isOptional === false,
      branches.map(({ trace }) => trace),
    ),
    details: {
      ...changedSettings(model, features),
      'TLS Secret':
        request.scheme === 'https' ? listener.object.tls?.certificateRefs?.map(({ name }) => name).join() : undefined,
      deadline: [winner?.rule.requestTimeoutMs, winner?.rule.backendTimeoutMs]
        .flatMap((ms) => (ms ? printGoDuration(ms) : []))
        .join(),
      mirrors: target?.filters.mirrors.map(({ backend }) => keyOf(backend.service)).join(),
      compression: port.policy?.compression && printCompression(port.policy.compression),
      'headers to the authentication service': target?.filters.externalAuth?.requestHeaders.join(),
      'also routed, at another address, by': others.map(printRef).join(', '),
    },
  }
}

function printCompression(settings: object): string {
  return Object.entries(settings)
    .map(([key, value]) => `${key}=${value}`)
    .join(', ')
}

function ingressRouter({ model, snapshot }: Side): (request: SimulatedRequest) => Routed {
  return (request) => {
    const trace = simulateIngress(model, request)
    const names = [request.host, request.host.replace(/^[^.]+/, '*'), '_']
    const decision = decideRequest(model, request, trace)
    const { server, location, backends: serving } = decision
    const { namespace, ingress_name: name = '', location_path: path = '' } = trace.variables
    const ingress = snapshot.ingresses.get(name, namespace)
    const { features = model.plain } = location ?? {}
    const annotations = Object.keys(ingress?.metadata?.annotations ?? {}).map((key) =>
      key.replace(`${model.options.annotationsPrefix}/`, ''),
    )
    const all = protectionsOf(model, features, path)
    // The default limit is mentioned once, not for every path.
    const hasOwnLimit = annotations.includes('proxy-body-size') || model.settings['proxy-body-size'] !== '1m'
    const protections = { ...all, hasDefaultBodyLimit: !hasOwnLimit }
    return {
      source: ingress && `${printRef(refOf(ingress, 'Ingress'))} ${path}`,
      isGateway: false,
      isUncertain: decision.kind === 'unknown' && decision.by === 'regex',
      shares: (serving.length > 0 ? serving : [{ probability: 1, backend: undefined }]).map((one) => ({
        ...one,
        trace,
        protections,
      })),
      guards: [
        ...commonGuards(
          model,
          server?.clientAuth === undefined
            ? annotations.includes('assumed-auth-tls-secret')
            : server.clientAuth.kind === 'denied' || server.clientAuth.verifyClient === 'on',
          [trace],
        ),
        ...(server?.passthrough || annotations.includes('ssl-passthrough') ? ['TLS passthrough'] : []),
        ...annotations.filter((key) => key.endsWith('-snippet')).map((key) => `whatever its ${key} enforces`),
      ],
      details: {
        ...changedSettings(model, features),
        'TLS Secret':
          request.scheme === 'https'
            ? ingress?.spec?.tls?.find(({ hosts }) => hosts?.some((host) => names.includes(host)))?.secretName
            : undefined,
      },
    }
  }
}

function commonGuards(model: Model, verifiesClients: boolean, traces: readonly Trace[]): readonly string[] {
  const proxied = traces.filter(({ outcome }) => outcome.kind === 'proxy')
  const isEncrypted =
    proxied.length > 0 &&
    proxied.every(({ outcome }) => outcome.kind === 'proxy' && /^(https|grpcs):/.test(outcome.target))
  return [
    ...(verifiesClients ? ['client certificate'] : []),
    ...(isEncrypted ? ['TLS to the backend'] : []),
    ...(isEncrypted && proxied.every(verifiesBackend) ? ["verification of the backend's certificate"] : []),
    ...(traces.some((trace) => isInspected(model, trace)) ? ['ModSecurity'] : []),
  ]
}

function verifiesBackend({ server, location }: Trace): boolean {
  const nodes = [server ?? [], location].flat().flatMap(({ children }) => children)
  return nodes.findLast(({ name }) => /^(?:proxy|grpc)_ssl_verify$/.test(name))?.args[0] === 'on'
}

const knownSettings = new WeakMap<object, Observation['details']>()

/** The settings that no single request shows, where they differ from the default. */
function changedSettings({ plain }: Model, features: Model['plain']): Observation['details'] {
  const read = (): Observation['details'] => {
    const defaults = flattenValue(plain)
    const isHidden = (leaf: string): boolean =>
      /^(affinity|balancing|mirror|error-handling|proxy|external-auth)\./.test(leaf) &&
      !/\.(bodySize|requestBuffering|url|host|responseHeaders)$/.test(leaf)
    return Object.fromEntries(
      [...flattenValue(features)].filter(([leaf, value]) => isHidden(leaf) && defaults.get(leaf) !== value),
    )
  }
  const settings = knownSettings.get(features) ?? read()
  knownSettings.set(features, settings)
  return settings
}

function describe({ snapshot }: Side, request: SimulatedRequest, { shares, ...routed }: Routed): Observation {
  const served = shares.filter(({ trace, backend }) => trace.outcome.kind === 'proxy' && backend?.service !== undefined)
  const { outcome, responseHeaders = {} } = (served[0] ?? shares[0])?.trace ?? {}
  // ingress-nginx drops a trailing slash from this redirect.
  const withoutSlash = (url = ''): string => url.replace(/\/$/, '')
  const isHttpsRedirect =
    outcome?.kind === 'answer' &&
    withoutSlash(outcome.location) === withoutSlash(`https://${request.host}${request.path}`) &&
    request.scheme === 'http'
  const answers = groupBy(shares, (share) =>
    isHttpsRedirect ? `answers ${outcome.status} to the same URL with https` : printShare(snapshot, share),
  )
  const headers = (label: string, all: object): Observation['details'] =>
    Object.fromEntries(
      Object.entries(all)
        .filter(
          ([name]) => !/^(x-real-ip|x-forwarded-for|strict-transport-security|vary|access-control-.*)$/.test(name),
        )
        .map(([name, value]) => [`${label} header ${name}`, value]),
    )
  const allowsOrigin = request.headers?.['origin'] && responseHeaders['access-control-allow-origin']
  return {
    ...routed,
    isHttpsRedirect,
    answer: [...answers]
      .map(([text, group]) =>
        answers.size === 1 ? text : `${text} [${printPercent(group.reduce((sum, one) => sum + one.probability, 0))}]`,
      )
      .sort()
      .join(' or '),
    status: served.length > 0 ? undefined : outcome?.kind === 'answer' ? outcome.status : 404,
    protections: (served.length > 0 ? served : shares).flatMap(({ protections }) => protections ?? []),
    details:
      served.length === 0 || outcome?.kind !== 'proxy'
        ? {}
        : {
            ...routed.details,
            ...headers('request', outcome.headers),
            ...headers('response', responseHeaders),
            protocol: outcome.by === 'proxy_pass' ? 'HTTP/1.1' : outcome.by === 'grpc_pass' ? 'HTTP/2' : 'FastCGI',
            CORS:
              allowsOrigin &&
              `origin allowed${responseHeaders['access-control-allow-credentials'] === 'true' ? ' with credentials' : ''}`,
          },
  }
}

function printShare({ services }: ClusterSnapshot, { trace: { outcome }, backend }: Share): string {
  if (outcome.kind === 'answer' && outcome.location !== undefined)
    return printOutcome({ ...outcome, location: outcome.location.replace(/^https?:\/\/[^/?]+$/, '$&/') })
  if (outcome.kind === 'answer' || outcome.kind === 'other') return printOutcome(outcome)
  const service = backend?.service && services.get(backend.service.name, backend.service.namespace)
  if (outcome.kind === 'refused' || service === undefined) return 'answers 404'
  const port =
    backend?.servicePort ??
    service.spec?.ports?.find(({ name, port, targetPort }) =>
      [name, port, targetPort].map(String).includes(backend?.port ?? ''),
    )
  return printOutcome({
    ...outcome,
    upstream: keyOf(service) + (service.metadata?.labels?.[unknownPortsLabel] ? '' : `:${port?.port ?? backend?.port}`),
  })
}
