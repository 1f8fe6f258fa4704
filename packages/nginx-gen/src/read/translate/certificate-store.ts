// Parses TLS Secrets into certificates, on demand and only once for each Secret object. Used when servers and Gateway
// listeners are built.

import type { ObjectRef, Secret } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { decodeBase64 } from '../../language/encoding/base64.ts'
import { readCertificate } from '../../language/encoding/certificate.ts'
import { keyMatches } from '../../language/encoding/embedded-key.ts'
import { hashText } from '../../language/encoding/hash.ts'
import type { KeyMatcher } from '../../language/encoding/key-matcher.ts'
import { checkKeyPair } from '../../language/encoding/key-material.ts'
import { securityLevelIn, type Weakness, whyTooWeak } from '../../language/encoding/security-level.ts'
import type { Certificate } from '../model/tls.ts'
import type { ReadContext } from './drafts.ts'

/** The certificate in a Secret, or a message that says why the Secret is unusable. */
export type CertificateOrError = Certificate | string

/** Looks up certificates by Secret. Each Secret is parsed only once. */
export interface CertificateStore {
  read(namespace: string, name: string): CertificateOrError
  has(namespace: string, name: string): boolean
}

/** The ConfigMap keys that can lower the security level of handshakes. */
export const cipherSettingsOf = (
  settings: Readonly<Partial<Record<'ssl-ciphers' | 'http-snippet' | 'server-snippet', string>>>,
): readonly (string | undefined)[] => [settings['ssl-ciphers'], settings['http-snippet'], settings['server-snippet']]

/** Returns OpenSSL's security level under these cipher lists. It is 0 outside a controller, where it is unknown. */
export function securityLevelOf(
  { host }: Pick<ReadContext['options'], 'host'>,
  cipherLists: readonly (string | undefined)[],
): number {
  return host?.securityLevel === undefined ? 0 : (securityLevelIn(...cipherLists) ?? host.securityLevel)
}

/** Creates a store that parses Secrets on demand, so that unreferenced ones are never read. */
export function createCertificateStore(
  context: ReadContext,
  cipherLists: readonly (string | undefined)[] = cipherSettingsOf(context.settings),
): CertificateStore {
  return {
    has: (namespace, name) => context.snapshot.secrets.get(name, namespace) !== undefined,
    read: (namespace, name) => {
      const secret = context.snapshot.secrets.get(name, namespace)
      if (secret === undefined) return 'the Secret does not exist'
      return readTlsSecret(secret, context.options, cipherLists)
    },
  }
}

/**
 * Parses the certificate and key in a Secret, and checks that nginx can load them. `options.keyMatches` replaces the
 * built-in check.
 */
export function readTlsSecret(
  secret: Secret,
  options: Pick<ReadContext['options'], 'keyMatches' | 'host'>,
  cipherLists: readonly (string | undefined)[] = [],
): CertificateOrError {
  const parsed = cachedSecretParser(options.keyMatches ?? keyMatches)(secret)
  if (typeof parsed === 'string') return parsed
  if (parsed.weaknesses.length === 0) return parsed.pair
  const level = securityLevelOf(options, cipherLists)
  return whyTooWeak(parsed.weaknesses, level, options.host?.rejectsWeakSignatures) ?? parsed.pair
}

/** Returns what a security level may object to in a usable key pair. */
export function weaknessesOf(secret: Secret, options: Pick<ReadContext['options'], 'keyMatches'>): readonly Weakness[] {
  const parsed = cachedSecretParser(options.keyMatches ?? keyMatches)(secret)
  return typeof parsed === 'string' ? [] : parsed.weaknesses
}

/**
 * Returns a cached `parseTlsSecret`. There is one cache for each function that checks keys, and in it one result for
 * each Secret object.
 */
const cachedSecretParser = memoizeByIdentity((matches: KeyMatcher) =>
  memoizeByIdentity((secret: Secret) => parseTlsSecret(secret, matches)),
)

function parseTlsSecret(
  secret: Secret,
  matches: KeyMatcher,
): { readonly pair: Certificate; readonly weaknesses: readonly Weakness[] } | string {
  const certificate = decodeBase64(secret.data?.['tls.crt'])
  const key = decodeBase64(secret.data?.['tls.key'])
  if (certificate === undefined || key === undefined) return 'the Secret has no tls.crt and tls.key'
  const weaknesses = checkKeyPair(certificate, key, matches)
  if (typeof weaknesses === 'string') return weaknesses
  const info = readCertificate(certificate)
  if (info === undefined) return 'tls.crt is not a valid certificate'
  const { namespace = 'default', name = '' } = secret.metadata ?? {}
  const ref: ObjectRef = { kind: 'Secret', namespace, name }
  const id = hashText(`${namespace}/${name}\0${certificate}\0${key}`)
  return { pair: { id, secret: ref, certificate, key, facts: info }, weaknesses }
}
