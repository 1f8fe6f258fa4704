// The untyped JSON form of an API object, with helpers for its storage key, timestamps and unset fields. It is used by
// the validators and by mini-apiserver, this project's small Kubernetes API server. The types are mutable because that
// server's request handlers modify copies; the objects that it stores are frozen.

import type { JsonObject } from './json.ts'

/** The `metadata` of an API object. */
export interface ApiObjectMeta extends JsonObject {
  name?: string
  generateName?: string
  namespace?: string
  uid?: string
  resourceVersion?: string
  generation?: number
  creationTimestamp?: string
  deletionTimestamp?: string
  deletionGracePeriodSeconds?: number
  labels?: { [key: string]: string }
  annotations?: { [key: string]: string }
  finalizers?: string[]
  ownerReferences?: JsonObject[]
  managedFields?: JsonObject[]
}

/** An API object of any kind, as mutable JSON. */
export interface ApiObject extends JsonObject {
  apiVersion: string
  kind: string
  metadata: ApiObjectMeta
}

/** Returns an object's key within its resource: `namespace/name`, or `name` if it is cluster-scoped. */
export function storageKey(namespace: string | undefined, name: string): string {
  return namespace ? `${namespace}/${name}` : name
}

/** Returns the `storageKey` of an object. */
export function storageKeyOf(object: ApiObject): string {
  return storageKey(object.metadata.namespace, object.metadata.name ?? '')
}

/** Formats a time as the API does, in UTC with whole seconds: `2024-05-01T12:00:00Z`. */
export function printApiTimestamp(nowMs: number): string {
  return `${new Date(nowMs).toISOString().slice(0, 19)}Z`
}

/** Deletes the keys whose value is `undefined`, in place, so that they do not affect comparison or printing. */
export function deleteUndefinedKeys<T extends JsonObject>(object: T): T {
  for (const key of Object.keys(object)) if (object[key] === undefined) delete object[key]
  return object
}
