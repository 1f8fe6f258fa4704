// A seeded directory of manifests with Ingresses, a route and the controller's settings, and requests to send to it.

import { makePair } from '../../deploy/canaries.ts'
import { seeded } from '../../differential/seeded.ts'
import { addresses, configMap, gateway, ingress, route, service } from '../../ingress/lab/objects.ts'
import { pairSecret, withTls } from '../../ingress/lab/victim.ts'
import { object } from '../referee-cluster.ts'
import { backendPorts, type SentRequest } from './mocks.ts'
import { annotationValues, configMapValues, type Settings, sampleSettings } from './settings.ts'

export interface SiteSettings {
  readonly configMap: Settings
  /** The annotations of the Ingresses for `/` and `/api`, and of a canary for `/`. */
  readonly site?: Settings
  readonly api?: Settings
  readonly canary?: Settings
  /** The `ExtensionRef` of the route. */
  readonly route?: Settings
  readonly isApiEmpty?: boolean
  readonly hasTls?: boolean
  /** Whether the files have the controller's workload, or only a ConfigMap with its usual name. */
  readonly hasWorkload?: boolean
}

export const allowingSnippets = { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }
const routeKeys = /source-range$|^auth-(?:url|type|signin|response-headers)$|^satisfy$/
const ports = { ...backendPorts, empty: 9100 }

export function seededSettings(seed: number): SiteSettings {
  const random = seeded(seed)
  const annotations = (count) => sampleSettings(random, annotationValues, count, /^(?!canary)/)
  return {
    configMap: {
      ...(random.chance(0.9) && allowingSnippets),
      ...(random.chance(0.5) && {
        'add-headers': 'victim/headers',
        'global-allowed-response-headers': 'X-Frame-Options',
      }),
      ...sampleSettings(random, configMapValues, random.integer(1, 4)),
    },
    site: annotations(random.integer(1, 4)),
    api: annotations(random.integer(0, 3)),
    ...(random.chance(0.25) && { canary: sampleSettings(random, annotationValues, 2, /^canary/) }),
    ...(random.chance(0.4) && { route: sampleSettings(random, annotationValues, 1, routeKeys) }),
    isApiEmpty: random.chance(0.15),
    hasTls: random.chance(0.3),
    hasWorkload: random.chance(0.5),
  }
}

/** The objects that every seed has, and the client's certificate. */
export function createFixedObjects() {
  const certificate = makePair('client.test')
  const backends = Object.entries(ports).flatMap(([name, port]) => {
    const [one, slice] = service('victim', name, name === 'empty' ? [] : [addresses.victim], port)
    return [{ ...one, spec: { ports: [{ port }] } }, slice]
  })
  const fixed = [
    ...backends,
    pairSecret('victim', 'site', makePair('site.test')),
    pairSecret('victim', 'ca', certificate),
    object('v1 Secret', 'victim', 'users', { data: { auth: btoa('ann:{PLAIN}ann') } }),
    configMap('victim', 'headers', { 'X-Frame-Options': 'DENY' }),
  ]
  return { fixed, certificate }
}

/** Returns the Ingresses and the route, whose names end in `suffix`. */
export function rulesOf({ site, api, canary, route: extension, isApiEmpty, hasTls }: SiteSettings, suffix: string) {
  const rule = (name, annotations, backend, path) =>
    ingress('victim', `${name}-${suffix}`, annotations, {
      host: 'site.test',
      service: backend,
      port: ports[backend],
      paths: [path],
    })
  const main = rule('site', site, 'site', '/')
  const name = `route-${suffix}`
  const filters = extension && [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name } }]
  // Of equally old Ingresses the last by name wins, so this order holds wherever a new second begins.
  return [
    hasTls ? withTls(main, 'site') : main,
    ...(canary ? [rule('next', { canary: 'true', ...canary }, 'next', '/')] : []),
    rule('api', api, isApiEmpty ? 'empty' : 'api', '/api'),
    ...(extension ? [configMap('victim', name, extension)] : []),
    route('victim', name, {
      hostnames: ['route.test'],
      rules: [{ filters, backendRefs: [{ name: 'site', port: ports.site }] }],
    }),
  ]
}

/** Returns what describes the lab's controller in the files. */
export function controllerOf({ configMap: data, hasWorkload }: SiteSettings) {
  // Only the workload says that the Gateway shares the controller's address, and so what other hosts get there.
  const hostname = hasWorkload ? undefined : 'route.test'
  const edge = gateway('ingress', 'edge', [{ hostname, allowedRoutes: { namespaces: { from: 'All' } } }])
  if (!hasWorkload) return [edge, configMap('ingress', 'ingress-nginx-controller', data)]
  const labels = { app: 'controller' }
  const args = ['/nginx-ingress-controller', '--configmap=$(POD_NAMESPACE)/settings', '--shared-gateways=ingress/edge']
  const template = { metadata: { labels }, spec: { containers: [{ name: 'controller', image: 'controller', args }] } }
  const spec = { selector: { matchLabels: labels }, template }
  return [edge, configMap('ingress', 'settings', data), object('apps/v1 Deployment', 'ingress', 'controller', { spec })]
}

export function seededRequests(seed: number, count: number): readonly SentRequest[] {
  const random = seeded(seed)
  return Array.from({ length: count }, () => {
    const host = random.pick([
      'site.test',
      'site.test',
      'site.test',
      'site.test',
      'route.test',
      'route.test',
      'alias.test',
    ])
    const hasCredentials = random.chance(0.5)
    const optionalHeaders = {
      origin: 'https://elsewhere.test',
      referer: 'https://elsewhere.test/',
      'user-agent': 'crawler',
      'x-beta': 'always',
      'x-forwarded-for': '198.51.100.7',
      'x-forwarded-proto': 'https',
      'x-real-ip': '198.51.100.200',
      x_name: 'value',
    }
    return {
      scheme: host === 'site.test' && random.chance(0.4) ? 'https' : 'http',
      method: random.pick(['GET', 'GET', 'GET', 'POST', 'OPTIONS']),
      host,
      path: random.pick(['/', '/x', '/x?q=1', '/api', '/api/x?q=1', '/api/admin']),
      client: `198.51.100.${random.pick([7, 70, 200])}`,
      hasCredentials,
      headers: {
        ...Object.fromEntries(random.some(Object.entries(optionalHeaders), 0.2)),
        ...(hasCredentials && { authorization: `Basic ${btoa('ann:ann')}`, cookie: 'session=valid' }),
      },
    }
  })
}
