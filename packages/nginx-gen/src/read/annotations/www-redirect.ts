// Parses the annotation `from-to-www-redirect`, which redirects `www.example.org` to the host `example.org`, or the
// reverse. read/translate/servers.ts adds the redirecting server.

import { flag } from '../../language/values/values.ts'
import { defineAnnotation } from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'

// In the definitions below, `invalid` is the effect of a malformed value: `ignore` it, `refuse` the whole Ingress, or
// `deny` its paths with 503. `access` says whether a change can affect who is admitted, and whether `kubewire diff` can
// simulate that. read/model/annotation.ts describes the other fields.
const fromToWwwRedirect = defineAnnotation({
  names: ['from-to-www-redirect'],
  access: 'simulated',
  group: 'routing',
  scope: 'location',
  risk: 'Low',
  value: flag,
  invalid: 'refuse',
  fallback: 'false',
  summary: 'redirects the other of www and non-www to this host',
  tier: 1,
})

/** The annotation family for `from-to-www-redirect`. Its value says whether the redirect is enabled. */
export const wwwRedirect: BuiltInFamily<boolean> = {
  name: 'www-redirect',
  annotations: [fromToWwwRedirect],
  gatewayApi: 'HTTPRoute for the other name: RequestRedirect filter with hostname',
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read) => read(fromToWwwRedirect) ?? false,
}
