import { expect, it } from 'vitest'
import { missingSecrets } from './referenced-secrets.ts'

it('lists the CA Secrets of a Gateway and a BackendTLSPolicy, but not their ConfigMaps', () => {
  const object = (kind, spec) => ({
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind,
    metadata: { namespace: 'shop', name: 'a' },
    spec,
  })
  const validation = (...caCertificateRefs) => ({ validation: { caCertificateRefs } })
  const frontend = { perPort: [{ port: 443, tls: validation({ kind: 'Secret', namespace: 'pki', name: 'clients' }) }] }
  const objects = [
    object('Gateway', { tls: { frontend } }),
    object('BackendTLSPolicy', validation({ kind: 'Secret', name: 'backends' }, { kind: 'ConfigMap', name: 'other' })),
  ]
  expect(missingSecrets(objects)).toEqual([
    { namespace: 'pki', name: 'clients' },
    { namespace: 'shop', name: 'backends' },
  ])
})
