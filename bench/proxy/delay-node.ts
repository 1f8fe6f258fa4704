// A dual-stack node of a large cluster, in a network namespace. One Service, the probe, has a single endpoint in each
// IP family. Each version of that endpoint has its own address, so a connection shows which version the rules have.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Manifest } from '@kubewire/iptables-gen/cases'
import type { IpFamily, KubeObject } from '@kubewire/kube-model'
import { endpointSlice, node, service } from '@kubewire/kube-model/testing'
import { createMiniCluster } from '../../test/conformance/proxy/cluster.ts'
import { originalBinary } from '../../test/harness/api-server.ts'
import { startDialer } from '../../test/harness/dialer.ts'
import { startEchoServer } from '../../test/harness/echo-process.ts'
import type { EchoAnswer } from '../../test/harness/echo-server.ts'
import { httpGet } from '../../test/harness/http-get.ts'
import { createNetns, type Netns } from '../../test/harness/netns.ts'
import type { RunningProgram } from '../../test/harness/process.ts'
import { imageCommand } from '../image-command.ts'
import { type KernelBackend, programsOf } from './kernel.ts'
import { keyOfService } from './objects.ts'
import type { ProxyProgram } from './scene.ts'

export interface ClusterSize {
  readonly services: number
  /** For each Service and IP family. */
  readonly endpoints: number
}

export interface DelayNode {
  readonly netns: Netns
  /** Starts a proxy with its default sync periods. */
  startProxy(program: ProxyProgram, backend: KernelBackend): RunningProgram
  /** Kills a proxy and its child processes, as the end of a container does. */
  killProxy(proxy: RunningProgram): Promise<void>
  isProxyReady(): Promise<boolean>
  /** Leaves the rules of a previous proxy. kube-proxy-ts writes them for both programs, because it is faster. */
  installRules(backend: KernelBackend): Promise<void>
  /** Moves the probe's endpoint in both IP families, and returns the new version. */
  changeEndpoint(): Promise<number>
  /** Connects to the probe, and resolves to the version that answers, if any does. */
  readVersion(family: IpFamily): Promise<number | undefined>
  close(): Promise<void>
}

const probeKey = 'default/probe'
const probeIps = { 4: '10.96.0.80', 6: 'fd00:10:96::80' } as const

const networkScript = `
  ip link add eth0 type veth peer name eth1; ip link set eth0 up; ip link set eth1 up
  ip address add 192.0.2.11/24 dev eth0; ip address add 2001:db8::11/64 dev eth0 nodad
  ip route add 10.96.0.0/12 dev eth0; ip -6 route add fd00:10:96::/112 dev eth0
  ip route add local 10.20.0.0/16 dev lo; ip -6 route add local fd00:20::/64 dev lo`

export async function createDelayNode(size: ClusterSize): Promise<DelayNode> {
  const netns = await createNetns('delay')
  await netns.mustRun('sh', ['-ec', networkScript])
  const directory = mkdtempSync(join(tmpdir(), 'kw-bench-'))
  // The server cuts off a streaming list of more than 32 MiB, so the proxies list in pages.
  const [cluster, dialer] = await Promise.all([
    createMiniCluster(netns, { hasWatchList: false }),
    startDialer(netns),
    startEchoServer(netns, [{ name: 'pod', protocol: 'tcp', address: '::', port: 8080 }]),
  ])
  const put = (objects: readonly KubeObject[]) => cluster.put(objects as unknown as readonly Manifest[])
  let version = 1
  await put([
    node('edge-1', ['192.0.2.11', '2001:db8::11']),
    dualStackService(probeKey, [probeIps[4], probeIps[6]]),
    ...probeSlices(version),
    ...otherServices(size),
  ])
  const flags = `--kubeconfig=${cluster.kubeconfig} --kube-api-content-type=application/json --hostname-override=edge-1
    --conntrack-max-per-core=0`.split(/\s+/)
  const delayNode: DelayNode = {
    netns,
    startProxy(program, backend) {
      const command = program === 'kube-proxy' ? [originalBinary(program)] : imageCommand(program)
      const mode = `--proxy-mode=${backend.startsWith('nftables') ? 'nftables' : 'iptables'}`
      const layout = backend === 'nftables-flat' ? ['--nftables-layout=flat'] : []
      const env = { PATH: `${programsOf(backend, mkdtempSync(join(directory, 'run-')))}:${process.env['PATH']}` }
      // `setsid` makes the proxy the leader of a process group.
      return netns.start({ program: 'setsid', args: [...command, ...flags, mode, ...layout], env })
    },
    async killProxy(proxy) {
      if (proxy.isRunning()) process.kill(-proxy.pid, 'SIGKILL')
      await proxy.ended
    },
    isProxyReady: async () => (await httpGet(netns, 'http://127.0.0.1:10256/healthz?synced', 1000)).status === 200,
    async installRules(backend) {
      const proxy = delayNode.startProxy('kube-proxy-ts', backend)
      await proxy.waitUntil(() => proxy.output().includes('Synced the rules'), 600_000)
      await delayNode.killProxy(proxy)
    },
    async changeEndpoint() {
      version += 1
      await put(probeSlices(version))
      return version
    },
    async readVersion(family) {
      const dialed = await dialer.dial({ protocol: 'tcp', address: probeIps[family], port: 80 })
      if (dialed.kind === 'failed') throw new Error(`cannot connect to the probe: ${dialed.error}`)
      return dialed.kind === 'answered' ? versionOf((JSON.parse(dialed.answer) as EchoAnswer).local) : undefined
    },
    async close() {
      await cluster.close()
      await netns.close()
      rmSync(directory, { recursive: true, force: true })
    },
  }
  return delayNode
}

function dualStackService(key: string, clusterIPs: readonly [string, string]): KubeObject {
  const [clusterIP] = clusterIPs
  return service(key, { clusterIP, clusterIPs, ipFamilies: ['IPv4', 'IPv6'], ipFamilyPolicy: 'RequireDualStack' })
}

function dualStackSlices(key: string, ipv4: readonly string[], ipv6: readonly string[]): readonly KubeObject[] {
  return [endpointSlice(key, ipv4, { suffix: 'v4' }), endpointSlice(key, ipv6, { suffix: 'v6' })]
}

function probeSlices(version: number): readonly KubeObject[] {
  return dualStackSlices(probeKey, [`10.20.${version >> 8}.${version & 255}`], [`fd00:20::${version.toString(16)}`])
}

/** Returns the version of an endpoint such as `10.20.0.7:8080` or `[fd00:20::7]:8080`. */
function versionOf(endpoint: string): number {
  const [, high, low, hex] = /^(?:10\.20\.(\d+)\.(\d+)|\[fd00:20::(\w+)\]):/.exec(endpoint) ?? []
  return hex === undefined ? Number(high) * 256 + Number(low) : Number.parseInt(hex, 16)
}

function otherServices({ services, endpoints }: ClusterSize): readonly KubeObject[] {
  return Array.from({ length: services }, (_, i) => {
    const host = i + 256
    const ipv4 = (network: number): string => `10.${network}.${host >> 8}.${host & 255}`
    const ipv6 = (network: number): string => `fd00:10:${network}::${host.toString(16)}`
    const podNetworks = Array.from({ length: endpoints }, (_, j) => 128 + j)
    return [
      dualStackService(keyOfService(i), [ipv4(96), ipv6(96)]),
      ...dualStackSlices(keyOfService(i), podNetworks.map(ipv4), podNetworks.map(ipv6)),
    ]
  }).flat()
}
