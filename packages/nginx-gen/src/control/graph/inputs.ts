// The cluster as cells read it: every lookup is recorded in the graph.

import {
  compareObjects,
  type EndpointSlice,
  type KubeObject,
  type ObjectCollection,
  type ObjectKey,
  objectKey,
} from '@kubewire/kube-model'
import type { GatewaySnapshot } from '@kubewire/kube-model/gateway'
import type { ResolveName } from '../../generate/shared-memory/backends.ts'
import type { SlicesOf } from '../../read/translate/endpoints.ts'
import type { Graph } from './graph.ts'

/** The live state of the cluster. */
export interface ClusterView {
  /** Its collections may change in place. After a kind is added, the pipeline must get the change `kinds`. */
  snapshot(): GatewaySnapshot
  slicesOf(service: ObjectKey): readonly EndpointSlice[]
  /** The Secrets that were looked up and have not been read yet. */
  unreadSecrets(): ReadonlySet<ObjectKey>
  readonly resolve: ResolveName
  /** Whether nginx cannot open a port, such as `TCP 5432`. After another answer, the pipeline must get the change `busyPorts`. */
  readonly isPortBusy?: (port: string) => boolean
}

/** An object that changed. The key of `endpointSlices` is that of their Service, and the key of `names` a DNS name. */
export interface Change {
  readonly kind: keyof GatewaySnapshot | 'names' | 'kinds' | 'busyPorts'
  readonly key: string
}

/** What cells read. */
export interface Inputs {
  readonly snapshot: GatewaySnapshot
  readonly slicesOf: SlicesOf
  readonly resolve: ResolveName
}

/** The name of an object in the graph. */
export function inputName({ kind, key }: Change): string {
  return `${kind} ${key}`
}

/** Wraps the kinds that the cluster has now. */
export function recordedInputs(view: ClusterView, graph: Graph): Inputs {
  const recorded = (kind: Change['kind'], objects: ObjectCollection<KubeObject>): ObjectCollection<KubeObject> => ({
    get size() {
      return objects.size
    },
    get: (name, namespace) => {
      graph.read(inputName({ kind, key: objectKey(namespace, name) }))
      return objects.get(name, namespace)
    },
    [Symbol.iterator]: () => {
      graph.read(kind)
      return objects[Symbol.iterator]()
    },
  })
  const kinds = Object.entries(view.snapshot()).map(([kind, objects]) => [
    kind,
    recorded(kind as Change['kind'], objects),
  ])
  return {
    snapshot: Object.fromEntries(kinds),
    slicesOf: (namespace, service) => {
      graph.read(inputName({ kind: 'endpointSlices', key: objectKey(namespace, service) }))
      return view.slicesOf(objectKey(namespace, service)).toSorted(compareObjects)
    },
    resolve: (key) => {
      graph.read(inputName({ kind: 'names', key }))
      return view.resolve(key)
    },
  }
}

/** The object of a `namespace/name`. */
export function objectOf<T extends KubeObject>(objects: ObjectCollection<T> | undefined, key: string): T | undefined {
  const [name = '', namespace] = key.split('/').reverse()
  return objects?.get(name, namespace)
}
