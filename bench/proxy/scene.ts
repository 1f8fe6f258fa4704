// A proxy and an API server in a network namespace of their own.

import type { Manifest } from '@kubewire/iptables-gen/cases'
import { node } from '@kubewire/kube-model/testing'
import { createMiniCluster } from '../../test/conformance/proxy/cluster.ts'
import { originalBinary } from '../../test/harness/api-server.ts'
import { createNetns, type Netns } from '../../test/harness/netns.ts'
import { pollUntil } from '../../test/harness/poll.ts'
import type { RunningProgram } from '../../test/harness/process.ts'
import { imageCommand } from '../image-command.ts'
import { cpuMs } from '../process-usage.ts'

export type ProxyProgram = 'kube-proxy' | 'kube-proxy-ts'

export interface ProxyScene {
  readonly netns: Netns
  readonly proxy: RunningProgram
  put(...objects: readonly object[]): Promise<void>
  /** Of the proxy and all its children, running or ended. */
  cpuMs(): number
  /** The IPv4 syncs so far, and their total duration. */
  syncs(): Promise<{ readonly count: number; readonly ms: number }>
  close(): Promise<void>
}

/** @param setUpScript - shell commands that run in the namespace before the proxy starts */
export async function startProxyScene(
  program: ProxyProgram,
  flags: readonly string[],
  objects: readonly object[],
  setUpScript = '',
): Promise<ProxyScene> {
  const netns = await createNetns('bench')
  await netns.mustRun('sh', ['-ec', setUpScript])
  const cluster = await createMiniCluster(netns)
  const put = (...more: readonly object[]): Promise<void> => cluster.put(more as readonly Manifest[])
  await put(node('edge-1', ['192.0.2.11']), ...objects)
  const common = `--kubeconfig=${cluster.kubeconfig} --kube-api-content-type=application/json --hostname-override=edge-1
    --conntrack-max-per-core=0 --iptables-min-sync-period=1ms`.split(/\s+/)
  const [command = '', ...args] = program === 'kube-proxy' ? [originalBinary(program)] : imageCommand(program)
  const proxy = netns.start({ program: command, args: [...args, ...common, ...flags] })
  return {
    netns,
    proxy,
    put,
    cpuMs: () => cpuMs(proxy.pid),
    async syncs() {
      const { stdout } = await netns.run('curl', ['-s', '127.0.0.1:10249/metrics'])
      const value = (suffix: string): number =>
        Number(
          new RegExp(`^kubeproxy_sync_proxy_rules_duration_seconds_${suffix}.*IPv4.* (\\S+)$`, 'm').exec(stdout)?.[1] ??
            0,
        )
      return { count: value('count'), ms: value('sum') * 1000 }
    },
    async close() {
      await proxy.stop('SIGKILL')
      await cluster.close()
      await netns.close()
    },
  }
}

/** The pause grows with the wait, so that polling neither blurs a short time nor slows a long one. */
export async function until(isDone: () => Promise<boolean>): Promise<void> {
  await pollUntil(isDone, true, { limitMs: 600_000, intervalMs: (elapsedMs) => elapsedMs / 30 })
}

// Fields 14 to 17 of proc(5) stat are in ticks of 10 ms, and count only children that have ended.
