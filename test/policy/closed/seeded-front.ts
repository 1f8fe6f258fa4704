// Seeded controllers with their Services and settings, sites with lists and logins behind them, and the property that a
// site which a rule test calls closed refuses the client.

import { explain } from '@kubewire/analysis'
import type { KubeObject } from '@kubewire/kube-model'
import { assertThat, loadCluster } from '@kubewire/testing'
import type { Seeded } from '../../differential/seeded.ts'
import { object } from '../referee-cluster.ts'
import { application, controller, ingressClass, ingressWith, passwords, routeWith, secondArgs } from './objects.ts'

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
}

export interface Site {
  readonly name: string
  readonly front: Front
  readonly objects: readonly KubeObject[]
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

/** Returns, for each site, the tools that call it closed to the client. */
export async function closedVerdicts(files: readonly KubeObject[], sites: readonly Site[]): Promise<string[][]> {
  const cluster = loadCluster(files)
  const passes = async (assertion: () => unknown): Promise<boolean> => {
    try {
      await assertion()
      return true
    } catch {
      // The assertion fails, or is undecided.
      return false
    }
  }
  const verdictsOf = async ({ name }: Site): Promise<string[]> => {
    const to = `http://${name}.test/`
    const results = {
      explain: (await explain(cluster.input, { from: client, to, credentials: ['none'] })).verdict === 'fails',
      'not.toReach': await passes(() => assertThat(cluster).not.toReach(client, to)),
      toIsolate: await passes(() => assertThat(cluster).toIsolate(client, `svc/shop/${name}`)),
      toRequireLogin: await passes(() => assertThat(cluster).toRequireLogin(to, { from: client })),
    }
    return Object.entries(results).flatMap(([tool, isClosed]) => (isClosed ? tool : []))
  }
  return Promise.all(sites.map(verdictsOf))
}
