// Defines the Lease kind (coordination.k8s.io/v1), which leader elections use.

import { type ApiObject, invalidValue, numberAt, objectAt, textAt } from '@kubewire/kube-model/internal/api'
import type { FieldError } from '../api-status.ts'
import { ageColumn, nameColumn } from './columns.ts'
import { type ApiKind, defineKind } from './define-kind.ts'

function validateLease(lease: ApiObject): FieldError[] {
  const spec = objectAt(lease, 'spec')
  const duration = numberAt(spec, 'leaseDurationSeconds')
  const transitions = numberAt(spec, 'leaseTransitions')
  return [
    ...(duration !== undefined && duration <= 0
      ? [invalidValue('spec.leaseDurationSeconds', duration, 'must be greater than 0')]
      : []),
    ...(transitions !== undefined && transitions < 0
      ? [invalidValue('spec.leaseTransitions', transitions, 'must be greater than or equal to 0')]
      : []),
  ]
}

export const lease: ApiKind = defineKind({
  group: 'coordination.k8s.io',
  kind: 'Lease',
  plural: 'leases',
  goTypeName: 'coordination.Lease',
  isCreatedByPut: true,
  requiresResourceVersion: true,
  columns: [
    nameColumn,
    { name: 'Holder', type: 'string', cell: (object) => textAt(objectAt(object, 'spec'), 'holderIdentity') },
    ageColumn,
  ],
  strategy: { validate: validateLease },
})
