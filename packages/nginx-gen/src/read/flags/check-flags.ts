// Validates the controller's parsed command line: invalid values, and flags that conflict with each other. The ingress
// controller calls it at startup.
// Source: ingress-nginx 1.15.1 pkg/flags/flags.go, ParseFlags.

import { parseSelector } from '@kubewire/kube-model'
import type { IngressFlags } from './flag-types.ts'

/**
 * Returns a message for each error that must prevent startup. Where ingress-nginx has the same check, the message is
 * the same.
 */
export function checkIngressFlags(flags: IngressFlags): readonly string[] {
  const errors: string[] = []
  if (flags['publish-service'] !== '' && flags['publish-status-address'] !== '') {
    errors.push('flags --publish-service and --publish-status-address are mutually exclusive')
  }
  if (flags['watch-namespace'] !== '' && flags['watch-namespace-selector'] !== '') {
    errors.push('flags --watch-namespace and --watch-namespace-selector are mutually exclusive')
  }
  if (flags['metrics-per-undefined-host'] && !flags['metrics-per-host']) {
    errors.push('--metrics-per-undefined-host=true must be passed with --metrics-per-host=true')
  }
  if (flags['watch-namespace-selector'] !== '' && parseSelector(flags['watch-namespace-selector']) === undefined) {
    errors.push(`failed to parse --watch-namespace-selector=${flags['watch-namespace-selector']}`)
  }
  // With `data`, Lua routes requests from a table that changes without a reload. `static` has a server block per host.
  if (!['data', 'static'].includes(flags.routes)) errors.push(`expected --routes=data or static, got ${flags.routes}`)
  for (const edition of maxmindEditions(flags)) {
    if (!knownEditions.includes(edition)) errors.push(`unknown Maxmind GeoIP2 edition name: '${edition}'`)
  }
  for (const name of portFlags) {
    const port = flags[name]
    if (port < 1 || port > 65_535) errors.push(`expected a port number in --${name}, got ${port}`)
  }
  return [...errors, ...checkGatewayFlags(flags)]
}

/**
 * Checks the Gateway API flags. The Gateways in `--shared-gateways` are served on the same address as the Ingresses.
 * With `--gateway-service-type`, the controller creates a Service of that type for each other Gateway.
 */
function checkGatewayFlags(flags: IngressFlags): readonly string[] {
  const { 'gateway-service-type': type, 'shared-gateways': shared } = flags
  if (!flags['enable-gateway-api']) {
    const hasGatewayFlags = type !== '' || shared.length > 0
    return hasGatewayFlags ? ['--gateway-service-type and --shared-gateways need --enable-gateway-api'] : []
  }
  const errors = shared
    .filter((name) => !/^(\*|[a-z0-9-]+\/(\*|[a-z0-9.-]+))$/.test(name))
    .map((name) => `expected namespace/name, namespace/* or * in --shared-gateways, got ${name}`)
  // `--dynamic` lets Lua change endpoints and certificates without a reload.
  if (!flags.dynamic || flags.routes !== 'data') errors.push('--enable-gateway-api needs --dynamic and --routes=data')
  if (type === '') return errors
  if (!flags['update-status']) errors.push('--gateway-service-type needs --update-status')
  if (!['LoadBalancer', 'NodePort', 'ClusterIP'].includes(type))
    errors.push(`expected LoadBalancer, NodePort or ClusterIP in --gateway-service-type, got ${type}`)
  // This Service selects the controller's own Pods. The Services of the Gateways get its endpoints, so the controller
  // must watch its namespace.
  const service = flags['gateway-endpoints-service'] || flags['publish-service']
  if (!service.includes('/'))
    errors.push('--gateway-service-type needs --gateway-endpoints-service or --publish-service, as namespace/name')
  else if (flags['watch-namespace'] !== '' && !service.startsWith(`${flags['watch-namespace']}/`))
    errors.push("with --gateway-service-type, --watch-namespace must be the controller's own namespace")
  return errors
}

/** Returns the MaxMind database editions that `--maxmind-edition-ids` lists. */
export function maxmindEditions(flags: IngressFlags): readonly string[] {
  const text = flags['maxmind-edition-ids']
  return text === '' ? [] : text.split(',')
}

// Source: ingress-nginx internal/nginx/maxmind.go, ValidateGeoLite2DBEditions.
const knownEditions: readonly string[] = [
  ...['Anonymous-IP', 'Country', 'City', 'Connection-Type', 'Domain', 'ISP', 'ASN'].map((name) => `GeoIP2-${name}`),
  ...['ASN', 'Country', 'City'].map((name) => `GeoLite2-${name}`),
]

const portFlags = [
  'http-port',
  'https-port',
  'healthz-port',
  'default-server-port',
  'ssl-passthrough-proxy-port',
] as const
