// Interprets what `explain --probe` observed of one backend: whether it listens, whether packets reach it, and how it
// answers the request. The result is a hop, one step of the connection's path. `passingHop`, `failingHop` and `unknownHop` build a
// hop with that verdict: `what` states the finding, `object` and `field` locate its cause, and `fix` suggests a remedy.
//
// A backend is observed in up to three ways, each of which may be missing:
// - `sockets`: its listening sockets, from /proc/net.
// - `directReply`: its reply to a connection from the Pod that normally calls it.
// - `portForwardReply`: its reply through a port-forward, which connects to the Pod's loopback address.
//
// `check` is the request or TCP connection that was attempted. The `outcome` of a reply is `refused`, `dropped` or
// `unreachable` without a connection, `open` for a bare TCP connection, `silent` if the response timed out, `closed` if
// the connection ended without one, and `answered` if there is a `status`.

import { joinHostPort, type ObjectRef, printRef } from '@kubewire/kube-model'
import { failingHop, type Hop, passingHop, unknownHop } from '../engine/hop.ts'
import type { ResponseLimits } from '../engine/plan.ts'
import { declaredPorts } from '../input/pod-index.ts'
import { checkTimeoutSeconds, type ProbeCheck } from './commands.ts'
import type { BackendObservations } from './observe.ts'
import { backendPortSource, type ClientPath, type ProbeBackend } from './plan-probe.ts'
import { isConnected, isLoopback, isSuccess, type ListeningSocket, type ProbeReply, printReply } from './read-output.ts'
import { diagnoseReadiness } from './readiness.ts'

/** Objects that may cause an observed failure, according to the simulation that `explain` runs before probing. */
export interface CandidateCauses {
  /** A policy that may apply to the connection, but that the simulation could not evaluate. */
  readonly unevaluatedPolicy: ObjectRef | undefined
  /** The Ingress or route that the request passes through. */
  readonly route: ObjectRef | undefined
}

/** The backend, Service or controller that answered a request. */
export interface Responder {
  readonly stage: Hop['stage']
  readonly name: string
  readonly object: ObjectRef | undefined
  /** The Ingress or route that forwarded the request. */
  readonly route?: ObjectRef | undefined
  /** The path that the client requested, before any rewrite. */
  readonly requestedPath?: string | undefined
  /** The ingress controller's limits on responses, such as its read timeout, if they are known. */
  readonly limits?: ResponseLimits | undefined
}

/**
 * Returns the hop for one backend, or undefined if the observations allow no conclusion. `clientPath` describes the way
 * to the backend: the client's request (`destinationCheck`), any ingress `controller`, and the Pod that connects (`backendCallerPod`).
 */
export function diagnoseBackend(
  clientPath: ClientPath,
  backend: ProbeBackend,
  directReply: ProbeReply | undefined,
  observations: BackendObservations,
  candidateCauses: CandidateCauses,
): Hop | undefined {
  const { pod, check } = backend
  const { sockets, portForwardReply } = observations
  const name = pod ? printRef(pod.ref) : `the endpoint ${joinHostPort(check.address, check.port)}`
  const objects = pod ? [pod.ref] : []
  // Trust a real response over the socket list, but not a 5xx: a sidecar accepts connections even for a process that is
  // not listening.
  const hasRealResponse = directReply?.status !== undefined && directReply.status < 500
  const socketFailure = sockets && !hasRealResponse ? diagnoseSockets(name, backend, sockets, directReply) : undefined
  if (socketFailure !== undefined) return socketFailure
  // `readiness` is set for a Pod that is not ready, which gets only the request of its readiness probe.
  if (pod && backend.failingReadinessProbe)
    return diagnoseReadiness(pod, backend.failingReadinessProbe, sockets, observations.readinessReply)
  if (directReply !== undefined && !isConnected(directReply))
    return notConnectedHop(name, clientPath, backend, directReply, observations, candidateCauses)
  // A refused port-forward alone is not conclusive: the process may listen on the Pod's IP, but not on loopback.
  const hasOnlyPortForward = sockets === undefined && directReply === undefined
  if (hasOnlyPortForward && portForwardReply?.outcome === 'refused')
    return { ...notListeningHop(name, backend, undefined), verdict: 'unknown' }
  const reply = mostInformativeReply(directReply, portForwardReply)
  if (reply === undefined)
    return sockets && passingHop('backend', `${name} listens on ${backend.protocol} port ${check.port}`, objects)
  if (directReply !== undefined && !isSuccess(directReply) && isSuccess(reply))
    return failingHop('backend', {
      what: `${name} answers ${reply.status} on loopback, but a request from the network ${printReply(directReply)}`,
      object: candidateCauses.unevaluatedPolicy ?? pod?.ref,
      fix: 'check whether a sidecar requires mutual TLS, or the process limits its clients; else check the MTU',
    })
  const responder = {
    stage: 'backend',
    name,
    // A 403 may come from a sidecar that enforces the unevaluated policy.
    object: (reply.status === 403 && candidateCauses.unevaluatedPolicy) || pod?.ref,
    route: clientPath.controller && candidateCauses.route,
    requestedPath: (clientPath.controller?.check ?? clientPath.destinationCheck)?.path,
    limits: backend.responseLimits,
  } as const
  const what = reply.status ? `answers ${reply.status} for ${check.path}` : `accepts connections on port ${check.port}`
  return diagnoseReply(responder, check, reply, observations) ?? passingHop('backend', `${name} ${what}`, objects)
}

