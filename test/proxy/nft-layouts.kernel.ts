// Random clusters in both nftables layouts: the kernel accepts every change and lists the wanted table, and that listing,
// read as text, treats every packet as kube-proxy's layout does. `KUBEWIRE_ROUNDS` sets the length.

import {
  auditNftListing,
  type BuiltNftTable,
  buildNftTable,
  createNftTableBuilder,
  createRulesetBuilder,
  type NftOptions,
  type Packet,
  type PortView,
  parseNftListing,
  parseNftRuleset,
  planNft,
  proxyOptions,
  type TraceableTable,
  traceNftPacket,
} from '@kubewire/iptables-gen'
import { diffFromNothing, diffNftListing } from '@kubewire/iptables-gen/internal'
import { type KubeObject, parseCidr, parseIp, snapshotOf } from '@kubewire/kube-model'
import { describe, expect, it, onTestFinished } from 'vitest'
import { randomService, randomSlice, serviceName } from '../differential/proxy-objects.ts'
import { seeded } from '../differential/seeded.ts'
import { whyNoProxy } from '../harness/guards.ts'
import { createNetns } from '../harness/netns.ts'

const reason = whyNoProxy()
if (reason !== undefined) console.log(`nft-layouts.kernel.ts skipped: ${reason}`)

const rounds = Number(process.env['KUBEWIRE_ROUNDS'] ?? 12)
const networks = [
  { family: 4, node: '192.168.50.2', pods: '10.244.0.0/16', clients: ['10.244.1.7', '203.0.113.200', '198.51.100.8'] },
  { family: 6, node: 'fd00:50::2', pods: 'fd00:244::/48', clients: ['fd00:244:0:1::7', '2001:db8::9', '2001:db9::9'] },
] as const
const machine = { localAddresses: [parseCidr('192.168.50.2/32')!, parseCidr('fd00:50::2/128')!] }

function packetsTo({ facts }: PortView, { node, clients }: (typeof networks)[number]): Packet[] {
  const destinations = [
    ...[facts.clusterIp, ...facts.externalIps, ...facts.vips].map((destination) => ({
      destination,
      destinationPort: facts.port,
    })),
    { destination: parseIp(node)!, destinationPort: facts.nodePort ?? 30_000 },
  ]
  return [node, ...clients].flatMap((from) =>
    destinations.map(
      (to): Packet => ({
        entry: from === node ? 'local' : 'arriving',
        protocol: facts.protocol,
        source: parseIp(from)!,
        ...to,
      }),
    ),
  )
}

function results(table: TraceableTable, packet: Packet): string[] {
  const { outcomes } = traceNftPacket(table, packet, machine).trace
  return outcomes
    .map(({ verdict, probability, assumptions, packet: { destination, destinationPort, isSnat } }) =>
      [verdict, destination.text, destinationPort, isSnat, (1 / probability).toFixed(1), assumptions].join(' '),
    )
    .sort()
}

describe.skipIf(reason !== undefined)('nftables layouts', () => {
  it.each(networks)(
    'agree on random IPv$family clusters',
    async (network) => {
      const { family } = network
      const netns = await createNetns('layouts')
      onTestFinished(() => netns.close())
      const list = (...flags: string[]) => netns.mustRun('nft', [...flags, 'list', 'ruleset'])
      const random = seeded(family)
      const common = {
        ...proxyOptions({
          family,
          nodeName: 'node-a',
          nodeIp: parseIp(network.node)!,
          detector: { kind: 'cidr', cidr: parseCidr(network.pods)! },
        }),
        serviceCidrs: [],
      }
      const [rulesets, tables] = [createRulesetBuilder(), createNftTableBuilder()]
      const objects: unknown[][] = []
      let installed: BuiltNftTable | undefined
      let listed = parseNftListing('')
      for (let round = 0; round < rounds; round++) {
        for (const n of random.some([1, 2, 3, 4, 5], 0.6))
          objects[n] = [
            randomService(random, [`IPv${family}`], n),
            randomSlice(random, serviceName(n), `IPv${family}`, 0),
          ]
        const options: NftOptions = { ...common, layout: round % 6 === 3 ? 'kube-proxy' : 'flat' }
        const built = rulesets.build(snapshotOf(objects.flat() as KubeObject[]), common)
        const table = tables.build(built, options)
        const changes = installed
          ? (table.changesSince(installed) ?? diffNftListing(listed, table))
          : diffFromNothing(table)
        for (const step of planNft(changes!, { family, takesRulesInChains: round % 4 < 2 }))
          await netns.mustRun('nft', ['-f', '-'], { input: step.text() })
        installed = table
        listed = parseNftListing(await list('-s', '-y'))
        expect(auditNftListing(listed, table)).toEqual([])

        const read = parseNftRuleset(await list(...random.some(['-a', '-n'], 0.5)), family)!
        expect(read.assumptions).toEqual([])
        const reference = { ...buildNftTable(built.ports, common) }
        for (const packet of built.ports.flatMap((port) => packetsTo(port, network)))
          expect(
            results(read.table, packet),
            `round ${round}: ${packet.source.text} to ${packet.destination.text}`,
          ).toEqual(results(reference, packet))
      }
    },
    rounds * 15_000,
  )
})
