// Parses and renders the annotation `custom-headers`, which adds response headers from a ConfigMap. The administrator
// must list every header name in `global-allowed-response-headers`. That is a key of the main ConfigMap.
// Source: ingress-nginx 1.15 annotations/customheaders.

import { directive, list, literal } from '../../language/syntax/node.ts'
import { basicChars, isHeaderName, isNamespacedName } from '../../language/values/values.ts'
import { defineAnnotation, parseObjectReference } from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { at } from '../model/placed-output.ts'
import { missingObjectError } from './reference-errors.ts'

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `deny` the Ingress's paths with 503.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
const customHeadersAnnotation = defineAnnotation({
  names: ['custom-headers'],
  access: 'not-simulated',
  group: 'headers',
  scope: 'location',
  risk: 'Medium',
  // Letters, digits and `/-._~:`.
  value: basicChars,
  invalid: 'deny',
  fallback: 'no headers',
  summary: 'ConfigMap of response headers; each must be in global-allowed-response-headers',
  tier: 2,
})

/**
 * The annotation family (parser and renderer) for custom headers. `resolve` reads the ConfigMap into a list of names
 * and values, and `render` writes one directive for each. nginx variables in them are not expanded.
 */
export const customHeaders: BuiltInFamily<readonly (readonly [name: string, value: string])[]> = {
  name: 'custom-headers',
  annotations: [customHeadersAnnotation],
  gatewayApi: 'HTTPRoute: ResponseHeaderModifier filter',
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read, context) => {
    const name = read(customHeadersAnnotation)
    if (name === undefined) return []
    // Each `context.deny` below makes the Ingress's paths answer 503.
    // COMPAT: the namespace is required, and may be any namespace. The administrator's allow list limits what can be
    // sent.
    if (!isNamespacedName(name)) {
      context.deny(customHeadersAnnotation, 'expected namespace/name')
      return []
    }
    const reference = parseObjectReference(name, context.namespace)
    const data = context.snapshot.configMaps.get(reference.name, reference.namespace)?.data
    if (data === undefined) {
      context.deny(customHeadersAnnotation, missingObjectError('ConfigMap', name, reference))
      return []
    }
    const entries = Object.entries(data).sort(([a], [b]) => (a < b ? -1 : 1))
    const allowed = context.settings['global-allowed-response-headers']
    const invalid = entries.find(([header, value]) => !allowed.includes(header) || !isValidHeader(header, value))
    if (invalid === undefined) return entries
    const [header] = invalid
    context.deny(customHeadersAnnotation, {
      message: `the header ${JSON.stringify(header)} is not allowed or not a header`,
      // Names the key of the main ConfigMap that would allow the header.
      ...(!allowed.includes(header) && { needsSetting: 'global-allowed-response-headers' }),
    })
    return []
  },
  render: (headers) => {
    const directives = headers.map(([name, value]) =>
      directive('more_set_headers', list('', literal(name), literal(': '), literal(value))),
    )
    return directives.length === 0 ? [] : [at('response', ...directives)]
  },
}

const printableAscii = /^[\x20-\x7e]+$/
const maxValueLength = 3000

function isValidHeader(name: string, value: string): boolean {
  return isHeaderName(name) && printableAscii.test(value) && value.length <= maxValueLength
}
