// The `log` subresource of a Pod. No containers run, so the log is always empty.

import { requireObject } from '../verbs/require-object.ts'
import type { SubresourceHandler } from './subresource-handler.ts'

/** Handles the GET with an empty response, or 404 if the Pod does not exist. */
export const readPodLog: SubresourceHandler = async (state, _request, route, kind) => {
  requireObject(state, kind, route)
  return { kind: 'text', status: 200, text: '' }
}
