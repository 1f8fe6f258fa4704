// Adds the certificates of TLS listeners in the mode `Terminate` to the model of their port.

import type { Secret } from '@kubewire/kube-model'
import { coveringHostnames } from '@kubewire/kube-model/gateway'
import { isTerminatingTlsListener } from '@kubewire/kube-model/internal/gateway'
import type { GatewayStream } from '../model/gateway.ts'
import type { Certificate } from '../model/tls.ts'
import { certificatesByName } from './gateway-certificates.ts'
import type { AssignedSocket } from './gateway-sockets.ts'
import { reservedNames } from './gateway-stream-routes.ts'

/** A certificate can list any text as a DNS name, and a malformed key in a `map` would fail the whole configuration. */
const serverNamePattern = /^(?=.{1,253}$)(?:\*|[a-z0-9-]+)(?:\.[a-z0-9-]+)*$/

/**
 * Sets `termination` and marks the terminated hosts, if the port has a terminating listener. Its flags shape
 * nginx.conf, so they must not depend on the Secrets.
 */
export function withTermination(
  stream: GatewayStream,
  socket: AssignedSocket,
  addCertificate: (secret: Secret) => Certificate,
): GatewayStream {
  const terminating = socket.acceptedListeners.filter(({ object }) => isTerminatingTlsListener(object))
  if (terminating.length === 0) return stream
  const rejected = reservedNames(socket, []).map((hostname) => ({ hostname, certificates: [] }))
  const listeners = [...socket.acceptedListeners, ...rejected]
  const listenerNames = new Set(listeners.map(({ hostname }) => hostname))
  const terminatedNames = new Set(terminating.map(({ hostname }) => hostname))
  const isTerminated = (name: string): boolean =>
    terminatedNames.has(coveringHostnames(name).find((covering) => listenerNames.has(covering)) ?? '')

  const { certificates, moreCertificates = {} } = certificatesByName(listeners, addCertificate)
  const alternatives = new Map(Object.entries(moreCertificates))
  const idsByName = new Map<string, readonly string[]>([...listenerNames].map((name) => [name, []]))
  for (const [name, id] of Object.entries(certificates))
    if (listenerNames.has(name) || serverNamePattern.test(name))
      idsByName.set(name, [id, ...(alternatives.get(name) ?? [])])
  return {
    ...stream,
    hosts: stream.hosts.map((host) => (isTerminated(host.hostname) ? { ...host, isTerminated: true } : host)),
    termination: {
      isMixed: terminating.length < socket.acceptedListeners.length,
      hasSeveralCertificates: terminating.some(({ object }) => (object.tls?.certificateRefs?.length ?? 0) > 1),
      certificates: Object.fromEntries(idsByName),
      clientCertificate: socket.gateway.clientCertificate && addCertificate(socket.gateway.clientCertificate).id,
    },
  }
}