/**
 * Chooses among the replies that connected: a direct HTTP response, then one that reveals the peer's protocol, then
 * anything beyond a bare connection.
 */
function mostInformativeReply(
  directReply: ProbeReply | undefined,
  portForwardReply: ProbeReply | undefined,
): ProbeReply | undefined {
  if (isConnected(directReply) && directReply?.status !== undefined) return directReply
  const candidates = [directReply, portForwardReply].filter(isConnected)
  return (
    candidates.find((one) => one?.peerProtocol) ?? candidates.find((one) => one?.outcome !== 'open') ?? candidates[0]
  )
}

/**
 * The texts for a request in the wrong protocol, by the protocol that the peer speaks. `peerClause` and `mismatchClause` form text
 * such as "Pod shop/web speaks TLS on port 8443, but gets plain HTTP". The fix depends on who sends the request: the
 * client itself (`clientFix`), an Ingress (`backendProtocol`, the annotation value to set) or a Gateway (`gatewayFix`).
 */
const protocolMismatches = {
  tls: {
    peerClause: 'speaks TLS',
    mismatchClause: 'but gets plain HTTP',
    clientFix: 'use https://, or a port without TLS',
    backendProtocol: 'HTTPS',
    gatewayFix: 'add a BackendTLSPolicy for the Service',
  },
  plain: {
    peerClause: 'does not speak TLS',
    mismatchClause: 'but gets HTTPS',
    clientFix: 'use http://, or a port with TLS',
    backendProtocol: 'HTTP',
    gatewayFix: "remove the Service's BackendTLSPolicy",
  },
  h2: {
    peerClause: 'speaks only HTTP/2',
    mismatchClause: 'as gRPC does, but gets HTTP/1.1',
    clientFix: 'use an HTTP/2 client; to probe for one, ask for HOST:PORT',
    backendProtocol: 'GRPC',
    gatewayFix: 'use a GRPCRoute, or set appProtocol: kubernetes.io/h2c on the Service port',
  },
}

