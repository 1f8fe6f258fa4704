// Inside the arm64 machine: each daemon's main job, and its code that depends on the CPU or the page size.

import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { mustRun, runProgram, startProgram } from '../harness/process.ts'
import { finish, report, requestWeb, startCluster, startLimitMs } from './guest-cluster.ts'

type WaitUntil = (holds: () => boolean | Promise<boolean>) => Promise<void>

assert.equal(process.arch, 'arm64')
assert.match(readFileSync('/proc/self/smaps', 'utf8'), /^KernelPageSize:\s+16 kB/m)
const api = await startCluster()
const kubeconfig = '--kubeconfig=/config/kubeconfig'

await check('coredns-ts', ['-conf=/config/Corefile', '-udp-backend=batched'], async (waitUntil) => {
  const resolver = new Resolver({ timeout: 20_000, tries: 1 })
  resolver.setServers(['127.0.0.1'])
  const resolve = (): Promise<readonly string[]> => resolver.resolve4('web.default.svc.cluster.local')
  await waitUntil(() => resolve().then(Boolean, () => false))
  assert.deepEqual(await Promise.all(Array.from({ length: 50 }, resolve)), Array(50).fill(['10.96.0.80']))
  return 'answers with batched UDP'
})

for (const [at, mode] of ['iptables', 'nftables', 'nftables --nftables-layout=flat'].entries()) {
  // A new Service for each, which the rules of the one before cannot serve.
  const [name, clusterIP, nodePort] = [`default/both-${at}`, `10.96.1.${at + 1}`, 30_001 + at]
  const tcp = { name: 'tcp', port: 8080, protocol: 'TCP' as const }
  const udp = { name: 'udp', port: 9000, protocol: 'UDP' as const }
  api.put(
    service(name, {
      type: 'NodePort',
      clusterIP,
      ports: [
        { ...tcp, nodePort },
        { ...udp, nodePort },
      ],
    }),
  )
  const args = [kubeconfig, ...`--hostname-override=vm --proxy-mode=${mode}`.split(' ')]
  await check('kube-proxy-ts', args, async (waitUntil) => {
    // One socket is one flow, which reaches the second endpoint only after its conntrack entry is deleted.
    const client = createSocket('udp4')
    for (const address of ['10.244.1.1', '192.0.2.1']) {
      const endpoint = createSocket('udp4').bind(udp.port, address)
      let hasArrived = false
      endpoint.on('message', () => {
        hasArrived = true
      })
      api.put(endpointSlice(name, [address], { ports: [tcp, udp] }))
      await waitUntil(() => {
        // A rule rejects the packet until the Service has an endpoint.
        client.send('hello', udp.port, clusterIP, () => {})
        return hasArrived
      }).finally(() => once(endpoint.close(), 'close'))
    }
    for (const target of [`${clusterIP}:8080`, `192.0.2.1:${nodePort}`])
      assert.equal(await curl(target), 'from the backend')
    return `serves a ClusterIP and a NodePort, and moves a UDP flow, in ${mode}`
  })
}

api.put({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'tcp', namespace: 'default' },
  data: { 7000: 'default/web:80' },
})
const ingressFlags =
  '--watch-ingress-without-class --update-status=false --enable-metrics --tcp-services-configmap=default/tcp'
await check('ingress-ts', [kubeconfig, ...ingressFlags.split(' ')], async (waitUntil) => {
  await waitUntil(async () => (await requestWeb()) === 'from the backend')
  await waitUntil(async () => (await curl('192.0.2.1:7000')) === 'from the backend')
  const [, bytes] =
    /^\w+_nginx_process_resident_memory_bytes\S* (\S+)/m.exec(await curl('192.0.2.1:10254/metrics')) ?? []
  const listing = await mustRun({ program: 'ps', args: ['-C', 'nginx', '-o', 'rss='] })
  const psBytes = listing.split('\n').reduce((sum, kibibytes) => sum + 1024 * Number(kibibytes), 0)
  assert.ok(Math.abs(Number(bytes) / psBytes - 1) < 0.25, `the metric has ${bytes} bytes, and ps ${psBytes}`)
  return `serves HTTP and TCP; nginx has ${bytes} resident bytes by its metric, and ${psBytes} by ps`
})

finish()

function check(daemon: string, args: readonly string[], use: (waitUntil: WaitUntil) => Promise<string>): Promise<void> {
  const env = { POD_NAME: daemon, POD_NAMESPACE: 'default' }
  const running = startProgram({ program: 'node', args: [`/opt/${daemon}/main.js`, ...args], env })
  return report(daemon, () =>
    use((holds) => running.waitUntil(holds, startLimitMs)).finally(() => running.stop('SIGKILL')),
  )
}

async function curl(url: string): Promise<string> {
  return (
    await runProgram({ program: 'ip', args: ['netns', 'exec', 'client', 'curl', '-s', url], timeoutMs: startLimitMs })
  ).stdout
}
