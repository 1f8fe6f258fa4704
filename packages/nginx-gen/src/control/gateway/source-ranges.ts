// Plans how a Gateway's source ranges reach its Service while the API server rejects the whole update for another
// field. A second field manager then applies the ranges alone. It also sets an annotation, so that any replica knows to
// apply the whole Service again, even after the Gateway has been reverted.

import type { Cidr, Service } from '@kubewire/kube-model'
import { parseRanges } from '../../read/annotations/address-lists.ts'
import { splitItems } from '../../read/translate/gateway-parameter-keys.ts'
import type { InfrastructureWrite } from './service-identity.ts'

const partialUpdateAnnotation = 'kubewire/partial-update'

/** Reports whether a Service has source ranges that were applied without the rest of their update. */
export function hasPartialUpdate({ metadata }: Service): boolean {
  return metadata?.annotations?.[partialUpdateAnnotation] !== undefined
}

/** Returns the write that updates `existing` to `wanted`. */
export function planServiceUpdate(wanted: Service, existing: Service): InfrastructureWrite {
  const { namespace = '', name = '', uid, resourceVersion } = existing.metadata ?? {}
  // The UID keeps a partial apply from creating the Service again after a deletion.
  const identity = { apiVersion: 'v1', kind: 'Service', metadata: { namespace, name, ...(uid && { uid }) } }
  const loadBalancerSourceRanges = wanted.spec?.loadBalancerSourceRanges ?? []
  const annotations = { [partialUpdateAnnotation]: 'loadBalancerSourceRanges' }
  const ifRejected = {
    ...identity,
    metadata: { ...identity.metadata, ...(resourceVersion && { resourceVersion }), annotations },
    spec: { loadBalancerSourceRanges },
  }
  return {
    verb: 'apply',
    object: wanted,
    // Wider ranges may depend on the rejected part, such as an annotation that makes the load balancer internal.
    ...(narrowsRanges(existing, loadBalancerSourceRanges) && { ifRejected }),
    // An omitted field would keep the value of the second field manager, so even an empty list is explicit.
    ...(hasPartialUpdate(existing) && {
      object: { ...wanted, spec: { ...wanted.spec, loadBalancerSourceRanges } },
      ifAccepted: identity,
    }),
  }
}

/** Reports whether `ranges` admit fewer clients to a LoadBalancer Service than it admits now, and no others. */
function narrowsRanges({ metadata, spec }: Service, ranges: readonly string[]): boolean {
  if (spec?.type !== 'LoadBalancer' || ranges.length === 0) return false
  // The annotation applies while the field is empty (k8s.io/cloud-provider, `GetLoadBalancerSourceRanges`).
  const annotated = metadata?.annotations?.['service.beta.kubernetes.io/load-balancer-source-ranges'] ?? ''
  const current = parseRanges(
    spec.loadBalancerSourceRanges?.length ? spec.loadBalancerSourceRanges : splitItems(annotated),
  )
  if (current.length === 0) return true
  const wanted = parseRanges(ranges)
  // kube-proxy does not restrict an IP family that has no range.
  const opensFamily = current.some(
    ({ family }) => spec.ipFamilies?.includes(`IPv${family}`) && !wanted.some((range) => range.family === family),
  )
  return !opensFamily && covers(current, wanted) && !covers(wanted, current)
}

function covers(outer: readonly Cidr[], inner: readonly Cidr[]): boolean {
  return inner.every(({ family, first, last }) =>
    outer.some((range) => range.family === family && range.first <= first && last <= range.last),
  )
}
