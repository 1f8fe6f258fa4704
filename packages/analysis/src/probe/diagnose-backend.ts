// Interprets what `explain --probe` observed of one backend: whether it listens, whether packets reach it, and how it
// answers the request. The result is a hop, one step of the report: `what` states the finding, `object` and `field`
// locate its cause, and `fix` suggests a remedy.
//
// A backend is observed in up to three ways, each of which may be missing:
// - `sockets`: its listening sockets, from /proc/net.
// - `directReply`: its reply to a connection from the Pod that normally calls it.
// - `portForwardReply`: its reply through a port-forward, which connects to the Pod's loopback address.

import { joinHostPort, type ObjectRef, printRef } from '@kubewire/kube-model'
import { failingHop, type Hop, passingHop } from '../engine/hop.ts'
import { diagnoseReply } from './diagnose-reply.ts'
import { diagnoseSockets, notListeningHop } from './diagnose-sockets.ts'
import type { BackendObservations } from './observe.ts'
import { backendPortSource, type ProbeBackend } from './plan-backends.ts'
import type { ClientPath } from './plan-probe.ts'
import { isConnected, isSuccess, type ProbeReply, printReply } from './read-output.ts'
import { diagnoseReadiness } from './readiness.ts'

/** Objects that may cause an observed failure, according to the simulation that `explain` runs before probing. */
export interface CandidateCauses {
  /** A policy that may apply to the connection, but that the simulation could not evaluate. */
  readonly unevaluatedPolicy: ObjectRef | undefined
  /** The Ingress or route that the request passes through. */
  readonly route: ObjectRef | undefined
}

/** A backend to which the calling Pod could not connect. */
interface FailedConnection {
  /** The backend's name in messages. */
  readonly name: string
  readonly clientPath: ClientPath
  readonly backend: ProbeBackend
  readonly directReply: ProbeReply
  readonly observations: BackendObservations
  readonly candidateCauses: CandidateCauses
}

/**
 * Returns the hop for one backend, or undefined if the observations allow no conclusion. `clientPath` describes the
 * network path to the backend, and `backend.check` is the request or TCP connection that was attempted.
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
  // A Pod that is not ready gets only the request of its readiness probe.
  if (pod && backend.failingReadinessProbe)
    return diagnoseReadiness(pod, backend.failingReadinessProbe, sockets, observations.readinessReply)
  if (directReply !== undefined && !isConnected(directReply))
    return notConnectedHop({ name, clientPath, backend, directReply, observations, candidateCauses })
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
 * anything beyond a bare TCP connection (the outcome `open`).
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

/** Explains why the calling Pod could not connect to the backend. */
function notConnectedHop(failed: FailedConnection): Hop {
  const { name, backend, directReply, observations } = failed
  const { pod, check } = backend
  const { sockets, portForwardReply } = observations
  const isRefused = directReply.outcome === 'refused'
  // Without a socket list, a refused port-forward is the only sign that nothing listens.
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
  return blockedPacketsHop(failed)
}

/** Reports that packets to the backend are dropped or rejected in transit, possibly by an unevaluated policy. */
function blockedPacketsHop(failed: FailedConnection): Hop {
  const { name, clientPath, backend, directReply } = failed
  const { sockets, portForwardReply } = failed.observations
  const { unevaluatedPolicy } = failed.candidateCauses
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
