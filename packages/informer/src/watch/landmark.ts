// Tracks the landmark of a watch, which is the object that changed most recently. After an outage, the watch state
// machine reads that object again to check that the server has not lost history, as it would after an etcd restore.

import type { KubeObject } from '@kubewire/kube-model'
import { isOlder } from '../api/resource-version.ts'
import type { Landmark } from './watch-state.ts'

/** Returns the identity and version of an object, or `undefined` if it has no name or resourceVersion. */
export function landmarkOf({ metadata }: KubeObject): Landmark | undefined {
  const { name, namespace, uid = '', resourceVersion } = metadata ?? {}
  return name && resourceVersion ? { name, namespace, uid, version: resourceVersion } : undefined
}

/**
 * Returns the landmark of `object` if that changed later than `landmark`, and otherwise `landmark`. It runs for every
 * listed object, so it avoids needless allocations.
 */
export function laterLandmark(landmark: Landmark | undefined, object: KubeObject): Landmark | undefined {
  if (landmark !== undefined && !isOlder(landmark.version, object.metadata?.resourceVersion)) return landmark
  return landmarkOf(object) ?? landmark
}

/** Reports whether the object has the landmark's uid, name and namespace, whatever its version. */
export function isSameObject(landmark: Landmark, object: KubeObject): boolean {
  const other = landmarkOf(object)
  return other?.uid === landmark.uid && other.name === landmark.name && other.namespace === landmark.namespace
}
