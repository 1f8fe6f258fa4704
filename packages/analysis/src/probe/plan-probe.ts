// Plans what `explain --probe` may contact: the destination as each client addresses it, and the backends behind it.
// Planning sends nothing. It reads the steps of the path that `explain` predicts offline. A step has its kind in
// `stepName`, and its arguments in `stepInput`. These kinds matter here:
// - `name`, `address`, `namedService`: the client `from` connects to a DNS name, an IP address or `svc/NAME`.
// - `service`: the connection passes a Service.
// - `route`: the `controller` Pod of an Ingress class or Gateway (`entryPoint`) routes the request.
// - `endpoint`: a Pod-to-Pod connection (`flow`) arrives.
//
// A "check" is one DNS lookup, TCP connection or HTTP request to attempt. A "call" is a connection to a Service.

import { parseIp, quoteFound, type Service } from '@kubewire/kube-model'
import { followConnection } from '../engine/diagnosis.ts'
import { createExplainContext, type ExplainContext, type ExplainOptions } from '../engine/explain-context.ts'
import type { ServiceCall, StepInputs } from '../engine/plan.ts'
import { type ConnectionTarget, parseConnectionTarget, type Question } from '../engine/read-question.ts'
import { externalAddresses } from '../engine/service/service-addresses.ts'
import { findServiceEndpoints, knownOrInferredSlices } from '../engine/service/service-endpoints.ts'
import { buildWebRequest } from '../engine/web/controller-service.ts'
import { findFrontingServices } from '../engine/web/web-request.ts'
import { ArgumentError } from '../errors.ts'
import type { Input } from '../input/input.ts'
import type { KnownPod } from '../input/known-pods.ts'
import type { FlowEnd } from '../policy/network-policy.ts'
import { meshSidecarNames, type ProbeCheck, type ProbeOptions, type ProbeSettings } from './commands.ts'
import { type AnyStep, type ProbeBackend, planBackends, realPod } from './plan-backends.ts'

/** The ingress controller or Gateway on a client's path. */
export interface FrontController {
  readonly name: string
  readonly pod: KnownPod | undefined
  /** The client's request, addressed to the port of the controller's Pod. */
  readonly check: ProbeCheck | undefined
  readonly publishedAddresses: readonly string[]
}

/** The checks planned for one client's path. */
export interface ClientPath {
  /** Where the checks run: a Pod, or `here` for this machine. Undefined if no command can be run on the client. */
  readonly client: KnownPod | 'here' | undefined
  readonly lookupCheck: ProbeCheck | undefined
  /** The addresses that the name should resolve to. Empty if they are not known. */
  readonly expectedAddresses: readonly string[]
  readonly destinationCheck: ProbeCheck | undefined
  /** The first Service on the path. */
  readonly service: Service | undefined
  /** A connection to that Service's cluster IP, which distinguishes a DNS failure from a kube-proxy failure. */
  readonly clusterIpCheck: ProbeCheck | undefined
  readonly controller: FrontController | undefined
  /**
   * The Pod that connects to the backends: the controller, or else the client. Undefined if there are no
   * backends, if it is not a real Pod, or if it has a mesh sidecar, which connects on its behalf.
   */
  readonly backendCallerPod: KnownPod | undefined
  readonly backends: readonly ProbeBackend[]
  /** The total number of backends, including those beyond the limit that are not probed. */
  readonly totalBackendCount: number
}

/** The clients and backends that one probe may contact, with its settings. */
export interface ProbePlan {
  readonly context: ExplainContext
  /** A description of the connection, as `FROM → TO`. */
  readonly description: string
  readonly settings: ProbeSettings
  readonly clientPaths: readonly ClientPath[]
  /**
   * Messages about what the probe cannot observe, regardless of the user's permissions, such as `only TCP connections
   * are tried`.
   */
  readonly gaps: readonly string[]
}

const maxClients = 3
const maxBackends = 8

/**
 * Checks that the request is safe to send: GET or HEAD, without a body, and with a well-formed host and headers.
 *
 * @throws ArgumentError if the probe must not send this request
 */
export function assertSafeProbeRequest(question: Question): void {
  const { method = 'GET', headers = [] } = question
  if (!/^(?:GET|HEAD)$/i.test(method)) throw new ArgumentError(`a probe sends only GET or HEAD, found ${method}`)
  const unsafeHeader = headers.find(
    (line) => !/^\w[\w-]*:[\t -~]*$/.test(line) || /^(?:content-length|transfer-encoding):/i.test(line),
  )
  if (unsafeHeader !== undefined)
    throw new ArgumentError(
      `a probe sends no body, and only headers of printable ASCII, found ${quoteFound(unsafeHeader)}`,
    )
  const { host } = parseConnectionTarget(question)
  // The host becomes an argument of a command, which would take a leading `-` for an option.
  if (host.startsWith('-')) throw new ArgumentError(`expected a host name, found ${quoteFound(host)}`)
}

