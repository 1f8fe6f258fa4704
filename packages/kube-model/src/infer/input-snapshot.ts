// Turns parsed manifests into a snapshot (a cluster's objects, indexed by kind), from which iptables rules, nginx
// configuration and DNS answers are generated. It applies API defaults and infers what a cluster would add. It does no
// I/O, so the command line and the browser UI share it.

import { objectIdentityKey } from '../api-groups.ts'
import type { AnyObject, KubeObject } from '../objects/meta.ts'
import { withDefaultNamespace } from '../objects/scope.ts'
import type { Problem } from '../problem.ts'
import { normalizeObjects } from '../received.ts'
import { type ClusterSnapshot, isLookalikeResource, snapshotOf } from '../snapshot.ts'
import { withApiDefaults } from './api-defaults.ts'
import type { ClassOptions } from './assume-classes.ts'
import { assumeObjects } from './assume-objects.ts'

/**
 * Builds a snapshot from manifests, with what a cluster would add: defaults, cluster IPs, EndpointSlices, Namespaces
 * and an IngressClass. `problems` has warnings about assumed cluster IPs and endpoints, and an error for each object
 * that is skipped because it has no `kind` or is too large.
 */
export function manifestSnapshot(
  objects: readonly AnyObject[],
  options: ClassOptions = {},
): {
  readonly snapshot: ClusterSnapshot
  readonly problems: readonly Problem[]
} {
  // `normalizeObjects` removes null fields, and skips the objects that cannot be read.
  const received = normalizeObjects(objects)
  const assumed = assumeObjects(defaultAndDeduplicate(received.objects), options)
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
  return defaultAndDeduplicate(normalizeObjects(objects).objects)
}

/** Drops custom resources that are named like a built-in kind, applies defaults, and keeps the last of duplicates. */
function defaultAndDeduplicate(objects: readonly KubeObject[]): readonly KubeObject[] {
  // `isLookalikeResource` misses some API groups, such as misspelt ones. A core Service has no group
  // (`apiVersion: v1`), so drop every Service that has one.
  const isServiceWithGroup = ({ kind, apiVersion }: KubeObject): boolean =>
    kind === 'Service' && apiVersion?.includes('/') === true
  const defaultedObjects = objects
    .filter((object) => !isLookalikeResource(object) && !isServiceWithGroup(object))
    .map((object) => withApiDefaults(withDefaultNamespace(object)))
  return [...new Map(defaultedObjects.map((object) => [objectIdentityKey(object), object])).values()]
}
