// Seeded controllers with their Services and settings, sites with lists and logins behind them, and the property that a
// site which a rule test calls closed refuses the client.

import { explain } from '@kubewire/analysis'
import type { KubeObject } from '@kubewire/kube-model'
import { assertThat, type ClusterUnderTest } from '@kubewire/testing'
import type { Seeded } from '../../differential/seeded.ts'
import { object } from '../referee-cluster.ts'
import {
  application,
  controller,
  ingressClass,
  ingressWith,
  passwords,
  release,
  routeWith,
  secondArgs,
} from './objects.ts'

/** The client, node and Pod network of `kubewire up`. */
export const client = '192.0.2.99'
export const nodeAddress = '192.0.2.11'
const podCidr = '10.244.0.0/16'
/** The values of X-Forwarded-For that the client tries. Each list has one of them. */
export const forgedAddresses = ['', '10.244.7.7', '192.168.1.1', '198.51.100.7', nodeAddress]

const usualRanges = ['10.0.0.0/8', podCidr, '192.168.0.0/16', '198.51.100.0/24']
const password = { 'auth-type': 'basic', 'auth-secret': 'staff' }
const internalScheme = { 'alb.ingress.kubernetes.io/scheme': 'internal' }

export interface Front {
  readonly name: string
  readonly policy: string
  readonly settings: object
  readonly isInternal?: boolean
  readonly passesThrough?: boolean
}

export interface Site {
  readonly name: string
  readonly front: Front
  readonly objects: readonly KubeObject[]
  /** A second controller of its class. */
  readonly twin?: Front
  readonly scheme?: string
}

function seededFront(random: Seeded, ranges: readonly string[], name: string): Front {
  const settings = {
    ...random.pick([{}, {}, { 'use-forwarded-headers': 'true' }, { 'enable-real-ip': 'true' }]),
    ...(random.chance(0.6) && { 'proxy-real-ip-cidr': random.pick(ranges) }),
    ...(random.chance(0.3) && { 'whitelist-source-range': random.pick(ranges) }),
  }
  return { name, policy: random.pick(['Cluster', 'Local']), settings }
}

function seededSite(
  random: Seeded,
  ranges: readonly string[],
  name: string,
  ofIngresses: Front,
  ofRoutes: Front,
): Site {
  const allowed = { 'allowlist-source-range': random.pick(ranges) }
  const keys = random.pick([
    {},
    {},
    allowed,
    allowed,
    { 'denylist-source-range': `${client}/32` },
    password,
    { ...allowed, ...password },
    { ...allowed, ...password, satisfy: 'any' },
  ])
  const annotations = random.chance(0.2) ? internalScheme : {}
  if (random.chance(0.5)) {
    const className = random.pick(['nginx', 'nginx', 'nginx-internal', 'web'])
    return { name, front: ofIngresses, objects: [ingressWith(name, keys, className, annotations)] }
  }
  const gatewayName = random.pick([name, name, `${name}-internal`])
  return { name, front: ofRoutes, objects: routeWith(name, keys, gatewayName, annotations) }
}

/** `common` has what every cluster needs, and `files` adds the controllers, the applications and perhaps the Node. */
export function seededSites(random: Seeded, controllerCount: number, siteCount: number) {
  const hasNode = random.chance(0.5)
  // The node's address is not a private one, so files without the Node do not show that a list has it.
  const ranges = hasNode ? [...usualRanges, `${nodeAddress}/32`] : usualRanges
  const first = seededFront(random, ranges, 'ingress-nginx')
  const second = controllerCount === 2 ? seededFront(random, ranges, 'ingress-ts') : undefined
  const sites = Array.from({ length: siteCount }, (_, at) =>
    seededSite(random, ranges, `site-${at}`, first, second ?? first),
  )
  const install = ({ name, policy, settings }: Front, args: readonly string[]) =>
    controller(name, { args, settings, service: { externalTrafficPolicy: policy } })
  const node = object('v1 Node', undefined, 'node-1', {
    spec: { podCIDR: podCidr },
    status: { addresses: [{ type: 'InternalIP', address: nodeAddress }] },
  })
  const common = [
    ...['nginx', 'nginx-internal', 'web'].map((name) => ingressClass(name)),
    passwords,
    ...sites.flatMap(({ name, objects }) => [...application(name), ...objects]),
  ]
  const files = [
    ...common,
    ...install(first, second ? [] : ['--enable-gateway-api']),
    ...(second ? install(second, secondArgs) : []),
    ...(hasNode ? [node] : []),
  ]
  return { first, sites, common, files }
}

