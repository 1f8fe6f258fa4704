// Finds the labels that a service mesh or another product's policy may select by. `diff` cannot evaluate those
// products, so uncompared.ts reports a change to such a label as not compared. Each result pairs a name, such as
// `Namespace shop istio-injection`, with the label's value. `allObjects` has the objects of the old and the new input.

import type { KubeObject } from '@kubewire/kube-model'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import { printObjectRef } from '../../input/environments.ts'
import { isVendorNetworking } from '../../input/vendor-objects.ts'
import { comparableContentOf, type NamedContent } from './not-modelled.ts'

const meshLabel = /istio|linkerd|kuma\.io|cilium/

/** The formats of vendor policies are unknown, so every word in a policy counts as a possible label key. */
const keysIn = (policies: readonly KubeObject[]): ReadonlySet<string> =>
  new Set(policies.flatMap((one) => JSON.stringify(comparableContentOf(one)).split(/[^\w./-]+/)))

/** Returns a predicate for the Pod labels that a Service, a policy or a service mesh may select by. */
export function buildPodLabelFilter(allObjects: readonly KubeObject[]): (key: string, value: unknown) => boolean {
  const vendorPolicyKeys = keysIn(allObjects.filter(isVendorNetworking))
  const specs = allObjects
    .filter(({ kind = '' }) => kind === 'Service' || kind.endsWith('NetworkPolicy'))
    .map((one) => JSON.stringify((one as { spec?: unknown }).spec))
    .join()
  // A selector has the label itself, or an expression about its key.
  const mentions = (key: string, value: unknown): boolean =>
    specs.includes(`${JSON.stringify(key)}:${JSON.stringify(value)}`)
  return (key, value) =>
    meshLabel.test(key) || vendorPolicyKeys.has(key) || mentions(key, value) || mentions('key', key)
}

/**
 * Returns the labels of Namespaces and Pod templates that a service mesh or a vendor's policy may select by, and the
 * mesh's annotations. For Namespaces, it also returns the labels that NetworkPolicies mention.
 */
export function labelsUsedBySelectors(
  objects: readonly KubeObject[],
  allObjects: readonly KubeObject[],
): readonly NamedContent[] {
  const vendorPolicyKeys = keysIn(allObjects.filter(isVendorNetworking))
  const networkPolicyKeys = keysIn(allObjects.filter(({ kind }) => kind === 'NetworkPolicy'))
  return objects.flatMap((object): readonly NamedContent[] => {
    if (object.kind === 'Pod') return []
    const isNamespace = object.kind === 'Namespace'
    const { labels = {}, annotations = {} } = (isNamespace ? object : podTemplateOf(object))?.metadata ?? {}
    const maySelectBy = (key: string): boolean =>
      meshLabel.test(key) || vendorPolicyKeys.has(key) || (isNamespace && networkPolicyKeys.has(key))
    return [
      ...Object.entries(labels).filter(([key]) => maySelectBy(key)),
      ...Object.entries(annotations).filter(([key]) => meshLabel.test(key)),
    ].map(([key, value]) => [`${printObjectRef(object)} ${key}`, value])
  })
}
