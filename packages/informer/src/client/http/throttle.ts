// Wrappers that add client-side rate limiting and retries to an `HttpClient`. Source: client-go rest/request.go
// (tryThrottle) and rest/with_retry.go.

import { afterAbort, WatchError } from '../../api/watch-error.ts'
import type { Clock } from '../../clock.ts'
import { rateLimiters } from '../../workqueue/rate-limiters.ts'
import { errorCode } from '../transport/connection.ts'
import type { ClientOptions } from './client-options.ts'
import type { ApiHttpRequest, HttpClient } from './http-client.ts'

const maxRetries = 10
const connectionResetDelayMs = 1000

/**
 * Delays requests that exceed `qps` per second; a `qps` of 0 or less means no limit. A missing or zero `burst` means
 * 10. Watches are exempt, as in client-go.
 */
export function withRateLimit(client: HttpClient, { qps = 0, burst }: ClientOptions, clock: Clock): HttpClient {
  if (qps <= 0) return client
  const bucket = rateLimiters.bucket<void>({ perSecond: qps, burst: burst || 10, clock })
  return {
    ...client,
    send: async (request) => {
      // `when` takes a token from the bucket, and returns how long the request must wait for it.
      const delayMs = request.step === 'watch' ? 0 : bucket.when()
      if (delayMs > 0) await client.delay(request, delayMs)
      return client.send(request)
    },
  }
}

/**
 * Retries a request up to ten times after a 429 or 5xx with a Retry-After header. Also retries a GET whose first
 * attempt ends in a connection reset.
 */
export function withRetries(client: HttpClient): HttpClient {
  return {
    ...client,
    send: async (request) => {
      for (let retries = 0; ; retries++) {
        try {
          return await client.send(request)
        } catch (error) {
          if (!(error instanceof WatchError)) throw error
          const delayMs = retryDelayMs(request, error, retries)
          if (delayMs === undefined) throw error
          // If the delay is aborted, report the request's error, which is more informative than the abort.
          await client.delay(request, delayMs).catch(() => Promise.reject(afterAbort(error, request.signal)))
        }
      }
    },
  }
}

/** Returns the delay before the next retry, or `undefined` if the request must not be retried. */
function retryDelayMs({ method }: ApiHttpRequest, error: WatchError, retries: number): number | undefined {
  if (errorCode(error.cause) === 'ECONNRESET')
    return method === 'GET' && retries === 0 ? connectionResetDelayMs : undefined
  const { code = 0, retryAfterSeconds } = error.status ?? {}
  const isRetryableStatus = code === 429 || code >= 500
  if (!isRetryableStatus || retryAfterSeconds === undefined || retries === maxRetries) return undefined
  return retryAfterSeconds * 1000
}
