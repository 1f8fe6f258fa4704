// Adds a backend (a named set of endpoints that Lua balances) for the `auth-url` of each Ingress that has the
// `auth-keepalive` annotation. The host of the URL is treated like an ExternalName Service: it is resolved at run time,
// so a name that does not resolve cannot fail an nginx reload.

import { externalAuth } from '../annotations/external-auth.ts'
import { featureOf } from '../model/annotation.ts'
import type { BackendDraft, ParsedIngress, ReadContext } from './drafts.ts'

/**
 * Adds the auth services to `backends`. Does nothing if HTTP/2 is on: `auth-keepalive` sends its subrequest from Lua,
 * which cannot do so under HTTP/2.
 */
export function addAuthBackends(
  ingresses: readonly ParsedIngress[],
  { settings }: ReadContext,
  backends: Map<string, BackendDraft>,
): void {
  if (settings['use-http2']) return
  for (const { features } of ingresses) {
    // `features` holds the Ingress's parsed annotations. `keepalive.backend` names the auth service's backend.
    const keepalive = featureOf(features, externalAuth)?.keepalive
    if (keepalive === undefined || backends.has(keepalive.backend)) continue
    backends.set(keepalive.backend, {
      name: keepalive.backend,
      service: undefined,
      port: String(keepalive.endpoint.port),
      endpoints: [keepalive.endpoint],
      balancing: { kind: 'round-robin' },
      affinity: undefined,
      affinityMode: undefined,
      canary: undefined,
      alternatives: [],
      isCanaryOnly: false,
    })
  }
}
