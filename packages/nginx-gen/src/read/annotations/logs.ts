// Parses and renders the annotations `enable-access-log` and `enable-rewrite-log`.

import { directive } from '../../language/syntax/node.ts'
import { flag } from '../../language/values/values.ts'
import { defineAnnotation } from '../model/annotation.ts'
import { defaultBackendName } from '../model/backend.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { at } from '../model/placed-output.ts'

/** Whether a location writes the access log, and whether it logs rewrites. */
export interface Logs {
  readonly access: boolean
  readonly rewrite: boolean
}

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
const enableAccessLog = defineAnnotation({
  names: ['enable-access-log'],
  access: 'harmless',
  group: 'other',
  scope: 'location',
  risk: 'Low',
  value: flag,
  invalid: 'ignore',
  fallback: 'true',
  summary: 'logs the requests of this location',
  tier: 2,
})

const enableRewriteLog = defineAnnotation({
  names: ['enable-rewrite-log'],
  access: 'harmless',
  group: 'other',
  scope: 'location',
  risk: 'Low',
  value: flag,
  invalid: 'ignore',
  fallback: 'false',
  summary: 'logs rewrites of this location',
  tier: 3,
})

/**
 * The two annotations as one "family": `resolve` reads them from an Ingress, and `render` turns the result into
 * directives. They have no Gateway API equivalent, change no backends and add no access controls or limits.
 *
 * Requests to the controller's own default backend are logged only if the ConfigMap enables that.
 */
export const logs: BuiltInFamily<Logs> = {
  name: 'logs',
  annotations: [enableAccessLog, enableRewriteLog],
  gatewayApi: '',
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read) => ({ access: read(enableAccessLog) ?? true, rewrite: read(enableRewriteLog) ?? false }),
  render: (value, { location, settings }) => {
    const isBuiltInDefaultBackend =
      location.route.ingress === undefined && location.route.backend === defaultBackendName
    const logsAccess = value.access && (!isBuiltInDefaultBackend || settings['enable-access-log-for-default-backend'])
    return [
      // `at` places the directives in the `logs` section of the location.
      at(
        'logs',
        ...(logsAccess ? [] : [directive('access_log', 'off')]),
        ...(value.rewrite ? [directive('rewrite_log', 'on')] : []),
      ),
    ]
  },
}
