// Parses TLS Secrets into certificates, on demand and only once for each Secret object. Used when servers and Gateway
// listeners are built.

import type { ObjectRef, Secret } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { decodeBase64 } from '../../language/encoding/base64.ts'
import { readCertificate } from '../../language/encoding/certificate.ts'
import { keyMatches } from '../../language/encoding/embedded-key.ts'
import { hashText } from '../../language/encoding/hash.ts'
import type { KeyMatcher } from '../../language/encoding/key-matcher.ts'
import type { Certificate } from '../model/tls.ts'
import type { ReadContext } from './drafts.ts'

/** The certificate in a Secret, or a message that says why the Secret is unusable. */
export type CertificateOrError = Certificate | string

/** Looks up certificates by Secret. Each Secret is parsed only once. */
export interface CertificateStore {
  read(namespace: string, name: string): CertificateOrError
  has(namespace: string, name: string): boolean
}

/** Creates a store that parses Secrets on demand, so that unreferenced ones are never read. */
export function createCertificateStore(context: ReadContext): CertificateStore {
  return {
    has: (namespace, name) => context.snapshot.secrets.get(name, namespace) !== undefined,
    read: (namespace, name) => {
      const secret = context.snapshot.secrets.get(name, namespace)
      return secret === undefined ? 'the Secret does not exist' : readTlsSecret(secret, context.options)
    },
  }
}

/**
 * Parses the certificate and key in a Secret, and checks that they belong together. `options.keyMatches` replaces the
 * built-in check.
 */
export function readTlsSecret(secret: Secret, options: Pick<ReadContext['options'], 'keyMatches'>): CertificateOrError {
  return cachedSecretParser(options.keyMatches ?? keyMatches)(secret)
}

/**
 * Returns a cached `parseTlsSecret`. There is one cache for each function that checks keys, and in it one result for
 * each Secret object.
 */
const cachedSecretParser = memoizeByIdentity((matches: KeyMatcher) =>
  memoizeByIdentity((secret: Secret) => parseTlsSecret(secret, matches)),
)

function parseTlsSecret(secret: Secret, matches: KeyMatcher): CertificateOrError {
  const certificate = decodeBase64(secret.data?.['tls.crt'])
  const key = decodeBase64(secret.data?.['tls.key'])
  if (certificate === undefined || key === undefined) return 'the Secret has no tls.crt and tls.key'
  const info = readCertificate(certificate)
  if (info === undefined) return 'tls.crt is not a valid certificate'
  if (!matches(certificate, key)) return 'tls.key does not belong to tls.crt'
  const { namespace = 'default', name = '' } = secret.metadata ?? {}
  const ref: ObjectRef = { kind: 'Secret', namespace, name }
  return { id: hashText(`${namespace}/${name}\0${certificate}\0${key}`), secret: ref, certificate, key, facts: info }
}
