// Implements list requests for `handleResource`: selects the resourceVersion to serve, filters the objects and splits
// them into pages.

import type { ApiObject, JsonObject } from '@kubewire/kube-model/internal/api'
import { expired } from '../api-status.ts'
import type { ApiKind } from '../kinds/define-kind.ts'
import { apiVersionOf } from '../kinds/kind-registry.ts'
import type { ParsedListOptions } from '../request/list-options.ts'
import type { ServerState } from '../server-state.ts'
import { type ContinueToken, decodeContinueToken, encodeContinueToken } from './page-token.ts'
import { isSelected, type ObjectSelection } from './selection.ts'
import { waitForVersion } from './wait-for-version.ts'

/** A page of a list. */
export interface ObjectList {
  readonly apiKind: ApiKind
  readonly metadata: JsonObject
  readonly items: readonly ApiObject[]
}

/**
 * Returns one page of the selected objects.
 *
 * @throws ApiStatusError 410 (expired version or token), 504 (version not reached), 400 (invalid token)
 */
export async function listObjects(
  state: ServerState,
  kind: ApiKind,
  selection: ObjectSelection,
  options: ParsedListOptions,
): Promise<ObjectList> {
  const token = options.continueToken === '' ? undefined : decodeContinueToken(options.continueToken)
  const requestedVersion = Number(options.resourceVersion || '0')
  if (requestedVersion > state.storage.currentVersion()) await waitForVersion(state, requestedVersion)
  return token
    ? nextPage(state, kind, selection, options, token)
    : firstPage(state, kind, selection, options, requestedVersion)
}

/**
 * Returns the first page, from the current state unless the request asks for an exact version. `requestedVersion` is
 * its resourceVersion as a number, or 0 if it has none.
 */
function firstPage(
  state: ServerState,
  kind: ApiKind,
  selection: ObjectSelection,
  options: ParsedListOptions,
  requestedVersion: number,
): ObjectList {
  const isExact = isExactVersionRequested(options)
  const version = isExact ? requestedVersion : state.storage.currentVersion()
  const objects = isExact
    ? state.storage.collection(kind.collectionName).listAtVersion(version)
    : state.storage.collection(kind.collectionName).list()
  if (!objects) throw expired(`The resourceVersion for the provided list is too old.`)
  // kube-apiserver serves version "0" from its watch cache, which ignores `limit`.
  const limit = options.resourceVersion === '0' ? 0 : effectiveLimit(state, options.limit)
  return buildPage(kind, selection, objects, { version, startKey: '' }, limit)
}

/**
 * Reports whether the list must show the state at exactly the requested resourceVersion, instead of the current state.
 *
 * | resourceVersionMatch | resourceVersion    | exact?            |
 * | -------------------- | ------------------ | ----------------- |
 * | `Exact`              | a specific version | yes               |
 * | `NotOlderThan`       | any                | no                |
 * | unset                | unset or `0`       | no                |
 * | unset                | a specific version | only with `limit` |
 */
function isExactVersionRequested({ resourceVersion, resourceVersionMatch, limit }: ParsedListOptions): boolean {
  if (resourceVersionMatch !== '') return resourceVersionMatch === 'Exact'
  const isSpecificVersion = resourceVersion !== '' && resourceVersion !== '0'
  return isSpecificVersion && limit > 0
}

function nextPage(
  state: ServerState,
  kind: ApiKind,
  selection: ObjectSelection,
  options: ParsedListOptions,
  token: ContinueToken,
): ObjectList {
  const collection = state.storage.collection(kind.collectionName)
  // When a continue token has expired, the 410 error below offers a replacement with version -1. That token continues
  // the list from the current state.
  const isInconsistent = token.version < 0
  const version = isInconsistent ? state.storage.currentVersion() : token.version
  const objects = isInconsistent ? collection.list() : collection.listAtVersion(version)
  if (!objects) {
    const replacementToken = encodeContinueToken({ version: -1, startKey: token.startKey })
    throw expired(
      'The provided continue parameter is too old to display a consistent list result. You can start a new list without the continue parameter, or use the continue token in this response to retrieve the remainder of the results. Continuing with the provided token results in an inconsistent list - objects that were created, modified, or deleted between the time the first chunk was returned and now may show up in the list.',
      replacementToken,
    )
  }
  return buildPage(
    kind,
    selection,
    objects,
    { version, startKey: token.startKey },
    effectiveLimit(state, options.limit),
  )
}

/** Returns the smaller of the client's limit and the server's maximum page size, `pageCap`. For both, 0 means none. */
function effectiveLimit({ pageCap }: ServerState, limit: number): number {
  return pageCap > 0 ? Math.min(limit || pageCap, pageCap) : limit
}

/**
 * Returns up to `limit` selected objects, or all if it is 0. `position.startKey` is the key to start at, and is empty
 * for the first page.
 */
function buildPage(
  apiKind: ApiKind,
  selection: ObjectSelection,
  objects: readonly ApiObject[],
  position: ContinueToken,
  limit: number,
): ObjectList {
  const items: ApiObject[] = []
  // The index of the first selected object that does not fit in this page, if there is one.
  let nextPageIndex: number | undefined
  let lastKey = ''
  const { namespace } = selection
  const inNamespace = namespace === '' ? objects : objects.filter(({ metadata }) => metadata.namespace === namespace)
  for (const [i, stored] of inNamespace.entries()) {
    const key = pageKey(stored, selection)
    if (position.startKey !== '' && key < position.startKey) continue
    // Kinds can share a collection, as the core and events.k8s.io Events do, so convert to the requested one.
    const object = apiKind.fromStorage(stored)
    if (!isSelected(selection, object, apiKind)) continue
    if (limit > 0 && items.length === limit) {
      nextPageIndex = i
      break
    }
    items.push(object)
    lastKey = key
  }
  const metadata: JsonObject = { resourceVersion: String(position.version) }
  if (nextPageIndex !== undefined) {
    // Appending NUL gives the smallest key after the last one returned.
    metadata['continue'] = encodeContinueToken({ version: position.version, startKey: `${lastKey}\0` })
    // The remaining items are counted only if there is no label or field selector.
    if (!selection.hasSelector) metadata['remainingItemCount'] = inNamespace.length - nextPageIndex
  } else if (apiKind.isCustom) {
    // The last page of a custom resource list has an empty `continue`, whereas built-in kinds omit the field.
    metadata['continue'] = ''
  }
  return { apiKind, metadata, items }
}

// Returns an object's key in a continue token, which omits the namespace if the list is limited to one.
function pageKey({ metadata: { name = '', namespace } }: ApiObject, selection: ObjectSelection): string {
  return namespace && selection.namespace === '' ? `${namespace}/${name}` : name
}

/** Returns the JSON document of a list. Items of built-in kinds omit `kind` and `apiVersion`. */
export function listDocument({ apiKind, metadata, items }: ObjectList): JsonObject {
  return {
    kind: apiKind.listKind,
    apiVersion: apiVersionOf(apiKind),
    metadata,
    items: items.map((item) => {
      if (apiKind.isCustom) return item
      const { kind: _kind, apiVersion: _version, ...rest } = item
      return rest
    }),
  }
}
