// Maps an owned object to its owner's key, for operators that reconcile the owner (controller-runtime `Owns`).

import { type KubeObject, type ObjectKey, objectKey } from '@kubewire/kube-model'
import type { Resource } from '../api/resource.ts'

/**
 * Returns the key of the object's controller if that has the group and kind of `owner`, and otherwise `undefined`. Add
 * the key to a work queue to reconcile the owner when an object that it owns changes.
 *
 * @example
 * configMaps.events$.subscribe(({ object }) => {
 *   const key = ownerKeyOf(object, Greetings)
 *   if (key !== undefined) queue.add(key)
 * })
 */
export function ownerKeyOf(
  object: KubeObject,
  owner: Pick<Resource<KubeObject>, 'group' | 'kind' | 'isNamespaced'>,
): ObjectKey | undefined {
  const { kind, name, apiVersion = '' } = object.metadata?.ownerReferences?.find(({ controller }) => controller) ?? {}
  const group = apiVersion.includes('/') ? apiVersion.split('/')[0] : ''
  if (name === undefined || kind !== owner.kind || group !== owner.group) return undefined
  return objectKey(owner.isNamespaced ? object.metadata?.namespace : undefined, name)
}
