// The daemon beside a program that keeps committing to nftables. Only a large table makes a listing restart for ever,
// so a wrapper makes it hang instead. The commits and all other commands are real.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createMiniCluster } from '../conformance/proxy/cluster.ts'
import { startDaemon } from '../harness/daemon.ts'
import { brokenFfi } from '../harness/ffi-faults.ts'
import { whyNoProxy } from '../harness/guards.ts'
import { createNetns } from '../harness/netns.ts'
import { objects } from './daemon-fixture.ts'

const modes = {
  iptables: ['--proxy-mode=iptables'],
  nftables: ['--proxy-mode=nftables'],
  flat: ['--proxy-mode=nftables', '--nftables-layout=flat'],
}
const other = [service('shop/other', { clusterIP: '10.96.4.5' }), endpointSlice('shop/other', ['10.244.7.7'])]
const eventually = (read) => expect.poll(read, { timeout: 40_000, interval: 200 })

async function createNode() {
  const dir = mkdtempSync(join(tmpdir(), 'kwtest-neighbour-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const netns = await createNetns('neighbour')
  onTestFinished(() => netns.close())
  const cluster = await createMiniCluster(netns)
  onTestFinished(() => cluster.close())
  await cluster.put([...objects, ...other])
  const sh = (text: string) => netns.mustRun('sh', ['-ec', text])
  await sh(`iptables-nft -t mangle -N KUBE-IPTABLES-HINT; touch ${dir}/reads`)
  const largeReads = { nft: '*"list table ip "*', 'iptables-nft-save': '*', 'iptables-nft': '*"nat -S KUBE-SERVICES"' }
  for (const [program, pattern] of Object.entries(largeReads)) {
    const hang = `case "$*" in ${pattern}) echo >> ${dir}/reads; [ ! -e ${dir}/busy ] || exec sleep 100;; esac`
    const path = (await sh(`command -v ${program}`)).trim()
    writeFileSync(join(dir, program), `#!/bin/sh\n${hang}\nexec ${path} "$@"\n`, { mode: 0o755 })
  }
  return {
    sh,
    cluster,
    rules: () => sh('iptables-nft-save; nft list table ip kube-proxy || true'),
    reads: () => readFileSync(join(dir, 'reads')).length,
    moveEndpoint: (address) => cluster.put([endpointSlice('shop/web', [address])]),
    /** Returns a function that stops it. */
    startNeighbour() {
      writeFileSync(join(dir, 'busy'), '')
      const ended = sh(
        `for n in $(seq 300); do [ -e ${dir}/busy ] || break; nft 'add table inet agent; delete table inet agent'; sleep 0.2; done`,
      )
      const stop = async () => {
        rmSync(join(dir, 'busy'), { force: true })
        await ended
      }
      onTestFinished(stop)
      return stop
    },
    async start(mode, env = {}) {
      const daemon = await startDaemon({
        daemon: 'kube-proxy-ts',
        netns,
        args: [
          ...[`--kubeconfig=${cluster.kubeconfig}`, '--hostname-override=edge-1', '--conntrack-max-per-core=0'],
          ...['--iptables-sync-period=500ms', '--iptables-min-sync-period=20ms', ...modes[mode]],
        ],
        env: { PATH: `${dir}:${process.env['PATH']}`, ...env },
      })
      onTestFinished(() => daemon.stop('SIGKILL'))
      await eventually(daemon.output).toContain('Synced the rules')
      return daemon
    },
  }
}

describe.skipIf(whyNoProxy() !== undefined)('beside constant nftables commits', () => {
  it.each(Object.keys(modes))(
    '%s: applies changes during an audit and at a start, and catches up later',
    async (mode) => {
      const node = await createNode()
      const first = await node.start(mode)
      const stopNeighbour = node.startNeighbour()
      await eventually(node.reads).toBeGreaterThan(node.reads())
      await node.sh('iptables-nft -N KUBE-FIREWALL || true; iptables-nft -A KUBE-FIREWALL -s 198.51.100.1 -j DROP')
      const sharedRules = async () => (await node.rules()).match(/^-A (?:[A-Z]+|KUBE-FIREWALL) .*/gm)
      const before = await sharedRules()
      await node.moveEndpoint('10.244.8.8')
      await eventually(node.rules).toContain('10.244.8.8')
      expect(first.output()).not.toContain('resyncing')

      await first.stop('SIGKILL')
      await node.cluster.remove(other)
      await node.moveEndpoint('10.244.9.9')
      const second = await node.start(mode)
      expect(await node.rules()).toContain('10.244.9.9')
      expect(await node.rules()).not.toMatch(/KUBE-SERVICES -d 10\.96\.4\.5|10\.96\.4\.5 \./)
      expect(await sharedRules()).toEqual(before)

      await stopNeighbour()
      await eventually(node.rules).not.toContain('10.244.7.7')
      expect(await sharedRules()).toEqual(before)
      expect(second.output().match(/Abandoned a read/g)).toHaveLength(1)
    },
  )

  it.each([
    ['iptables', 'nftables', '-j KUBE-SERVICES', 'KUBE-SEP-'],
    ['nftables', 'iptables', 'kube-proxy {', 'kube-proxy {'],
  ])('removes the rules of %s mode in %s mode', async (from, to, active, unused) => {
    const node = await createNode()
    await (await node.start(from)).stop('SIGKILL')
    expect(await node.rules()).toContain(active)
    const stopNeighbour = node.startNeighbour()
    await node.start(to)
    expect(await node.rules()).not.toContain(active)
    await stopNeighbour()
    await eventually(node.rules).not.toContain(unused)
  })

  it('leaves IPVS mode for iptables mode, and counts no failure', async () => {
    const node = await createNode()
    await node.sh(`ip link add kube-ipvs0 type veth peer name other-end; ipset create KUBE-LOAD-BALANCER hash:ip,port
      iptables-nft -t nat -N KUBE-LOAD-BALANCER
      iptables-nft -t nat -A KUBE-LOAD-BALANCER -m set --match-set KUBE-LOAD-BALANCER dst,dst -j RETURN`)
    node.startNeighbour()
    const daemon = await node.start('iptables')
    await eventually(() => node.sh('ipset list -name')).toBe('')
    expect(await node.rules()).not.toContain('KUBE-LOAD-BALANCER')
    expect(await node.sh('curl -s 127.0.0.1:10249/metrics'), daemon.output()).toMatch(/removal_failures_total 0$/m)
  })

  it('starts without node:ffi', async () => {
    const node = await createNode()
    node.startNeighbour()
    expect((await node.start('iptables', brokenFfi['turned off'])).output()).toContain('a sync has waited')
    expect(await node.rules()).toContain('10.244.1.5')
  })

  it('audits nothing after its own commits, and repairs after a foreign one', async () => {
    const node = await createNode()
    await node.start('iptables')
    const reads = node.reads()
    await node.cluster.remove(other)
    await eventually(node.rules).not.toContain('10.244.7.7')
    await sleep(2000)
    expect(node.reads()).toBe(reads)
    await node.sh('iptables-nft -t nat -F KUBE-SERVICES')
    await eventually(node.rules).toContain('-A KUBE-SERVICES -d 10.96.4.4')
  })
})
