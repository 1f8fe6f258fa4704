// Serves API discovery, from which clients such as kubectl learn the server's groups, versions and resources. The
// legacy format has one document for each group and version. Aggregated discovery, which a client requests in the
// `Accept` header, lists all resources in the responses for `/api` and `/apis`.

import { createHash } from 'node:crypto'
import { compareText } from '@kubewire/kube-model'
import type { JsonObject } from '@kubewire/kube-model/internal/api'
import { resourceNotServed } from '../api-status.ts'
import type { ApiKind } from '../kinds/define-kind.ts'
import { apiVersionOf } from '../kinds/kind-registry.ts'
import { parseAcceptClause } from '../request/negotiate.ts'
import type { ApiRequest } from '../request/request.ts'
import type { ServerState } from '../server-state.ts'
import type { ApiResponse, ResponseHeaders } from '../verbs/api-response.ts'

/**
 * Returns the response for `/api`, `/apis`, a group or a group version. Returns `undefined` for another prefix or an
 * unknown group, and throws 404 for an unknown version. Path segments after the version are ignored.
 */
export function discoveryResponse(state: ServerState, request: ApiRequest, path: string): ApiResponse | undefined {
  const [root, ...rest] = path.split('/').slice(1)
  if (root === 'api')
    return rest.length === 0 ? coreRootResponse(state, request) : resourceListResponse(state, '', rest[0] ?? '')
  if (root !== 'apis') return undefined
  if (rest.length === 0) return groupListResponse(state, request)
  const group = rest[0] ?? ''
  if (!state.kinds.hasGroup(group)) return undefined
  if (rest.length === 1) return documentResponse({ kind: 'APIGroup', apiVersion: 'v1', ...groupEntry(state, group) })
  return resourceListResponse(state, group, rest[1] ?? '')
}

/** Serves `/api`, which describes the core group. That group's name is the empty string. */
function coreRootResponse(state: ServerState, request: ApiRequest): ApiResponse {
  const version = negotiateAggregatedVersion(request.accept)
  if (version !== undefined) return aggregatedResponse(state, request, [''], version)
  return documentResponse({
    kind: 'APIVersions',
    versions: ['v1'],
    serverAddressByClientCIDRs: [{ clientCIDR: '0.0.0.0/0', serverAddress: String(request.headers['host'] ?? '') }],
  })
}

/** Serves `/apis`, which lists all other groups. */
function groupListResponse(state: ServerState, request: ApiRequest): ApiResponse {
  const version = negotiateAggregatedVersion(request.accept)
  if (version !== undefined) return aggregatedResponse(state, request, nonCoreGroupNames(state), version)
  const groups = nonCoreGroupNames(state).map((group) => groupEntry(state, group))
  return documentResponse({ kind: 'APIGroupList', apiVersion: 'v1', groups })
}

/**
 * Returns the version of aggregated discovery that the client prefers, or `undefined` if it prefers the legacy format.
 */
function negotiateAggregatedVersion(accept: string | undefined): string | undefined {
  for (const { parameters } of (accept ?? '').split(',').map(parseAcceptClause)) {
    const isAggregated =
      parameters.get('as') === 'APIGroupDiscoveryList' && parameters.get('g') === 'apidiscovery.k8s.io'
    const version = parameters.get('v')
    if (isAggregated && (version === 'v2' || version === 'v2beta1')) return version
    // Media types are taken in the order listed. One without `as`, such as `application/json`, means the legacy format.
    if (!parameters.has('as')) return undefined
  }
  return undefined
}

function aggregatedResponse(
  state: ServerState,
  request: ApiRequest,
  groups: readonly string[],
  version: string,
): ApiResponse {
  const body: JsonObject = {
    kind: 'APIGroupDiscoveryList',
    apiVersion: `apidiscovery.k8s.io/${version}`,
    metadata: {},
    items: groups.map((group) => aggregatedGroup(state, group)),
  }
  const etag = `"${createHash('sha256').update(JSON.stringify(body)).digest('hex').toUpperCase()}"`
  const headers: ResponseHeaders = { etag, vary: 'Accept', 'cache-control': 'public' }
  if (request.headers['if-none-match'] === etag) return { kind: 'empty', status: 304, headers }
  const contentType = `application/json;g=apidiscovery.k8s.io;v=${version};as=APIGroupDiscoveryList`
  return { kind: 'document', status: 200, document: body, headers: { ...headers, 'content-type': contentType } }
}

function aggregatedGroup(state: ServerState, group: string): JsonObject {
  return {
    metadata: group === '' ? {} : { name: group },
    versions: servedVersionsOf(state, group).map((version) => ({
      version,
      resources: kindsOfGroupVersion(state, group, version).map(aggregatedResource),
      freshness: 'Current',
    })),
  }
}

