// The result that a handler returns, which the code in http/ renders as an HTTP response.

import type { ApiObject, JsonObject } from '@kubewire/kube-model/internal/api'
import type { ApiKind } from '../kinds/define-kind.ts'
import type { ObjectList } from './list.ts'
import type { WatchSink } from './watch.ts'

/** Response headers by lower-case name. An array gives several values. */
export interface ResponseHeaders {
  readonly [name: string]: string | readonly string[]
}

/**
 * A handler's result. `kind` is the form of the response, `apiKind` the Kubernetes kind, and `status` the HTTP status
 * code.
 *
 * The client can ask for an `object`, `list` or `watch` in another representation, such as a Table. A `document`, such
 * as a `Status`, is sent as it is, in JSON or YAML. For a `watch`, `start` begins sending events to `sink` and returns
 * a function that stops the watch.
 */
export type ApiResponse =
  | {
      readonly kind: 'object'
      readonly status: number
      readonly apiKind: ApiKind
      readonly object: ApiObject
      readonly headers?: ResponseHeaders
    }
  | { readonly kind: 'list'; readonly list: ObjectList }
  | {
      readonly kind: 'document'
      readonly status: number
      readonly document: JsonObject
      readonly headers?: ResponseHeaders
    }
  | { readonly kind: 'text'; readonly status: number; readonly text: string; readonly headers?: ResponseHeaders }
  | { readonly kind: 'empty'; readonly status: number; readonly headers?: ResponseHeaders }
  | { readonly kind: 'watch'; readonly apiKind: ApiKind; readonly start: (sink: WatchSink) => () => void }

/** Returns a `Warning` header for each message, with code 299 (miscellaneous) and `-` for no agent (RFC 7234, 5.5). */
function warningHeaders(warnings: readonly string[]): ResponseHeaders {
  if (warnings.length === 0) return {}
  return { warning: warnings.map((text) => `299 - ${JSON.stringify(text)}`) }
}

/** Creates the response for one object, with a `Warning` header for each of the `warnings`. */
export function objectResponse(
  status: number,
  apiKind: ApiKind,
  object: ApiObject,
  warnings?: readonly string[],
): ApiResponse {
  return { kind: 'object', status, apiKind, object, ...(warnings && { headers: warningHeaders(warnings) }) }
}
