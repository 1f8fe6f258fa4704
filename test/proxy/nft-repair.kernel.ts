// How nftables mode rewrites its table at a start and after damage: what it keeps, and what it takes for formatting.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it, onTestFinished } from 'vitest'
import { whyNoProxy } from '../harness/guards.ts'
import { createCrowdedNode, dualStackService, dualStackSlices } from './crowded-node.ts'

// A slow listing postpones the next audit by up to two minutes.
const eventually = (read) => expect.poll(read, { timeout: 130_000, interval: 200 })
const clients = { ip: '198.51.100.9', ip6: '2001:db8::9' }
const bothClients = /198\.51\.100\.9 .*2001:db8::9 /s
const listTables = 'nft list table ip kube-proxy; nft list table ip6 kube-proxy'

/** Starts a proxy, and gives a Service with session affinity one known client in each IP family. */
async function startWithAffinity(mode, options) {
  const node = await createCrowdedNode()
  const restricted = { type: 'LoadBalancer', loadBalancerSourceRanges: ['203.0.113.0/24', '2001:db8:1::/48'] }
  const status = { loadBalancer: { ingress: [{ ip: '192.0.2.80' }, { ip: '2001:db8::80' }] } }
  await node.put(
    { ...dualStackService('shop/sticky', 5, { sessionAffinity: 'ClientIP', ...restricted }), status },
    ...dualStackSlices('shop/sticky', 21),
  )
  const daemon = await node.startProxy(mode, options)
  await eventually(node.isReady).toBe(true)
  for (const [family, client] of Object.entries(clients)) {
    const [set] = (await node.sh(`nft list table ${family} kube-proxy`)).match(/affinity-\S+/)
    await node.sh(`nft add element ${family} kube-proxy ${set} '{ ${client} }'`)
  }
  return { node, daemon, tables: () => node.sh(listTables) }
}

describe.skipIf(whyNoProxy() !== undefined).each(['nftables', 'flat'])('%s', (mode) => {
  it('keeps session affinity at a start that cannot list the table, and deletes unused chains later', async () => {
    const { node, daemon, tables } = await startWithAffinity(mode)
    const gone = [
      dualStackService('shop/gone', 6, { sessionAffinity: 'ClientIP' }),
      ...dualStackSlices('shop/gone', 31),
    ]
    await node.put(...gone)
    await eventually(tables).toContain('fd00:244::31')
    await daemon.stop('SIGKILL')
    await node.cluster.remove(gone)
    await node.put(...dualStackSlices('shop/web', 12))
    await node.addChains('inet other', 'chain-')
    const stopCommits = await node.startCommits()
    const restarted = await node.startProxy(mode)
    await eventually(node.isReady).toBe(true)
    expect(restarted.output()).toContain('Abandoned a read')
    expect(await node.sh('nft list map ip kube-proxy service-ips')).not.toContain('10.96.4.6')
    await stopCommits()
    await node.sh('nft delete table inet other')
    await eventually(tables).not.toContain('shop/gone')
    expect(await tables()).toMatch(bothClients)
    expect(await tables()).toMatch(/10\.244\.1\.12\b.*fd00:244::12\b/s)
    expect(await tables()).not.toMatch(/10\.244\.1\.11\b|fd00:244::11\b/)
    expect(restarted.output()).not.toMatch(/resyncing|Failed/)
  })

  it.each([
    ['', ''],
    [
      ' and a base chain has another priority',
      'delete chain ip kube-proxy nat-output; add chain ip kube-proxy nat-output { type nat hook output priority 7; }',
    ],
  ])('keeps session affinity after a sync has failed%s', async (_name, damage) => {
    const { node, daemon, tables } = await startWithAffinity(mode, { syncPeriod: '1h' })
    await node.sh('nft -f -', `flush set ip kube-proxy cluster-ips; flush set ip6 kube-proxy cluster-ips; ${damage}\n`)
    await node.cluster.remove([dualStackService('shop/web', 4)])
    await eventually(() => daemon.output().match(/Failed to sync/g)).toHaveLength(2)
    await node.put(dualStackService('shop/web', 7))
    await eventually(tables).toMatch(/10\.96\.4\.7\b.*fd00:10:96::7\b/s)
    expect(await tables()).toMatch(bothClients)
    expect(await tables()).not.toContain('priority 7')
  })

  it('keeps session affinity at a start that finds a base chain with another policy', async () => {
    const { node, daemon, tables } = await startWithAffinity(mode)
    await daemon.stop('SIGKILL')
    await node.sh("nft 'add chain ip kube-proxy filter-forward { policy drop; }; add chain ip kube-proxy old'")
    await node.startProxy(mode)
    await eventually(node.isReady).toBe(true)
    expect(await tables()).not.toMatch(/policy drop|chain old/)
    expect(await tables()).toMatch(bothClients)
  })
})

describe.skipIf(whyNoProxy() !== undefined)('nftables', () => {
  it('replaces the table if a set with another type makes the refill fail', async () => {
    const { node, daemon, tables } = await startWithAffinity('nftables', { syncPeriod: '1h' })
    await node.sh(
      "nft 'flush table ip kube-proxy; delete set ip kube-proxy cluster-ips; add set ip kube-proxy cluster-ips { type ether_addr; }'",
    )
    await node.cluster.remove([dualStackService('shop/web', 4)])
    await eventually(daemon.output).toContain('Failed to sync')
    await node.put(dualStackService('shop/web', 7))
    await eventually(daemon.output).toContain('resets session affinity')
    expect(await tables()).toContain('10.96.4.7')
  })

  it('repairs the same damage twice', async () => {
    const node = await createCrowdedNode()
    const daemon = await node.startProxy('nftables')
    await eventually(node.isReady).toBe(true)
    const saved = await node.sh('echo flush ruleset; nft -s list ruleset')
    const isCurrent = async () => /10\.244\.1\.12\b.*fd00:244::12\b/s.test(await node.sh(listTables))
    await node.put(...dualStackSlices('shop/web', 12))
    await eventually(isCurrent).toBe(true)
    for (let reloads = 0; reloads < 2; reloads++) {
      await node.sh('nft -f -', saved)
      await eventually(async () => (await isCurrent()) || daemon.output().includes('ignored from now on')).toBe(true)
    }
    expect(daemon.output()).not.toContain('ignored from now on')
  })

  it('stops resyncing for an nft that formats rules differently, and still repairs those rules', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'kwtest-nft-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    const node = await createCrowdedNode()
    const nft = (await node.sh('command -v nft')).trim()
    const script = `#!/bin/sh\ncase "$*" in *"list table ip "*) ${nft} "$@" | sed 's/dnat to /dnat ip to /';; *) exec ${nft} "$@";; esac\n`
    writeFileSync(join(directory, 'nft'), script, { mode: 0o755 })
    // Without node:ffi, every audit lists the table.
    const daemon = await node.startProxy('nftables', { hasFfi: false, path: `${directory}:` })
    await eventually(daemon.output).toContain('ignored from now on')
    await node.put(...dualStackSlices('shop/web', 12))
    await sleep(5000)
    expect(daemon.output().match(/; resyncing.*/g)).toHaveLength(2)
    const [chain] = (await node.sh(listTables)).match(/service-\S+shop\/web\S+/)
    await node.sh(`nft flush chain ip kube-proxy ${chain}`)
    await eventually(() => node.sh(listTables)).toContain('10.244.1.12')
  })
})
