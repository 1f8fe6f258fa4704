// Finds the rules of TLS, TCP and UDP routes and of SSL passthrough Ingresses that match an open TCP or UDP session,
// and checks whether each would still admit its client. reauthorize-session.ts uses them to re-authorize the session
// after a configuration change.

import { printRef } from '@kubewire/kube-model'
import { coveringHostnames } from '@kubewire/kube-model/gateway'
import { checkAddress, unmapped } from '../../read/annotations/access-requirements.ts'
import { serviceOf } from '../../read/model/location.ts'
import type { StreamSession } from '../../read/model/session.ts'
import { deadEnd, hasService, type MatchingRule } from './candidate.ts'
import type { Refusal } from './refusal.ts'
import type { SessionRules, SessionServer, StreamHost } from './session-rules.ts'

/** Returns the matching rules, most specific hostname first. */
export function findStreamRules(session: StreamSession, rules: SessionRules): readonly MatchingRule[] {
  const { protocol, port, host } = session
  // `isShared` is true for a port that serves Ingresses, and false for that of a Gateway with its own address.
  const hasIngresses = protocol === 'TCP' && rules.isShared(String(port))
  return coveringHostnames(host).flatMap((name) => {
    const streamHost = rules.streamHost(`${protocol} ${port} ${name}`)
    if (streamHost !== undefined) return routeCandidate(streamHost, session, rules)
    const server = hasIngresses ? rules.serverNamed(name) : undefined
    return server === undefined ? [] : ingressCandidate(server, session)
  })
}

function ingressCandidate({ isPassthrough, locations }: SessionServer, session: StreamSession): MatchingRule {
  // SSL passthrough uses the backend of the `/` location, which sorts last.
  const root = locations.at(-1)?.route
  // `deadEnd` means that nginx closes the connection here, without trying less specific hostnames.
  if (!isPassthrough || root === undefined) return deadEnd
  const hasSameService = hasService(session, serviceOf(root))
  return { owner: root.ingress, isCertain: true, hasSameService, check: () => undefined }
}

function routeCandidate(
  { gateway, route, services, ranges }: StreamHost,
  session: StreamSession,
  rules: SessionRules,
): MatchingRule {
  if (route === undefined) return deadEnd
  const check = (): Refusal | undefined => {
    // All routes deny their clients while a protection in the main ConfigMap cannot be applied.
    if (rules.deniesRoutes()) return { cause: 'denied', object: undefined }
    // `unmapped` turns an IPv4-mapped IPv6 address into IPv4.
    if (checkAddress({ ...ranges, blocked: [] }, unmapped(session.client)) === 'denied')
      return { cause: 'address', object: gateway }
    // On an HTTPS port, a worker of release 0.3.0 reports no Service, so check the ReferenceGrants of all the route's
    // targets instead.
    const targets = session.services.length > 0 ? [] : rules.rulesOf(printRef(route)).flatMap((rule) => rule.targets)
    const isUngranted = targets.length > 0 && targets.every(({ lacksGrant }) => lacksGrant)
    return isUngranted ? { cause: 'gone', object: route } : undefined
  }
  return {
    owner: route,
    isCertain: true,
    hasSameService: services.some((service) => hasService(session, service)),
    check,
  }
}
