// Turns parsed manifests into the generators' input, by applying API defaults and inferring what a cluster would add.
// It does no I/O, so the command line and the browser UI share it.

import { identityOf } from '../api-groups.ts'
import type { AnyObject, KubeObject } from '../objects/meta.ts'
import { withDefaultNamespace } from '../objects/scope.ts'
import type { Problem } from '../problem.ts'
import { receivedObjects } from '../received.ts'
import { type ClusterSnapshot, isLookalikeResource, snapshotOf } from '../snapshot.ts'
import { withApiDefaults } from './api-defaults.ts'
import type { ClassOptions } from './assume-classes.ts'
import { assumeObjects } from './assume-objects.ts'

/**
 * Builds a snapshot from manifests, with what a cluster would add: defaults, cluster IPs, EndpointSlices, Namespaces
 * and an IngressClass. `problems` has warnings about assumed cluster IPs and endpoints, and an error for each object
 * without a `kind`.
 */
export function manifestSnapshot(
  objects: readonly AnyObject[],
  options: ClassOptions = {},
): {
  readonly snapshot: ClusterSnapshot
  readonly problems: readonly Problem[]
} {
  const received = receivedObjects(objects)
  const assumed = assumeObjects(withDefaults(received.objects), options)
  return { snapshot: snapshotOf(assumed.objects), problems: [...received.problems, ...assumed.problems] }
}

/** Like `manifestSnapshot`, but returns a plain list of objects and no problems. */
export function manifestObjects(objects: readonly AnyObject[], options: ClassOptions = {}): readonly KubeObject[] {
  return assumeObjects(appliedObjects(objects), options).objects
}

/**
 * Returns the objects as `kubectl apply` would store them: with defaults, and with only the last of any duplicates.
 * Custom resources that share a built-in kind's name, such as a Knative Service, are dropped.
 */
export function appliedObjects(objects: readonly AnyObject[]): readonly KubeObject[] {
  return withDefaults(receivedObjects(objects).objects)
}

function withDefaults(objects: readonly KubeObject[]): readonly KubeObject[] {
  // A core Service has no API group, so also drop a Service with any group, even a misspelt or reserved one.
  const isServiceWithGroup = ({ kind, apiVersion }: KubeObject): boolean =>
    kind === 'Service' && apiVersion?.includes('/') === true
  const complete = objects
    .filter((object) => !isLookalikeResource(object) && !isServiceWithGroup(object))
    .map((object) => withApiDefaults(withDefaultNamespace(object)))
  return [...new Map(complete.map((object) => [identityOf(object), object])).values()]
}
