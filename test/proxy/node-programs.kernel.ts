// How kube-proxy-ts chooses between the node's iptables and nft programs, and removes the rules of those it does not use.

import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { endpointSlice } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { startDaemon } from '../harness/daemon.ts'
import { whyNoProxy } from '../harness/guards.ts'
import { useProxyFixture } from './daemon-fixture.ts'

describe.skipIf(whyNoProxy() !== undefined)('kube-proxy-ts', () => {
  const proxy = useProxyFixture()
  const { save, start } = proxy

  it('cleans up with --cleanup: chains and jumps go, rules of others stay', async () => {
    await (await start()).stop('SIGTERM')
    await proxy.netns.mustRun('iptables', ['-A', 'INPUT', '-s', '203.0.113.66', '-j', 'DROP'])
    const cleaning = await startDaemon({ daemon: 'kube-proxy-ts', netns: proxy.netns, args: ['--cleanup'] })
    expect((await cleaning.ended).exitCode).toBe(0)
    const left = await save()
    expect(left).not.toContain('KUBE-SERVICES')
    expect(left).toContain('-A INPUT -s 203.0.113.66/32 -j DROP')
  })

  it.each([
    ['legacy', 'nft'],
    ['nft', 'legacy'],
  ])("follows the kubelet's hint to iptables-%s and removes its rules from iptables-%s", async (hinted, other) => {
    const runWithHint = async (variant: string): Promise<void> => {
      await proxy.netns.mustRun(`iptables-${variant}`, ['-t', 'mangle', '-N', 'KUBE-IPTABLES-HINT'])
      const running = await start()
      const unused = variant === 'nft' ? 'legacy' : 'nft'
      await running.waitUntil(
        async () => !(await proxy.netns.mustRun(`iptables-${unused}-save`, [])).includes('KUBE-S'),
        30_000,
      )
      expect(await proxy.netns.mustRun(`iptables-${variant}-save`, [])).toContain('shop/web:http cluster IP')
      await running.stop('SIGKILL')
      await proxy.netns.mustRun(`iptables-${variant}`, ['-t', 'mangle', '-X', 'KUBE-IPTABLES-HINT'])
    }
    await proxy.netns.mustRun(`iptables-${other}`, ['-t', 'nat', '-N', 'BYSTANDER'])
    await runWithHint(other)
    await runWithHint(hinted)
    expect(await proxy.netns.mustRun(`iptables-${other}-save`, [])).toContain(':BYSTANDER ')
  })

  it('removes its iptables-legacy rules when it starts in nftables mode', async () => {
    await proxy.netns.mustRun('iptables-legacy', ['-t', 'nat', '-N', 'KUBE-SERVICES'])
    await start('nftables')
    expect(await proxy.netns.mustRun('iptables-legacy-save', [])).not.toContain('KUBE-SERVICES')
  })

  // The e2e run does this with two real versions of nft.
  it('names the signal when nft crashes, and goes on with nft-fallback where there is one', async () => {
    const install = (name: string, script: string): void => {
      writeFileSync(join(proxy.dir, 'next'), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
      renameSync(join(proxy.dir, 'next'), join(proxy.dir, name))
    }
    const running = await start('nftables', `${proxy.dir}:`)
    install('nft', 'ulimit -c 0; kill -SEGV $$')
    await proxy.put([endpointSlice('shop/web', ['10.244.1.44'])])
    await running.waitUntil(() => /killed by SIGSEGV.*upgrade nft/.test(running.output()), 30_000)
    install('nft-fallback', 'exec /usr/sbin/nft "$@"')
    await running.waitUntil(
      async () => (await proxy.netns.mustRun('nft', ['list', 'ruleset'])).includes('10.244.1.44'),
      30_000,
    )
    expect(running.output()).toContain('using nft-fallback from now on')
  })
})