/** Explains a bad reply from a peer that accepted the connection. Returns undefined for a good reply. */
export function diagnoseReply(
  responder: Responder,
  check: ProbeCheck,
  reply: ProbeReply,
  observations: BackendObservations = {},
): Hop | undefined {
  if (isSuccess(reply)) return undefined
  const { stage, name, object, route } = responder
  const { status, outcome } = reply
  // The replies to two retries of the request: with HTTP and HTTPS swapped, and with `Host: localhost`.
  const { otherSchemeReply, otherHostReply } = observations
  const isPlainHttp = check.kind === 'http'
  const peerProtocol = reply.peerProtocol ?? protocolFromRetry(isPlainHttp, otherSchemeReply)
  const onPort = `on port ${check.port}`
  if (peerProtocol === 'plain' || peerProtocol === 'h2' || (peerProtocol === 'tls' && isPlainHttp)) {
    const { peerClause, mismatchClause, clientFix, backendProtocol, gatewayFix } = protocolMismatches[peerProtocol]
    let fix = route === undefined ? clientFix : gatewayFix
    if (route?.kind === 'Ingress')
      fix = `set the backend protocol to ${backendProtocol}; for ingress-nginx, with the annotation backend-protocol`
    return failingHop(stage, {
      what: `${name} ${peerClause} ${onPort}, ${mismatchClause}`,
      object: route ?? object,
      fix,
    })
  }
  // Mutual TLS.
  if (peerProtocol === 'mutual')
    return unknownHop(stage, {
      what: `${name} requires a client certificate ${onPort}`,
      object,
      fix: 'try the request with the certificate',
    })
  if (outcome === 'silent') return noResponseHop(responder, check, otherSchemeReply)
  if (status === undefined)
    return failingHop(stage, {
      what: `${name} accepts the connection ${onPort}, but closes it without an HTTP response`,
      object,
      fix: 'see its logs; if the port is not for HTTP/1.1, correct the port or ask for HOST:PORT',
    })
  return diagnoseStatus(responder, check, status, reply, otherHostReply)
}

/** Explains an HTTP error status. `otherHostReply` is the reply to a retry with `Host: localhost`. */
function diagnoseStatus(
  { stage, name, object, route, requestedPath }: Responder,
  check: ProbeCheck,
  status: number,
  reply: ProbeReply,
  otherHostReply: ProbeReply | undefined,
): Hop {
  const statusText = `${name} answers ${status} for ${check.path}`
  // The Host header is at fault if the response says so, has status 421 (Misdirected Request), or the retry succeeds.
  if (reply.rejectsHost || status === 421 || isSuccess(otherHostReply))
    return failingHop(stage, {
      what: `${statusText} with Host ${check.hostHeader}${isSuccess(otherHostReply) ? `, but ${otherHostReply?.status} with Host localhost` : ', which it does not allow'}`,
      object,
      fix: "add the name to the application's allowed or virtual hosts, or send the Host that it expects",
    })
  if (status === 401 || status === 407)
    return unknownHop(stage, {
      what: `${statusText}, so credentials decide`,
      object,
      fix: "pass them with -H 'Authorization: …'",
    })
  // Method Not Allowed, Not Acceptable, Unsupported Media Type and Upgrade Required.
  if ([405, 406, 415, 426].includes(status))
    return unknownHop(stage, {
      what: `${statusText}, so it expects another kind of request`,
      object,
      fix: 'try the request of the real client',
    })
  if (status === 404 && route !== undefined)
    return failingHop(stage, {
      what:
        requestedPath === undefined || requestedPath === check.path
          ? `${statusText}, which ${printRef(route)} passes on unchanged`
          : `${statusText}, to which ${printRef(route)} rewrites ${requestedPath}`,
      object: route,
      fix: 'rewrite the path to one that the application serves, or set its base path',
    })
  return failingHop(stage, {
    what: statusText,
    object,
    fix:
      status === 404
        ? 'ask for a path that it serves'
        : `the request gets there; see the logs for why it is ${status < 500 ? 'denied' : 'not served'}`,
  })
}

/** Infers the peer's protocol from its reply to a retry of the request with HTTP and HTTPS swapped. */
function protocolFromRetry(wasPlainHttp: boolean, retry: ProbeReply | undefined): ProbeReply['peerProtocol'] {
  // Servers answer plain HTTP on a TLS port with 400, so that status does not show that the retry's scheme is right.
  const isAnswered = retry?.status !== undefined && retry.status !== 400
  if (!wasPlainHttp) return isAnswered ? 'plain' : undefined
  const showsTls = retry?.peerProtocol !== undefined && retry.peerProtocol !== 'plain'
  return isAnswered || showsTls ? 'tls' : undefined
}

/**
 * Returns the hop for a peer that accepts the connection but does not respond. The verdict is `unknownHop`, because the
 * peer may only be slower than the probe's timeout.
 */
