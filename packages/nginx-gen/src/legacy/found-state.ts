// Reconstructs the state of an nginx that another controller process started, as far as its nginx.conf reveals it.
// Deprecated, and kept for library users.

import { readFrame } from '../generate/routing/render-routed.ts'
import type { NginxState } from '../generate/shared-memory/changes.ts'

/**
 * Returns the state that a running nginx will have once the data of `wanted` is pushed to it. It is a copy of `wanted`
 * with three fields taken from the running nginx.conf: `text`, `frame` (which identifies the text without its settings
 * classes) and `rendered` (its settings classes).
 *
 * @param text - the nginx.conf that the running workers have loaded
 *
 * @deprecated Since 0.2.0. There is no public successor.
 */
export function foundState<S extends NginxState>(text: string, wanted: S): S {
  // If nginx.conf uses no routing table, `frame` is the whole text.
  const { frame, classes } = readFrame(text) ?? { frame: text, classes: [] }
  return { ...wanted, text, frame, rendered: classes }
}