/**
 * Draws one controller and its sites, and files that show less than the cluster has. The controller may be an unrendered
 * release or absent, a second one may have its class, and a list may be a variable. `common` has the true objects.
 */
export function seededRepository(random: Seeded, siteCount: number) {
  const form = random.pick(['rendered', 'rendered', 'Flux', 'Argo CD', 'absent'] as const)
  const draw = (name: string): Front => ({
    ...seededFront(random, usualRanges, name),
    isInternal: random.chance(0.25),
    passesThrough: random.chance(0.5),
  })
  // An absent controller is assumed to see the client's address.
  const front = { ...draw('ingress-ts'), ...(form === 'absent' && { policy: 'Local', settings: {} }) }
  const twin = form !== 'absent' && random.chance(0.4) ? draw('ingress-nginx') : undefined
  const sites = Array.from({ length: siteCount }, (_, at): Site => {
    const name = `site-${at}`
    const list = { 'allowlist-source-range': random.pick([...usualRanges, `${client}/32`]) }
    const keys = random.pick([{}, list, list, list, password, { ...list, ...password, satisfy: 'any' }])
    if (random.chance(0.25)) return { name, front, objects: routeWith(name, keys) }
    const isPassthrough = random.chance(0.3)
    const objects = [ingressWith(name, { ...keys, ...(isPassthrough && { 'ssl-passthrough': 'true' }) })]
    return { name, front, objects, ...(twin && { twin }), ...(isPassthrough && { scheme: 'https' }) }
  })
  const install = (one: Front, as: typeof form, servesGateways: boolean): readonly KubeObject[] => {
    const { name, policy, settings, isInternal, passesThrough } = one
    const annotations = isInternal ? { 'networking.gke.io/load-balancer-type': 'Internal' } : {}
    const flags = { ...(passesThrough && { 'enable-ssl-passthrough': 'true' }) }
    if (as === 'absent') return []
    if (as !== 'rendered') {
      const service = { externalTrafficPolicy: policy, annotations }
      const values = {
        controller: { service, config: settings, extraArgs: flags },
        gatewayAPI: { enabled: servesGateways },
      }
      return [release(as, name, values, name)]
    }
    const args = [...Object.keys(flags), ...(servesGateways ? ['enable-gateway-api'] : [])].map((flag) => `--${flag}`)
    const ports = [80, 443].map((port) => ({ name: `port-${port}`, port }))
    return controller(name, { args, settings, annotations, service: { externalTrafficPolicy: policy, ports } })
  }
  const withVariable = (one: KubeObject): KubeObject =>
    random.chance(0.2) ? JSON.parse(JSON.stringify(one).replace(/(?<=source-range":")[^"]+/, `$$\{LAN}`)) : one
  const shared = [ingressClass('nginx'), passwords, ...sites.flatMap(({ name }) => application(name))]
  const routing = sites.flatMap(({ objects }) => objects)
  const installed = [
    install(front, form, true),
    twin ? install(twin, random.pick(['rendered', 'Flux', 'Argo CD'] as const), false) : [],
  ]
  const files = [
    ...shared,
    ...routing.map(withVariable),
    ...(random.chance(0.5) ? installed : installed.toReversed()).flat(),
  ]
  return { sites, common: [...shared, ...routing], files }
}

/** Returns, for each site, the tools that call it closed to the client. */
export async function closedVerdicts(cluster: ClusterUnderTest, sites: readonly Site[]): Promise<string[][]> {
  const passes = async (assertion: () => unknown): Promise<boolean> => {
    try {
      await assertion()
      return true
    } catch {
      // The assertion fails, or is undecided.
      return false
    }
  }
  const verdictsOf = async ({ name, scheme = 'http' }: Site): Promise<string[]> => {
    const to = `${scheme}://${name}.test/`
    const results = {
      explain:
        (await explain(cluster.input, { from: client, to, credentials: ['none'] }, cluster.explainOptions)).verdict ===
        'fails',
      'not.toReach': await passes(() => assertThat(cluster).not.toReach(client, to)),
      toIsolate: await passes(() => assertThat(cluster).toIsolate(client, `svc/shop/${name}`)),
      toRequireLogin: await passes(() => assertThat(cluster).toRequireLogin(to, { from: client })),
    }
    return Object.entries(results).flatMap(([tool, isClosed]) => (isClosed ? tool : []))
  }
  return Promise.all(sites.map(verdictsOf))
}
