// What a configuration costs: translation and rendering against `nginx -t`, one change against everything, and, with
// `kernel`, the daemon with its nginx in a namespace of its own (root). `pnpm bench:ingress [kernel [log]] [hosts]`; and, as root,
// hosts as data beside hosts as servers: `pnpm bench:ingress data|static|requests [hosts]`. Read the ratios.
// `peer [hosts]` compares with Traefik; `start [certificates]` measures starts with invalid Ingresses and many certificates.
// `gateway [routes]` compares HTTPRoutes with Traefik and with Ingresses, and a TCPRoute with Traefik; `gateway tcp` only the latter.
// `tls` compares a listener that terminates TLS with Traefik; `tls mixed` adds a passthrough listener to its port.
// `changes [hosts]` compares the cost of a change with that at 100 hosts.
// `neighbour [blocks]` measures how long a change waits while another namespace keeps nginx reloading.
// `scrapes [label sets]` measures what scrapes cost, and how long they delay health checks and endpoint changes.
// `deployments [MiB]` counts reloads and ended sessions under a memory limit; `route-data` compares the CPU time of requests.
// `sessions` measures the CPU time of 10,000 idle sessions, and how long changes wait while one of them is barred.
// It needs a limit of 20,000 open files.
// `original OURS THEIRS [hosts]` compares with ingress-nginx; each path is the root file system of an image.
// With `metrics` in place of the hosts, it measures only requests with metrics.

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { measureDeployments } from './ingress/deployments.ts'
import { measureKernel } from './ingress/kernel.ts'
import { measureLibrary } from './ingress/library.ts'
import { measureInNamespace } from './ingress/peer.ts'
import { measureForm, measureRequests } from './ingress/routes.ts'

const words = process.argv.slice(2).filter((word) => word !== '--')
const [given] = words.filter((word) => /^[0-9]+$/.test(word)).map(Number)
const hosts = given ?? 5000

if (words.includes('peer')) console.table(await measureInNamespace('peer', hosts))
else if (words.includes('tcp')) console.table(await measureInNamespace('tcp', hosts))
else if (words.includes('tls')) console.table(await measureInNamespace('tcp', hosts, words))
else if (words.includes('gateway'))
  console.table(Object.assign({}, await measureInNamespace('gateway', hosts), await measureInNamespace('tcp', hosts)))
else if (words.includes('deployments')) console.table(await measureDeployments('sessions', given ?? 512))
else if (words.includes('sessions')) console.table(await measureDeployments('idle', 0))
else if (words.includes('route-data')) console.table(await measureDeployments('cpu', 0))
else if (words.includes('changes')) console.table(await measureInNamespace('changes', hosts))
else if (words.includes('neighbour')) console.table(await measureInNamespace('neighbour', given ?? 1000))
else if (words.includes('scrapes')) await printScrapes(given === undefined ? [4000, 20_000] : [given])
else if (words[0] === 'original')
  console.table(await measureInNamespace('original', hosts, [...imageRoots(), ...words.slice(3)]))
else if (words.includes('start')) console.table(await measureInNamespace('start', hosts))
else if (words.includes('requests')) console.table(await measureRequests(hosts))
else if (words.includes('data')) console.table(await measureForm(hosts, 'data'))
else if (words.includes('static')) console.table(await measureForm(hosts, 'static'))
else if (words.includes('kernel')) console.table(await measureKernel(hosts, words.includes('log')))
else printLibrary()

async function printScrapes(sizes: readonly number[]): Promise<void> {
  const rows: Record<string, unknown> = {}
  for (const size of sizes) rows[`${size} label sets`] = await measureInNamespace('scrapes', size)
  console.table(rows)
}

function imageRoots(): readonly string[] {
  const roots = words.slice(1, 3).map((root) => resolve(root))
  if (roots.length === 2 && roots.every((root) => existsSync(`${root}/usr/bin/dumb-init`))) return roots
  throw new Error('expected the root file systems of our image and of that of ingress-nginx: see docs/performance.md')
}

function printLibrary(): void {
  const costs = measureLibrary(hosts, 3)
  const full = costs.translateMs + costs.renderMs
  console.table({
    hosts,
    'translate, ms': costs.translateMs.toFixed(0),
    'render and print, ms': costs.renderMs.toFixed(0),
    'both, the first time in the process, ms': costs.firstMs.toFixed(0),
    'nginx -t, ms': costs.testMs.toFixed(0),
    'nginx -t of the repeating file, ms': costs.repeatedTestMs.toFixed(0),
    'size, MB': (costs.bytes / 1e6).toFixed(1),
    'size of the repeating file, MB': (costs.repeatedBytes / 1e6).toFixed(1),
    'translate and render / nginx -t': (full / costs.testMs).toFixed(3),
    'nginx -t / of the repeating file': (costs.testMs / costs.repeatedTestMs).toFixed(2),
    'one changed Ingress, ms': costs.changedMs.toFixed(0),
    'its translation / full translation': (costs.changedTranslateMs / costs.translateMs).toFixed(3),
    'all of it / full translation and rendering': (costs.changedMs / full).toFixed(3),
  })
}
