// The main job of kube-proxy-ts on a real kernel: its rules follow the cluster, and survive a flush, a restart and a
// change of mode. Faults are in trouble.kernel.ts.

import { readFileSync } from 'node:fs'
import { endpointSlice } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { metricSum } from '../conformance/proxy/read-metrics.ts'
import { whyNoProxy } from '../harness/guards.ts'
import { readProc } from '../harness/pids.ts'
import { objects, useProxyFixture } from './daemon-fixture.ts'

describe.skipIf(whyNoProxy() !== undefined)('kube-proxy-ts', () => {
  const proxy = useProxyFixture()
  const { metrics, save, start } = proxy

  it('repairs its rules after somebody flushed every table', async () => {
    const running = await start()
    const before = await save()
    expect(before).toContain('shop/web:http cluster IP')
    await running.waitUntil(async () => (await save()).includes(':KUBE-PROXY-CANARY'))
    for (const table of ['mangle', 'nat', 'filter']) {
      await proxy.netns.mustRun('iptables', ['-t', table, '-F'])
      await proxy.netns.mustRun('iptables', ['-t', table, '-X'])
    }
    await running.waitUntil(async () => (await save()).includes('shop/web:http cluster IP'), 10_000)
    const rules = (text: string): readonly string[] =>
      text
        .split('\n')
        .filter((line) => line.startsWith('-A '))
        .sort()
    expect(rules(await save())).toEqual(rules(before))
  })

  it('writes nothing when it is started on a kernel that is right', async () => {
    await (await start()).stop('SIGKILL')
    await start()
    const text = await metrics()
    expect(metricSum(text, 'kubeproxy_sync_proxy_rules_iptables_last')).toBe(0)
    expect(metricSum(text, 'kubeproxy_sync_proxy_rules_iptables_total')).toBeGreaterThan(0)
  })

  it('shows a changed endpoint in the kernel', async () => {
    const running = await start()
    await proxy.put([endpointSlice('shop/web', ['10.244.1.9'])])
    await running.waitUntil(async () => (await save()).includes('10.244.1.9:8080'))
    expect(await save()).not.toContain('10.244.1.5:8080')
    await proxy.put(objects)
  })

  it('gives changes to one program that stays, and to another when that is gone', async () => {
    const running = await start()
    const change = async (address: string): Promise<readonly number[]> => {
      await proxy.put([endpointSlice('shop/web', [address])])
      await running.waitUntil(async () => (await save()).includes(`${address}:8080`), 10_000)
      return restoresOf(running.pid)
    }
    const first = await change('10.244.1.9')
    expect(first).toHaveLength(1)
    // What others do meanwhile is seen, and left alone.
    await proxy.netns.mustRun('iptables', ['-t', 'nat', '-N', 'FOREIGN'])
    await proxy.netns.mustRun('iptables', ['-t', 'nat', '-A', 'OUTPUT', '-j', 'FOREIGN'])
    expect(await change('10.244.1.10')).toEqual(first)
    process.kill(first[0] as number, 'SIGKILL')
    const second = await change('10.244.1.11')
    expect(second).toHaveLength(1)
    expect(second).not.toEqual(first)
    // A text that is refused ends the program; everything is read and made anew.
    await proxy.netns.mustRun('iptables', ['-t', 'nat', '-E', 'KUBE-MARK-MASQ', 'AWAY'])
    await change('10.244.1.12')
    const saved = await save()
    expect(saved).toContain('-j KUBE-MARK-MASQ')
    expect(saved).toContain('-A OUTPUT -j FOREIGN')
    expect(saved).not.toContain('10.244.1.11')
    await proxy.put(objects)
  })

  it('ends with status 1 when its node is deleted', async () => {
    const running = await start()
    await proxy.remove([objects[0]])
    expect((await running.ended).exitCode).toBe(1)
    await proxy.put(objects)
  })

  it('switches to nftables mode, leaves no rule of the other behind, and back', async () => {
    await (await start()).stop('SIGTERM')
    await (await start('nftables')).stop('SIGTERM')
    expect(await save()).not.toContain('shop/web')
    expect(await proxy.netns.mustRun('nft', ['list', 'table', 'ip', 'kube-proxy'])).toContain(
      '10.96.4.4 . tcp . 80 : goto service-',
    )
    await start()
    expect((await proxy.netns.run('nft', ['list', 'table', 'ip', 'kube-proxy'])).exitCode).not.toBe(0)
    expect(await save()).toContain('shop/web:http cluster IP')
  })
})

/** Processes of `iptables-restore` that a daemon has started and that are there. */
function restoresOf(pid: number): readonly number[] {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ')
  return children.map(Number).filter((child) => child > 0 && readProc(child, 'cmdline').startsWith('iptables-restore'))
}
