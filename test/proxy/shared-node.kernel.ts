// The daemon on a node with a past: leftovers of IPVS mode and of old kube-proxy versions, and links without carrier.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Manifest } from '@kubewire/iptables-gen/cases'
import { endpointSlice, node, service } from '@kubewire/kube-model/testing'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createMiniCluster } from '../conformance/proxy/cluster.ts'
import { bundleDaemon, startDaemon } from '../harness/daemon.ts'
import { whyNoProxy } from '../harness/guards.ts'
import { createNetns } from '../harness/netns.ts'

const reason = whyNoProxy()
if (reason !== undefined) console.log(`shared-node.kernel.ts skipped: ${reason}`)

const startAfter = (script: string, ...flags: string[]) => startWithEnv({}, script, flags)

async function startWithEnv(env: Record<string, string>, script: string, flags: string[]) {
  const netns = await createNetns('shared')
  onTestFinished(() => netns.close())
  const sh = (text: string) => netns.mustRun('sh', ['-ec', text])
  await sh(script)
  const cluster = await createMiniCluster(netns)
  onTestFinished(() => cluster.close())
  const objects = [
    node('edge-1', ['192.0.2.11']),
    service('shop/web', { clusterIP: '10.96.4.4' }),
    endpointSlice('shop/web', ['10.244.1.5']),
  ]
  await cluster.put(objects as unknown as Manifest[])
  const args = [
    `--kubeconfig=${cluster.kubeconfig}`,
    '--hostname-override=edge-1',
    '--conntrack-max-per-core=0',
    ...flags,
  ]
  const start = async () => {
    const started = await startDaemon({ daemon: 'kube-proxy-ts', netns, args, env })
    onTestFinished(() => started.stop('SIGKILL'))
    return started
  }
  const daemon = await start()
  const restart = () => daemon.stop('SIGKILL').then(start)
  return {
    sh,
    cluster,
    daemon,
    restart,
    eventually: (text: string) => expect.poll(() => sh(text), { timeout: 60_000, interval: 200 }),
  }
}

const ipvsMode = `ip link add kube-ipvs0 type veth peer name other-end
ipset create KUBE-CLUSTER-IP hash:ip,port
ipset create KUBE-NODE-PORT-TCP bitmap:port range 0-65535
ipset create bystander hash:ip
iptables-restore <<END
*nat
:KUBE-SERVICES -
:KUBE-MARK-MASQ -
:KUBE-LOAD-BALANCER -
:KUBE-NODE-PORT -
:CNI-HOSTPORT -
-A PREROUTING -m comment --comment "kubernetes service portals" -j KUBE-SERVICES
-A KUBE-SERVICES -m set --match-set KUBE-CLUSTER-IP dst,dst -j KUBE-LOAD-BALANCER
-A KUBE-SERVICES -j KUBE-NODE-PORT
-A KUBE-NODE-PORT -p tcp -m set --match-set KUBE-NODE-PORT-TCP dst -j KUBE-MARK-MASQ
-A KUBE-LOAD-BALANCER -j KUBE-MARK-MASQ
-A KUBE-MARK-MASQ -j MARK --or-mark 0x4000
-A CNI-HOSTPORT -j KUBE-MARK-MASQ
COMMIT
*filter
:KUBE-FIREWALL -
:KUBE-PROXY-FIREWALL -
:KUBE-IPVS-FILTER -
-A INPUT -m comment --comment "kube-proxy firewall rules" -j KUBE-PROXY-FIREWALL
-A INPUT -m comment --comment "kubernetes ipvs access filter" -j KUBE-IPVS-FILTER
COMMIT
END`

const oldKubeProxy = `iptables-restore <<END
*nat
:KUBE-XLB-OLD -
:KUBE-SEP-OLD -
:KUBE-SVC-HELD -
:KUBE-PORTALS-HOST -
:BYSTANDER -
-A OUTPUT -j KUBE-PORTALS-HOST
-A KUBE-XLB-OLD -j KUBE-SEP-OLD
-A KUBE-SVC-HELD -j KUBE-SEP-OLD
-A BYSTANDER -j KUBE-SVC-HELD
COMMIT
END`

