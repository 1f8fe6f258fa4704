// The search for another mode's rules, and their removal, on a node where nft can never finish reading the chains.
// iptables-restore must finish between two commits, which are 25 ms apart, so this file runs in the `timed` stage.

import { describe, expect, it } from 'vitest'
import { whyNoProxy } from '../harness/guards.ts'
import { createCrowdedNode, dualStackSlices } from './crowded-node.ts'

const eventually = (read) => expect.poll(read, { timeout: 60_000, interval: 100 })
const oldTables = 'add table ip kube-proxy; add table ip6 kube-proxy; add chain ip kube-proxy services'
const listIptables = 'iptables-nft-save; ip6tables-nft-save'
const bothEndpoints = (number) => new RegExp(`10\\.244\\.1\\.${number}\\b.*fd00:244::${number}\\b`, 's')

/** Gives both IP families the nat table of iptables mode, with the chain KUBE-SEP-7 in use by another program. */
async function addIptablesLeftovers(node, count) {
  for (const [family, iptables] of [
    ['ip', 'iptables-nft'],
    ['ip6', 'ip6tables-nft'],
  ]) {
    await node.addChains(`${family} nat`, 'KUBE-SEP-', count)
    await node.sh(
      `${iptables}-restore --noflush`,
      `*nat\n:KUBE-SERVICES -\n:KUBE-SVC-OLD -\n:BYSTANDER -\n-A OUTPUT -m comment --comment "kubernetes service portals" -j KUBE-SERVICES\n-A KUBE-SERVICES -j KUBE-SVC-OLD\n-A KUBE-SVC-OLD -j KUBE-SEP-1\n-A BYSTANDER -j KUBE-SEP-7\nCOMMIT\n`,
    )
  }
}
const keptChains = ['KUBE-SEP-7', 'KUBE-SEP-7']
const proxyChains = async (node) => (await node.sh(listIptables)).match(/(?<=^:)KUBE-\S+/gm)

describe.skipIf(whyNoProxy() !== undefined)('beside many chains and constant commits', () => {
  it.each([
    ['no old table', true, ''],
    ['no old table', false, ''],
    ['old nftables tables', true, oldTables],
  ])('iptables mode with %s (node:ffi: %s) gets ready and applies changes', async (_name, hasFfi, leftovers) => {
    const node = await createCrowdedNode()
    await node.sh('nft -f -', `${leftovers}\n`)
    await node.addChains('inet other', 'chain-')
    await node.startCommits()
    await node.startProxy('iptables', { hasFfi })
    await eventually(node.isReady).toBe(true)
    for (const family of ['ip', 'ip6'])
      await expect(node.sh(`nft -c flush table ${family} kube-proxy`)).rejects.toThrow('No such file')
    await node.put(...dualStackSlices('shop/web', 12))
    await eventually(() => node.sh(listIptables)).toMatch(bothEndpoints(12))
  })

  it('without node:ffi, iptables mode applies changes while readiness waits for the removal of an old table', async () => {
    const node = await createCrowdedNode()
    await node.sh('nft -f -', `${oldTables}\n`)
    await node.addChains('inet other', 'chain-')
    const stopCommits = await node.startCommits()
    await node.startProxy('iptables', { hasFfi: false, syncPeriod: '30s' })
    await eventually(() => node.sh(listIptables)).toMatch(bothEndpoints(11))
    await node.put(...dualStackSlices('shop/web', 12))
    await eventually(() => node.sh(listIptables)).toMatch(bothEndpoints(12))
    expect(await node.isReady()).toBe(false)
    await stopCommits()
    await eventually(node.isReady).toBe(true)
    await expect(node.sh('nft -c flush table ip kube-proxy')).rejects.toThrow('No such file')
  })

  it('the flat layout removes 120,000 chains of iptables mode, and applies changes', async () => {
    const node = await createCrowdedNode()
    await addIptablesLeftovers(node, 60_000)
    const stopCommits = await node.startCommits()
    await node.startProxy('flat')
    await eventually(node.isReady).toBe(true)
    await node.put(...dualStackSlices('shop/web', 12))
    const listMaps = 'for family in ip ip6; do nft list map $family kube-proxy flat/endpoints-ips-tcp; done'
    await eventually(() => node.sh(listMaps)).toMatch(bothEndpoints(12))
    await stopCommits()
    await eventually(() => proxyChains(node)).toEqual(keptChains)
    expect(await node.sh('nft list table ip6 kube-proxy')).toContain('comment "rules for kube-proxy"')
  })
})

it.skipIf(whyNoProxy() !== undefined)(
  'without node:ffi, nftables mode removes 5,000 chains of iptables mode',
  async () => {
    const node = await createCrowdedNode()
    await addIptablesLeftovers(node, 2500)
    await node.startProxy('nftables', { hasFfi: false })
    await eventually(node.isReady).toBe(true)
    expect(await proxyChains(node)).toEqual(keptChains)
    expect(await node.sh('nft list table ip6 kube-proxy')).toContain('comment "rules for kube-proxy"')
  },
)
