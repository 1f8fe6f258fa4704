// Gives the pipeline, which incrementally translates Kubernetes objects into nginx configuration, access to the
// cluster. The pipeline consists of cells: a cell is one run of one stage for one key, such as one Ingress. Lookups are
// recorded in the dependency graph (graph.ts), so that a change to an object recomputes the cells that read it.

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
import type { EndpointSliceLookup } from '../../read/translate/endpoints.ts'
import type { Graph } from './graph.ts'

/** The live state of the cluster, which the daemon supplies from its informers. */
export interface ClusterView {
  /**
   * Returns the current objects. The collections may change in place. When the daemon starts to watch another kind of
   * object, it must send the pipeline the change `{ kind: 'kinds' }`.
   */
  snapshot(): GatewaySnapshot
  endpointSlicesOf(service: ObjectKey): readonly EndpointSlice[]
  /** Returns the Secrets that were looked up but have not been fetched from the API server yet. */
  unfetchedSecrets(): ReadonlySet<ObjectKey>
  /** Returns the addresses of a DNS name. */
  readonly resolve: ResolveName
  /**
   * Reports whether nginx cannot open a port, such as `TCP 5432`. When the answer changes, the daemon must send the
   * pipeline the change `{ kind: 'busyPorts' }`.
   */
  readonly isPortBusy?: (port: string) => boolean
}

/**
 * Identifies something that changed. `key` is usually the object's `namespace/name`. For `endpointSlices` it is that of
 * their Service, and for `names` it is a DNS name whose addresses changed.
 */
export interface PipelineChange {
  readonly kind: keyof GatewaySnapshot | 'names' | 'kinds' | 'busyPorts'
  readonly key: string
}

/** The lookups that cells use. Each records a dependency, except for reading the `size` of a collection. */
export interface PipelineInputs {
  readonly snapshot: GatewaySnapshot
  readonly slicesOf: EndpointSliceLookup
  readonly resolve: ResolveName
}

/** Returns the name under which the graph records reads of an object, such as `secrets shop/tls`. */
export function inputName({ kind, key }: PipelineChange): string {
  return `${kind} ${key}`
}

/**
 * Wraps the view so that its lookups are recorded in the graph. The result covers only the kinds of object that the
 * view has at the time of the call.
 */
export function createTrackedInputs(view: ClusterView, graph: Graph): PipelineInputs {
  const withRecording = (
    kind: PipelineChange['kind'],
    objects: ObjectCollection<KubeObject>,
  ): ObjectCollection<KubeObject> => ({
    get size() {
      return objects.size
    },
    get: (name, namespace) => {
      graph.recordRead(inputName({ kind, key: objectKey(namespace, name) }))
      return objects.get(name, namespace)
    },
    [Symbol.iterator]: () => {
      // Iterating makes the cell depend on all objects of the kind.
      graph.recordRead(kind)
      return objects[Symbol.iterator]()
    },
  })
  const collections = Object.entries(view.snapshot()).map(([kind, objects]) => [
    kind,
    withRecording(kind as PipelineChange['kind'], objects),
  ])
  return {
    snapshot: Object.fromEntries(collections),
    slicesOf: (namespace, service) => {
      graph.recordRead(inputName({ kind: 'endpointSlices', key: objectKey(namespace, service) }))
      return view.endpointSlicesOf(objectKey(namespace, service)).toSorted(compareObjects)
    },
    resolve: (key) => {
      graph.recordRead(inputName({ kind: 'names', key }))
      return view.resolve(key)
    },
  }
}

/** Looks up an object by its `namespace/name` key. */
export function getObjectByKey<T extends KubeObject>(
  objects: ObjectCollection<T> | undefined,
  key: string,
): T | undefined {
  // The key of a cluster-scoped object has no namespace, so the name is the last part.
  const [name = '', namespace] = key.split('/').reverse()
  return objects?.get(name, namespace)
}
