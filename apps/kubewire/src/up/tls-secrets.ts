// Generates the TLS Secrets that the Ingresses of the `kubewire up` demo cluster refer to. They are generated at
// startup, because a private key committed to a repository would be public.

import { type Ingress, type KubeObject, objectKey, type Secret, sortedEntries } from '@kubewire/kube-model'
import { type MiniApiServer, makeCertificate } from '@kubewire/mini-apiserver'

/** A generated Secret, and the certificate that it contains. */
export interface GeneratedTlsSecret {
  readonly secret: KubeObject
  /** The PEM certificate. It is self-signed, so clients also use it as the CA. */
  readonly certificate: string
}

/**
 * Generates each Secret that an Ingress's `tls` section names and that does not exist. Its certificate covers all hosts
 * that use the Secret. The Secrets are returned, not added to the server.
 */
export async function generateMissingTlsSecrets(server: MiniApiServer): Promise<readonly GeneratedTlsSecret[]> {
  const missingByKey: { [key: string]: { namespace: string; name: string; hosts: readonly string[] } } = {}
  for (const { metadata, spec } of server.list<Ingress>('Ingress')) {
    for (const { secretName: name, hosts = [] } of spec?.tls ?? []) {
      const { namespace = '' } = metadata ?? {}
      if (name === undefined || server.get<Secret>('Secret', name, namespace) !== undefined) continue
      const key = objectKey(namespace, name)
      missingByKey[key] = { namespace, name, hosts: [...(missingByKey[key]?.hosts ?? []), ...hosts] }
    }
  }
  const secrets: GeneratedTlsSecret[] = []
  for (const [, { namespace, name, hosts }] of sortedEntries(missingByKey)) {
    // The second argument is the certificate's Common Name.
    const { cert, key } = await makeCertificate([...new Set(hosts)], hosts[0] ?? name)
    secrets.push({ secret: secretOf(namespace, name, cert, key), certificate: cert })
  }
  return secrets
}

function secretOf(namespace: string, name: string, cert: string, key: string): KubeObject {
  const base64 = (text: string): string => Buffer.from(text).toString('base64')
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    type: 'kubernetes.io/tls',
    metadata: { name, namespace },
    data: { 'tls.crt': base64(cert), 'tls.key': base64(key) },
  }
  return secret
}