// A VPN agent's native nft rules, in built-in chains too, and the rules of iptables mode with a repeated jump.
const unreadableTables = `iptables-restore <<END
*nat
:KUBE-SERVICES -
:KUBE-SVC-OLD -
-A PREROUTING -m comment --comment "kubernetes service portals" -j KUBE-SERVICES
-A PREROUTING -m comment --comment "kubernetes service portals" -j KUBE-SERVICES
-A OUTPUT -m comment --comment "kubernetes service portals" -j KUBE-SERVICES
-A KUBE-SERVICES -d 10.96.4.9 -j KUBE-SVC-OLD
COMMIT
*filter
:KUBE-FIREWALL -
:KUBE-FORWARD -
:KUBE-IPVS-FILTER -
-A INPUT -j KUBE-FIREWALL
-A INPUT -m comment --comment "kubernetes ipvs access filter" -j KUBE-IPVS-FILTER
-A FORWARD -m comment --comment "kubernetes forwarding rules" -j KUBE-FORWARD
COMMIT
END
nft 'insert rule ip filter FORWARD meta mark set mark and 0xff00ffff xor 0x40000 comment "vpn"'
nft 'add chain ip nat vpn; add rule ip nat vpn meta skuid 7 masquerade comment "vpn"'`

describe.skipIf(reason !== undefined)('kube-proxy-ts on a shared node', () => {
  it.each(['--cleanup', '--proxy-mode=nftables', '--proxy-mode=iptables'])(
    'removes what IPVS mode left with %s',
    async (flag) => {
      const { sh, daemon, eventually } = await startAfter(ipvsMode, flag)
      await eventually('ipset list -name').toBe('bystander\n')
      const left = await sh('iptables-save; ip link')
      expect(left).not.toMatch(/ipvs|LOAD-BALANCER/i)
      expect(left).toMatch(/:KUBE-FIREWALL /)
      expect(left).toMatch(/-A CNI-HOSTPORT -j KUBE-MARK-MASQ\n-A KUBE-MARK-MASQ -j MARK/)
      expect(/KUBE-SERVICES|KUBE-PROXY-FIREWALL/.test(left)).toBe(flag.endsWith('iptables'))
      if (flag === '--cleanup') expect((await daemon.ended).exitCode).toBe(0)
    },
  )

  it.each(['--cleanup', '--proxy-mode=nftables', '--proxy-mode=iptables'])(
    'removes what IPVS mode left in an unreadable nat table with %s',
    async (flag) => {
      const native = "nft 'add chain ip nat vpn; add rule ip nat vpn meta skuid 7 masquerade'"
      const { sh, eventually } = await startAfter(`${ipvsMode}\n${native}`, flag, '--iptables-sync-period=1s')
      await eventually('ipset list -name').toBe('bystander\n')
      const left = await sh('nft list table ip nat')
      expect(left).not.toMatch(/LOAD-BALANCER|NODE-PORT/)
      expect(left).toMatch(/chain KUBE-MARK-MASQ \{\s+counter.*skuid 7/s)
    },
  )

  it("removes an ipset of IPVS mode once another program's rule no longer uses it, and counts no failure", async () => {
    const rule = 'FORWARD -m set --match-set KUBE-CLUSTER-IP dst,dst -j ACCEPT'
    const flags = ['--proxy-mode=iptables', '--iptables-sync-period=1s']
    const { sh, daemon, eventually } = await startAfter(`${ipvsMode}\niptables -A ${rule}`, ...flags)
    await eventually('ipset list -name').toBe('KUBE-CLUSTER-IP\nbystander\n')
    expect(await sh('ip link')).not.toContain('kube-ipvs0')
    await sh(`sleep 2; iptables -D ${rule}`)
    await eventually('ipset list -name').toBe('bystander\n')
    expect(await sh('curl -s 127.0.0.1:10249/metrics')).toMatch(/^kubewire_proxy_leftover_removal_failures_total 0$/m)
    expect(daemon.output()).toMatch(/^W.*KUBE-CLUSTER-IP/m)
  })

  it('counts one failure, and not one in each period, if ipset is not installed', async () => {
    const PATH = mkdtempSync(join(tmpdir(), 'kwtest-path-'))
    onTestFinished(() => rmSync(PATH, { recursive: true }))
    const programs = 'ip ipvsadm iptables iptables-save iptables-restore'
    const link = `for name in ${programs}; do if path=$(command -v $name); then ln -s $path ${PATH}; fi; done`
    const flags = ['--proxy-mode=iptables', '--iptables-sync-period=1s']
    const { sh, daemon } = await startWithEnv({ PATH }, `${link}\n${ipvsMode}`, flags)
    await expect.poll(daemon.output, { timeout: 60_000 }).toMatch(/^W.*ipset could not be started/m)
    const metrics = await sh('sleep 3; curl -s 127.0.0.1:10249/metrics')
    expect(/^kubewire_proxy_leftover_removal_failures_total (.*)/m.exec(metrics)?.[1]).toBe('1')
  })

  it('removes the chains of old versions, and syncs although another program jumps to a stale chain', async () => {
    const { sh, daemon, eventually } = await startAfter(oldKubeProxy, '--proxy-mode=iptables')
    await eventually('iptables-save').not.toMatch(/-OLD|PORTALS/)
    expect(await sh('iptables-save')).toMatch(/-A BYSTANDER -j KUBE-SVC-HELD.*shop\/web/s)
    expect(daemon.output()).not.toContain('Failed to sync')
  })

  it.each([
    ['nftables', ['jump KUBE-FIREWALL']],
    ['iptables', expect.arrayContaining(['jump KUBE-FIREWALL', 'jump KUBE-SERVICES'])],
  ])(
    'in %s mode warns once about an unreadable nat table, whose stale chains are deleted later',
    async (mode, jumps) => {
      const { sh, daemon, eventually, restart } = await startAfter(
        unreadableTables,
        `--proxy-mode=${mode}`,
        '--iptables-sync-period=1s',
      )
      const warnings = () => daemon.output().match(/^[WE]\d.*(?:table|leftovers).*(?:Parsing|native).*/gm) ?? []
      await eventually('curl -s 127.0.0.1:10256/healthz?synced -o /dev/null -w %{http_code} || true').toBe('200')
      const rules = await sh('nft list table ip filter; nft list table ip nat')
      expect(rules.match(/jump KUBE-(?!SVC-OLD)\S+/g)).toEqual(jumps)
      expect([rules.match(/"vpn"/g).length, rules.includes('chain KUBE-SVC-OLD')]).toEqual([2, true])
      await sh('nft flush chain ip nat vpn')
      if (mode === 'nftables') await restart()
      await eventually('nft list table ip nat').not.toContain('KUBE-SVC-OLD')
      expect(warnings()).toEqual([expect.stringContaining('nat')])
      expect(await sh('cat /proc/net/ip_tables_names 2>/dev/null || true')).toBe('')
    },
  )

  it('replaces an endpoint to which a stale chain jumps in an unreadable nat table, and deletes both chains later', async () => {
    const native = "nft 'add table ip nat; add chain ip nat vpn; add rule ip nat vpn meta skuid 7 masquerade'"
    const flags = ['--proxy-mode=iptables', '--iptables-sync-period=1s']
    const { sh, cluster, daemon, eventually } = await startAfter(native, ...flags)
    const endpointChains = async () => (await sh('nft list table ip nat')).match(/(?<=chain )KUBE-SEP-\S+/g)
    const moveEndpoint = async (address) => {
      await cluster.put([endpointSlice('shop/web', [address])])
      await eventually('iptables -t nat -S $(iptables -t nat -S KUBE-SERVICES | grep -o "KUBE-SVC-.*")').toContain(
        address,
      )
    }
    await eventually('nft list table ip nat').toContain('jump KUBE-SVC-')
    const [held] = await endpointChains()
    await sh(`iptables -t nat -N KUBE-SVL-OLD; iptables -t nat -A KUBE-SVL-OLD -j ${held}`)
    await moveEndpoint('10.244.1.6')
    expect(daemon.output()).not.toContain('Failed to sync')
    expect(await sh(`iptables -t nat -S ${held}`)).toBe(`-N ${held}\n`)
    // A chain to which nothing jumps is deleted at once.
    await moveEndpoint('10.244.1.7')
    await expect.poll(endpointChains, { timeout: 60_000 }).toHaveLength(2)
    await sh('nft flush chain ip nat vpn')
    await eventually('nft list table ip nat').not.toMatch(new RegExp(`KUBE-SVL-OLD|${held}`))
  })

  it('exits with 0 and a warning if --cleanup leaves only unreferenced chains', async () => {
    const { sh, daemon } = await startAfter(unreadableTables, '--cleanup')
    expect((await daemon.ended).exitCode).toBe(0)
    expect(daemon.output()).toMatch(/^W.*unused KUBE- chains/m)
    expect(await sh('nft list table ip nat')).not.toContain('jump KUBE-SERVICES')
  })

  it('exits with 1 and names CAP_NET_RAW if --cleanup may not read iptables-legacy', async () => {
    const netns = await createNetns('shared')
    onTestFinished(() => netns.close())
    await netns.mustRun('iptables-legacy', ['-w', '-S'])
    const main = await bundleDaemon('apps/kube-proxy-ts/src/main.ts')
    const result = await netns.run('setpriv', ['--bounding-set=-net_raw', process.execPath, main, '--cleanup'])
    expect([result.exitCode, result.stderr]).toEqual([1, expect.stringContaining('CAP_NET_RAW')])
  })

  it('removes a native nft rule from one of its own chains', async () => {
    const { sh, eventually } = await startAfter('', '--proxy-mode=iptables', '--iptables-sync-period=1s')
    await eventually('iptables-save').toContain('shop/web')
    await sh('nft insert rule ip nat KUBE-SERVICES ct state established accept')
    await eventually('nft list chain ip nat KUBE-SERVICES').not.toContain('established')
  })

  it('serves NodePorts on an address that arrives, and not on one that has left', async () => {
    const flags = ['--proxy-mode=nftables', '--nodeport-addresses=198.51.100.0/24', '--iptables-sync-period=1s']
    const { sh, eventually } = await startAfter('ip addr add 198.51.100.7/32 dev lo', ...flags)
    await eventually('nft list ruleset').toContain('elements = { 198.51.100.7 }')
    await sh('ip addr del 198.51.100.7/32 dev lo; ip addr add 198.51.100.8/32 dev lo')
    await eventually('nft list ruleset').toContain('elements = { 198.51.100.8 }')
  })

  it('finds its jumps in a chain that has a native nft rule, and misses only one that is gone', async () => {
    const native = 'iptables -A INPUT -j ACCEPT; nft add rule ip filter INPUT ct state established,related accept'
    const { sh, daemon, eventually } = await startAfter(native, '--proxy-mode=iptables', '--iptables-sync-period=1s')
    await eventually('nft list chain ip filter INPUT').toContain('KUBE-FIREWALL')
    await sh('iptables -D INPUT -j KUBE-FIREWALL; nft insert rule ip filter INPUT ct state established accept')
    await eventually('nft list chain ip filter INPUT').toContain('KUBE-FIREWALL')
    expect([...new Set(daemon.output().match(/found=.*/g))]).toEqual([
      expect.stringMatching(/a rule is missing.*KUBE-FIREWALL/),
    ])
    expect((await sh('nft list chain ip filter INPUT')).match(/jump KUBE-/g)).toHaveLength(4)
  })

  it('serves NodePorts on the addresses of a link without carrier', async () => {
    const link =
      'ip link add vip0 type veth peer name vip1; ip link set vip0 up; ip addr add 198.51.100.7/32 dev vip0; ip addr add 2001:db8::7/128 dev vip0 nodad'
    const { eventually } = await startAfter(
      link,
      '--proxy-mode=nftables',
      '--nodeport-addresses=198.51.100.0/24,2001:db8::/64',
    )
    for (const address of ['198.51.100.7', '2001:db8::7'])
      await eventually('nft list ruleset').toContain(`elements = { ${address} }`)
  })
})
