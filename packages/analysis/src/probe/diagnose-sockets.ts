// Compares a backend Pod's listening sockets with the port and address to which its traffic is sent (`backend.check`),
// for `explain --probe`. Called from diagnose-backend.ts, which passes the backend's `name` for messages.
//
// The result is a hop, one step of the report: `what` states the finding, `object` and `field` locate its cause, and
// `fix` suggests a remedy.

import { joinHostPort } from '@kubewire/kube-model'
import { failingHop, type Hop } from '../engine/hop.ts'
import { declaredPorts } from '../input/pod-ports.ts'
import { isLoopback, type ListeningSocket } from './parse-sockets.ts'
import { backendPortSource, type ProbeBackend } from './plan-backends.ts'
import type { ProbeReply } from './read-output.ts'

/**
 * Returns a failing hop if the Pod does not listen on the endpoint's port and address. `directReply` is the result of
 * connecting to that address from another Pod.
 */
export function diagnoseSockets(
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
export function notListeningHop(
  name: string,
  backend: ProbeBackend,
  sockets: readonly ListeningSocket[] | undefined,
): Hop {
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
