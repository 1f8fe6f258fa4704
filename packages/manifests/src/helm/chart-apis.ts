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

/** The custom APIs of one environment, or of one side of its comparison. */
export class ChartApis {
  /** The APIs that the objects use or define while no guard is open. */
  #own: readonly string[] = []
  /** The `GROUP/VERSION` of each CRD. */
  #defined: readonly string[] = []
  /** What the charts of the current rendering are told. */
  #served: readonly string[] = []
  readonly #guardedGroups = new Set<string>()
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
  render<T extends { readonly objects: readonly KubeObject[] }>(render: () => T): T {
    this.#served = []
    const closed = render()
    const defined = closed.objects.flatMap(apisDefinedBy)
    this.#defined = defined.map(groupVersionOf)
    this.#own = withGroupVersions([...closed.objects.flatMap(apisUsedBy), ...defined]).filter(isCustom)
    if (!this.isOutdated()) return closed
    this.#served = this.#ofBothSides()
    return render()
  }

  /** Reports whether an API that has become known since the last rendering may open a guard. */
  isOutdated(): boolean {
    return this.#ofBothSides().some((api) => this.#guardedGroups.has(groupOfApi(api)) && !this.#served.includes(api))
  }

  /** Returns the APIs to tell a chart with these guards. */
  servedFor(guards: readonly string[]): readonly string[] {
    const groups = new Set(guards.map(groupOfApi))
    for (const group of groups) this.#guardedGroups.add(group)
    return this.#served.filter((api) => groups.has(groupOfApi(api)))
  }

  #ofBothSides(): readonly string[] {
    const other = this.#otherSide
    if (other === undefined) return this.#own
    // A CRD that only the other side has is added or removed by the change.
    const absent = other.#defined.filter((version) => !this.#defined.includes(version)).map(groupOfApi)
    return [...new Set([...this.#own, ...other.#own.filter((api) => !absent.includes(groupOfApi(api)))])].sort()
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