function noResponseHop(
  { stage, name, object, limits }: Responder,
  check: ProbeCheck,
  otherSchemeReply: ProbeReply | undefined,
): Hop {
  // If the retry with the other scheme got a status or revealed a protocol, the port does serve HTTP or TLS.
  const isWebServer = otherSchemeReply?.peerProtocol !== undefined || otherSchemeReply?.status !== undefined
  const readTimeoutNote = limits
    ? `; the controller waits ${limits.readSeconds} s for each attempt (proxy-read-timeout)`
    : ''
  const fixes = [
    'see its logs, or time the request',
    ...(limits ? [`if it needs more than ${limits.readSeconds} s, raise the annotation proxy-read-timeout`] : []),
    ...(isWebServer ? [] : ['if the port is not for HTTP/1.1, correct the port or ask for HOST:PORT']),
  ]
  return unknownHop(stage, {
    what: `${name} accepts the connection on port ${check.port}, but does not answer ${check.path} within ${checkTimeoutSeconds} s${readTimeoutNote}`,
    object,
    fix: fixes.join('; '),
  })
}

/** Returns a failing hop if the Pod does not listen on the endpoint's port and address. */
function diagnoseSockets(
  name: string,
  backend: ProbeBackend,
  sockets: readonly ListeningSocket[],
  directReply: ProbeReply | undefined,
): Hop | undefined {
  const { ip, check, protocol, pod } = backend
  const portSockets = sockets.filter((one) => one.port === check.port && one.protocol === protocol)
  if (portSockets.length === 0) return notListeningHop(name, backend, sockets)
  const isWildcard = (one: ListeningSocket, family: number): boolean => one.ip.value === 0n && one.ip.family === family
  if (portSockets.some((one) => one.ip.text === ip.text || isWildcard(one, ip.family))) return undefined
  // A socket on `::` may accept IPv4 too; /proc/net does not show IPV6_V6ONLY.
  const mayBeDualStack = portSockets.some((one) => isWildcard(one, 6))
  if (mayBeDualStack && directReply?.outcome !== 'refused') return undefined
  const listenAddresses = [...new Set(portSockets.map((one) => joinHostPort(one.ip.text, one.port)))].join(' and ')
  let hint = `, not on ${ip.text}`
  if (mayBeDualStack) hint = ', and refuses IPv4'
  else if (portSockets.every((socket) => isLoopback(socket.ip))) hint = ''
  return failingHop('backend', {
    what: `${name} listens on ${listenAddresses} only${hint}`,
    object: pod?.ref,
    fix: `make it listen on ${ip.family === 4 ? '0.0.0.0' : '::'}`,
  })
}

/**
 * Returns the failing hop for a backend without a socket on the port. `sockets` is undefined if they could not be
 * listed.
 */
function notListeningHop(name: string, backend: ProbeBackend, sockets: readonly ListeningSocket[] | undefined): Hop {
  // `serviceCall` is the Service and Service port through which the backend is reached, if any.
  const { check, protocol, pod, serviceCall } = backend
  const what = `${name} does not listen on ${protocol} port ${check.port}`
  // The object and field that set the port: normally the Service's `targetPort`.
  const portSource = backendPortSource(backend)
  const otherProtocolSocket = sockets?.find(({ port }) => port === check.port)
  if (otherProtocolSocket !== undefined)
    return failingHop('backend', {
      what: `${what}, but on ${otherProtocolSocket.protocol} port ${check.port}`,
      object: portSource.object,
      field: portSource.field.replace('targetPort', 'protocol'),
      fix: `use the protocol ${otherProtocolSocket.protocol}`,
    })
  const otherPortSockets = (sockets ?? []).filter((one) => one.protocol === protocol).sort((a, b) => a.port - b.port)
  // Joins up to eight distinct items for a message. Without items, the result is an empty string.
  const joinDistinct = (items: readonly unknown[]): string => [...new Set(items)].slice(0, 8).join(', ')
  const nonLoopbackPorts = joinDistinct(otherPortSockets.filter(({ ip }) => !isLoopback(ip)).map(({ port }) => port))
  const allPorts = joinDistinct(
    otherPortSockets.map(({ ip, port }) => (isLoopback(ip) ? joinHostPort(ip.text, port) : port)),
  )
  const otherDeclaredPorts = joinDistinct(
    (pod ? declaredPorts(pod) : []).map(({ port }) => port).filter((port) => port !== check.port),
  )
  const suggestedPorts = nonLoopbackPorts ? `port ${nonLoopbackPorts}` : 'the port of the process'
  // The client connected to a loopback address, so the backend is the client's own Pod.
  if (isLoopback(backend.ip))
    return failingHop('backend', {
      what: `the connection stays in ${name}, which does not listen on port ${check.port}${allPorts && `, only on ${allPorts}`}`,
      object: pod?.ref,
      fix: 'to call another Pod, use the name of its Service',
    })
  if (sockets !== undefined && allPorts === '')
    return failingHop('backend', {
      what: `${what}, or on any other`,
      object: pod?.ref,
      fix: 'see its command and logs; a readiness probe would keep it out of the endpoints',
    })
  return failingHop('backend', {
    what: sockets
      ? `${what}, only on ${allPorts}`
      : `${what}${otherDeclaredPorts && `; it declares ${otherDeclaredPorts}`}`,
    ...portSource,
    fix:
      serviceCall?.service.spec?.clusterIP === 'None' && serviceCall.port === check.port
        ? `a headless Service does not map ports: connect to ${suggestedPorts}`
        : `use ${suggestedPorts}, or make it listen on 0.0.0.0:${check.port}`,
  })
}

