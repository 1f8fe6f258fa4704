// Parses and renders the annotations `ssl-redirect`, `force-ssl-redirect`, `preserve-trailing-slash` and
// `use-port-in-redirects`. With Lua, a host can gain or lose its certificate without a reload, so the location sets
// variables from which Lua decides on each request's redirect.

import { directive } from '../../language/syntax/node.ts'
import { flag } from '../../language/values/values.ts'
import type { Settings } from '../config-map/registry.ts'
import { hasLua } from '../flags/form.ts'
import { defineAnnotation } from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { at } from '../model/placed-output.ts'

/** When and how a location redirects to HTTPS. */
export interface SslRedirect {
  /** `ssl-redirect`: redirect if the host has a certificate. */
  readonly ifCertificate: boolean
  /** `force-ssl-redirect`: redirect even without a certificate. */
  readonly always: boolean
  /** `preserve-trailing-slash`: keep the path's trailing slash in the redirect. */
  readonly keepsSlash: boolean
  /** `use-port-in-redirects`: include the port in the redirect's URL. */
  readonly writesPort: boolean
}

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
const sslRedirectAnnotation = defineAnnotation({
  names: ['ssl-redirect'],
  access: 'simulated',
  group: 'routing',
  scope: 'location',
  risk: 'Low',
  value: flag,
  invalid: 'ignore',
  fallback: 'the ConfigMap value (true)',
  summary: 'redirects to https where the host has TLS',
  tier: 1,
  gatewayApi: 'a separate HTTPRoute on the HTTP listener: RequestRedirect filter with scheme https',
})

const forceSslRedirect = defineAnnotation({
  names: ['force-ssl-redirect'],
  access: 'simulated',
  group: 'routing',
  scope: 'location',
  risk: 'Medium',
  value: flag,
  invalid: 'ignore',
  fallback: 'the ConfigMap value (false)',
  summary: 'redirects to https always',
  tier: 1,
  gatewayApi: 'a separate HTTPRoute on the HTTP listener: RequestRedirect filter with scheme https',
})

const preserveTrailingSlash = defineAnnotation({
  names: ['preserve-trailing-slash'],
  access: 'harmless',
  group: 'routing',
  scope: 'location',
  risk: 'Medium',
  value: flag,
  invalid: 'ignore',
  fallback: 'the ConfigMap value (false)',
  summary: 'keeps a trailing slash in the redirect to HTTPS',
  tier: 3,
})

const usePortInRedirects = defineAnnotation({
  names: ['use-port-in-redirects'],
  access: 'harmless',
  group: 'routing',
  scope: 'location',
  risk: 'Low',
  value: flag,
  invalid: 'ignore',
  fallback: 'the ConfigMap value (false)',
  summary: 'writes the port in redirects',
  tier: 3,
})

/**
 * The annotation family (group of related annotations) for redirects to HTTPS. `resolve` combines the annotations with
 * the main ConfigMap's `settings`. `render` returns a location's directives, and `at` names their section in it.
 */
export const sslRedirect: BuiltInFamily<SslRedirect> = {
  name: 'ssl-redirect',
  annotations: [sslRedirectAnnotation, forceSslRedirect, preserveTrailingSlash, usePortInRedirects],
  gatewayApi: '',
  changesBackends: () => false,
  protections: () => ({}),
  // `isBuiltIn` is true for the catch-all server's default `/` location, to which the ConfigMap's redirect settings do
  // not apply.
  resolve: (read, { settings, isBuiltIn }) => ({
    ifCertificate: read(sslRedirectAnnotation) ?? (settings['ssl-redirect'] && !isBuiltIn),
    always: read(forceSslRedirect) ?? (settings['force-ssl-redirect'] && !isBuiltIn),
    keepsSlash: read(preserveTrailingSlash) ?? settings['preserve-trailing-slash'],
    writesPort: read(usePortInRedirects) ?? (!isBuiltIn && settings['use-port-in-redirects']),
  }),
  render: (value, { location, settings, options }) => {
    const mode = sslRedirectMode(value, location.route.path, settings)
    const port = at('response', directive('port_in_redirect', value.writesPort ? 'on' : 'off'))
    // Without Lua, generate/nginx-conf/static-balancing.ts renders the redirect as an `if` block.
    if (!hasLua(options)) return [port]
    return [
      at(
        'variables',
        directive('set', '$ssl_redirect', mode),
        ...(value.keepsSlash ? [directive('set', '$redirect_slash', 'keep')] : []),
        ...(value.writesPort ? [directive('set', '$redirect_port', options.httpsPort)] : []),
      ),
      port,
    ]
  },
}

/** Returns the settings with the redirect turned off, for a location that must stay reachable over HTTP. */
export function withoutSslRedirect(value: SslRedirect): SslRedirect {
  return { ...value, ifCertificate: false, always: false, keepsSlash: false }
}

/** Returns whether a location redirects `always`, only if its host has a certificate (`tls`), or never (`off`). */
export function sslRedirectMode(value: SslRedirect, path: string, settings: Settings): 'always' | 'tls' | 'off' {
  // COMPAT: as in ingress-nginx's template function isLocationInLocationList, the prefixes are compared with the
  // location's path, not the request's.
  if (settings['no-tls-redirect-locations'].some((prefix) => path.startsWith(prefix))) return 'off'
  if (value.always) return 'always'
  return value.ifCertificate ? 'tls' : 'off'
}
