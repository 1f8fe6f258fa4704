// Creates the errors for list and watch responses that cannot be read, parsed or transformed. A transform is a function
// that the informer's user supplies to reshape or filter each object.

import type { KubeObject } from '@kubewire/kube-model'
import { asWatchError, WatchError } from '../../api/watch-error.ts'

/** Creates the `INF_TRANSFORM` error for an object whose transform threw. */
export function transformError(raw: KubeObject, cause: unknown): WatchError {
  const { namespace, name = '', resourceVersion = '' } = raw.metadata ?? {}
  const key = namespace ? `${namespace}/${name}` : name
  return new WatchError({
    code: 'INF_TRANSFORM',
    step: 'transform',
    message: `transform threw for ${key} at version ${resourceVersion}`,
    cause,
  })
}

/**
 * Converts an exception from reading a response body to a `WatchError`. Three types mean a malformed response:
 * `SyntaxError` (invalid JSON), `RangeError` (an oversized watch event) and `TypeError` (JSON of the wrong shape). An
 * existing `WatchError` is returned unchanged, and anything else becomes a connection error.
 */
export function bodyReadError(thrown: unknown, step: 'list' | 'watch'): WatchError {
  if (thrown instanceof SyntaxError || thrown instanceof RangeError || thrown instanceof TypeError) {
    const code = step === 'list' ? 'INF_BAD_LIST' : 'INF_BAD_FRAME'
    return new WatchError({
      code,
      step,
      message: `invalid JSON from the API server: ${thrown.message.slice(0, 120)}`,
      cause: thrown,
    })
  }
  return asWatchError(thrown, step)
}
