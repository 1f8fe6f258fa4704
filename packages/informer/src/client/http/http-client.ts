// The HTTP client for requests to the API server. It adds credentials to each request, reloads them and retries once
// after a 401, and follows redirects. Every failure becomes a `WatchError`, which this package uses for all requests,
// not only for watches.

import { type OutgoingHttpHeaders, validateHeaderValue } from 'node:http'
import { errorOfStatus, type WatchStep } from '../../api/watch-error.ts'
import { type Clock, systemClock } from '../../clock.ts'
import { runCancellable } from '../transport/cancellable.ts'
import { errorCode, type WireResponse } from '../transport/connection.ts'
import { createTransport, type TransportOptions } from '../transport/transport.ts'
import type { ClientOptions } from './client-options.ts'
import type { ApiServerAuth, Credentials } from './login.ts'
import { readBody, readStatus, readWarnings } from './read-response.ts'
import { resolveRedirect } from './redirect.ts'
import { requestLabel, toTransportError } from './request-errors.ts'

/** A request to the API server. */
export interface ApiHttpRequest {
  /** The operation, such as `list` or `watch`. It is copied into the errors of this request. */
  readonly step: WatchStep
  readonly method: string
  /** The URL path and query string. */
  readonly pathAndQuery: string
  readonly accept: string
  readonly body?: string
  readonly contentType?: string
  readonly signal: AbortSignal
  /** Fails the request if no data arrives for this long. By default there is no limit. */
  readonly idleTimeoutMs?: number
}

/** A successful (2xx) response whose body has not been read yet. */
export interface ApiHttpResponse {
  readonly statusCode: number
  readonly contentType: string
  /** The decompressed body. Iteration ends or throws a `WatchError` when the request's signal aborts. */
  readonly body: AsyncIterable<Buffer>
}

/** An authenticated HTTP client for one API server. */
export interface HttpClient {
  /** Resolves when the response headers arrive. Rejects with a `WatchError` if the status is 300 or higher. */
  send(request: ApiHttpRequest): Promise<ApiHttpResponse>
  /** Waits `ms` before `request` is sent. Rejects if the request is aborted or the client is closed in the meantime. */
  delay(request: ApiHttpRequest, ms: number): Promise<void>
  /** Aborts all requests and delays, and resolves when all sockets are closed. */
  close(): Promise<void>
}

/** Options of `createHttpClient`. */
export interface HttpClientOptions extends ClientOptions, TransportOptions {
  /** Requests gzip-compressed responses. Defaults to true. */
  readonly isCompressed?: boolean
  readonly clock?: Clock
}

/** The same limit as in Go's net/http. */
const maxRedirects = 10
const maxRememberedWarnings = 100

