// Adds a backend for each external auth service that uses `auth-keepalive`. Called by backends.ts. Lua resolves and
// balances it like an ExternalName Service, so a name that does not resolve cannot fail a reload.

import { externalAuth } from '../annotations/external-auth.ts'
import { featureOf } from '../model/annotation.ts'
import type { BackendDraft, ParsedIngress, ReadContext } from './drafts.ts'

/** Adds the auth services to `backends`. Does nothing if HTTP/2 is on, because `auth-keepalive` is then disabled. */
export function addAuthBackends(
  ingresses: readonly ParsedIngress[],
  { settings }: ReadContext,
  backends: Map<string, BackendDraft>,
): void {
  if (settings['use-http2']) return
  for (const { features } of ingresses) {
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
      // Marks the backend as not created by a canary Ingress.
      isCanaryOnly: false,
    })
  }
}
