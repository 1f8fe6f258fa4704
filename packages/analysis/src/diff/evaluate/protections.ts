// Derives the guards of a simulated request: the protections that still apply after the client is admitted, such as
// rate limits and TLS to the backend. `diff` and `ingress compare` report a guard that is removed or weakened.
//
// A `Guard` may have these fields:
//
// - `id`: distinguishes guards that have the same name.
// - `permissiveness`: the guard's level. A higher level is more permissive.
// - `isImplicit`: a higher level is reported, but the guard's removal is not.
// - `isReportedOnlyForRoutes`: its loss is reported only if a Gateway API route is involved.
// - `parentGuardName`: its loss is not reported separately if this broader guard is lost too.
// - `toReproductionCommand`: turns the request's `curl` command into one that demonstrates the loss.

import { keyOf, type Service } from '@kubewire/kube-model'
import type { Model, SimulatedRequest, Trace } from '@kubewire/nginx-gen'
import type { Protections } from '@kubewire/nginx-gen/gateway'
import { isInspected } from '@kubewire/nginx-gen/internal'
import type { Guard } from './answer.ts'
import { corsGuard } from './cors.ts'

/** A simulated request that was proxied to a backend. */
interface ProxiedRequest {
  readonly model: Model
  readonly request: SimulatedRequest
  readonly trace: Trace
  /** The matched rule's access settings: authentication, source ranges and limits. */
  readonly protections: Protections
  /**
   * How client certificates are verified, in the terms of `auth-tls-verify-client`, such as `on`, `optional` or `off`.
   */
  readonly certificateMode: string
  /** Whether `proxy-body-size` has its default value, rather than being configured. */
  readonly hasDefaultBodyLimit?: boolean
}

/** The modes that verify a client certificate, strictest first. The index is the guard's level. */
const verifyingModes = ['on', 'optional']

/** Returns the guards that the controller applies to a proxied request. */
export function buildRequestGuards({
  model,
  request,
  trace,
  protections,
  certificateMode,
  hasDefaultBodyLimit,
}: ProxiedRequest): Guard[] {
  const guards: Guard[] = []
  const certificateLevel = verifyingModes.indexOf(certificateMode)
  if (certificateLevel >= 0) {
    const text = certificateLevel === 0 ? 'is required' : 'is verified if the client sends one'
    guards.push({ name: 'client certificate', permissiveness: certificateLevel, text })
  }
  // The guard is implicit, because `diff` already reports removed authentication when an anonymous client gets in. It
  // exists so that other guards can name it in `parentGuardName`.
  if (protections.authUrl !== undefined) guards.push({ name: 'external authentication', isImplicit: true })
  const hasAuthentication = protections.passwords !== undefined || protections.authUrl !== undefined
  // `allowed` is the allowlist of source ranges.
  if (hasAuthentication || protections.allowed.length > 0) guards.push(satisfyGuard(protections))
  for (const header of protections.authHeaders)
    guards.push({
      name: 'auth-response-headers',
      id: header,
      text: `${header} comes from the authentication service`,
      parentGuardName: 'external authentication',
      toReproductionCommand: (curl) => `${curl} -H '${header}: forged'`,
    })
  for (const [annotation, limit] of Object.entries(protections.limits))
    if (limit > 0) guards.push(limitGuard(annotation, limit, hasDefaultBodyLimit ?? false))
  if (isInspected(model, trace)) guards.push({ name: 'ModSecurity' })
  const origin = request.headers?.['origin']
  if (origin !== undefined) guards.push(corsGuard(origin, trace))
  return [...guards, ...backendTlsGuards(trace)]
}

/**
 * Returns a guard if nginx overwrites the header that identifies the client's certificate, so that a client cannot
 * forge it.
 */
export function certificateHeaderGuards({ outcome }: Trace, certificateMode: string): readonly Guard[] {
  const header = 'ssl-client-subject-dn'
  if (outcome.kind !== 'proxy' || !(header in outcome.headers)) return []
  return [
    {
      name: 'client certificate headers',
      text: `the client cannot set ${header}`,
      isReportedOnlyForRoutes: true,
      ...(verifyingModes.includes(certificateMode) && { parentGuardName: 'client certificate' }),
      toReproductionCommand: (curl) => `${curl} -H '${header}: CN=forged'`,
    },
  ]
}

/**
 * Returns a guard if the connection to the backend is encrypted, and a second one if the backend's certificate is
 * verified.
 */
export function backendTlsGuards({ outcome, server, location }: Trace): readonly Guard[] {
  if (outcome.kind !== 'proxy' || !/^(https|grpcs):/.test(outcome.target)) return []
  const encrypted = { name: 'TLS to the backend' }
  // The location's directives come last, so that they override those of the server block.
  const nodes = [server ?? [], location].flat().flatMap(({ children }) => children)
  const isVerified = nodes.findLast(({ name }) => /^(?:proxy|grpc)_ssl_verify$/.test(name))?.args[0] === 'on'
  return isVerified
    ? [encrypted, { name: "verification of the backend's certificate", parentGuardName: encrypted.name }]
    : [encrypted]
}

/**
 * Returns the guards for preserving the client's address, without which source ranges do not work.
 *
 * @param snatServices - the Services in front of nginx that replace the client's address with a node's
 * @param behindHeader - those that do so only for a request without a trusted forwarding header
 */
export function clientAddressGuards(
  snatServices: readonly Service[],
  behindHeader: readonly Service[],
): readonly Guard[] {
  const guardOf = (name: string, services: readonly Service[]): Guard => {
    const text =
      services.length === 0
        ? "the source ranges see the client's address"
        : `the source ranges see a node's address, behind Service ${services.map(keyOf).join(' and ')}`
    return { name, permissiveness: services.length, text, isImplicit: true }
  }
  const guard = guardOf('client address', snatServices)
  return snatServices.length > 0 ? [guard] : [guard, guardOf('client address without a trusted header', behindHeader)]
}

/**
 * Returns a guard for nginx's `satisfy` mode. `diff` already lists the clients that a change from `all` to `any`
 * admits. This guard also reports the change under the name `satisfy`, which programs that read the report look for.
 */
function satisfyGuard({ satisfiesAny }: Protections): Guard {
  const text = satisfiesAny ? 'one check suffices' : 'every check must pass'
  return {
    name: 'satisfy',
    permissiveness: satisfiesAny ? 1 : 0,
    text,
    isImplicit: true,
    isReportedOnlyForRoutes: true,
  }
}

function limitGuard(annotation: string, limit: number, isDefaultBodyLimit: boolean): Guard {
  if (annotation === 'proxy-body-size')
    return {
      name: 'body size limit',
      permissiveness: limit,
      text: `${annotation} ${limit} bytes`,
      isImplicit: isDefaultBodyLimit,
      isReportedOnlyForRoutes: true,
      toReproductionCommand: (curl) => `head -c ${limit + 1} /dev/zero | ${curl} --data-binary @-`,
    }
  return {
    name: 'rate limit',
    id: annotation,
    permissiveness: limit,
    text: `${annotation} ${limit}`,
    // The default burst is five times the rate, so ten times the rate is enough to trigger the limit.
    toReproductionCommand: (curl) => `seq ${10 * limit} | xargs -P 50 -I{} ${curl}`,
  }
}