/**
 * Follows the connection offline, and derives the checks from the steps that it takes. Plans at most 3 clients and 8
 * backends.
 *
 * @throws ArgumentError in the same cases as `explain` and `assertSafeProbeRequest`
 */
export async function planProbe(
  input: Input,
  question: Question,
  options: ExplainOptions & ProbeOptions,
): Promise<ProbePlan> {
  assertSafeProbeRequest(question)
  const target = parseConnectionTarget(question)
  const steps: AnyStep[] = []
  const context = createExplainContext(input, options)
  await followConnection(context, question, (step) => steps.push(step as AnyStep))
  const clients = groupStepsByClient(steps)
  const gaps = new Set<string>()
  const backendsByCheck = new Map<string, ProbeBackend>()
  const headers = (question.headers ?? []).filter((line) => !/^host:/i.test(line))
  const sendsHeaders: ProbeCheck['sendsHeaders'] = options.isInsecure ? 'always' : 'if-verified'
  const clientPaths = [...clients].slice(0, maxClients).map(([from, clientSteps]) => {
    const clientPath = planClientPath(context, target, from, clientSteps)
    // Clients share backend objects, so that each backend is examined once and the limit applies to the whole probe.
    const backends = clientPath.backends.flatMap((backend) => {
      const key = JSON.stringify(backend.check)
      if (!backendsByCheck.has(key) && backendsByCheck.size < maxBackends) backendsByCheck.set(key, backend)
      return backendsByCheck.get(key) ?? []
    })
    if (backends.length < clientPath.totalBackendCount)
      gaps.add(`only ${backends.length} of ${clientPath.totalBackendCount} endpoints are probed`)
    if (clientPath.client === undefined)
      gaps.add('nothing can be run on the client; name a running Pod, or omit --from to connect from this machine')
    if (clientPath.backends.some(({ protocol }) => protocol !== 'TCP')) gaps.add('only TCP connections are tried')
    const { destinationCheck: check } = clientPath
    // Only the destination is verified, because the certificate of an endpoint seldom has the name in the URL.
    const destinationCheck = check && headers.length > 0 ? { ...check, sendsHeaders } : check
    return { ...clientPath, destinationCheck, backends }
  })
  if (clients.size > maxClients) gaps.add(`only ${maxClients} of ${clients.size} client Pods are probed`)
  return {
    context,
    description: `${question.from || 'this machine'} → ${question.to}`,
    settings: { ...options, method: (question.method ?? 'GET').toUpperCase(), headers },
    clientPaths,
    gaps: [...gaps],
  }
}

/** Reports whether a Pod has a service mesh sidecar, which accepts its connections even if the destination is down. */
export function hasMeshSidecar({ spec }: KnownPod): boolean {
  const containers = [...(spec.containers ?? []), ...(spec.initContainers ?? [])]
  return containers.some(({ name = '' }) => meshSidecarNames.includes(name))
}

/** Groups the steps of the offline prediction by client, omitting the steps of its DNS query. */
function groupStepsByClient(steps: readonly AnyStep[]): ReadonlyMap<FlowEnd, readonly AnyStep[]> {
  const clients = new Map<FlowEnd, AnyStep[]>()
  let clientSteps: AnyStep[] = []
  for (const step of steps) {
    // All steps up to the first step of the next client belong to this one.
    const isDestinationStep =
      step.stepName === 'name' || step.stepName === 'address' || step.stepName === 'namedService'
    if (isDestinationStep && !clients.has(step.stepInput.from)) {
      clientSteps = []
      clients.set(step.stepInput.from, clientSteps)
    }
    if (serviceCallOf(step)?.endpointRole?.kind !== 'dns') clientSteps.push(step)
  }
  return clients
}

function serviceCallOf(step: AnyStep): ServiceCall | undefined {
  if (step.stepName === 'service') return step.stepInput
  return 'call' in step.stepInput ? step.stepInput.call : undefined
}

