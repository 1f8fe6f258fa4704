// Merges the host-wide settings of all Ingresses that share a host, for finish-server.ts. The oldest Ingress that sets
// a value wins, except that any Ingress can turn on SSL passthrough or deny the host.

import { clientCertificates } from '../annotations/client-certificates.ts'
import { proxyTls } from '../annotations/proxy-tls.ts'
import { serverAnnotations } from '../annotations/server.ts'
import { snippets } from '../annotations/snippets.ts'
import { featureOf } from '../model/annotation.ts'
import type { FeatureValues } from '../model/location.ts'
import { oncePerObject } from '../model/once-per-object.ts'
import type { Server } from '../model/server.ts'
import type { ParsedIngress } from './drafts.ts'

/** The settings that apply to a whole host. */
export type HostSettings = Pick<Server, 'clientAuth' | 'ciphers' | 'prefersServerCiphers' | 'proxyTls' | 'snippet'> & {
  readonly wantsPassthrough: boolean
}

/**
 * Merges the settings of a host's Ingresses, given oldest first. If any has an unusable client CA Secret, the whole
 * host is denied.
 */
export function mergeHostSettings(ingresses: readonly ParsedIngress[]): HostSettings {
  const perIngress = ingresses.map(({ features }) => hostSettingsOf(features))
  const [only] = perIngress
  if (only !== undefined && perIngress.length === 1) return only
  const clientAuths = perIngress.map(({ clientAuth }) => clientAuth).filter((auth) => auth !== undefined)
  return {
    clientAuth: clientAuths.find(({ kind }) => kind === 'denied') ?? clientAuths[0],
    ciphers: firstOf(perIngress, (settings) => settings.ciphers),
    prefersServerCiphers: firstOf(perIngress, (settings) => settings.prefersServerCiphers),
    proxyTls: firstOf(perIngress, (settings) => settings.proxyTls),
    snippet: firstOf(perIngress, (settings) => settings.snippet),
    wantsPassthrough: perIngress.some((settings) => settings.wantsPassthrough),
  }
}

/**
 * Returns the host-wide settings of one Ingress. It is memoized, because thousands of Ingresses share the same values.
 */
const hostSettingsOf = oncePerObject((features: FeatureValues): HostSettings => {
  const { ciphers, prefersServerCiphers, passthrough } = featureOf(features, serverAnnotations)
  const tls = featureOf(features, proxyTls)
  return {
    clientAuth: featureOf(features, clientCertificates),
    ciphers,
    prefersServerCiphers,
    // Backend TLS settings apply to the whole host only if they include a CA.
    proxyTls: tls?.caFile === undefined ? undefined : tls,
    snippet: featureOf(features, snippets).server,
    wantsPassthrough: passthrough,
  }
})

function firstOf<T, R>(items: readonly T[], read: (item: T) => R | undefined): R | undefined {
  for (const item of items) {
    const value = read(item)
    if (value !== undefined) return value
  }
  return undefined
}
