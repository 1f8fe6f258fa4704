// Sends the list and watch requests for one resource to the API server, like client-go's `ListWatch`. Objects are
// parsed one at a time as the response arrives, so a whole list is never held in memory as text.

import type { KubeObject } from '@kubewire/kube-model'
import { dnsLabelProblem } from '@kubewire/kube-model/internal'
import { type Resource, resourcePath } from '../../api/resource.ts'
import type { ListOptions, ResourceSource, Scope, WatchOptions } from '../../api/source.ts'
import { permanentError, WatchError } from '../../api/watch-error.ts'
import type { HttpClient } from './http-client.ts'
import { printQuery } from './print-query.ts'
import { readWatchFrames } from './read-frames.ts'
import { readListPage } from './read-page.ts'

/** A list request fails if no data arrives for this long. A watch has no such limit here: its caller times it out. */
const listIdleMs = 300_000

/**
 * Creates the source that lists and watches `resource`. `scope` applies to every request: it can set a namespace and
 * selectors, and ask for metadata only.
 */
export function createHttpSource<T extends KubeObject>(
  client: HttpClient,
  resource: Resource<T>,
  scope: Scope = {},
): ResourceSource<T> {
  // The API server lists no objects for such a name, and reports no error.
  if (resource.isNamespaced && scope.namespace && dnsLabelProblem(scope.namespace) !== undefined) {
    const message = `expected the name of one namespace, got ${JSON.stringify(scope.namespace)}`
    throw permanentError({ code: 'INF_REQUEST', step: 'list', message })
  }
  const path = resourcePath(resource as Resource<never>, scope.namespace ? { namespace: scope.namespace } : {})
  return {
    list: async (options, signal) => {
      const pathAndQuery = path + printQuery({ ...scopedSelectors(scope, options), ...listQuery(options) })
      const accept = acceptHeader(scope, 'PartialObjectMetadataList')
      const response = await client.send({
        step: 'list',
        method: 'GET',
        pathAndQuery,
        accept,
        signal,
        idleTimeoutMs: listIdleMs,
      })
      if (!/\bjson\b/.test(response.contentType)) throw notJsonError('list', response.contentType)
      return readListPage(response.body, resource, scope)
    },
    watch: async (options, signal) => {
      const pathAndQuery = path + printQuery({ watch: 1, ...scopedSelectors(scope, options), ...watchQuery(options) })
      const response = await client.send({
        step: 'watch',
        method: 'GET',
        pathAndQuery,
        accept: acceptHeader(scope, 'PartialObjectMetadata'),
        signal,
      })
      if (!/\bjson\b/.test(response.contentType)) throw notJsonError('watch', response.contentType)
      return readWatchFrames(response.body, resource, scope)
    },
  }
}

function listQuery({ limit, continue: token, resourceVersion, resourceVersionMatch }: ListOptions): Query {
  return { limit, continue: token, resourceVersion, resourceVersionMatch }
}

function watchQuery(options: WatchOptions): Query {
  const { resourceVersion, resourceVersionMatch, allowWatchBookmarks, sendInitialEvents, timeoutSeconds } = options
  return { resourceVersion, resourceVersionMatch, allowWatchBookmarks, sendInitialEvents, timeoutSeconds }
}

type Query = { readonly [name: string]: string | number | boolean | undefined }

// Combines the selectors of the scope and of the call. A comma means that both must match.
function scopedSelectors(scope: Scope, options: Pick<ListOptions, 'labelSelector' | 'fieldSelector'>): Query {
  const joinSelectors = (a: string | undefined, b: string | undefined): string | undefined =>
    [a, b].filter((text) => text !== undefined && text !== '').join(',') || undefined
  return {
    labelSelector: joinSelectors(scope.labelSelector, options.labelSelector),
    fieldSelector: joinSelectors(scope.fieldSelector, options.fieldSelector),
  }
}

// With `metadataOnly`, the header asks the API server to convert its response to `kind`. That must be
// `PartialObjectMetadataList` for a list and `PartialObjectMetadata` for a watch, or the server responds with 406.
function acceptHeader(scope: Scope, kind: string): string {
  return scope.metadataOnly ? `application/json;as=${kind};g=meta.k8s.io;v=v1` : 'application/json'
}

function notJsonError(step: 'list' | 'watch', contentType: string): WatchError {
  const message = `expected JSON, got content type "${contentType.slice(0, 80)}"`
  return new WatchError({ code: step === 'list' ? 'INF_BAD_LIST' : 'INF_BAD_FRAME', step, message })
}
