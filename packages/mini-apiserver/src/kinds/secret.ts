// Defines the Secret kind. On each write, `stringData` is base64-encoded and merged into `data` (kube-apiserver 1.37
// `pkg/apis/core/v1`).

import { type ApiObject, objectAt, textAt, validateSecret } from '@kubewire/kube-model/internal/api'
import { ageColumn, nameColumn } from './columns.ts'
import { type ApiKind, defineKind } from './define-kind.ts'

function setSecretDefaults(secret: ApiObject): void {
  const stringDataEntries = Object.entries(objectAt(secret, 'stringData'))
  if (stringDataEntries.length > 0) {
    const encoded = stringDataEntries.map(([key, value]) => [key, Buffer.from(String(value)).toString('base64')])
    secret['data'] = { ...objectAt(secret, 'data'), ...Object.fromEntries(encoded) }
  }
  delete secret['stringData']
  secret['type'] ??= 'Opaque'
}

// Returns the `Warning` header for a TLS Secret whose `tls.crt` has no PEM marker. The certificate is not parsed.
function secretWarnings(secret: ApiObject): string[] {
  if (textAt(secret, 'type') !== 'kubernetes.io/tls') return []
  const certificate = Buffer.from(textAt(objectAt(secret, 'data'), 'tls.crt'), 'base64').toString('utf8')
  return certificate.includes('-----BEGIN') ? [] : ['tls: failed to find any PEM data in certificate input']
}

/** Secret (v1). */
export const secret: ApiKind = defineKind({
  kind: 'Secret',
  plural: 'secrets',
  goTypeName: 'core.Secret',
  selectableFields: { type: (object) => textAt(object, 'type') },
  columns: [
    nameColumn,
    { name: 'Type', type: 'string', cell: (object) => textAt(object, 'type') },
    { name: 'Data', type: 'string', cell: (object) => Object.keys(objectAt(object, 'data')).length },
    ageColumn,
  ],
  strategy: {
    setDefaults: setSecretDefaults,
    validate: validateSecret,
    warningsFor: secretWarnings,
  },
})
