// Decides which custom APIs a chart finds in `.Capabilities.APIVersions`. Helm, Flux and Argo CD ask the cluster. Here,
// a cluster is taken to serve the APIs that its objects use or define.
//
// An API is `GROUP/VERSION` or `GROUP/VERSION/KIND`. A "guard" is a chart's test for a custom API. It is "open" if the
// chart is told of that API.

import { helmApiVersions } from '@kubewire/analysis/internal'
import type { KubeObject } from '@kubewire/kube-model'
import { gatewayGroup } from '@kubewire/kube-model/gateway'
import { fieldsOf, listOf } from '../fields.ts'

export const groupOfApi = (api: string): string => api.split('/', 1)[0] ?? ''
const groupVersionOf = (api: string): string => api.split('/', 2).join('/')

const builtInGroups = new Set(helmApiVersions.map(groupOfApi))
export const isCustom = (api: string): boolean => groupOfApi(api).includes('.') && !builtInGroups.has(groupOfApi(api))

/** The kinds that every release of Gateway API's standard channel since 1.1 serves. */
const standardGatewayApis = [
  ...['GatewayClass', 'Gateway', 'HTTPRoute', 'GRPCRoute'].map((kind) => `${gatewayGroup}/v1/${kind}`),
  ...['GatewayClass', 'Gateway', 'HTTPRoute', 'ReferenceGrant'].map((kind) => `${gatewayGroup}/v1beta1/${kind}`),
]

/** The cluster that Flux or Argo CD deploys to. If that is unknown, the objects of all clusters count. */
type Cluster = string | undefined

interface ClusterApis {
  /** The APIs that the objects use or define. */
  readonly own: readonly string[]
  /** The `GROUP/VERSION` of each CRD. */
  readonly defined: readonly string[]
}

/** The custom APIs of one environment, or of one side of its comparison. */
export class ChartApis {
  /** The objects while no guard is open. */
  #objectsIn: (cluster: Cluster) => readonly KubeObject[] = () => []
  readonly #apisByCluster = new Map<Cluster, ClusterApis>()
  /** What the charts of the current rendering are told. It is absent in the first rendering. */
  #served: Map<Cluster, readonly string[]> | undefined
  readonly #guardedGroups = new Map<Cluster, Set<string>>()
  #hasPostponedFailure = false
  #otherSide: ChartApis | undefined

  /** @param otherSide - a rendering whose APIs count too */
  constructor(otherSide?: ChartApis) {
    this.#otherSide = otherSide
  }

  /** Returns the APIs of the two sides of a comparison, each of which includes the other's. */
  static pair(): readonly [ChartApis, ChartApis] {
    const first = new ChartApis()
    first.#otherSide = new ChartApis(first)
    return [first, first.#otherSide]
  }

  /** Calls `render` with all guards closed, and once more if its objects open a guard. */
  render<T extends { readonly objectsIn: (cluster: Cluster) => readonly KubeObject[] }>(render: () => T): T {
    this.#served = undefined
    this.#hasPostponedFailure = false
    const closed = render()
    this.#objectsIn = closed.objectsIn
    this.#apisByCluster.clear()
    if (!this.#hasPostponedFailure && !this.isOutdated()) return closed
    this.#served = new Map()
    return render()
  }

  /** Reports whether a chart's failure can wait until its APIs are known. If so, a second rendering follows. */
  postponeFailure(): boolean {
    this.#hasPostponedFailure = this.#served === undefined
    return this.#hasPostponedFailure
  }

  /** Reports whether an API that has become known since the last rendering may open a guard. */
  isOutdated(): boolean {
    return [...this.#guardedGroups].some(([cluster, groups]) =>
      this.#ofBothSides(cluster).some(
        (api) => groups.has(groupOfApi(api)) && !this.#served?.get(cluster)?.includes(api),
      ),
    )
  }

  /** Returns the APIs to tell a chart with these guards. */
  servedFor(guards: readonly string[], cluster: Cluster): readonly string[] {
    if (guards.length === 0) return []
    const groups = new Set(guards.map(groupOfApi))
    this.#guardedGroups.set(cluster, new Set([...(this.#guardedGroups.get(cluster) ?? []), ...groups]))
    if (this.#served === undefined) return []
    const served = this.#served.get(cluster) ?? this.#ofBothSides(cluster)
    this.#served.set(cluster, served)
    return served.filter((api) => groups.has(groupOfApi(api)))
  }

  #apisIn(cluster: Cluster): ClusterApis {
    const apis = this.#apisByCluster.get(cluster) ?? findApis(this.#objectsIn(cluster))
    this.#apisByCluster.set(cluster, apis)
    return apis
  }

  #ofBothSides(cluster: Cluster): readonly string[] {
    const { own, defined } = this.#apisIn(cluster)
    if (this.#otherSide === undefined) return own
    const other = this.#otherSide.#apisIn(cluster)
    // A CRD that only the other side has is added or removed by the change.
    const absent = other.defined.filter((version) => !defined.includes(version)).map(groupOfApi)
    return [...new Set([...own, ...other.own.filter((api) => !absent.includes(groupOfApi(api)))])].sort()
  }
}

function findApis(objects: readonly KubeObject[]): ClusterApis {
  const defined = objects.flatMap(apisDefinedBy)
  return {
    own: withGroupVersions([...objects.flatMap(apisUsedBy), ...defined]).filter(isCustom),
    defined: defined.map(groupVersionOf),
  }
}

function apisUsedBy({ apiVersion = '', kind }: KubeObject): readonly string[] {
  const isGateway = kind === 'Gateway' && groupOfApi(apiVersion) === gatewayGroup
  return [`${apiVersion}/${kind}`, ...(isGateway ? standardGatewayApis : [])]
}

function apisDefinedBy(object: KubeObject): readonly string[] {
  if (object.kind !== 'CustomResourceDefinition') return []
  const { group, names, versions } = fieldsOf(fieldsOf(object)['spec'])
  return listOf(versions)
    .map(fieldsOf)
    .flatMap(({ name, served }) => (served === false ? [] : `${group}/${name}/${fieldsOf(names)['kind']}`))
}

/** A cluster that serves a kind also lists its `GROUP/VERSION`. */
export function withGroupVersions(apis: readonly string[]): readonly string[] {
  return [...new Set(apis.flatMap((api) => [groupVersionOf(api), api]))].sort()
}
