// An in-memory cluster for the tests of control/. It feeds the controller's pipeline, which computes the nginx
// configuration from the objects, but runs no nginx. Not exported from the package.

import {
  type EndpointSlice,
  type KubeObject,
  keyOf,
  type ObjectCollection,
  type ObjectKey,
  snapshotOf,
} from '@kubewire/kube-model'
import { type GatewaySnapshot, gatewayKinds } from '@kubewire/kube-model/gateway'
import type { PipelineChange } from '../control/graph/inputs.ts'
import { Pipeline, type PipelineOptions } from '../control/pipeline/pipeline.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'

/** The default controller options of every simulated cluster. */
export const simulatedOptions: Partial<ControllerOptions> = {
  watchWithoutClass: true,
  configMap: 'shop/settings',
  hostOwnersConfigMap: 'shop/host-owners',
  // Timeouts, source ranges and similar settings go into the Lua routing table instead of nginx.conf.
  routeData: true,
  sslPassthrough: true,
  gateway: { controllerName: 'kubewire/ingress-ts', shared: ['*'] },
}

/** The name of the snapshot collection that holds each kind of object. */
const collectionNameByKind: { readonly [kind: string]: PipelineChange['kind'] } = {
  ...gatewayKinds,
  Ingress: 'ingresses',
  IngressClass: 'ingressClasses',
  Service: 'services',
  Secret: 'secrets',
  ConfigMap: 'configMaps',
  EndpointSlice: 'endpointSlices',
}

/** An empty collection for each Gateway API kind, as in a cluster that has the CRDs but no such objects. */
const emptyGatewayCollections = Object.fromEntries(
  Object.values(gatewayKinds).map((name) => [name, snapshotOf([]).ingresses]),
)

function serviceKeyOfSlice({ metadata }: KubeObject): string {
  return `${metadata?.namespace}/${metadata?.labels?.['kubernetes.io/service-name']}`
}

/** A mutable set of objects. `put` and `remove` notify the pipeline, as informers would. */
export class SimulatedCluster {
  /** The Secrets that the informers have not read yet. */
  readonly unreadSecrets: Set<string> = new Set()
  /** The addresses that DNS names resolve to. */
  readonly dnsAddresses: Map<string, readonly string[]> = new Map()
  pipeline: Pipeline
  readonly #options: PipelineOptions
  readonly #objects = new Map<string, KubeObject>()
  #snapshot: GatewaySnapshot | undefined

  constructor(
    objects: readonly KubeObject[],
    flags: Partial<ControllerOptions> = {},
    overrides: Partial<PipelineOptions> = {},
  ) {
    for (const object of objects) this.#objects.set(`${object.kind} ${keyOf(object)}`, object)
    const options = { ...simulatedOptions, ...flags }
    // `routes: 'data'` puts hosts into the Lua routing table, instead of giving each a server block.
    this.#options = { options, paths: {}, routes: 'data', filesDir: '/files', fallbackCertificate: 'PEM', ...overrides }
    this.pipeline = this.newPipeline()
  }

  objects(): readonly KubeObject[] {
    return [...this.#objects.values()]
  }

  snapshot(): GatewaySnapshot {
    this.#snapshot ??= { ...emptyGatewayCollections, ...snapshotOf(this.objects()) } as GatewaySnapshot
    return this.#snapshot
  }

  put(...objects: readonly KubeObject[]): this {
    for (const object of objects) this.#objects.set(`${object.kind} ${keyOf(object)}`, object)
    return this.#changed(objects)
  }

  remove(...objects: readonly KubeObject[]): this {
    for (const object of objects) this.#objects.delete(`${object.kind} ${keyOf(object)}`)
    return this.#changed(objects)
  }

  /** Tells the pipeline that an object has changed. */
  notifyChange(change: PipelineChange): this {
    this.pipeline.markChanged(change)
    return this
  }

  /** Lets the pipeline recompute what the changes affect, and returns it. */
  updatePipeline(): Pipeline {
    this.pipeline.update()
    return this.pipeline
  }

  /** Writes the ConfigMap that records which namespace owns each host, as the leader does. */
  recordHostOwners(): this {
    return this.put(
      ...this.updatePipeline()
        .outputs.hostOwnersWrite.values()
        .map(({ object }) => object),
    )
  }

  /** Creates the pipeline of a newly started controller. */
  newPipeline(): Pipeline {
    // `name` may be that of any collection. The cast to one of them only satisfies the type checker.
    const currentCollection = (name: string): ObjectCollection<KubeObject> => this.snapshot()[name as 'ingresses']
    // Like an informer's store, each collection always shows the current objects.
    const live = (name: string): ObjectCollection<KubeObject> => ({
      get size() {
        return currentCollection(name).size
      },
      get: (...key) => currentCollection(name).get(...key),
      [Symbol.iterator]: () => currentCollection(name)[Symbol.iterator](),
    })
    const snapshot = { ...this.snapshot() }
    for (const name of Object.keys(snapshot)) Object.assign(snapshot, { [name]: live(name) })
    const endpointSlicesOf = (service: string): readonly EndpointSlice[] =>
      [...snapshot.endpointSlices].filter((slice) => serviceKeyOfSlice(slice) === service)
    const view = {
      snapshot: () => snapshot,
      endpointSlicesOf,
      unfetchedSecrets: () => this.unreadSecrets as Set<ObjectKey>,
      resolve: (name: string) => this.dnsAddresses.get(name) ?? [],
    }
    return new Pipeline(view, this.#options)
  }

  #changed(objects: readonly KubeObject[]): this {
    this.#snapshot = undefined
    // A kind that is not in `collectionNameByKind` is reported as `kinds`, which tells the pipeline that a new kind is
    // being watched. An EndpointSlice is reported under the key of its Service.
    for (const object of objects)
      this.notifyChange({
        kind: collectionNameByKind[object.kind ?? ''] ?? 'kinds',
        key: object.kind === 'EndpointSlice' ? serviceKeyOfSlice(object) : keyOf(object),
      })
    return this
  }
}
