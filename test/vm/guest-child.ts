// Inside the virtual machine: each daemon serves under cgroup v2 memory and CPU limits, and the proxy carries SCTP
// and takes over from IPVS mode.

import assert from 'node:assert/strict'
import { Resolver } from 'node:dns/promises'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, get } from 'node:http'
import { endpointSlice, ingress, namespace, node, service } from '@kubewire/kube-model/testing'
import { createMiniApiServer } from '@kubewire/mini-apiserver'
import { readProc } from '../harness/pids.ts'
import { mustRun, runProgram, startProgram } from '../harness/process.ts'
import { type ContainerOptions, withContainer } from './container.ts'
import { leaveIpvs } from './leave-ipvs.ts'

// Everything is emulated, so a start takes a minute or more.
const startLimitMs = 400_000
const counts = { passed: 0, failed: 0 }

await mustRun({
  program: 'sh',
  args: [
    '-ec',
    `ip link set lo up; echo 1 > /proc/sys/net/ipv4/ip_forward; echo 0 > /proc/sys/net/ipv4/ip_unprivileged_port_start
    link() { ip netns add $1; ip link add $1 up type veth peer name eth0 netns $1; ip address add $2.1/24 dev $1
      ip -n $1 address add $2.2/24 dev eth0; ip -n $1 link set eth0 up; ip -n $1 route add default via $2.1; }
    link client 192.0.2; link pod 10.244.1; ip route add default via 192.0.2.2`,
  ],
  timeoutMs: startLimitMs,
})
startProgram({ program: 'ip', args: ['netns', 'exec', 'pod', 'socat', 'SCTP4-LISTEN:9000,fork', 'PIPE'] })
createServer((_request, response) => response.end('from the backend')).listen(8080)

const api = await createMiniApiServer({ isPlainHttp: true, runsEndpointSlices: false })
mkdirSync('/config')
writeFileSync('/config/kubeconfig', api.kubeconfig())
writeFileSync(
  '/config/Corefile',
  '.:53 {\n kubernetes cluster.local {\n  kubeconfig /config/kubeconfig\n }\n cache 30\n}\n',
)
for (const object of [
  namespace('default'),
  node('vm', ['192.0.2.1']),
  service('default/web', { clusterIP: '10.96.0.80' }),
  endpointSlice('default/web', ['10.244.1.1']),
  ingress('default/web', {
    rules: [
      {
        host: 'web.test',
        http: {
          paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }],
        },
      },
    ],
  }),
])
  api.put(object)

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

function finish(): never {
  console.log(`${counts.passed} passed, ${counts.failed} failed`)
  process.exit()
}

function check(name: string, options: ContainerOptions, use: Parameters<typeof withContainer>[1]): Promise<void> {
  return report(name, async () => {
    const peakMiB = await withContainer(options, use)
    return `${options.cpus} CPUs, at most ${peakMiB} of ${options.memoryMiB} MiB`
  })
}

async function report(name: string, run: () => Promise<string>): Promise<void> {
  try {
    console.log(`ok ${name}: ${await run()}`)
    counts.passed += 1
  } catch (error) {
    console.log(`not ok ${name}: ${String(error).slice(-3000)}`)
    counts.failed += 1
  }
}

async function echoOverSctp(target: string): Promise<string> {
  // The input stays open until the echo is back: SCTP has no half-closed state.
  const script = `(printf hello; sleep 3) | ip netns exec client socat - SCTP4-CONNECT:${target},connect-timeout=5`
  return (await runProgram({ program: 'sh', args: ['-c', script], timeoutMs: startLimitMs })).stdout
}

function requestWeb(): Promise<string> {
  return new Promise((resolve) => {
    get('http://127.0.0.1/', { headers: { host: 'web.test' } }, async (response) =>
      resolve((await response.toArray()).join('')),
    ).on('error', ({ message }) => resolve(message))
  })
}
