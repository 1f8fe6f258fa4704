// Removes private keys, passwords and tokens from Secrets before `kubewire ui` sends them to the browser. A TLS key is
// replaced by a stub with only its public part. The browser needs that part to check, as the ingress controller does,
// that the key matches the certificate.

import type { KubeObject, Secret } from '@kubewire/kube-model'
import { publicOnlyKey } from './public-key-stub.ts'

const lastAppliedAnnotation = 'kubectl.kubernetes.io/last-applied-configuration'

// The Secret keys whose content is not confidential: certificates, revocation lists and Diffie-Hellman parameters.
const publicSecretKeys: ReadonlySet<string> = new Set(['tls.crt', 'ca.crt', 'ca.crl', 'dhparam.pem'])

/** The placeholder for a confidential value. */
const redactedValue = Buffer.from('hidden\n').toString('base64')

/**
 * Returns the object with a Secret's confidential values replaced. Other kinds only lose kubectl's
 * `last-applied-configuration` annotation.
 */
export function redactObject(object: KubeObject): KubeObject {
  const stripped = withoutAnnotationCopies(object)
  if (stripped.kind !== 'Secret' || (stripped.apiVersion ?? 'v1') !== 'v1') return stripped
  const { stringData, ...secret } = stripped as Secret & { readonly stringData?: Readonly<Record<string, string>> }
  const texts = Object.entries(stringData ?? {}).map(
    ([key, text]) => [key, Buffer.from(text).toString('base64')] as const,
  )
  const data = { ...secret.data, ...Object.fromEntries(texts) }
  return { ...secret, data: Object.fromEntries(Object.entries(data).map(redactEntry)) } as KubeObject
}

function redactEntry([key, base64]: readonly [string, string]): readonly [string, string] {
  if (publicSecretKeys.has(key)) return [key, withoutPrivateKeys(base64)]
  if (key === 'tls.key') return [key, publicOnlyKey(base64) ?? redactedValue]
  return [key, redactedValue]
}

/** Strips private keys from a certificate file, which may be a combined PEM. */
function withoutPrivateKeys(base64: string): string {
  const pem = Buffer.from(base64, 'base64').toString('latin1')
  const kept = pem.replaceAll(/-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*-----\s*|$)/gs, '')
  return kept === pem ? base64 : Buffer.from(kept, 'latin1').toString('base64')
}

/**
 * Removes kubectl's JSON copy of the object from its annotations. From a Secret, also removes any annotation that
 * mentions `"data"` or `"stringData"`, such as the copy that kapp adds.
 */
function withoutAnnotationCopies(object: KubeObject): KubeObject {
  const all = Object.entries(object.metadata?.annotations ?? {})
  const isCopy = (key: string, value: string): boolean =>
    key === lastAppliedAnnotation || (object.kind === 'Secret' && /"(?:data|stringData)"/.test(value))
  const kept = all.filter(([key, value]) => !isCopy(key, value))
  if (kept.length === all.length) return object
  return { ...object, metadata: { ...object.metadata, annotations: Object.fromEntries(kept) } }
}
