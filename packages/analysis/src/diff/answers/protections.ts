// The protections of a simulated request: what it demands of a client, and what guards it once it is in.

import { isInspected, type Model, type SimulatedRequest, type Trace } from '@kubewire/nginx-gen'
import type { Protections } from '@kubewire/nginx-gen/gateway'
import type { Demand } from '../../engine/client.ts'
import type { Guard, Way } from './answer.ts'

/** What a host or listener asks of client certificates. */
export interface ClientCertificates {
  /** As nginx's `ssl_verify_client`. */
  readonly mode: string
  readonly demandsName?: boolean
}

/** The credentials that a client from the simulated address needs. */
export function accessOf(
  { passwords, authUrl, allowed, denied, satisfiesAny }: Protections,
  { mode, demandsName }: ClientCertificates,
  { scheme }: SimulatedRequest,
  { steps }: Trace,
): Pick<Way, 'demands' | 'satisfiesAny' | 'simulatedFilter'> {
  const needsMore = steps.some(({ fact }) => fact === 'needs-password' || fact === 'needs-subrequest')
  const hasAddressSufficed = satisfiesAny && allowed.length > 0 && !needsMore
  const demands: Demand[] = []
  // nginx verifies a certificate only on a TLS connection, but compares its name on any.
  if (demandsName || (mode === 'on' && scheme === 'https'))
    demands.push({ kind: 'client certificate', accepts: ['a certificate'] })
  if (passwords !== undefined && !hasAddressSufficed) demands.push({ kind: 'basic authentication', accepts: passwords })
  if (authUrl !== undefined && !hasAddressSufficed)
    demands.push({ kind: 'external authentication', accepts: [authUrl] })
  return { demands, satisfiesAny, simulatedFilter: { allowed, denied } }
}

/** A request that has reached a backend. */
interface Proxied {
  readonly model: Model
  readonly request: SimulatedRequest
  readonly trace: Trace
  readonly protections: Protections
  readonly certificates: ClientCertificates
  readonly hasDefaultBodyLimit?: boolean
}

/** The guards that the controller applies. */
export function guardsOf({ model, request, trace, protections, certificates, hasDefaultBodyLimit }: Proxied): Guard[] {
  const guards: Guard[] = []
  const certificateLevel = ['on', 'optional'].indexOf(certificates.mode)
  if (certificateLevel >= 0) {
    const text = certificateLevel === 0 ? 'is required' : 'is verified if the client sends one'
    guards.push({ name: 'client certificate', level: certificateLevel, text })
  }
  if (protections.authUrl !== undefined) guards.push({ name: 'external authentication', isImplicit: true })
  if (protections.passwords !== undefined || protections.authUrl !== undefined || protections.allowed.length > 0)
    guards.push(satisfyGuard(protections))
  for (const header of protections.authHeaders)
    guards.push({
      name: 'auth-response-headers',
      id: header,
      text: `${header} comes from the authentication service`,
      partOf: 'external authentication',
      show: (curl) => `${curl} -H '${header}: forged'`,
    })
  for (const [annotation, limit] of Object.entries(protections.limits))
    if (limit > 0) guards.push(limitGuard(annotation, limit, hasDefaultBodyLimit ?? false))
  if (isInspected(model, trace)) guards.push({ name: 'ModSecurity' })
  if (request.headers?.['origin'] !== undefined) guards.push(corsGuard(trace))
  return [...guards, ...backendTlsGuards(trace)]
}

/** Whether the connection to the backend is encrypted, and verified. */
export function backendTlsGuards({ outcome, server, location }: Trace): readonly Guard[] {
  if (outcome.kind !== 'proxy' || !/^(https|grpcs):/.test(outcome.target)) return []
  const encrypted = { name: 'TLS to the backend' }
  const nodes = [server ?? [], location].flat().flatMap(({ children }) => children)
  const isVerified = nodes.findLast(({ name }) => /^(?:proxy|grpc)_ssl_verify$/.test(name))?.args[0] === 'on'
  return isVerified
    ? [encrypted, { name: "verification of the backend's certificate", partOf: encrypted.name }]
    : [encrypted]
}

/** Programs select this loss by its name, so it stands beside those of the clients that it lets in. */
function satisfyGuard({ satisfiesAny }: Protections): Guard {
  const text = satisfiesAny ? 'one check suffices' : 'every check must pass'
  return { name: 'satisfy', level: satisfiesAny ? 1 : 0, text, isImplicit: true, matterOfRoutes: true }
}

function limitGuard(annotation: string, limit: number, isDefaultBodyLimit: boolean): Guard {
  if (annotation === 'proxy-body-size')
    return {
      name: 'body size limit',
      level: limit,
      text: `${annotation} ${limit} bytes`,
      isImplicit: isDefaultBodyLimit,
      matterOfRoutes: true,
      show: (curl) => `head -c ${limit + 1} /dev/zero | ${curl} --data-binary @-`,
    }
  return {
    name: 'rate limit',
    id: annotation,
    level: limit,
    text: `${annotation} ${limit}`,
    // The default burst is five times the rate.
    show: (curl) => `seq ${10 * limit} | xargs -P 50 -I{} ${curl}`,
  }
}

/** A browser keeps the response from a page of another origin, unless these headers allow it. */
function corsGuard({ responseHeaders }: Trace): Guard {
  const texts = ['origin not allowed', 'origin allowed', 'origin allowed with credentials']
  let level = 0
  if (responseHeaders['access-control-allow-origin'])
    level = responseHeaders['access-control-allow-credentials'] === 'true' ? 2 : 1
  return { name: 'CORS', level, text: texts[level] ?? '', isImplicit: true }
}
