// Object metadata, references and keys, used by all packages. The types are structural and readonly, so parsed JSON or
// YAML and the classes of @kubernetes/client-node satisfy them without copying.

/** An object's `metadata` (apimachinery's `meta/v1` ObjectMeta), with the fields that this project reads. */
export interface ObjectMeta {
  readonly name?: string
  readonly namespace?: string
  readonly uid?: string
  readonly resourceVersion?: string
  readonly generation?: number
  /** An RFC 3339 string in JSON, but a `Date` in client-node's classes. Read it with `creationTimeMs`. */
  readonly creationTimestamp?: string | Date
  readonly deletionTimestamp?: string | Date
  readonly labels?: { readonly [key: string]: string }
  readonly annotations?: { readonly [key: string]: string }
  readonly finalizers?: readonly string[]
  readonly ownerReferences?: readonly OwnerReference[]
}

/** One entry of `metadata.ownerReferences`. */
export interface OwnerReference {
  readonly apiVersion?: string
  readonly kind?: string
  readonly name?: string
  readonly uid?: string
  readonly controller?: boolean
}

/** The fields that all Kubernetes objects share. */
export interface KubeObject {
  readonly apiVersion?: string
  readonly kind?: string
  readonly metadata?: ObjectMeta
}

/**
 * A parameter type for an object of any kind. The first member accepts client-node's classes, which have no index
 * signature. The second accepts literals with extra fields such as `spec`, which TypeScript would otherwise reject.
 */
export type AnyObject = KubeObject | (KubeObject & { readonly [field: string]: unknown })

/**
 * Identifies the object that an error, a warning or a step of a trace is about. It can also identify something outside
 * Kubernetes, such as a file, with a `kind` such as `Corefile` or `File`.
 */
export interface ObjectRef {
  readonly kind: string
  readonly namespace?: string
  readonly name: string
}

/** `namespace/name`, or `name` for a cluster-scoped object. Create one with `objectKey` or `keyOf`. */
export type ObjectKey = string & { readonly __brand: 'ObjectKey' }

/** Builds the key of an object in stores and snapshots, like client-go's `cache.MetaNamespaceKeyFunc`. */
export function objectKey(namespace: string | undefined, name: string): ObjectKey {
  return (namespace ? `${namespace}/${name}` : name) as ObjectKey
}

/** Returns the `objectKey` of an object. A missing name counts as empty. */
export function keyOf(object: KubeObject): ObjectKey {
  return objectKey(object.metadata?.namespace, object.metadata?.name ?? '')
}

/** Returns a reference to an object. Pass `kind` if the object may lack one. */
export function refOf(object: KubeObject, kind: string = object.kind ?? 'Object'): ObjectRef {
  const { namespace, name = '' } = object.metadata ?? {}
  return namespace ? { kind, namespace, name } : { kind, name }
}

/** Prints a reference as `Kind namespace/name`. */
export function printRef(ref: ObjectRef): string {
  return `${ref.kind} ${ref.namespace ? `${ref.namespace}/` : ''}${ref.name}`
}

/** Returns `metadata.creationTimestamp` in milliseconds since the epoch, or `undefined` if it is absent or invalid. */
export function creationTimeMs(object: KubeObject): number | undefined {
  const stamp = object.metadata?.creationTimestamp
  if (stamp === undefined) return undefined
  const ms = stamp instanceof Date ? stamp.getTime() : Date.parse(stamp)
  return Number.isNaN(ms) ? undefined : ms
}
