// Service addresses: informers → generateRules → iptables-restore. It needs root, and changes the rules of its network
// namespace. Do not run it where kube-proxy runs.

import { execFileSync } from 'node:child_process'
import { hostname } from 'node:os'
import { coalesce, createInformer } from '@kubewire/informer'
import { connectCluster } from '@kubewire/informer/connect'
import { EndpointSlices, Services } from '@kubewire/informer/resources'
import { generateRules } from '@kubewire/iptables-gen'
import { printProblem } from '@kubewire/kube-model'
import { merge, retry, startWith, tap } from 'rxjs'

const cluster = await connectCluster()
const services = createInformer(cluster.source(Services))
const slices = createInformer(cluster.source(EndpointSlices))
merge(services.errors$, slices.errors$).subscribe((error) => console.warn(error.message))
await Promise.all([services.start().synced(), slices.start().synced()])

let rules = generateRules([])

function sync(): void {
  const installed = execFileSync('iptables-save', { encoding: 'utf8', maxBuffer: 1e9 })
  rules = generateRules([services.store, slices.store], { nodeName: hostname(), installed, previous: rules })
  for (const problem of rules.problems) console.warn(printProblem(problem))
  execFileSync(rules.command[0], rules.command.slice(1), { input: rules.text })
}

// Also every 30 s, which restores rules that another program removed.
merge(services.changes$, slices.changes$)
  .pipe(startWith('synced'), coalesce({ minMs: 1000, maxMs: 30_000 }))
  .pipe(tap(sync), tap({ error: console.error }), retry({ delay: 5000 }))
  .subscribe()
