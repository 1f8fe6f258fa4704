// Interprets the TLS handshakes that `explain --probe` observed: the server name that the client sent, and the
// certificate that it received.

import type { ObjectRef } from '@kubewire/kube-model'
import type { ExplainContext } from '../engine/explain-context.ts'
import { failingHop, type Hop, inconclusiveHop } from '../engine/hop.ts'
import { checkTlsSecretExists, describeServerNameMismatch } from '../engine/web/handshake.ts'
import { hostNameOf } from './commands.ts'
import type { ProbeExchange } from './observe.ts'

/**
 * Returns a hop for the first certificate that the client rejected, or undefined if it accepted them all. In an
 * exchange, `check` is the request that was sent, and `reply.certificateProblem` is the reason why the client rejected
 * the certificate. `route` is the Ingress or Gateway API route that serves the request, if any.
 */
export function diagnoseCertificate(
  context: ExplainContext,
  exchanges: readonly ProbeExchange[],
  route: ObjectRef | undefined,
): Hop | undefined {
  const { check, reply } = exchanges.find((one) => one.reply.certificateProblem) ?? {}
  if (check === undefined || reply?.certificateProblem === undefined) return undefined
  const host = hostNameOf(check.hostHeader)
  const stage = route ? 'route' : 'service'
  const what = `the client does not accept the certificate of ${check.tlsServerName ?? host}: ${reply.certificateProblem}`
  // An application may trust its own CA, so an unknown issuer gives the verdict `unknown`. A wrong name or an expired
  // certificate fails for every client, and so does a default certificate, which is not issued for the host.
  const createHop = /mismatch|match|expired|default certificate/i.test(reply.certificateProblem)
    ? failingHop
    : inconclusiveHop
  // `tlsServerName` (SNI) is set only if it differs from the Host header. That name then probably selected the wrong
  // certificate.
  if (check.tlsServerName !== undefined) {
    const mismatch = describeServerNameMismatch(check.tlsServerName, host, check.port)
    return createHop('client', { what: `${what}; ${mismatch.what}`, fix: `${mismatch.fix}; or pass --insecure` })
  }
  const ingress = route?.kind === 'Ingress' ? context.snapshot.ingresses.get(route.name, route.namespace) : undefined
  const secretProblem = ingress && checkTlsSecretExists(context, ingress, host.toLowerCase())
  if (secretProblem !== undefined) return createHop(stage, { ...secretProblem, what: `${what}; ${secretProblem.what}` })
  const cannotListSecrets = ingress !== undefined && !context.inputHasAll('Secret', route?.namespace)
  return createHop(stage, {
    what: `${what}${cannotListSecrets ? `; there is no permission to list the Secrets of namespace ${route?.namespace}` : ''}`,
    object: route,
    field: ingress ? 'spec.tls' : '',
    fix: 'serve a valid certificate for that name; if clients have its CA or skip verification, pass --insecure',
  })
}

/**
 * Returns a failing hop if the TLS server name differs from the Host header, and the server closed the connection or
 * answered 421.
 */
export function diagnoseServerName({ check, reply }: ProbeExchange): Hop | undefined {
  // 421 is Misdirected Request. A closed connection does not count if the peer turned out to speak another protocol or
  // to require a client certificate, because that already explains it.
  const isRejected = reply.status === 421 || (reply.outcome === 'closed' && (reply.peerProtocol ?? 'tls') === 'tls')
  if (check.tlsServerName === undefined || !isRejected) return undefined
  const { what, fix } = describeServerNameMismatch(check.tlsServerName, hostNameOf(check.hostHeader), check.port)
  return failingHop('client', {
    what: `the server ${reply.status ? 'answers 421' : 'closes the connection'}; ${what}`,
    fix,
  })
}