/** Explains why the calling Pod could not connect to the backend. */
function notConnectedHop(
  name: string,
  clientPath: ClientPath,
  backend: ProbeBackend,
  directReply: ProbeReply,
  observations: BackendObservations,
  { unevaluatedPolicy }: CandidateCauses,
): Hop {
  const { pod, check } = backend
  const { sockets, portForwardReply } = observations
  const isRefused = directReply.outcome === 'refused'
  // Without a socket list, a refused port-forward (`portForwardReply`) is the only sign that nothing listens.
  if (sockets === undefined && portForwardReply?.outcome === 'refused') return notListeningHop(name, backend, undefined)
  if (sockets === undefined && isRefused && pod) {
    if (portForwardReply === undefined)
      return failingHop('backend', {
        what: `${name} refuses connections to port ${check.port}; its sockets were not seen`,
        ...backendPortSource(backend),
        fix: 'check the port and the address on which the process listens',
      })
    // The Pod refused the direct connection, but not the port-forward.
    return failingHop('backend', {
      what: `${name} accepts connections to port ${check.port} on loopback only`,
      object: pod.ref,
      fix: 'make it listen on 0.0.0.0; if it does, look for a firewall rule that rejects them',
    })
  }
  return blockedPacketsHop(name, clientPath, backend, directReply, observations, unevaluatedPolicy)
}

/** Reports that packets to the backend are dropped or rejected on the way, possibly by the unevaluated `unevaluatedPolicy`. */
function blockedPacketsHop(
  name: string,
  clientPath: ClientPath,
  backend: ProbeBackend,
  directReply: ProbeReply,
  { sockets, portForwardReply }: BackendObservations,
  unevaluatedPolicy: ObjectRef | undefined,
): Hop {
  const { pod, check } = backend
  let backendStateText = ''
  if (portForwardReply?.status) backendStateText = `${name} answers, but `
  else if (sockets || isConnected(portForwardReply)) backendStateText = `${name} listens, but `
  const from = clientPath.backendCallerPod ? printRef(clientPath.backendCallerPod.ref) : 'the client'
  const what = `${backendStateText}packets from ${from} to ${joinHostPort(check.address, check.port)} are ${directReply.outcome === 'dropped' ? 'dropped' : 'rejected'}`
  // The stage `ingress` is the Pod's incoming traffic, as in NetworkPolicy.
  if (unevaluatedPolicy !== undefined)
    return failingHop('ingress', {
      what: `${what}; ${printRef(unevaluatedPolicy)} may apply`,
      object: unevaluatedPolicy,
      fix: 'allow the connection in that policy',
    })
  const nodes = [...new Set([clientPath.backendCallerPod?.nodeName, pod?.nodeName].filter(Boolean))]
  return failingHop('ingress', {
    what: `${what}; no object explains it`,
    object: pod?.ref ?? backendPortSource(backend).object,
    fix: pod
      ? `the cause is beyond what was seen: check the firewall and the network plugin ${nodes.length > 1 ? 'on and between the nodes' : 'on node'} ${nodes.join(' and ')}`
      : "the cause is beyond what was seen: check the endpoint's address, its process and the firewalls on the way",
  })
}
