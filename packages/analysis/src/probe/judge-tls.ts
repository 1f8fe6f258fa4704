// The handshake of a client: the name that it sent, and the certificate that it got.

import type { ObjectRef } from '@kubewire/kube-model'
import { missingTlsSecret, otherServerName } from '../engine/handshake.ts'
import { fails, type Hop, unknown } from '../engine/hop.ts'
import type { Scene } from '../engine/scene.ts'
import { hostNameOf } from './commands.ts'
import type { Exchange } from './observe.ts'

/** `undefined` if the client accepted every certificate. */
export function judgeCertificate(
  scene: Scene,
  exchanges: readonly Exchange[],
  route: ObjectRef | undefined,
): Hop | undefined {
  const { check, reply } = exchanges.find((one) => one.reply.certificate) ?? {}
  if (check === undefined || reply?.certificate === undefined) return undefined
  const host = hostNameOf(check.host)
  const stage = route ? 'route' : 'service'
  const what = `the client does not accept the certificate of ${check.serverName ?? host}: ${reply.certificate}`
  // An application may bring its own CA, but none accepts another name or an expired certificate.
  const hop = /mismatch|match|expired|default certificate/i.test(reply.certificate) ? fails : unknown
  if (check.serverName !== undefined) {
    const other = otherServerName(check.serverName, host, check.port)
    return hop('client', { what: `${what}; ${other.what}`, fix: `${other.fix}; or pass --insecure` })
  }
  const ingress = route?.kind === 'Ingress' ? scene.snapshot.ingresses.get(route.name, route.namespace) : undefined
  const missing = ingress && missingTlsSecret(scene, ingress, host.toLowerCase())
  if (missing !== undefined) return hop(stage, { ...missing, what: `${what}; ${missing.what}` })
  const isHidden = ingress !== undefined && !scene.knows('Secret', route?.namespace)
  return hop(stage, {
    what: `${what}${isHidden ? `; there is no permission to list the Secrets of namespace ${route?.namespace}` : ''}`,
    object: route,
    field: ingress ? 'spec.tls' : '',
    fix: 'serve a valid certificate for that name; if clients have its CA or skip verification, pass --insecure',
  })
}

/** A server that chooses by the server name ends the handshake, or answers 421, if that is not the host's. */
export function judgeServerName({ check, reply }: Exchange): Hop | undefined {
  const isRejected = reply.status === 421 || (reply.outcome === 'closed' && (reply.speaks ?? 'tls') === 'tls')
  if (check.serverName === undefined || !isRejected) return undefined
  const { what, fix } = otherServerName(check.serverName, hostNameOf(check.host), check.port)
  return fails('client', { what: `the server ${reply.status ? 'answers 421' : 'closes the connection'}; ${what}`, fix })
}
