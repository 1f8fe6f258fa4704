// `pnpm bench:libraries [CHECKOUT]`, after a build: the CPU time of each library's call at 10,000 objects, whole and after
// one changed EndpointSlice; how it grows from 1,000 objects; and the heap after a chain of 10,000 results.
// With a built CHECKOUT of another version, its whole call is measured in turn with ours. Exit 1 if a target is missed.

import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { median } from './median.ts'

type Call = (objects: readonly object[], options?: object) => object

const meta = (at: number): object => ({ name: `s${at}`, namespace: `n${at % 50}` })
const address = (net: number, at: number): string => `10.${net}.${at >> 7}.${(at & 127) + 1}`

function slice(at: number, net = 10): object {
  const metadata = { ...meta(at), labels: { 'kubernetes.io/service-name': `s${at}` } }
  const endpoints = [net, 201, 202].map((one) => ({ addresses: [address(one, at)] }))
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata,
    addressType: 'IPv4',
    ports: [{ port: 8080 }],
    endpoints,
  }
}

function service(at: number): object {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: meta(at),
    spec: { clusterIP: address(96, at), ports: [{ port: 80 }] },
  }
}

function ingress(at: number): object {
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: `s${at}`, port: { number: 80 } } } }]
  const spec = { ingressClassName: 'nginx', rules: [{ host: `h${at}.example.org`, http: { paths } }] }
  return { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: meta(at), spec }
}

function cluster(size: number): readonly object[] {
  const times = (share: number, make: (at: number) => object): object[] =>
    Array.from({ length: size * share }, (_, at) => make(at))
  return [...times(0.4, slice), ...times(0.4, service), ...times(0.2, ingress)]
}

function cpuMs(work: () => unknown): number {
  const start = process.cpuUsage()
  work()
  const { user, system } = process.cpuUsage(start)
  return (user + system) / 1000
}

function heapMiB(): number {
  globalThis.gc?.()
  return process.memoryUsage().heapUsed / 2 ** 20
}

/** The growth of the heap from the second result to the last. The code is compiled by then. */
function chainGrowthMiB(call: Call): number {
  const objects = cluster(20)
  let previous: object | undefined
  const heapAfter = (count: number): number => {
    previous = undefined
    for (let at = 0; at < count; at++) previous = call(objects.with(1, slice(1, at % 90)), { previous })
    return heapMiB()
  }
  heapAfter(10_000)
  const start = heapAfter(2)
  return heapAfter(10_000) - start
}

function judged(value: number, target: number): string {
  if (value > target) process.exitCode = 1
  return `${value.toFixed(2)} (at most ${target})`
}

const rows = [
  ['dns-core', 'createResolver', 0.05],
  ['iptables-gen', 'generateRules', 0.2],
  ['nginx-gen', 'generateNginx', 0.2],
] as const

for (const [library, name, target] of rows) {
  const load = async (root: string): Promise<Call> =>
    (await import(pathToFileURL(resolve(root, 'packages', library, 'dist/index.js')).href))[name]
  const [call, other] = [await load('.'), process.argv[2] === undefined ? undefined : await load(process.argv[2])]
  const [large, small] = [cluster(10_000), cluster(1000)]
  let previous = call(large)
  const rounds = Array.from({ length: 9 }, (_, round) => ({
    // The ten results are kept, so that both sizes leave the garbage collector as much to do.
    small: cpuMs(() => Array.from({ length: 10 }, () => call(small))) / 10,
    other: cpuMs(() => other?.(large)),
    whole: cpuMs(() => call(large)),
    change: cpuMs(() => {
      previous = call(large.with(1, slice(1, 11 + round)), { previous })
    }),
  }))
  const medianOf = (key: keyof (typeof rounds)[number]): number => median(rounds.map((one) => one[key]))
  console.log(`${name}: whole ${medianOf('whole').toFixed(0)} ms, one change ${medianOf('change').toFixed(0)} ms`)
  console.log(`  one change / whole       ${judged(medianOf('change') / medianOf('whole'), target)}`)
  console.log(`  10,000 / 1,000 objects   ${judged(medianOf('whole') / medianOf('small'), 12)}`)
  if (other) console.log(`  whole / other checkout   ${judged(medianOf('whole') / medianOf('other'), 1.2)}`)
  console.log(`  MiB after a long chain   ${judged(chainGrowthMiB(call), 1)}`)
}
