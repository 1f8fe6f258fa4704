// Creates the errors for list and watch responses that cannot be parsed or transformed.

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

/** Classifies an exception from reading a response body as either malformed JSON or a connection error. */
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
