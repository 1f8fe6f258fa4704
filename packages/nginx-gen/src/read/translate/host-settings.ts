// Merges the host-wide settings of all Ingresses that share a host. The oldest Ingress that sets a value wins, with two
// exceptions: any Ingress can turn on SSL passthrough, and unusable client certificate settings in any Ingress make the
// host deny all requests.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { clientCertificates } from '../annotations/client-certificates.ts'
import { proxyTls } from '../annotations/proxy-tls.ts'
import { serverAnnotations } from '../annotations/server.ts'
import { snippets } from '../annotations/snippets.ts'
import { featureOf } from '../model/annotation.ts'
import type { FeatureValues } from '../model/location.ts'
import type { Server } from '../model/server.ts'
import type { ParsedIngress } from './drafts.ts'

/** The settings that apply to a whole host. */
export type HostSettings = Pick<Server, 'clientAuth' | 'ciphers' | 'prefersServerCiphers' | 'proxyTls' | 'snippet'> & {
  readonly wantsPassthrough: boolean
}

/** Merges the settings of a host's Ingresses, which must be given oldest first. */
export function mergeHostSettings(ingresses: readonly ParsedIngress[]): HostSettings {
  const perIngress = ingresses.map(({ features }) => hostSettingsOf(features))
  const [only] = perIngress
  if (only !== undefined && perIngress.length === 1) return only
  const clientAuths = perIngress.map(({ clientAuth }) => clientAuth).filter((auth) => auth !== undefined)
  return {
    // `denied` marks settings that cannot be applied, for example because the CA Secret is unusable.
    clientAuth: clientAuths.find(({ kind }) => kind === 'denied') ?? clientAuths[0],
    ciphers: firstDefined(perIngress, (settings) => settings.ciphers),
    prefersServerCiphers: firstDefined(perIngress, (settings) => settings.prefersServerCiphers),
    proxyTls: firstDefined(perIngress, (settings) => settings.proxyTls),
    snippet: firstDefined(perIngress, (settings) => settings.snippet),
    wantsPassthrough: perIngress.some((settings) => settings.wantsPassthrough),
  }
}

/**
 * Returns the host-wide settings of one Ingress, given its parsed annotations (`features`). The result is cached for
 * each `features` object, because thousands of Ingresses can share one.
 */
const hostSettingsOf = memoizeByIdentity((features: FeatureValues): HostSettings => {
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

function firstDefined<T, R>(items: readonly T[], read: (item: T) => R | undefined): R | undefined {
  for (const item of items) {
    const value = read(item)
    if (value !== undefined) return value
  }
  return undefined
}
