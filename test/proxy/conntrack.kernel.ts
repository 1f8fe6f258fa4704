// The daemon's clean-up of UDP conntrack entries in a real table, through netlink and through the conntrack program.

import { constants } from 'node:os'
import { endpointSlice, node, service } from '@kubewire/kube-model/testing'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createMiniCluster } from '../conformance/proxy/cluster.ts'
import { startDaemon } from '../harness/daemon.ts'
import { brokenFfi, wrongErrno } from '../harness/ffi-faults.ts'
import { whyNoProxy } from '../harness/guards.ts'
import { createNetns } from '../harness/netns.ts'

const ports = [{ name: 'dns', port: 53, protocol: 'UDP' }]
const families = {
  IPv4: { client: '192.0.2.9', vip: (n) => `10.96.0.${n}`, pod: (n) => `10.244.1.${n}` },
  IPv6: { client: '2001:db8::9', vip: (n) => `fd00:10:96::${n}`, pod: (n) => `fd00:244::${n}` },
}

describe.skipIf(whyNoProxy() !== undefined)('stale UDP conntrack entries', () => {
  it.each([
    ['IPv4', 'netlink', 'working', {}],
    ['IPv6', 'netlink', 'working', {}],
    ['IPv4', 'netlink', 'giving a wrong errno', wrongErrno(constants.errno.ENOMEM)],
    ['IPv4', 'netlink', 'permitted', { NODE_OPTIONS: `${brokenFfi.forbidden.NODE_OPTIONS} --allow-ffi` }],
    ...Object.entries(brokenFfi).map(([fault, env]) => ['IPv4', 'program', fault, env]),
  ])('are deleted in %s by %s with node:ffi %s, and no others', async (family, way, _fault, env) => {
    const { client, vip, pod } = families[family]
    const netns = await createNetns('flows')
    onTestFinished(() => netns.close())
    const cluster = await createMiniCluster(netns)
    onTestFinished(() => cluster.close())
    const udpService = (name, n) => service(`shop/${name}`, { clusterIP: vip(n), ports })
    const slice = (name, pods) => endpointSlice(`shop/${name}`, pods.map(pod), { ports })
    const pods = Array.from({ length: 12 }, (_, i) => i + 1)
    await cluster.put([node('edge-1', ['192.0.2.11', '2001:db8::11']), udpService('logs', 20), slice('logs', pods)])
    await cluster.put([udpService('stats', 21), slice('stats', [50]), slice('late', [60])])
    const proxy = await startDaemon({
      daemon: 'kube-proxy-ts',
      netns,
      args: [
        `--kubeconfig=${cluster.kubeconfig}`,
        '--hostname-override=edge-1',
        '--conntrack-max-per-core=0',
        '--proxy-mode=nftables',
      ],
      env,
      isReady: async () => (await netns.mustRun('nft', ['list', 'ruleset'])).includes(pod(50)),
      readyLimitMs: 60_000,
    })
    onTestFinished(() => proxy.stop('SIGKILL'))

    const entry = (port, to, from, protocol = 'udp') =>
      `-I -p ${protocol} -t 600 -s ${client} -d ${to} --sport ${port} --dport 53 -r ${from} -q ${client} --reply-port-src 53 --reply-port-dst ${port}`
    const entries = [
      entry(1001, vip(20), pod(1)),
      entry(1002, vip(20), pod(2), 'tcp --state ESTABLISHED'),
      entry(1003, vip(99), vip(99)),
      entry(1004, vip(21), pod(50)),
      entry(1005, vip(22), vip(22)),
      `${entry(1006, vip(20), pod(2))} --zone 7`,
      ...Array.from({ length: 600 }, (_, i) => entry(2000 + i, vip(20), pod(2 + (i % 11)))),
    ]
    await netns.mustRun('sh', ['-c', 'cat | conntrack -R -'], { input: `${entries.join('\n')}\n` })
    const left = async () => {
      const listing = await netns.mustRun('conntrack', ['-L', '-f', family.toLowerCase(), '-s', client])
      return (listing.match(/(?<=sport=)\d{4}/g) ?? []).map(Number).sort()
    }
    const expectLeft = (...clientPorts) => expect.poll(left, { timeout: 60_000, interval: 100 }).toEqual(clientPorts)
    expect(await left()).toHaveLength(606)

    await cluster.put([slice('logs', [1])])
    await expectLeft(1001, 1002, 1003, 1004, 1005)
    await cluster.remove([udpService('stats', 21)])
    await expectLeft(1001, 1002, 1003, 1005)
    await cluster.put([udpService('late', 22)])
    await expectLeft(1001, 1002, 1003)
    expect(proxy.output()).not.toContain('Failed to delete')
    expect(proxy.output().includes('Netlink is not available')).toBe(way === 'program')
    expect(proxy.output().includes('Using netlink')).toBe(way === 'netlink')
    expect(proxy.output()).not.toMatch(/ExperimentalWarning.*ffi/i)
  })
})
