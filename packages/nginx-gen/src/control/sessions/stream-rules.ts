// Finds the TLSRoutes, TCPRoutes, UDPRoutes and SSL passthrough Ingresses that match an open TCP connection or UDP flow
// (a "session").
//
// Each match is a `MatchingRule`, or "candidate". Its `whyDenied` returns why the client would now be denied, or
// `undefined` if it is admitted. `isCertain` is always true here, because no match depends on a header or a regex. The
// special candidate `noMatchSentinel` means that nginx closes the connection, without trying less specific hostnames.

import { coveringHostnames } from '@kubewire/kube-model/gateway'
import { evaluateAddressLists, unmapIpv4Address } from '../../read/annotations/address-lists.ts'
import { serviceRefOf } from '../../read/model/location.ts'
import type { StreamSession } from '../../read/model/session.ts'
import { isConnectedToService, type MatchingRule, noMatchSentinel } from './candidate.ts'
import type { SessionDenial } from './refusal.ts'
import type { SessionRules, SessionServer, StreamHost } from './session-rules.ts'

/** Returns the matching rules, most specific hostname first. */
export function findStreamRules(session: StreamSession, rules: SessionRules): readonly MatchingRule[] {
  const { protocol, port, host } = session
  // `isIngressPort` is true for a port that serves Ingresses, and false for that of a Gateway with its own address.
  const portServesIngresses = protocol === 'TCP' && rules.isIngressPort(String(port))
  return coveringHostnames(host).flatMap((name) => {
    const streamHost = rules.streamHost(`${protocol} ${port} ${name}`)
    if (streamHost !== undefined) return routeCandidate(streamHost, session, rules)
    const server = portServesIngresses ? rules.serverNamed(name) : undefined
    return server === undefined ? [] : ingressCandidate(server, session)
  })
}

function ingressCandidate({ isPassthrough, locations }: SessionServer, session: StreamSession): MatchingRule {
  // SSL passthrough uses the backend of the `/` location, which sorts last.
  const root = locations.at(-1)?.route
  if (!isPassthrough || root === undefined) return noMatchSentinel
  const hasSameService = isConnectedToService(session, serviceRefOf(root))
  return { owner: root.ingress, isCertain: true, hasSameService, whyDenied: () => undefined }
}

function routeCandidate(
  { gateway, route, services, sourceRanges }: StreamHost,
  session: StreamSession,
  rules: SessionRules,
): MatchingRule {
  if (route === undefined) return noMatchSentinel
  const whyDenied = (): SessionDenial | undefined => {
    // All routes deny their clients while an access restriction in the controller's ConfigMap cannot be applied.
    if (rules.deniesAllRoutes()) return { cause: 'denied', object: undefined }
    // `sourceRanges.denied` already includes `block-cidrs`, so `blocked` is empty.
    if (evaluateAddressLists({ ...sourceRanges, blocked: [] }, unmapIpv4Address(session.clientAddress)) === 'denied')
      return { cause: 'address', object: gateway }
    return undefined
  }
  return {
    owner: route,
    isCertain: true,
    hasSameService: services.some((service) => isConnectedToService(session, service)),
    whyDenied,
  }
}
