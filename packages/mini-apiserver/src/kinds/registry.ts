// The list of built-in kinds, in the order in which discovery lists them. To add a kind, define it with `defineKind`
// and add it here.

import { configMap } from './config-map.ts'
import { customResourceDefinition } from './crd.ts'
import type { ApiKind } from './define-kind.ts'
import { endpointSlice, endpoints } from './endpoint-slice.ts'
import { event, eventsV1Event } from './event.ts'
import { ingress, ingressClass } from './ingress.ts'
import { lease } from './lease.ts'
import { namespace } from './namespace.ts'
import { node } from './node.ts'
import { storeOnlyKinds } from './plain-kinds.ts'
import { pod } from './pod.ts'
import { reviewKinds } from './reviews.ts'
import { secret } from './secret.ts'
import { service } from './service.ts'
import { daemonSet, deployment, replicaSet, statefulSet } from './workloads.ts'

/**
 * Every kind that is served without a CRD. `storeOnlyKinds` are those with little or no validation or behaviour, such
 * as ServiceAccount. `reviewKinds` are TokenReview and the like.
 */
export const builtInKinds: readonly ApiKind[] = [
  configMap,
  endpoints,
  event,
  namespace,
  node,
  pod,
  secret,
  service,
  ...storeOnlyKinds.filter(({ group }) => group === ''),
  daemonSet,
  deployment,
  replicaSet,
  statefulSet,
  eventsV1Event,
  lease,
  endpointSlice,
  ingress,
  ingressClass,
  ...storeOnlyKinds.filter(({ group }) => group !== ''),
  ...reviewKinds,
  customResourceDefinition,
]
