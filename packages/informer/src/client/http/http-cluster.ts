// Implements `Cluster`, the client of one API server, over HTTP. Functions such as `connectInCluster` and
// `connectKubeconfig` obtain the credentials and then call `createHttpCluster`.

import type { KubeObject } from '@kubewire/kube-model'
import { type Resource, whyUnsafeToDelete } from '../../api/resource.ts'
import type { Cluster, ClusterRequest, ResourceSource, Scope } from '../../api/source.ts'
import { isUnthrottled } from '../../api/unthrottled.ts'
import { afterAbort, copyError, permanentError, WatchError } from '../../api/watch-error.ts'
import { systemClock } from '../../clock.ts'
import { onAbort } from '../../on-abort.ts'
import { createHttpClient, type HttpClient, type HttpClientOptions } from './http-client.ts'
import { createHttpSource } from './http-source.ts'
import type { ApiServerAuth } from './login.ts'
import { printQuery } from './print-query.ts'
import { withRateLimit, withRetries } from './throttle.ts'

/** The default request timeout, which is longer than the API server's own limit of 60 s. */
const requestTimeoutMs = 70_000

/**
 * Creates a rate-limited `Cluster` for the server and credentials of `auth`. Its `request` retries transient failures.
 * Lists and watches are retried only if `scope.retries` is set, because an informer has its own backoff.
 */
export function createHttpCluster(auth: ApiServerAuth, options: HttpClientOptions = {}): Cluster & AsyncDisposable {
  const { clock = systemClock } = options
  const unlimitedClient = createHttpClient(auth, options)
  const client = withRateLimit(unlimitedClient, options, clock)
  const retryingClient = withRetries(client)
  // Users of the cluster, such as watches, register here so that `close` stops them.
  const closeHandlers = new Set<() => void | Promise<void>>()
  const onClose: NonNullable<Cluster['onClose']> = (stop) => {
    closeHandlers.add(stop)
    return () => void closeHandlers.delete(stop)
  }
  const close = async (): Promise<void> => {
    const stopped = [...closeHandlers].map((stop) => stop())
    closeHandlers.clear()
    await Promise.all([...stopped, client.close()])
  }
  return {
    source: <T extends KubeObject>(resource: Resource<T>, scope?: Scope): ResourceSource<T> => ({
      ...createHttpSource(scope?.retries ? retryingClient : client, resource, scope),
      onClose,
    }),
    request: (request) => sendRequest(isUnthrottled(request) ? withRetries(unlimitedClient) : retryingClient, request),
    onClose,
    close,
    [Symbol.asyncDispose]: close,
  }
}

/** Returns the response body, parsed if it is JSON and otherwise as text. The timeout includes any retries. */
async function sendRequest<T>(client: HttpClient, request: ClusterRequest): Promise<T> {
  const { method, path, query = {}, body, contentType = 'application/json', signal } = request
  const { timeoutMs = requestTimeoutMs } = request
  const reason = /^delete$/i.test(method) ? whyUnsafeToDelete(path) : undefined
  if (reason !== undefined)
    throw permanentError({ code: 'INF_REQUEST', step: 'request', message: `DELETE ${path}: ${reason}` })
  const cancellation = new AbortController()
  const abort = (): void => cancellation.abort(signal?.reason)
  if (signal?.aborted) abort()
  const stopListening = onAbort(signal, abort)
  const timer = setTimeout(
    () => cancellation.abort(new DOMException('the request timed out', 'TimeoutError')),
    timeoutMs,
  )
  try {
    const response = await client.send({
      step: 'request',
      method,
      pathAndQuery: path + printQuery(query),
      accept: 'application/json',
      ...(body === undefined ? {} : { body: JSON.stringify(body), contentType }),
      signal: cancellation.signal,
    })
    const chunks: Buffer[] = []
    for await (const chunk of response.body) chunks.push(chunk)
    const text = Buffer.concat(chunks).toString('utf8')
    return (/\bjson\b/.test(response.contentType) ? JSON.parse(text) : text) as T
  } catch (thrown) {
    if (thrown instanceof SyntaxError) {
      const message = `${method} ${path}: the response is not valid JSON`
      const error = new WatchError({ code: 'INF_REQUEST', step: 'request', message, cause: thrown })
      // An abort can end the body early.
      throw afterAbort(error, cancellation.signal)
    }
    throw withPatchTypeAdvice(thrown, request)
  } finally {
    clearTimeout(timer)
    stopListening()
  }
}

/** The API server rejects a PATCH of the default type with 415, and does not know the name of the option. */
function withPatchTypeAdvice(thrown: unknown, { method, contentType }: ClusterRequest): unknown {
  const lacksPatchType = /^patch$/i.test(method) && contentType === undefined
  if (!lacksPatchType || !(thrown instanceof WatchError) || thrown.status?.code !== 415) return thrown
  const advice = "set the option contentType, for example to 'application/merge-patch+json'"
  return copyError(thrown, { message: `${thrown.message}; ${advice}` })
}
