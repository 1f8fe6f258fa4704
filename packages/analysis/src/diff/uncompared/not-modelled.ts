// Helpers with which `diff` detects changes that Kubewire has no model for, such as the objects of other products and
// the Service fields that a cloud load balancer reads.

import { type KubeObject, printRef, refOf, type Service } from '@kubewire/kube-model'
import { digestOf } from '../../input/digest.ts'
import { printObjectRef } from '../../input/environments.ts'
import type { Input } from '../../input/input.ts'
import { trafficAnnotations, vendorAnnotations } from '../../input/vendor-objects.ts'
import { effectPerField, type ObservedEffect } from '../report/effect.ts'
import { compareDigests, type NamedDigests } from './changed-values.ts'

/** An object's name and content. A name occurs several times if the input defines the object more than once. */
export type NamedContent = readonly [name: string, content: unknown]

/** Returns each name whose definitions differ, followed by `(added)`, `(removed)` or `(changed)`. */
export function describeChangedNames(
  before: readonly NamedContent[],
  after: readonly NamedContent[],
): readonly string[] {
  return compareDigests(before.map(toWholeContentDigest), after.map(toWholeContentDigest)).mayAffectAccess
}

/**
 * Converts a definition to the form that `compareDigests` compares: a hash for each field path. The only path is the
 * empty one, which stands for the whole content.
 */
export function toWholeContentDigest([name, content]: NamedContent): NamedDigests {
  return [name, { '': digestOf(content) }]
}

/** Returns an object without its `apiVersion`, status and metadata, but with the annotations that affect traffic. */
export function comparableContentOf(object: KubeObject): unknown {
  const {
    metadata: _metadata,
    apiVersion: _version,
    status: _status,
    ...content
  } = object as KubeObject & { readonly status?: unknown }
  return { ...content, annotations: trafficAnnotations(object) }
}

/** Returns the objects that `isWanted` accepts and that differ, each like `Kind namespace/name (added)`. */
export function describeChangedObjects(
  [before, after]: readonly [Input, Input],
  isWanted: (object: KubeObject) => boolean,
): readonly string[] {
  const versions = ({ objects }: Input): readonly NamedContent[] =>
    objects.filter(isWanted).map((object) => [printObjectRef(object), comparableContentOf(object)])
  return describeChangedNames(versions(before), versions(after))
}

/**
 * Returns effects (paths and values for `diff` to compare) for the fields and annotations of a LoadBalancer Service
 * that the load balancer's controller reads.
 */
export function loadBalancerEffects(service: Service): readonly ObservedEffect[] {
  const { type, loadBalancerClass, loadBalancerIP, loadBalancerSourceRanges } = service.spec ?? {}
  if (type !== 'LoadBalancer') return []
  const annotations = Object.fromEntries(
    vendorAnnotations(service).map((key) => [key, service.metadata?.annotations?.[key]]),
  )
  return effectPerField(printRef(refOf(service, 'Service')), {
    'load balancer': { type, loadBalancerClass, loadBalancerIP, loadBalancerSourceRanges, annotations },
  })
}
