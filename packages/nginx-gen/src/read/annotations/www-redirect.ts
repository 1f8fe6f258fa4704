// Parses the annotation `from-to-www-redirect`, which redirects `www.example.org` to the host `example.org`, or the
// reverse. read/translate/servers.ts adds the redirecting server.

import { flag } from '../../language/values/values.ts'
import { defineAnnotation } from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `refuse` the whole Ingress.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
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

/**
 * The family (a group of annotations that are parsed into one value) for `from-to-www-redirect`. Its value says whether
 * the redirect is enabled. `gatewayApi` describes the Gateway API equivalent.
 */
export const wwwRedirect: BuiltInFamily<boolean> = {
  name: 'www-redirect',
  annotations: [fromToWwwRedirect],
  gatewayApi: 'HTTPRoute for the other name: RequestRedirect filter with hostname',
  changesBackends: () => false,
  // The redirect adds no protection, such as authentication, whose removal `kubewire diff` would have to report.
  protections: () => ({}),
  resolve: (read) => read(fromToWwwRedirect) ?? false,
}
