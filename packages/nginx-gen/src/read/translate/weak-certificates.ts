// Finds the certificates of a model that the controller's image would reject as too weak. An offline translation
// accepts them, because it does not know the security level of the nginx that will run.

import type { ObjectRef } from '@kubewire/kube-model'
import { checkKeyPair } from '../../language/encoding/key-material.ts'
import { defaultSecurityLevel, securityLevelIn, whyTooWeak } from '../../language/encoding/security-level.ts'
import type { Model } from '../model/model.ts'
import { cipherSettingsOf } from './certificate-store.ts'

export function findWeakCertificates({
  tls,
  servers,
  settings,
}: Model): readonly { readonly secret: ObjectRef; readonly reason: string }[] {
  const certificates = new Set([tls.certificates, tls.defaultCertificate ?? []].flat())
  return [...certificates].flatMap(({ id, secret, certificate, key }) => {
    // The translation has matched the key.
    const weaknesses = checkKeyPair(certificate, key, () => true)
    if (typeof weaknesses === 'string' || weaknesses.length === 0) return []
    const ofHosts = servers
      .filter((server) => server.certificate === id)
      .flatMap(({ ciphers, snippet }) => [ciphers, snippet])
    const reason = whyTooWeak(
      weaknesses,
      securityLevelIn(...cipherSettingsOf(settings), ...ofHosts) ?? defaultSecurityLevel,
    )
    return reason === undefined ? [] : { secret, reason }
  })
}
