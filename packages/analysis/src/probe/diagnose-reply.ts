// Explains a bad reply that `explain --probe` got from a peer that accepted the connection: a protocol mismatch, no
// response, or an HTTP error status. Called for backends, Services and ingress controllers.
//
// `check` is the request that was sent. The result is a hop, one step of the report: `what` states the finding,
// `object` locates its cause, and `fix` suggests a remedy.

import { type ObjectRef, printRef } from '@kubewire/kube-model'
import { failingHop, type Hop, inconclusiveHop } from '../engine/hop.ts'
import type { ResponseLimits } from '../engine/plan.ts'
import { checkTimeoutSeconds, type ProbeCheck } from './commands.ts'
import type { BackendObservations } from './observe.ts'
import { isSuccess, type ProbeReply } from './read-output.ts'

/** The backend, Service or controller that answered a request. */
interface Responder {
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
 * The texts for a request in the wrong protocol, by the protocol that the peer speaks. `peerClause` and
 * `mismatchClause` form text such as "Pod shop/web speaks TLS on port 8443, but gets plain HTTP". The fix depends on
 * who sends the request: the client itself (`clientFix`), an Ingress (`backendProtocol`, the annotation value to set)
 * or a Gateway (`gatewayFix`).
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
  // `mutual` is TLS that requires a client certificate.
  if (peerProtocol === 'mutual')
    return inconclusiveHop(stage, {
      what: `${name} requires a client certificate ${onPort}`,
      object,
      fix: 'try the request with the certificate',
    })
  // `silent` means that no response came in time.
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
    return inconclusiveHop(stage, {
      what: `${statusText}, so credentials decide`,
      object,
      fix: "pass them with -H 'Authorization: …'",
    })
  // Method Not Allowed, Not Acceptable, Unsupported Media Type and Upgrade Required.
  if ([405, 406, 415, 426].includes(status))
    return inconclusiveHop(stage, {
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
 * Returns the hop for a peer that accepts the connection but does not respond. The verdict is `unknown`, because the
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
  return inconclusiveHop(stage, {
    what: `${name} accepts the connection on port ${check.port}, but does not answer ${check.path} within ${checkTimeoutSeconds} s${readTimeoutNote}`,
    object,
    fix: fixes.join('; '),
  })
}
