// Inside the virtual machine: each daemon serves under cgroup v2 memory and CPU limits, and the proxy carries SCTP
// and takes over from IPVS mode.

import assert from 'node:assert/strict'
import { Resolver } from 'node:dns/promises'
import { readFileSync } from 'node:fs'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { readProc } from '../harness/pids.ts'
import { runProgram, startProgram } from '../harness/process.ts'
import { type ContainerOptions, withContainer } from './container.ts'
import { finish, report, requestWeb, startCluster, startLimitMs } from './guest-cluster.ts'
import { leaveIpvs } from './leave-ipvs.ts'

const api = await startCluster()
startProgram({ program: 'ip', args: ['netns', 'exec', 'pod', 'socat', 'SCTP4-LISTEN:9000,fork', 'PIPE'] })

await report('the guide for leaving IPVS mode', () => leaveIpvs(api, startLimitMs))
if (process.argv[2] === 'ipvs') finish()

await check(
  'coredns-ts answers',
  { image: 'coredns-ts', args: ['-conf', '/config/Corefile'], memoryMiB: 170, cpus: 0.5 },
  async (daemon) => {
    const resolver = new Resolver({ timeout: 20_000, tries: 1 })
    resolver.setServers(['127.0.0.1'])
    const resolve = (): Promise<readonly string[]> => resolver.resolve4('web.default.svc.cluster.local')
    await daemon.waitUntil(() => resolve().then(Boolean, () => false), startLimitMs)
    for (let i = 0; i < 500; i++) assert.deepEqual(await resolve(), ['10.96.0.80'])
  },
)

for (const [at, mode] of ['iptables', 'nftables', 'nftables --nftables-layout=flat'].entries()) {
  // A new Service for each, which the rules of the one before cannot serve.
  const [clusterIP, nodePort] = [`10.96.1.${at + 1}`, 30_001 + at]
  const port = { name: 'sctp', port: 9000, protocol: 'SCTP' as const }
  api.put(service(`default/sctp-${at}`, { type: 'NodePort', clusterIP, ports: [{ ...port, nodePort }] }))
  api.put(endpointSlice(`default/sctp-${at}`, ['10.244.1.2'], { ports: [port] }))
  const args = `--kubeconfig=/config/kubeconfig --hostname-override=vm --proxy-mode=${mode}`.split(' ')
  await check(
    `kube-proxy-ts carries SCTP in ${mode}`,
    { image: 'kube-proxy-ts', args, memoryMiB: 170, cpus: 0.5 },
    async (daemon) => {
      for (const target of [`${clusterIP}:9000`, `192.0.2.1:${nodePort}`])
        await daemon.waitUntil(async () => (await echoOverSctp(target)) === 'hello', startLimitMs)
    },
  )
}

const ingressArgs = ['--kubeconfig=/config/kubeconfig', '--watch-ingress-without-class', '--update-status=false']
await check(
  'ingress-ts serves with two workers',
  { image: 'ingress-ts', args: ingressArgs, memoryMiB: 256, cpus: 1.5 },
  async (daemon, cgroup) => {
    await daemon.waitUntil(async () => (await requestWeb()) === 'from the backend', startLimitMs)
    for (let i = 0; i < 100; i++) assert.equal(await requestWeb(), 'from the backend')
    const processes = readFileSync(`${cgroup}/cgroup.procs`, 'utf8').trim().split('\n')
    const workers = processes.filter((id) => /^nginx: worker process\s*\0/.test(readProc(Number(id), 'cmdline')))
    assert.equal(workers.length, 2)
  },
)

finish()

function check(name: string, options: ContainerOptions, use: Parameters<typeof withContainer>[1]): Promise<void> {
  return report(name, async () => {
    const peakMiB = await withContainer(options, use)
    return `${options.cpus} CPUs, at most ${peakMiB} of ${options.memoryMiB} MiB`
  })
}

async function echoOverSctp(target: string): Promise<string> {
  // The input stays open until the echo is back: SCTP has no half-closed state.
  const script = `(printf hello; sleep 3) | ip netns exec client socat - SCTP4-CONNECT:${target},connect-timeout=5`
  return (await runProgram({ program: 'sh', args: ['-c', script], timeoutMs: startLimitMs })).stdout
}
