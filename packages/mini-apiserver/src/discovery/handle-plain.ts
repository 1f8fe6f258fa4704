// Serves non-resource paths for `handleRequest`: health, `/version`, `/metrics`, the index, discovery and OpenAPI.

import { methodNotAllowed } from '../api-status.ts'
import type { ApiRequest } from '../request/request.ts'
import type { ServerState } from '../server-state.ts'
import type { ApiResponse } from '../verbs/api-response.ts'
import { discoveryResponse } from './discovery.ts'
import { openApiResponse } from './openapi.ts'

/**
 * Returns the response for a non-resource path. An unknown path gets kube-apiserver's plain-text 404.
 *
 * @throws ApiStatusError 405 if the path is known but the method is not GET
 */
export function handleNonResourcePath(state: ServerState, request: ApiRequest, path: string): ApiResponse {
  const response = findResponse(state, request, path)
  if (!response) {
    return { kind: 'text', status: 404, text: '404 page not found\n', headers: { 'x-content-type-options': 'nosniff' } }
  }
  if (request.method !== 'GET') throw methodNotAllowed()
  return response
}

function findResponse(state: ServerState, request: ApiRequest, path: string): ApiResponse | undefined {
  const health = /^\/(healthz|livez|readyz)(\/.*)?$/.exec(path)
  if (health) return healthResponse(health[1] ?? '', request.query.has('verbose'))
  if (path === '/version') return { kind: 'document', status: 200, document: versionDocument() }
  if (path === '/') return { kind: 'document', status: 200, document: { paths: indexPaths(state) } }
  if (path === '/metrics') return { kind: 'text', status: 200, text: '' }
  return openApiResponse(state, request, path) ?? discoveryResponse(state, request, path)
}

/** Always reports success, without running any check. `name` is `healthz`, `livez` or `readyz`. */
function healthResponse(name: string, isVerbose: boolean): ApiResponse {
  const text = isVerbose ? `[+]ping ok\n[+]storage ok\n${name} check passed\n` : 'ok'
  return { kind: 'text', status: 200, text, headers: { 'x-content-type-options': 'nosniff' } }
}

/** Returns the `/version` of the Kubernetes release that this server imitates. The build details are placeholders. */
function versionDocument(): { [key: string]: string } {
  return {
    major: '1',
    minor: '37',
    gitVersion: 'v1.37.2',
    gitCommit: '',
    gitTreeState: 'clean',
    buildDate: '2026-01-01T00:00:00Z',
    goVersion: 'none',
    compiler: 'none',
    platform: `${process.platform}/${process.arch === 'x64' ? 'amd64' : process.arch}`,
  }
}

/** Returns the paths that `GET /` lists. The core group, whose name is empty, is under `/api` instead of `/apis`. */
function indexPaths(state: ServerState): string[] {
  const groups = new Map<string, Set<string>>()
  for (const { group, version } of state.kinds.all()) {
    if (group !== '') groups.set(group, (groups.get(group) ?? new Set()).add(version))
  }
  const apis = [...groups].flatMap(([group, versions]) => [
    `/apis/${group}`,
    ...[...versions].map((v) => `/apis/${group}/${v}`),
  ])
  const rest = ['/healthz', '/healthz/ping', '/livez', '/openapi/v2', '/openapi/v3', '/readyz', '/version']
  return ['/api', '/api/v1', '/apis', '/apis/', ...apis, ...rest].sort()
}
