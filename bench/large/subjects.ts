// Who is started on the large cluster, when it is ready, and which address it leads to.

import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readMetrics } from '../../test/conformance/proxy/read-metrics.ts'
import { stockCorefile } from '../../test/dns/stock-corefile.ts'
import { originalBinary } from '../../test/harness/api-server.ts'
import { ingressArgs, ingressEnv } from '../../test/harness/ingress-launch.ts'
import type { Netns } from '../../test/harness/netns.ts'
import type { ProgramOptions } from '../../test/harness/process.ts'
import { coreDnsBinary } from '../coredns-binary.ts'
import { type Daemon, imageCommand } from '../image-command.ts'
import { changeEndpoints, type FixedLoad, reloadAndRequest, sendQueries } from './fixed-load.ts'
import { nodeName, probe } from './objects.ts'

/** Where a subject runs. */
export interface LargeScene {
  readonly netns: Netns
  /** For its files. */
  readonly dir: string
  readonly kubeconfig: string
  /** Whether the API server speaks protobuf, which the mock does not. */
  readonly hasProtobuf?: boolean
  /** With the address of an upstream, the DNS servers get kubeadm's Corefile instead of only `kubernetes`. */
  readonly dnsUpstream?: string
  /** Another version to run. See `imageCommand`. */
  readonly checkout?: string
  /** The last Service and Ingress of the cluster. */
  readonly last: { readonly service: string; readonly host: string }
}

/** One program. */
export interface LargeSubject {
  readonly name: string
  command(scene: LargeScene): ProgramOptions
  /** Whether everything of the cluster is served. */
  isComplete(scene: LargeScene): Promise<boolean>
  /** The address of the probe's endpoint that it leads to now. */
  ask(scene: LargeScene): Promise<string>
  readonly load: FixedLoad
}

function ours(daemon: Daemon, { checkout }: LargeScene, args: readonly string[]): ProgramOptions {
  const [program, ...imageArgs] = imageCommand(daemon, checkout)
  return { program, args: [...imageArgs, ...args] }
}

const dns: Pick<LargeSubject, 'isComplete' | 'ask' | 'load'> = {
  isComplete: async (scene) => (await dig(scene, scene.last.service)) !== '',
  ask: (scene) => dig(scene, probe.name),
  load: sendQueries,
}

const proxy: Pick<LargeSubject, 'isComplete' | 'ask' | 'load'> = {
  isComplete: async (scene) => {
    const text = await curl(scene, ['http://127.0.0.1:10249/metrics'])
    return (readMetrics(text, 'kubeproxy_sync_proxy_rules_duration_seconds_count').get('ip_family="IPv4"') ?? 0) > 0
  },
  ask: (scene) => curl(scene, [`http://${probe.clusterIP}/`]),
  load: changeEndpoints,
}

/** By the word on the command line. */
export const subjects: { readonly [word: string]: LargeSubject } = {
  'coredns-ts': {
    ...dns,
    name: 'coredns-ts',
    command: (scene) => ours('coredns-ts', scene, ['-conf', writeCorefile(scene), '-quiet']),
  },
  coredns: {
    ...dns,
    name: 'CoreDNS',
    command: (scene) => ({ program: coreDnsBinary(), args: ['-conf', writeCorefile(scene), '-quiet'] }),
  },
  'kube-proxy-ts': ourProxy('kube-proxy-ts, iptables-nft', 'iptables', 'nft'),
  'kube-proxy': theirProxy('kube-proxy, iptables-nft', 'iptables', 'nft'),
  'kube-proxy-ts-legacy': ourProxy('kube-proxy-ts, iptables-legacy', 'iptables', 'legacy'),
  'kube-proxy-legacy': theirProxy('kube-proxy, iptables-legacy', 'iptables', 'legacy'),
  'kube-proxy-ts-nftables': ourProxy('kube-proxy-ts, nftables', 'nftables', 'nft'),
  'kube-proxy-nftables': theirProxy('kube-proxy, nftables', 'nftables', 'nft'),
  'ingress-ts': {
    name: 'ingress-ts with nginx',
    command: (scene) => ({
      ...ours('ingress-ts', scene, [
        ...ingressArgs(scene.kubeconfig, join(scene.dir, 'run')),
        '--watch-ingress-without-class',
      ]),
      env: ingressEnv('bench'),
    }),
    // Its Service has endpoints that nothing reaches: any answer but "no such host" says that the host is known.
    isComplete: async (scene) => {
      const host = ['-H', `Host: ${scene.last.host}`]
      const status = await curl(scene, ['-o', '/dev/null', '-w', '%{http_code}', ...host, 'http://127.0.0.1/'])
      return /^50[234]$/.test(status)
    },
    ask: (scene) => curl(scene, ['-H', `Host: ${probe.host}`, 'http://127.0.0.1/']),
    load: reloadAndRequest,
  },
}

