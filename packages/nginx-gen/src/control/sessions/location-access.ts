// Checks whether a location of an Ingress would still admit the client of a session (a request that is still open, such
// as a WebSocket). `session` is what nginx recorded about the request, and the other arguments come from the current
// configuration.

import { compilePattern, mayHitMatchLimit } from '../../language/values/pattern.ts'
import { sslRedirect, sslRedirectMode } from '../../read/annotations/ssl-redirect.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import { featureOf } from '../../read/model/annotation.ts'
import type { Location } from '../../read/model/location.ts'
import { type ServerChecks, serverChecksFor } from '../../read/model/server.ts'
import type { RequestSession } from '../../read/model/session.ts'
import { readProtections } from '../../read/protections/path-protections.ts'
import { certificateSubjectToken } from '../../read/protections/session-tokens.ts'
import { checkClientAccess, type SessionDenial } from './refusal.ts'
import type { SessionServer } from './session-rules.ts'

/** Returns why a location would deny the session's client, or `undefined` if it admits the client. */
export function checkLocation(
  location: Location,
  server: SessionServer,
  session: RequestSession,
  settings: Settings,
): SessionDenial | undefined {
  const { denied, features, route } = location
  const object = route.ingress
  if (denied !== undefined || server.clientAuth?.kind === 'denied') return { cause: 'denied', object }
  const checks = serverChecksFor(location, server)
  const protections = readProtections({ features, path: route.path, server: checks }, settings)
  const isCertificateMissing =
    protections.certificateMode === 'on' && lacksCertificate(location, server, session, settings)
  if (isCertificateMissing || hasWrongSubject(checks, session)) return { cause: 'certificate', object }
  return checkClientAccess(protections, session, object)
}

function lacksCertificate(
  location: Location,
  server: SessionServer,
  session: RequestSession,
  settings: Settings,
): boolean {
  // `authMethods` includes `certificate` if the server already requested a client certificate when the session began.
  if (session.hasVerifiedCertificate || session.authMethods.includes('certificate')) return false
  if (session.protocol === 'https') return true
  // A plain HTTP request needs no certificate, unless it would now be redirected to HTTPS.
  const mode = sslRedirectMode(featureOf(location.features, sslRedirect), location.route.path, settings)
  return mode === 'always' || (mode === 'tls' && server.hasCertificate)
}

/** Reports whether the subject of the client's certificate is known not to match `auth-tls-match-cn`. */
function hasWrongSubject(
  { clientAuth }: ServerChecks,
  { certificateSubject, appliedAccessChecks }: RequestSession,
): boolean {
  const pattern = clientAuth?.kind === 'verify' ? clientAuth.matchCn : undefined
  if (pattern === undefined || certificateSubject === undefined) return false
  // `appliedAccessChecks` lists the checks that the request passed when it began. If it names this pattern, nginx has
  // matched it.
  if (appliedAccessChecks.includes(certificateSubjectToken(pattern))) return false
  const matchesSubject = compileTest(pattern, /* ignoresCase */ false)
  return matchesSubject(certificateSubject) === false
}

/** Compiles a PCRE pattern into a test that returns `undefined` if JavaScript cannot predict nginx's result. */
export function compileTest(pattern: string, ignoresCase: boolean): (text: string) => boolean | undefined {
  const compiled = compilePattern(pattern, ignoresCase)
  return (text) => (mayHitMatchLimit(pattern, text) ? undefined : compiled?.test(text))
}
