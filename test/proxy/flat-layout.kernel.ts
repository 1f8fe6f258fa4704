// The daemon with `--nftables-layout=flat`, and real connections.

import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { gunzipSync } from 'node:zlib'
import type { Manifest } from '@kubewire/iptables-gen/cases'
import { endpointSlice, node, service } from '@kubewire/kube-model/testing'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { type CaseCluster, createMiniCluster } from '../conformance/proxy/cluster.ts'
import { startDaemon } from '../harness/daemon.ts'
import { type Dialer, startDialer } from '../harness/dialer.ts'
import { startEchoServer } from '../harness/echo-process.ts'
import type { EchoServer } from '../harness/echo-server.ts'
import { whyNoProxy } from '../harness/guards.ts'
import { createNetns, type Netns } from '../harness/netns.ts'
import type { RunningProgram } from '../harness/process.ts'

const reason = whyNoProxy()
if (reason !== undefined) console.log(`flat-layout.kernel.ts skipped: ${reason}`)

const kubeProxy = fileURLToPath(new URL('../originals/bin/kube-proxy', import.meta.url))
const pods = (count: number) => Array.from({ length: count }, (_, i) => `10.244.1.${i + 1}`)

describe.skipIf(reason !== undefined)('the flat nftables layout', { timeout: 240_000 }, () => {
  let netns: Netns
  let cluster: CaseCluster
  let echo: EchoServer
  let dialer: Dialer
  let markers = 0
  const put = (...objects: object[]) => cluster.put(objects as Manifest[])
  const listing = async () => (await netns.run('nft', ['list', 'table', 'ip', 'kube-proxy'])).stdout
  const dial = async (address: string): Promise<string> => {
    const dialed = await dialer.dial({ protocol: 'tcp', address, port: 80, timeoutMs: 30_000 })
    return dialed.kind === 'answered' ? JSON.parse(dialed.answer).local : dialed.kind
  }
  const awaitSync = async (proxy: RunningProgram) => {
    const address = `10.244.9.${++markers}`
    await put(endpointSlice('shop/marker', [address]))
    await proxy.waitUntil(async () => (await listing()).includes(address), 60_000)
  }
  const openConnection = () => {
    const script = "process.stdin.pipe(net.connect(80, '10.96.4.4')).pipe(process.stdout)"
    const established = netns.start({ program: process.execPath, args: ['-e', script] })
    onTestFinished(() => established.stop('SIGKILL'))
    return (word: string) => {
      established.write(`${word}\n`)
      return established.waitUntil(() => established.output().includes(word), 60_000)
    }
  }
  const start = async (layoutOrProgram: string) => {
    const args = [
      `--kubeconfig=${cluster.kubeconfig}`,
      '--kube-api-content-type=application/json',
      '--hostname-override=edge-1',
      '--proxy-mode=nftables',
      '--conntrack-max-per-core=0',
      '--iptables-min-sync-period=10ms',
    ]
    const proxy =
      layoutOrProgram === kubeProxy
        ? netns.start({ program: kubeProxy, args })
        : await startDaemon({ daemon: 'kube-proxy-ts', netns, args: [...args, `--nftables-layout=${layoutOrProgram}`] })
    onTestFinished(() => proxy.stop('SIGKILL'))
    await awaitSync(proxy)
    return proxy
  }

  beforeAll(async () => {
    netns = await createNetns('flat')
    await netns.addAddresses(['192.0.2.11', ...pods(20)])
    await netns.addRoute('10.96.0.0/12', 'dev', 'lo')
    echo = await startEchoServer(netns, [{ name: 'pod', protocol: 'tcp', address: '0.0.0.0', port: 8080 }])
    cluster = await createMiniCluster(netns)
    dialer = await startDialer(netns)
    await put(
      node('edge-1', ['192.0.2.11']),
      service('shop/marker', { clusterIP: '10.96.4.3' }),
      service('shop/web', { clusterIP: '10.96.4.4' }),
      endpointSlice('shop/web', pods(3)),
      service('shop/sticky', {
        clusterIP: '10.96.4.5',
        sessionAffinity: 'ClientIP',
        sessionAffinityConfig: { clientIP: { timeoutSeconds: 3600 } },
      }),
      endpointSlice('shop/sticky', pods(20)),
    )
  })
  afterAll(async () => {
    for (const part of [dialer, echo, cluster, netns]) await part?.close()
  })

  it('spreads connections evenly over few endpoints and over many', async () => {
    const proxy = await start('flat')
    for (const count of [20, 3]) {
      await put(endpointSlice('shop/web', pods(count)))
      await awaitSync(proxy)
      const seen: string[] = []
      for (let i = 0; i < count; i++)
        seen.push(...(await Promise.all(Array.from({ length: 100 }, () => dial('10.96.4.4')))))
      // Seven standard deviations.
      for (const pod of pods(count))
        expect(Math.abs(seen.filter((one) => one === `${pod}:8080`).length - 100)).toBeLessThan(70)
    }
    expect(proxy.output()).not.toMatch(/Failed to sync|Warning:/)
  })

  it('recovers when its long-lived nft is killed, and when its table is deleted', async () => {
    const proxy = await start('flat')
    const session = Number.parseInt(readFileSync(`/proc/${proxy.pid}/task/${proxy.pid}/children`, 'utf8'), 10)
    expect(readFileSync(`/proc/${session}/cmdline`, 'utf8')).toContain('--interactive')
    process.kill(session, 'SIGKILL')
    await awaitSync(proxy)
    await netns.mustRun('nft', ['delete', 'table', 'ip', 'kube-proxy'])
    await put(endpointSlice('shop/web', ['10.244.1.9']))
    await proxy.waitUntil(() => proxy.output().includes('Failed to sync nftables rules'), 60_000)
    await awaitSync(proxy)
    expect(await dial('10.96.4.4')).toBe('10.244.1.9:8080')
  })

  // The file is what release 4d7ba9f loads for shop/web with these 20 endpoints.
  it('takes over the table of an earlier release without losing a connection', async () => {
    const input = gunzipSync(readFileSync(new URL('flat-table-4d7ba9f.nft.gz', import.meta.url))).toString()
    await netns.mustRun('sh', ['-c', 'cat | nft -f -'], { input })
    await put(endpointSlice('shop/web', pods(20)))
    const exchange = openConnection()
    await exchange('before')
    const answers: string[] = []
    let isTakenOver = false
    const starting = start('flat').finally(() => {
      isTakenOver = true
    })
    while (!isTakenOver) answers.push(await dial('10.96.4.4'))
    const proxy = await starting
    await exchange('after')
    expect([...answers, await dial('10.96.4.4')].filter((answer) => !answer.startsWith('10.244.1.'))).toEqual([])
    expect(await listing()).not.toContain('large')
    expect(proxy.output()).not.toContain('Failed to sync')
  })

  const others = [{ name: 'the default layout', other: 'kube-proxy' }]
  if (existsSync(kubeProxy)) others.push({ name: 'kube-proxy', other: kubeProxy })
  it.each(others)('keeps connections and affinity on the way to $name and back', async ({ other }) => {
    await (await start('flat')).stop('SIGKILL')
    const exchange = openConnection()
    await exchange('before')
    const sticky = await dial('10.96.4.5')
    for (const [next, pod] of [
      [other, '10.244.1.11'],
      ['flat', '10.244.1.12'],
    ] as const) {
      await put(endpointSlice('shop/web', [pod]))
      const proxy = await start(next)
      await exchange(`after ${next}`)
      expect([await dial('10.96.4.4'), await dial('10.96.4.5')]).toEqual([`${pod}:8080`, sticky])
      // kube-proxy leaves the unused maps.
      expect((await listing()).includes('flat/')).toBe(next !== 'kube-proxy')
      expect(proxy.output()).not.toMatch(/Failed to (sync|list)|sync failed/i)
      await proxy.stop('SIGKILL')
    }
  })
})
