// Changes that no model shows: load balancer settings, which the cloud reads, and the objects of other products.

import { type KubeObject, printRef, refOf, type Service } from '@kubewire/kube-model'
import { digestOf } from '../../input/digest.ts'
import { nameOfObject } from '../../input/environments.ts'
import type { Input } from '../../input/input.ts'
import { trafficAnnotations, vendorAnnotations } from '../../input/vendor-objects.ts'
import { type Effect, leafEffects } from '../report/effect.ts'
import { changedValues, type Valued } from './changed-values.ts'

/** A name with one of its definitions. */
export type Version = readonly [name: string, content: unknown]

/** Each name whose definitions differ, as `name (added)`. */
export function changedNames(before: readonly Version[], after: readonly Version[]): readonly string[] {
  return changedValues(before.map(asOneValue), after.map(asOneValue)).differing
}

/** A definition that is compared as a whole. */
export function asOneValue([name, content]: Version): Valued {
  return [name, { '': digestOf(content) }]
}

/** An object without its status and bookkeeping. */
export function contentOf(object: KubeObject): unknown {
  const {
    metadata: _metadata,
    apiVersion: _version,
    status: _status,
    ...content
  } = object as KubeObject & { readonly status?: unknown }
  return { ...content, annotations: trafficAnnotations(object) }
}

/** Each object that `isWanted` and differs, as `Kind namespace/name (added)`. */
export function changedObjects(
  [before, after]: readonly [Input, Input],
  isWanted: (object: KubeObject) => boolean,
): readonly string[] {
  const versions = ({ objects }: Input): readonly Version[] =>
    objects.filter(isWanted).map((object) => [nameOfObject(object), contentOf(object)])
  return changedNames(versions(before), versions(after))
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