/** Creates a client for the server and credentials of `auth`. */
export function createHttpClient(auth: ApiServerAuth, options: HttpClientOptions = {}): HttpClient {
  const { clock = systemClock } = options
  const transport = createTransport(options)
  const warn = withoutRepeats(options.onWarning ?? ((text) => process.emitWarning(text, 'KubernetesWarning')))
  // `close` aborts this controller, which cancels the pending delays and credential plugins.
  let closeController = new AbortController()

  const sendAndFollowRedirects = async (request: ApiHttpRequest): Promise<WireResponse> => {
    const { method, body, signal, idleTimeoutMs } = request
    // Getting the credentials may run a kubeconfig `exec` plugin. Either signal ends this wait, but only closing the
    // client cancels the plugin, because signing in with a browser can take longer than the request's timeout.
    const credentials = await runCancellable([signal, closeController.signal], () =>
      auth.credentials(closeController.signal),
    )
    const headers = requestHeaders(request, credentials, options)
    let server = new URL(auth.server)
    let path = server.pathname.replace(/\/$/, '') + request.pathAndQuery
    // `!` to `~` is printable ASCII without the space.
    if (/[^!-~]/.test(path))
      throw Object.assign(new Error('the path has characters that are not escaped'), {
        code: 'ERR_UNESCAPED_CHARACTERS',
      })
    for (let redirects = 0; ; redirects++) {
      const response = await transport.send(server, credentials.tls, {
        method,
        path,
        headers,
        body,
        signal,
        idleTimeoutMs,
      })
      // The URL to follow, a `refusal` with the reason for not following it, or `undefined` if there is no redirect.
      const redirect = resolveRedirect(method, server.origin + path, response)
      if (redirect === undefined || redirects === maxRedirects) return response
      response.cancel()
      if ('refusal' in redirect)
        throw errorOfStatus(
          { code: response.statusCode, message: redirect.refusal },
          request.step,
          requestLabel(request),
        )
      server = redirect
      path = redirect.pathname + redirect.search
    }
  }

  const send = async (request: ApiHttpRequest): Promise<ApiHttpResponse> => {
    let response = await sendAndFollowRedirects(request)
    if (response.statusCode === 401) {
      response.cancel()
      // Discard the cached credentials, so that the retry loads them again.
      auth.refresh()
      response = await sendAndFollowRedirects(request)
    }
    for (const text of readWarnings(response)) warn(text)
    const { statusCode, headers } = response
    if (statusCode > 299)
      throw errorOfStatus(await readStatus(response, clock.nowMs()), request.step, requestLabel(request))
    const body = readBody(response, (thrown) => toTransportError(thrown, request))
    return { statusCode, contentType: headers['content-type'] ?? '', body }
  }

  const throwAsWatchError = (thrown: unknown, request: ApiHttpRequest): never => {
    const error = toTransportError(thrown, request)
    // A certificate may have been rotated, so the next request reloads the credentials.
    if (error.code === 'INF_TLS') auth.refresh()
    throw error
  }
  return {
    send: (request) => {
      const { signal: closed } = closeController
      return send(request).catch((cause) => {
        // `close` ends a request with the same code as a reset by the server, after which a GET would be retried.
        const isClosed = closed.aborted && errorCode(cause) === 'ECONNRESET'
        return throwAsWatchError(isClosed ? new Error('the client was closed', { cause }) : cause, request)
      })
    },
    delay: (request, ms) =>
      runCancellable([request.signal, closeController.signal], (signal) => clock.sleep(ms, signal)).catch((thrown) =>
        throwAsWatchError(thrown, request),
      ),
    close: () => {
      closeController.abort()
      // The client stays usable: a later request reconnects.
      closeController = new AbortController()
      return transport.close()
    },
  }
}

function requestHeaders(
  request: ApiHttpRequest,
  credentials: Credentials,
  options: HttpClientOptions,
): OutgoingHttpHeaders {
  const { accept, body, contentType } = request
  const { userAgent = 'kubewire-informer', isCompressed = true } = options
  const headers: OutgoingHttpHeaders = {
    accept,
    'user-agent': userAgent,
    ...(isCompressed ? { 'accept-encoding': 'gzip' } : {}),
    ...(body === undefined ? {} : { 'content-type': contentType, 'content-length': Buffer.byteLength(body) }),
  }
  for (const [name, value] of Object.entries(credentials.headers)) {
    // Node encodes header values as Latin-1, but the API server expects UTF-8.
    const values = [value].flat().map((text) => Buffer.from(text.trim()).toString('latin1'))
    // Throw for an invalid value, because HTTP/2 may silently drop such a header. If that were an impersonation header,
    // the request would run as a different user.
    for (const text of values) validateHeaderValue(name, text)
    headers[name.toLowerCase()] = values
  }
  return headers
}

/** Wraps `report` to suppress repeated texts. To bound memory, it forgets all texts when it reaches the limit. */
function withoutRepeats(report: (text: string) => void): (text: string) => void {
  const reportedTexts = new Set<string>()
  return (text) => {
    if (reportedTexts.has(text)) return
    if (reportedTexts.size === maxRememberedWarnings) reportedTexts.clear()
    reportedTexts.add(text)
    report(text)
  }
}
