// Describes the choices that the ingress controller makes at run time and that nginx.conf does not show: the main or
// the canary backend, the endpoints, and the certificate.

import { type Explanation, joinHostPort, type ObjectRef, printPercent } from '@kubewire/kube-model'
import type { Backend, Model, ServingBackend, SimulatedRequest } from '@kubewire/nginx-gen'
import { backendsByName, defaultBackendName, namesUnderWildcardAliases } from '@kubewire/nginx-gen/internal'

/**
 * Formats the backends in one line, with their shares of the traffic and any header or cookie that forces the canary.
 *
 * @param upstream - the name of the main backend, whose first `alternatives` entry names its canary
 * @param servingBackends - the backends that may get the request: the main backend, its canary, or both
 */
export function printServingBackends(
  model: Model,
  upstream: string,
  servingBackends: readonly ServingBackend[],
): string {
  const names = servingBackends.map(({ backend, probability }) =>
    probability === 1 ? backend.name : `${backend.name} [${printPercent(probability)}]`,
  )
  const backends = backendsByName(model)
  const canaryBackend = backends.get(backends.get(upstream)?.alternatives[0] ?? '')
  // The conditions are shown only if the weight decides, and not if the request itself already forces a backend.
  const conditions = servingBackends.some(({ isByWeight }) => !isByWeight) ? [] : canaryConditions(canaryBackend)
  const conditionText =
    conditions.length === 0 ? '' : ` (always to ${canaryBackend?.name} where ${conditions.join(' or ')})`
  return `${names.join(' or ')}${conditionText}`
}

/**
 * Returns the explanation steps for the run-time choices: the certificate of the TLS handshake, then each backend that
 * may receive the request.
 */
export function explainDataPlane(
  model: Model,
  servingBackends: readonly ServingBackend[],
  request: SimulatedRequest,
): Explanation[] {
  return [
    ...(request.scheme === 'https' ? [explainCertificate(model, request.host)] : []),
    ...servingBackends.map(({ backend, probability, why }) => explainBackend(backend, probability, why)),
  ]
}

/** Describes the header and cookie conditions that send a request to the canary regardless of its weight. */
function canaryConditions(canaryBackend: Backend | undefined): readonly string[] {
  const { header, headerValue, headerPattern, cookie } = canaryBackend?.canary ?? {}
  const requiredValue = headerValue ?? (headerPattern === undefined ? 'always' : `a match for ${headerPattern}`)
  return [
    ...(header === undefined ? [] : [`the header ${header} is ${requiredValue}`]),
    ...(cookie === undefined ? [] : [`the cookie ${cookie} is always`]),
  ]
}

function explainBackend(backend: Backend, probability: number, why?: string): Explanation {
  const origin: readonly ObjectRef[] = backend.service === undefined ? [] : [backend.service]
  return {
    where: `backend ${backend.name}`,
    what: endpointsText(backend),
    ...(why === undefined ? {} : { why }),
    ...(probability === 1 ? {} : { probability }),
    ...(origin.length === 0 ? {} : { origin }),
  }
}

function endpointsText({ name, service, endpoints }: Backend): string {
  if (name === defaultBackendName && service === undefined) return 'the built-in default backend returns 404'
  if (endpoints.length === 0) return 'has no endpoints: the response is 503'
  return `one of ${endpoints.map(({ address, port }) => joinHostPort(address, port)).join(', ')}`
}

/** Describes the certificate that a TLS handshake for this host would get. */
export function explainCertificate(model: Model, host: string): Explanation {
  const name = host.replace(/:[0-9]+$/, '').toLowerCase()
  const { hosts, certificates } = model.tls
  const wildcard = name.replace(/^[^.]+/, '*')
  // `hosts` maps names to certificate IDs. A name without an entry gets the wildcard's certificate, unless the name is
  // served in its own right and the wildcard is only a `server-alias`. `namesUnderWildcardAliases` lists those names.
  const id = hosts[name] ?? (namesUnderWildcardAliases(model).includes(name) ? undefined : hosts[wildcard])
  const certificate = certificates.find((candidate) => candidate.id === id)
  if (certificate === undefined) return { where: 'certificate', what: `the default certificate is served for ${name}` }
  const { dnsNames, notAfterMs } = certificate.facts
  return {
    where: 'certificate',
    what: `for ${dnsNames.join(', ')}, valid until ${new Date(notAfterMs).toISOString().slice(0, 10)}`,
    origin: [certificate.secret],
  }
}