function ourProxy(name: string, mode: string, variant: string): LargeSubject {
  const command: LargeSubject['command'] = (scene) => {
    const { args, env } = proxyOptions(scene, mode, variant)
    return { ...ours('kube-proxy-ts', scene, args), env }
  }
  return { ...proxy, name, command }
}

function theirProxy(name: string, mode: string, variant: string): LargeSubject {
  const command: LargeSubject['command'] = (scene) => ({
    program: originalBinary('kube-proxy'),
    ...proxyOptions(scene, mode, variant),
  })
  return { ...proxy, name, command }
}

// In a folder at the head of PATH `iptables` and its like are those of the variant.
function proxyOptions({ dir, kubeconfig, hasProtobuf }: LargeScene, mode: string, variant: string) {
  const file = join(dir, 'proxy.json')
  const periods = { syncPeriod: '600s', minSyncPeriod: '1ms' }
  const configuration = {
    ...{ apiVersion: 'kubeproxy.config.k8s.io/v1alpha1', kind: 'KubeProxyConfiguration', mode },
    hostnameOverride: nodeName,
    conntrack: { maxPerCore: 0 },
    clientConnection: { kubeconfig, ...(hasProtobuf ? {} : { contentType: 'application/json' }) },
    ...{ iptables: periods, nftables: periods },
  }
  writeFileSync(file, JSON.stringify(configuration))
  const bin = join(dir, 'bin')
  mkdirSync(bin)
  for (const name of ['iptables', 'ip6tables'])
    for (const action of ['', '-save', '-restore'])
      symlinkSync(`/usr/sbin/${name}-${variant}${action}`, join(bin, `${name}${action}`))
  return { args: ['--config', file], env: { PATH: `${bin}:${process.env['PATH'] ?? ''}` } }
}

function writeCorefile({ dir, kubeconfig, dnsUpstream }: LargeScene): string {
  const file = join(dir, 'Corefile')
  const zones = 'cluster.local in-addr.arpa ip6.arpa'
  const values: Record<string, unknown> = { kubeconfig, port: 53, other0: 9153, other1: 8081, other2: 8181 }
  const text =
    dnsUpstream === undefined
      ? `.:53 {\n  kubernetes ${zones} {\n    kubeconfig ${kubeconfig}\n  }\n}\n`
      : stockCorefile(dnsUpstream).replaceAll(/\{\{(\w+)\}\}/g, (_, name: string) => String(values[name]))
  writeFileSync(file, text)
  return file
}

async function dig({ netns }: LargeScene, name: string): Promise<string> {
  const words = ['@127.0.0.1', '+short', '+tries=1', '+time=1', '+norecurse', name]
  const { stdout, exitCode } = await netns.run('dig', words)
  return exitCode === 0 ? stdout.trim() : ''
}

async function curl({ netns }: LargeScene, words: readonly string[]): Promise<string> {
  return (await netns.run('curl', ['-s', '-m', '5', ...words])).stdout.trim()
}
