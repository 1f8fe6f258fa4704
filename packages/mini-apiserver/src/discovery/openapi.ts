// Serves the parts of OpenAPI that kubectl needs: the v2 definitions, the v3 index, and a v3 document for each group
// version. Each v3 document has the schemas and write operations of its kinds. The `fieldValidation` parameter of PATCH
// tells kubectl that the server validates fields.

import { createHash } from 'node:crypto'
import type { JsonObject } from '@kubewire/kube-model/internal/api'
import type { ApiKind } from '../kinds/define-kind.ts'
import type { ApiRequest } from '../request/request.ts'
import type { ServerState } from '../server-state.ts'
import type { ApiResponse } from '../verbs/api-response.ts'
import { kindsOfGroupVersion, nonCoreGroupNames, servedVersionsOf } from './discovery.ts'
import { buildSchemas, gvkExtensionKey, kindSchemaName } from './openapi-schemas.ts'

/** Returns the response for a known path below `/openapi`, and otherwise `undefined`. */
export function openApiResponse(state: ServerState, request: ApiRequest, path: string): ApiResponse | undefined {
  if (path === '/openapi/v2') return { kind: 'document', status: 200, document: buildV2Document(state) }
  if (path === '/openapi/v3') return v3IndexResponse(state, request)
  const match = /^\/openapi\/v3\/(?:api\/([^/]+)|apis\/([^/]+)\/([^/]+))$/.exec(path)
  if (!match) return undefined
  const [, coreVersion, group = '', groupVersion = ''] = match
  const kinds = kindsOfGroupVersion(state, group, coreVersion ?? groupVersion)
  return kinds.length === 0 ? undefined : v3DocumentResponse(kinds, request)
}

// The v3 index lists a hash of each document. The hashes are cached, because kubectl requests the index before every
// write. They are valid for one `revision`, a counter that grows when the served kinds change, as with a new CRD.
const documentHashCache = new WeakMap<
  ServerState,
  { readonly revision: number; readonly byGroupVersion: Map<string, string> }
>()

function hashOfGroupVersion(state: ServerState, group: string, version: string): string {
  const { revision } = state.kinds
  const cached = documentHashCache.get(state)
  const cache = cached?.revision === revision ? cached : { revision, byGroupVersion: new Map<string, string>() }
  documentHashCache.set(state, cache)
  const groupVersion = `${group}/${version}`
  const hash =
    cache.byGroupVersion.get(groupVersion) ??
    hashOf(JSON.stringify(buildV3Document(kindsOfGroupVersion(state, group, version))))
  cache.byGroupVersion.set(groupVersion, hash)
  return hash
}

function v3IndexResponse(state: ServerState, request: ApiRequest): ApiResponse {
  const paths: JsonObject = {}
  for (const group of ['', ...nonCoreGroupNames(state)]) {
    for (const version of servedVersionsOf(state, group)) {
      const groupVersion = group === '' ? `api/${version}` : `apis/${group}/${version}`
      paths[groupVersion] = {
        serverRelativeURL: `/openapi/v3/${groupVersion}?hash=${hashOfGroupVersion(state, group, version)}`,
      }
    }
  }
  // COMPAT: the index is JSON sent as text/plain, and is revalidated by date instead of ETag. The date only has to
  // change when the served kinds do, so it is an arbitrary day plus one second for each revision.
  const modified = new Date(Date.UTC(2026, 0, 1) + state.kinds.revision * 1000).toUTCString()
  const headers = { 'content-type': 'text/plain; charset=utf-8', 'last-modified': modified }
  if (request.headers['if-modified-since'] === modified) return { kind: 'empty', status: 304, headers }
  return { kind: 'document', status: 200, document: { paths }, headers }
}

function v3DocumentResponse(kinds: readonly ApiKind[], request: ApiRequest): ApiResponse {
  const document = buildV3Document(kinds)
  const etag = `"${hashOf(JSON.stringify(document))}"`
  if (request.headers['if-none-match'] === etag) return { kind: 'empty', status: 304, headers: { etag } }
  return { kind: 'document', status: 200, document, headers: { etag, vary: 'Accept' } }
}

function buildV3Document(kinds: readonly ApiKind[]): JsonObject {
  const paths = Object.fromEntries(kinds.flatMap(buildPathItems))
  const schemas = buildSchemas(kinds, '#/components/schemas/')
  return { openapi: '3.0.0', info: { title: 'Kubernetes', version: 'v1.37.2' }, paths, components: { schemas } }
}

/** Returns the OpenAPI v2 (Swagger) document, which has the schemas of all kinds and no operations. */
function buildV2Document(state: ServerState): JsonObject {
  const kinds = state.kinds.all()
  return {
    swagger: '2.0',
    info: { title: 'Kubernetes', version: 'v1.37.2' },
    paths: {},
    definitions: buildSchemas(kinds, '#/definitions/'),
  }
}

function buildPathItems(kind: ApiKind): [string, JsonObject][] {
  const root = kind.group === '' ? `/api/${kind.version}` : `/apis/${kind.group}/${kind.version}`
  const collection = `${root}${kind.isNamespaced ? '/namespaces/{namespace}' : ''}/${kind.plural}`
  const gvk = { group: kind.group, kind: kind.kind, version: kind.version }
  const schema = { $ref: `#/components/schemas/${kindSchemaName(kind)}` }
  const content = { 'application/json': { schema } }
  const operation = (action: string): JsonObject => ({
    [gvkExtensionKey]: gvk,
    'x-kubernetes-action': action,
    parameters: ['dryRun', 'fieldManager', 'fieldValidation'].map((name) => ({
      name,
      in: 'query',
      schema: { type: 'string' },
    })),
    requestBody: { content },
    responses: { '200': { description: 'OK', content } },
  })
  // Review kinds, such as TokenReview, can only be created.
  if (kind.answerReview) return [[collection, { post: operation('post') }]]
  return [
    [collection, { post: operation('post') }],
    [`${collection}/{name}`, { put: operation('put'), patch: operation('patch') }],
  ]
}

function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').toUpperCase()
}
