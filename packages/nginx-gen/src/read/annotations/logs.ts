// Parses and renders the annotations `enable-access-log` and `enable-rewrite-log`. registry.ts lists this family (group
// of related annotations).

import { directive } from '../../language/syntax/node.ts'
import { flag } from '../../language/values/values.ts'
import { at, defineAnnotation } from '../model/annotation.ts'
import { defaultBackendName } from '../model/backend.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'

/** Whether a location writes the access log, and whether it logs rewrites. */
export interface Logs {
  readonly access: boolean
  readonly rewrite: boolean
}

// In the definitions below, `invalid` is the effect of a malformed value: `ignore` it, `refuse` the whole Ingress, or
// `deny` its paths with 503. `access` says whether a change can affect who is admitted, and whether `kubewire diff` can
// simulate that. read/model/annotation.ts describes the other fields.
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
 * The annotation family for logging. Requests to the built-in default backend are logged only if the ConfigMap enables
 * that.
 */
export const logs: BuiltInFamily<Logs> = {
  name: 'logs',
  annotations: [enableAccessLog, enableRewriteLog],
  gatewayApi: '',
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read) => ({ access: read(enableAccessLog) ?? true, rewrite: read(enableRewriteLog) ?? false }),
  render: (value, { location, settings }) => {
    const isBuiltIn = location.route.ingress === undefined && location.route.backend === defaultBackendName
    const logsAccess = value.access && (!isBuiltIn || settings['enable-access-log-for-default-backend'])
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
