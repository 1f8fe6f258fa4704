// Changes that no model shows: load balancer settings, which the cloud reads, and the objects of other products.

import { deepEqual, type KubeObject, printRef, refOf, type Service, withDefaultNamespace } from '@kubewire/kube-model'
import type { Input } from '../input/input.ts'
import { isVendorNetworking, vendorAnnotations } from '../input/vendor-objects.ts'
import { type Effect, leafEffects } from './effect.ts'

/** Each object that `isWanted` and differs, as `Kind namespace/name (added)`. */
export function changedObjects(
  [before, after]: readonly [Input, Input],
  isWanted: (object: KubeObject) => boolean = isVendorNetworking,
): readonly string[] {
  const contents = ({ objects }: Input): ReadonlyMap<string, unknown> =>
    new Map(
      objects
        .filter(isWanted)
        .map(withDefaultNamespace)
        .map((object) => {
          const {
            metadata,
            apiVersion: _version,
            status: _status,
            ...content
          } = object as KubeObject & { readonly status?: unknown }
          const annotations = vendorAnnotations(object)
            .toSorted()
            .map((key) => [key, metadata?.annotations?.[key]])
          return [printRef(refOf(object)), { ...content, annotations }]
        }),
    )
  const [old, now] = [contents(before), contents(after)]
  return [...new Set([...old.keys(), ...now.keys()])]
    .filter((name) => !deepEqual(old.get(name), now.get(name)))
    .sort()
    .map((name) => `${name} (${!old.has(name) ? 'added' : now.has(name) ? 'changed' : 'removed'})`)
}

/** What a load balancer's controller reads of a Service. */
export function balancerEffects(service: Service): readonly Effect[] {
  const { type, loadBalancerClass, loadBalancerIP, loadBalancerSourceRanges } = service.spec ?? {}
  if (type !== 'LoadBalancer') return []
  const annotations = Object.fromEntries(
    vendorAnnotations(service).map((key) => [key, service.metadata?.annotations?.[key]]),
  )
  return leafEffects(printRef(refOf(service, 'Service')), {
    'load balancer': { type, loadBalancerClass, loadBalancerIP, loadBalancerSourceRanges, annotations },
  })
}