/** Plans the checks for one client from its steps. */
function planClientPath(
  context: ExplainContext,
  target: ConnectionTarget,
  from: FlowEnd,
  steps: readonly AnyStep[],
): ClientPath {
  // An external client without an address means that `--from` was omitted.
  const client = from.kind === 'address' && from.ip === undefined ? 'here' : realPod(from)
  const routeIndex = steps.findIndex(({ stepName }) => stepName === 'route')
  const stepsBeforeRoute = routeIndex < 0 ? steps : steps.slice(0, routeIndex)
  const call = stepsBeforeRoute.find((step) => step.stepName === 'service')?.stepInput
  const routeStep = steps.find((step) => step.stepName === 'route')?.stepInput
  const port = target.isServiceReference ? (call?.port ?? 0) : Number(target.port)
  const request: ProbeCheck = {
    kind: target.request?.scheme ?? 'tcp',
    address: target.host,
    port,
    hostHeader: target.hostHeader ?? target.request?.host ?? '',
    path: target.request?.path ?? '/',
    tlsServerName: buildWebRequest(from, target).serverName,
  }
  const isTcp = (call?.protocol ?? target.protocol) === 'TCP'
  const isName = !target.isServiceReference && target.ip === undefined
  const clusterHostPort = call?.via === 'clusterIP' && client !== 'here' ? clusterIpHostPort(call) : undefined
  const destination = target.isServiceReference
    ? requestToService(context, request, client, call, clusterHostPort)
    : request
  const backends = planBackends(context, request, steps)
  const caller = backends.length === 0 ? undefined : realPod(routeStep ? routeStep.controller : from)
  const expectedAddresses = stepsBeforeRoute.flatMap((step) =>
    step.stepName === 'address' ? step.stepInput.ip.text : [],
  )
  return {
    client,
    lookupCheck: isName ? { ...request, kind: 'resolve' } : undefined,
    expectedAddresses,
    destinationCheck: isTcp ? destination : undefined,
    service: call?.service,
    clusterIpCheck: isTcp && isName && clusterHostPort ? { ...request, ...clusterHostPort, kind: 'tcp' } : undefined,
    controller: routeStep && planFrontController(context, routeStep, request, stepsBeforeRoute),
    backendCallerPod: caller && !hasMeshSidecar(caller) ? caller : undefined,
    backends,
    totalBackendCount: backends.length,
  }
}

type HostPort = Pick<ProbeCheck, 'address' | 'port'>

/**
 * Addresses a request whose destination is `svc/…`, which is not an address. A Pod connects to the cluster IP instead,
 * and this machine to the load balancer or node port.
 */
function requestToService(
  context: ExplainContext,
  request: ProbeCheck,
  client: ClientPath['client'],
  call: ServiceCall | undefined,
  clusterHostPort: HostPort | undefined,
): ProbeCheck | undefined {
  const hostPort = client === 'here' && call ? externalHostPort(context, call) : clusterHostPort
  return hostPort && { ...request, ...hostPort }
}

function clusterIpHostPort({ service, port }: ServiceCall): HostPort | undefined {
  const ip = parseIp(service.spec?.clusterIP ?? '')
  return ip && { address: ip.text, port }
}

/** Returns the load balancer address or node port through which an external client reaches a Service. */
function externalHostPort({ snapshot }: ExplainContext, { service, port, via }: ServiceCall): HostPort | undefined {
  const nodePort = service.spec?.ports?.find((one) => one.port === port)?.nodePort
  const nodeAddresses = [...snapshot.nodes].flatMap(({ status }) => status?.addresses ?? [])
  const ofType = (wanted: string): string | undefined => nodeAddresses.find(({ type }) => type === wanted)?.address
  const address =
    via === 'loadBalancer' ? externalAddresses(service)[0] : (ofType('ExternalIP') ?? ofType('InternalIP'))
  // The address becomes an argument of a command, so it must look like an IP address or a host name.
  if (via === 'clusterIP' || address === undefined || !/^\w[\w.:-]*$/.test(address)) return undefined
  return { address, port: via === 'nodePort' ? (nodePort ?? port) : port }
}

/** Describes the controller that routes the request. Its Pod gets a check of its own only for an HTTP(S) request. */
function planFrontController(
  context: ExplainContext,
  routeStep: StepInputs['route'],
  request: ProbeCheck,
  stepsBeforeRoute: readonly AnyStep[],
): FrontController {
  const { entryPoint, controller } = routeStep
  const pod = realPod(controller)
  const service = pod && findFrontingServices(context, [pod], request.port)[0]
  const servicePort = service?.spec?.ports?.find(({ port }) => port === request.port)
  // The controller Pod's port: from the predicted path, else from its Service's endpoints, else the client's port.
  const port =
    stepsBeforeRoute.findLast((step) => step.stepName === 'endpoint')?.stepInput.flow.port ??
    (service &&
      servicePort &&
      findServiceEndpoints(context, knownOrInferredSlices(context, service), servicePort)[0]?.port) ??
    request.port
  return {
    name: entryPoint.name,
    pod,
    check: request.kind === 'tcp' ? undefined : { ...request, port },
    publishedAddresses: entryPoint.addresses,
  }
}
