// Helpers for the "landmark" of a watch: the identity and version of the object that changed most recently. After an
// outage, the informer reads that object again. If it has gone back to an older version, the API server has lost
// history, as after an etcd restore.

import type { KubeObject } from '@kubewire/kube-model'
import { isOlder } from '../api/resource-version.ts'
import type { Landmark } from './watch-state.ts'

/** Returns the identity and version of an object, or `undefined` if it has no name or resourceVersion. */
export function landmarkOf({ metadata }: KubeObject): Landmark | undefined {
  const { name, namespace, uid = '', resourceVersion } = metadata ?? {}
  return name && resourceVersion ? { name, namespace, uid, version: resourceVersion } : undefined
}

/**
 * Returns the landmark of `object` if there is no `landmark` yet or `object` has a newer resourceVersion. Otherwise, or
 * if `object` has no name or resourceVersion, it returns `landmark`. It runs for every listed object, so it compares
 * the versions before it allocates a new landmark.
 */
export function advanceLandmark(landmark: Landmark | undefined, object: KubeObject): Landmark | undefined {
  if (landmark !== undefined && !isOlder(landmark.version, object.metadata?.resourceVersion)) return landmark
  return landmarkOf(object) ?? landmark
}

/** Reports whether the object has the landmark's uid, name and namespace. It must have a version, but any will do. */
export function isLandmarkObject(landmark: Landmark, object: KubeObject): boolean {
  const other = landmarkOf(object)
  return other?.uid === landmark.uid && other.name === landmark.name && other.namespace === landmark.namespace
}
