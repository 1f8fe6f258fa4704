// Lists the objects of one kind from the API server, in as many namespaces as the user's permissions allow.

import { otherPolicyKinds, vendorRouteKinds } from '@kubewire/analysis/internal'
import { type Cluster, type Resource, WatchError } from '@kubewire/informer'
import type { KubeObject } from '@kubewire/kube-model'
import type { Output } from '../output/output.ts'
import type { ClusterFlagValues } from './cluster-flags.ts'

/** What the list requests of one read of the cluster share. */
export interface ClusterReadContext {
  readonly cluster: Cluster
  readonly values: ClusterFlagValues
  readonly output: Output
  /** The namespaces to list one by one if a cluster-wide list is forbidden. */
  readonly fallbackNamespaces: readonly string[]
  /** The kinds whose objects keep `metadata.managedFields`. */
  readonly kindsWithManagers?: ReadonlySet<string | undefined>
  /**
   * For each kind that was not listed cluster-wide, the namespaces in which it was listed, as in `{ Pod: ['shop'] }`.
   * The key of a third-party kind is `KIND.GROUP`. Each list function adds to it.
   */
  readonly listedNamespacesByKind: { [kind: string]: string[] }
}

/** The custom resources, other than Gateway API, that define network policies or routes. */
export const thirdPartyKinds = [...otherPolicyKinds, ...vendorRouteKinds]

const allNamespaces = ''

/**
 * Returns a kind's key in `listedNamespacesByKind`. Third-party kinds include their API group, because some share a
 * name with a built-in kind.
 */
export function qualifiedKindName(group: string, kind: string): string {
  return thirdPartyKinds.some((resource) => resource.group === group) ? `${kind}.${group}` : kind
}

/**
 * Lists a kind in the namespace of `-n`, or else cluster-wide. If a cluster-wide list is forbidden, it tries each
 * fallback namespace. Unless the kind was listed cluster-wide, the namespaces that could be listed are added to
 * `listedNamespacesByKind`.
 */
export async function listWherePermitted(
  readContext: ClusterReadContext,
  resource: Resource<KubeObject>,
): Promise<readonly KubeObject[]> {
  const { values, fallbackNamespaces, listedNamespacesByKind, output } = readContext
  const { kind, group, plural, isNamespaced } = resource
  const key = qualifiedKindName(group, kind)
  const hasNamespaceFlag = values.namespace !== ''
  if (!hasNamespaceFlag || !isNamespaced) {
    const clusterWide = await listAllPages(readContext, resource, allNamespaces)
    if (clusterWide !== undefined) return clusterWide
  }
  const lists: (readonly KubeObject[])[] = []
  const listedNamespaces = [...(listedNamespacesByKind[key] ?? [])]
  const namespaces = hasNamespaceFlag ? [values.namespace] : fallbackNamespaces
  for (const namespace of isNamespaced ? namespaces : []) {
    const objects = await listAllPages(readContext, resource, namespace)
    if (objects !== undefined) listedNamespaces.push(namespace)
    lists.push(objects ?? [])
  }
  listedNamespacesByKind[key] = listedNamespaces
  // Tell the user that objects may be missing, unless `-n` was given and its namespace could be listed. Without `-n`,
  // `values.namespace` is empty and never matches.
  if (!listedNamespaces.includes(values.namespace)) {
    const exceptions = listedNamespaces.length === 0 ? '' : ` outside ${listedNamespaces.join(', ')}`
    output.writeStderr(`no permission to list ${plural}${exceptions}; continuing without them\n`)
  }
  return lists.flat()
}

/** Lists all pages of a kind in a namespace or `allNamespaces`. Returns `undefined` if the request is forbidden. */
async function listAllPages(
  { cluster, output, kindsWithManagers }: ClusterReadContext,
  resource: Resource<KubeObject>,
  namespace: string,
): Promise<readonly KubeObject[] | undefined> {
  const { kind, plural } = resource
  const source = cluster.source(resource, {
    retries: true,
    managedFields: kindsWithManagers?.has(kind) ?? false,
    ...(namespace === allNamespaces ? {} : { namespace }),
    // Secrets of other types are read by name, and only if something references them.
    ...(kind === 'Secret' ? { fieldSelector: 'type=kubernetes.io/tls' } : {}),
  })
  const objects: KubeObject[] = []
  const signal = AbortSignal.timeout(300_000)
  try {
    let token: string | undefined
    do {
      const page = await source.list({ limit: 500, ...(token === undefined ? {} : { continue: token }) }, signal)
      for await (const object of page.items) objects.push(object)
      output.showProgress?.(`listing ${plural}: ${objects.length}`)
      token = page.continue
    } while (token !== undefined && token !== '')
  } catch (error) {
    if (!(error instanceof WatchError) || error.status?.code !== 403) throw error
    return undefined
  }
  return objects
}