function aggregatedResource(kind: ApiKind): JsonObject {
  const subresources = kind.subresources.map(({ name, verbs, responseKind }) => ({
    subresource: name,
    responseKind: responseKind ? { ...responseKind } : defaultResponseKind(kind),
    verbs: [...verbs],
  }))
  return {
    resource: kind.plural,
    responseKind: defaultResponseKind(kind),
    scope: kind.isNamespaced ? 'Namespaced' : 'Cluster',
    singularResource: kind.singular,
    verbs: [...kind.verbs],
    ...(kind.shortNames.length === 0 ? {} : { shortNames: [...kind.shortNames] }),
    ...(kind.categories.length === 0 ? {} : { categories: [...kind.categories] }),
    ...(subresources.length === 0 ? {} : { subresources }),
  }
}

// COMPAT: aggregated discovery leaves the group and version of a resource's own kind empty.
function defaultResponseKind({ kind }: ApiKind): JsonObject {
  return { group: '', version: '', kind }
}

function resourceListResponse(state: ServerState, group: string, version: string): ApiResponse {
  const kinds = kindsOfGroupVersion(state, group, version)
  const groupVersion = group === '' ? version : `${group}/${version}`
  if (kinds.length === 0) throw resourceNotServed()
  const resources = kinds.flatMap((kind) => [resourceEntry(kind), ...subresourceEntries(kind)])
  return documentResponse({ kind: 'APIResourceList', apiVersion: 'v1', groupVersion, resources })
}

function resourceEntry(kind: ApiKind): JsonObject {
  return {
    name: kind.plural,
    singularName: kind.singular,
    namespaced: kind.isNamespaced,
    kind: kind.kind,
    verbs: [...kind.verbs],
    ...(kind.shortNames.length === 0 ? {} : { shortNames: [...kind.shortNames] }),
    ...(kind.categories.length === 0 ? {} : { categories: [...kind.categories] }),
    // An opaque value that clients only compare for equality.
    storageVersionHash: createHash('sha256')
      .update(`${apiVersionOf(kind)}/${kind.kind}`)
      .digest('base64')
      .slice(0, 12),
  }
}

function subresourceEntries(kind: ApiKind): JsonObject[] {
  return kind.subresources.map(({ name, verbs, responseKind }) => ({
    name: `${kind.plural}/${name}`,
    singularName: '',
    namespaced: kind.isNamespaced,
    ...(responseKind?.group ? { group: responseKind.group, version: responseKind.version } : {}),
    kind: responseKind?.kind ?? kind.kind,
    verbs: [...verbs],
  }))
}

function groupEntry(state: ServerState, group: string): JsonObject {
  const versions = servedVersionsOf(state, group).map((version) => ({ groupVersion: `${group}/${version}`, version }))
  return { name: group, versions, preferredVersion: versions[0] ?? {} }
}

/** Returns the API groups other than core: the built-in ones, then those of CRDs. */
export function nonCoreGroupNames(state: ServerState): string[] {
  return [...new Set(state.kinds.all().map(({ group }) => group))].filter((group) => group !== '')
}

/** Returns the versions of a group in order of preference, such as `v2`, `v1`, `v1beta1`, `v1alpha1`. */
export function servedVersionsOf(state: ServerState, group: string): string[] {
  const versions = new Set(kindsOfGroup(state, group).map(({ version }) => version))
  return [...versions].sort(compareVersions)
}

export function kindsOfGroupVersion(state: ServerState, group: string, version: string): ApiKind[] {
  return kindsOfGroup(state, group).filter((kind) => kind.version === version)
}

function kindsOfGroup(state: ServerState, group: string): ApiKind[] {
  return state.kinds.all().filter((kind) => kind.group === group)
}

// Stable before beta before alpha, higher numbers first (apimachinery `version.CompareKubeAwareVersionStrings`).
function compareVersions(a: string, b: string): number {
  const left = parseVersion(a)
  const right = parseVersion(b)
  return right.stability - left.stability || right.major - left.major || right.minor - left.minor || compareText(a, b)
}

const stabilityRanks: { readonly [stage: string]: number } = { alpha: 1, beta: 2, stable: 3 }

/** Parses a version: `v2beta1` has major 2 and minor 1. All parts are 0 for a name that is not a Kubernetes version. */
function parseVersion(text: string): { readonly stability: number; readonly major: number; readonly minor: number } {
  const match = /^v(\d+)(?:(alpha|beta)(\d+))?$/.exec(text)
  if (!match) return { stability: 0, major: 0, minor: 0 }
  const [, major, stage = 'stable', minor = 0] = match
  return { stability: stabilityRanks[stage] ?? 0, major: Number(major), minor: Number(minor) }
}

function documentResponse(body: JsonObject): ApiResponse {
  return { kind: 'document', status: 200, document: body }
}
