// from-to-www-redirect: a server for the other of `host` and `www.host` that only redirects.

import { flag } from '../../language/values/values.ts'
import { defineAnnotation } from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'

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

/** Whether the host wants it. */
export const wwwRedirect: BuiltInFamily<boolean> = {
  name: 'www-redirect',
  annotations: [fromToWwwRedirect],
  gatewayApi: 'HTTPRoute for the other name: RequestRedirect filter with hostname',
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read) => read(fromToWwwRedirect) ?? false,
}
