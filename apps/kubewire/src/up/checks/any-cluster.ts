// Generates the checks of `kubewire up` for arbitrary manifests, from their Services and Ingresses. examples/shop has a
// fixed list instead (see registry.ts).
//
// `kubewire up` runs a demo cluster on one machine, with mock Pods. A check is a command and its expected output. The
// command runs in the network namespace of a Pod (`client`) or of an external client (`outside`). A check with
// `isInTour` may also be printed after startup, for the user to try. A check with `needsFullDemo` needs kube-proxy's rules,
// which the demo installs only when it runs as root.

import { endpointSlicesOf, readyEndpoints, sampleUrl } from '@kubewire/analysis/internal'
import type { Cluster, Resource } from '@kubewire/informer'
import { ConfigMaps, EndpointSlices, Ingresses, Services } from '@kubewire/informer/resources'
import {
  type ClusterSnapshot,
  type Ingress,
  joinHostPort,
  type KubeObject,
  keyOf,
  type Service,
  snapshotOf,
  sortedObjects,
} from '@kubewire/kube-model'
import type { DemoContext } from '../context.ts'
import { type DemoCheck, programCheck } from './check.ts'
import { dnsCheck } from './dns-check.ts'
import { curlViaIngress } from './ingress.ts'

// The demo's own infrastructure Services, which are not checked.
const infrastructureServices = new Set([
  'default/kubernetes',
  'kube-system/kube-dns',
  'ingress-nginx/ingress-nginx-controller',
])

// At most this many Services and Ingresses are checked, which is enough to show that the demo works.
const maxObjectsPerKind = 15

/** Returns checks for the Services and Ingresses of the running cluster, up to `maxObjectsPerKind` of each. */
export async function generateChecks(context: DemoContext): Promise<readonly DemoCheck[]> {
  const { snapshot, services, ingresses } = await listUserObjects(context)
  const settings = snapshot.configMaps.get('ingress-nginx-controller', 'ingress-nginx')?.data
  return [
    ...services.flatMap((service) => serviceChecks(snapshot, service)),
    ...ingresses.flatMap((ingress) => ingressChecksOf(ingress, settings)),
  ]
}

/** Returns a snapshot of the running cluster, and the first `maxObjectsPerKind` of the user's Services and Ingresses. */
export async function listUserObjects(
  context: DemoContext,
): Promise<{ snapshot: ClusterSnapshot; services: readonly Service[]; ingresses: readonly Ingress[] }> {
  const snapshot = await readClusterSnapshot(context)
  const services = sortedObjects(snapshot.services).filter((service) => !infrastructureServices.has(keyOf(service)))
  return {
    snapshot,
    services: services.slice(0, maxObjectsPerKind),
    ingresses: sortedObjects(snapshot.ingresses).slice(0, maxObjectsPerKind),
  }
}

async function readClusterSnapshot({ cluster }: DemoContext): Promise<ClusterSnapshot> {
  return snapshotOf([
    ...(await listAll(cluster, Services)),
    ...(await listAll(cluster, EndpointSlices)),
    ...(await listAll(cluster, Ingresses)),
    ...(await listAll(cluster, ConfigMaps)),
  ])
}

async function listAll<T extends KubeObject>(cluster: Cluster, resource: Resource<T>): Promise<readonly T[]> {
  const page = await cluster.source(resource).list({}, AbortSignal.timeout(10_000))
  const objects: T[] = []
  // The items of a list response have no `kind`.
  for await (const object of page.items) objects.push({ ...object, kind: resource.kind })
  return objects
}

/**
 * Returns the checks for one Service: its name resolves, and its first TCP port responds (or refuses connections, if no
 * endpoint is ready). An ExternalName or headless Service, or one without a TCP port, gets only the DNS check. A
 * headless Service without a ready endpoint has no DNS records, so it gets no check.
 */
export function serviceChecks(snapshot: ClusterSnapshot, service: Service): readonly DemoCheck[] {
  const { type, clusterIP = '', ports = [] } = service.spec ?? {}
  const { name = '', namespace = '' } = service.metadata ?? {}
  const dnsName = `${name}.${namespace}.svc.cluster.local`
  const isReady = readyEndpoints(endpointSlicesOf(snapshot, service)).length > 0
  const dnsOptions = { isInTour: true }
  if (type === 'ExternalName') {
    const target = service.spec?.externalName ?? ''
    // Compare only the first record, which is the CNAME. The records of its target may follow.
    const reduceOutput = (output: string): string => output.split('\n')[0] ?? ''
    return [
      dnsCheck(`${namespace}/${name} resolves to a CNAME`, [dnsName], `${target.replace(/\.$/, '')}.`, {
        ...dnsOptions,
        reduceOutput,
      }),
    ]
  }
  if (clusterIP === 'None') {
    return isReady
      ? [dnsCheck(`${namespace}/${name} resolves to its endpoints`, [dnsName], /^[0-9a-f.:\n]+$/, dnsOptions)]
      : []
  }
  const checks = [dnsCheck(`${namespace}/${name} resolves to its cluster IP`, [dnsName], clusterIP, dnsOptions)]
  const port = ports.find(({ protocol = 'TCP' }) => protocol === 'TCP')?.port
  if (port === undefined) return checks
  const url = `http://${joinHostPort(clusterIP, port)}/`
  const serviceName = `${namespace}/${name}`
  return [...checks, isReady ? respondsCheck(serviceName, url) : refusesCheck(serviceName, url)]
}

