// The API server of the DNS benchmarks as a process of its own: `cluster-process.js KUBECONFIG SERVICES`. Prints `ready`,
// then takes lines `churn PER_SECOND` (0 stops) and `relist`, which ends the watches of both DNS servers with 410 Gone.

import { writeFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { pod } from '@kubewire/kube-model/testing'
import { createMiniApiServer } from '@kubewire/mini-apiserver'
import { clusterOf, ingressAt, sliceAt } from './objects.ts'

const [kubeconfig = '', count = '10000'] = process.argv.slice(2)
const services = Number(count)
const userAgents = new Set<string>()
const server = await createMiniApiServer({
  isPlainHttp: true,
  runsEndpointSlices: false,
  historySize: 10_000,
  onRequest: ({ userAgent }) => void userAgents.add(userAgent),
})
for (const object of clusterOf(services)) server.apply(object)
// The client of the load, whose search list `autopath` needs.
server.apply({ ...pod('team-1/client', ['127.0.0.1']), spec: { containers: [{ name: 'client', image: 'client' }] } })
for (let i = 0; i < services / 10; i++) server.apply(ingressAt(i))
writeFileSync(kubeconfig, server.kubeconfig())
console.log('ready')

let timer: NodeJS.Timeout | undefined
let changes = 0
for await (const line of createInterface({ input: process.stdin })) {
  const [command, perSecond = '0'] = line.split(' ')
  if (command === 'relist') {
    for (const userAgent of userAgents) {
      for (const resource of ['services', 'endpointslices'])
        server.faults.inject({ kind: 'gone', verb: 'watch', resource, userAgent })
    }
    server.dropConnections()
  }
  clearInterval(timer)
  if (perSecond !== '0') timer = setInterval(() => changeSome(Number(perSecond) / 100), 10)
}
process.exit()

function changeSome(many: number): void {
  for (let i = 0; i < many; i++) {
    changes++
    server.apply(sliceAt((changes * 7919) % services, 1 + Math.floor(changes / services)))
  }
}
