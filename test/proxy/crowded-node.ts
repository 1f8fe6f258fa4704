// A dual-stack node for tests of the proxy beside other programs' nftables rules and commits. All programs are real.

import { endpointSlice, node, service } from '@kubewire/kube-model/testing'
import { onTestFinished } from 'vitest'
import { createMiniCluster } from '../conformance/proxy/cluster.ts'
import { startDaemon } from '../harness/daemon.ts'
import { brokenFfi } from '../harness/ffi-faults.ts'
import { httpGet } from '../harness/http-get.ts'
import { createNetns } from '../harness/netns.ts'

const modes = {
  iptables: ['--proxy-mode=iptables'],
  nftables: ['--proxy-mode=nftables'],
  flat: ['--proxy-mode=nftables', '--nftables-layout=flat'],
}

/** A dual-stack Service with the cluster IPs 10.96.4.N and fd00:10:96::N. */
export function dualStackService(key: string, number: number, spec = {}) {
  const clusterIPs = [`10.96.4.${number}`, `fd00:10:96::${number}`] as const
  return service(key, {
    clusterIP: clusterIPs[0],
    clusterIPs,
    ipFamilies: ['IPv4', 'IPv6'],
    ipFamilyPolicy: 'RequireDualStack',
    ...spec,
  })
}

/** The EndpointSlices of a Service with the endpoints 10.244.1.N and fd00:244::N. */
export function dualStackSlices(key: string, number: number) {
  return [endpointSlice(key, [`10.244.1.${number}`]), endpointSlice(key, [`fd00:244::${number}`], { suffix: 'v6' })]
}

/** Creates a node whose cluster has the Service shop/web, with the endpoint number 11. */
export async function createCrowdedNode() {
  const netns = await createNetns('crowded')
  onTestFinished(() => netns.close())
  const cluster = await createMiniCluster(netns)
  onTestFinished(() => cluster.close())
  const put = (...objects: readonly object[]) => cluster.put(objects as never)
  await put(
    node('edge-1', ['192.0.2.11', '2001:db8::11']),
    dualStackService('shop/web', 4),
    ...dualStackSlices('shop/web', 11),
  )
  const sh = (script: string, input = '') => netns.mustRun('sh', ['-ec', script], { input })
  return {
    cluster,
    put,
    sh,
    isReady: async () => (await httpGet(netns, 'http://127.0.0.1:10256/healthz?synced')).status === 200,
    /** Adds so many chains that nft needs longer to read them than `startCommits` pauses. */
    addChains: (table: string, prefix: string, count = 60_000) =>
      sh(
        'nft -f -',
        `add table ${table}\n${Array.from({ length: count }, (_, i) => `add chain ${table} ${prefix}${i}\n`).join('')}`,
      ),
    /** Commits 40 times a second, and returns a function that stops that. */
    async startCommits() {
      const nft = netns.start({ program: 'nft', args: ['--interactive'], env: { HOME: '/dev/null' } })
      let count = 0
      const commit = () =>
        nft.write(`add table inet agent; add set inet agent peers { type mark; elements = { ${++count} }; }\n`)
      const timer = setInterval(commit, 25)
      const stop = () => {
        clearInterval(timer)
        return nft.stop('SIGKILL')
      }
      onTestFinished(stop)
      await nft.waitUntil(async () => (await netns.run('nft', ['-c', 'flush table inet agent'])).exitCode === 0)
      return stop
    },
    async startProxy(mode: keyof typeof modes, { hasFfi = true, path = '', syncPeriod = '500ms' } = {}) {
      const daemon = await startDaemon({
        daemon: 'kube-proxy-ts',
        netns,
        args: [
          ...[`--kubeconfig=${cluster.kubeconfig}`, '--hostname-override=edge-1', '--conntrack-max-per-core=0'],
          ...[`--iptables-sync-period=${syncPeriod}`, '--iptables-min-sync-period=20ms', ...modes[mode]],
        ],
        env: { PATH: `${path}${process.env['PATH']}`, ...(hasFfi ? {} : brokenFfi['turned off']) },
      })
      onTestFinished(() => daemon.stop('SIGKILL'))
      return daemon
    },
  }
}