const curl = ['curl', '-sS', '-g', '--max-time', '10'] as const

/** Checks that a mock Pod replies, which it does with `NAME at ADDRESS got GET / host …`. */
function respondsCheck(serviceName: string, url: string): DemoCheck {
  const options = { isInTour: true, needsFullDemo: true }
  return programCheck(`${serviceName} answers`, 'client', [...curl, url], / got GET \/ host /, options)
}

/** Checks that curl cannot connect, which it reports with exit code 7. */
function refusesCheck(serviceName: string, url: string): DemoCheck {
  const title = `${serviceName} has no endpoints and refuses connections`
  const command = [...curl, '-o', '/dev/null', '-w', 'exit %{exitcode}', url] as const
  return programCheck(title, 'client', command, 'exit 7', { needsFullDemo: true })
}

/** The data of the ingress controller's ConfigMap. */
type ControllerSettings = { readonly [key: string]: string }

/**
 * The statuses that an annotation or a key of the controller's ConfigMap can cause, in addition to a mock Pod's 200.
 */
const statusesByKey: readonly (readonly [key: RegExp, statuses: readonly number[]])[] = [
  [/^auth-type$/, [401]],
  [/^(?:global-)?auth-url$/, [401, 403]],
  [/^(?:global-)?auth-signin$|^app-root$|^temporal-redirect$/, [302]],
  [/^auth-tls-secret$/, [400, 403]],
  [/^(?:allow|white|deny)list-source-range$|^block-cidrs$/, [403]],
  [/^permanent-redirect$/, [301]],
]

/** Returns the statuses that the annotations and `settings` can cause, including those of a snippet's `return`. */
function configuredStatuses({ metadata }: Ingress, settings: ControllerSettings): readonly number[] {
  const prefix = 'nginx.ingress.kubernetes.io/'
  const statuses = Object.entries(settings).flatMap(([key, value]) => statusesCausedBy(key, value))
  for (const [key, value] of Object.entries(metadata?.annotations ?? {}))
    if (key.startsWith(prefix)) statuses.push(...statusesCausedBy(key.slice(prefix.length), value))
  return statuses
}

/** `key` is a ConfigMap key, or the name of an annotation without its prefix. */
function statusesCausedBy(key: string, value: string): readonly number[] {
  if (/^(?:permanent|temporal)-redirect-code$/.test(key)) return [Number(value)]
  if (key.endsWith('-snippet')) return [...value.matchAll(/\breturn (\d{3})\b/g)].map(([, status]) => Number(status))
  return statusesByKey.find(([pattern]) => pattern.test(key))?.[1] ?? []
}

/**
 * Returns a check for a sample URL of each path of the Ingress. The check accepts 200, any status that the annotations
 * or the ConfigMap `settings` can cause, and for an HTTP URL a redirect to HTTPS on the same host.
 */
export function ingressChecksOf(ingress: Ingress, settings: ControllerSettings = {}): readonly DemoCheck[] {
  const statuses = [...new Set([200, ...configuredStatuses(ingress, settings)])].join('|')
  return sampleUrlsOf(ingress).map((url) => {
    // curl prints the status and the redirect target, such as `308 https://shop.example.org/`.
    const command = curlViaIngress(url, '-k', '-o', '/dev/null', '-w', '%{http_code} %{redirect_url}\\n')
    const { protocol, host } = new URL(url)
    const httpsRedirectPattern = protocol === 'http:' ? `|^30[1278] https://${host.replaceAll('.', '\\.')}(?:/|$)` : ''
    const expected = new RegExp(`^(?:${statuses})\\b${httpsRedirectPattern}`)

    const check = programCheck(`${keyOf(ingress)} serves ${url}`, 'outside', command, expected, { isInTour: true })
    return { ...check, needsIngress: true }
  })
}

/** Returns a sample URL for each path of an Ingress. Wildcard hosts are skipped. */
export function sampleUrlsOf(ingress: Ingress): readonly string[] {
  const tlsHosts = new Set((ingress.spec?.tls ?? []).flatMap(({ hosts = [] }) => hosts))
  return (ingress.spec?.rules ?? []).flatMap(({ host, http }) => {
    if (host?.startsWith('*')) return []
    const scheme = host && tlsHosts.has(host) ? 'https' : 'http'
    return (http?.paths ?? []).map(({ path = '/' }) => sampleUrl(scheme, host || 'any.example.org', path))
  })
}
