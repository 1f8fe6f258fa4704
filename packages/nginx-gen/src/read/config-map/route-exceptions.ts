// The keys of the controller's ConfigMap that apply to Ingresses, but not to all Gateway API routes.
// docs/reference/gateways-and-routes.md lists them, and test/ingress/route-settings.test.ts checks every other key.

import type { Settings } from './registry.ts'

export interface RouteException {
  /** The routes that ignore the keys. */
  readonly routes: string
  readonly keys: readonly (keyof Settings)[]
  /** Set if routes ignore only the default value, because they have a default of their own. */
  readonly isOnlyForDefault?: boolean
}

export const routeExceptions: readonly RouteException[] = [
  {
    routes: 'routes',
    keys: [
      'force-ssl-redirect',
      'hsts',
      'hsts-include-subdomains',
      'hsts-max-age',
      'hsts-preload',
      'http-redirect-code',
      'no-tls-redirect-locations',
      'preserve-trailing-slash',
      'proxy-body-size',
      'proxy-redirect-from',
      'proxy-redirect-to',
      'proxy-request-buffering',
      'service-upstream',
      'ssl-redirect',
      'use-port-in-redirects',
    ],
  },
  {
    routes: 'rules with timeouts or retry',
    keys: ['proxy-next-upstream', 'proxy-next-upstream-tries', 'retry-non-idempotent'],
  },
  { routes: 'HTTP/2 backends with a longer read timeout', keys: ['client-body-timeout'] },
  {
    routes: 'routes when set to their default',
    keys: ['enable-underscores-in-headers', 'large-client-header-buffers', 'proxy-buffer-size'],
    isOnlyForDefault: true,
  },
]
