// No new connection fails while one proxy replaces another in a different mode, layout or iptables variant. With
// KUBEWIRE_THOROUGH: every ordered pair, at 2,000 Services.

import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createMiniCluster } from '../conformance/proxy/cluster.ts'
import { startDaemon } from '../harness/daemon.ts'
import { whyNoProxy } from '../harness/guards.ts'
import { backendAddress, createTestNode, requestHttp } from '../transitions/node.ts'
import { startTraffic, type Traffic } from '../transitions/traffic.ts'

const reason = whyNoProxy()
if (reason !== undefined) console.log(`mode-switch.kernel.ts skipped: ${reason}`)

const [serviceCount, walk] = process.env.KUBEWIRE_THOROUGH
  ? [2000, 'nft legacy nft chains nft flat legacy chains legacy flat chains flat nft'.split(' ')]
  : [20, 'nft legacy flat nft'.split(' ')]
const udp = [{ name: 'stats', port: 8125, protocol: 'UDP' }]

describe.skipIf(reason !== undefined)('kube-proxy-ts', () => {
  it(`loses no connection through ${walk.join(', ')} at ${serviceCount} Services`, async () => {
    const node = await createTestNode(createMiniCluster)
    onTestFinished(node.close)
    const sh = (script) => node.netns.mustRun('sh', ['-c', script], { timeoutMs: 120_000 })
    const addressOf = (number) => `10.97.${number >> 8}.${number & 255}`
    for (let i = 0; i < serviceCount; i++)
      await node.put(service(`shop/s${i}`, { clusterIP: addressOf(i) }), endpointSlice(`shop/s${i}`, [backendAddress]))
    const legacy = join(node.directory, 'legacy')
    mkdirSync(legacy)
    for (const name of ['iptables', 'ip6tables'])
      for (const suffix of ['', '-save', '-restore'])
        symlinkSync(`/usr/sbin/${name}-legacy${suffix}`, join(legacy, `${name}${suffix}`))
    const start = (kind) =>
      startDaemon({
        daemon: 'kube-proxy-ts',
        netns: node.netns,
        args: [
          ...[`--kubeconfig=${node.cluster.kubeconfig}`, '--hostname-override=edge-1', '--conntrack-max-per-core=0'],
          `--proxy-mode=${kind === 'nft' || kind === 'legacy' ? 'iptables' : 'nftables'}`,
          ...(kind === 'flat' ? ['--nftables-layout=flat'] : []),
        ],
        env: kind === 'legacy' ? { PATH: `${legacy}:${process.env.PATH}` } : {},
        isReady: async () => (await node.get('http://127.0.0.1:10256/healthz?synced')) !== undefined,
        readyLimitMs: 180_000,
      })
    const kindsInKernel = `iptables-nft-save | grep -q KUBE-SVC- && echo nft; iptables-legacy-save | grep -q KUBE-SVC- && echo legacy
      nft list table ip kube-proxy | grep -m1 -o -e 'map flat/' -e 'chain service-.*shop' | sed 's/^map.*/flat/; s/^chain.*/chains/'`

    let traffic: Traffic | undefined
    let sent = 0
    for (const [at, kind] of walk.entries()) {
      // A UDP Service that is deleted between two proxies, with a flow.
      const stats = service('shop/stats', { clusterIP: `10.96.5.${at + 1}`, ports: udp })
      await node.put(stats, endpointSlice('shop/stats', [backendAddress], { ports: udp }))
      const proxy = await start(kind)
      traffic ??= startTraffic(() => requestHttp(node, { address: addressOf((sent++ * 7) % serviceCount), port: 80 }))
      onTestFinished(traffic.stop)
      expect(await sh(kindsInKernel)).toBe(`${kind}\n`)
      await proxy.waitUntil(async () => !(await sh('conntrack -L -p udp')).includes(`dst=10.96.5.${at} `), 60_000)
      await node.dialer.dial({ protocol: 'udp', address: `10.96.5.${at + 1}`, port: 8125, timeoutMs: 1 })
      await traffic.more(10)
      await proxy.stop()
      expect(await sh('conntrack -L -p udp')).toContain(`dst=10.96.5.${at + 1} `)
      await node.cluster.remove([stats])
    }
    expect(await traffic.stop()).toEqual([])
    // No connection was left untranslated, not even one that was then sent again.
    expect(await sh("conntrack -L -p tcp --dport 80 | grep -c 'src=10\\.97\\.'; true")).toBe('0\n')
  }, 900_000)
})
