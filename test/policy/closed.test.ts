// Closed means closed, with the packet tracer and the nginx simulator as the oracle. referee.kernel.ts has the same
// property for the real daemons.

import { buildRuleset, proxyOptions, simulatePacket } from '@kubewire/iptables-gen'
import { parseIp, snapshotOf } from '@kubewire/kube-model'
import { offlineGatewayOptions } from '@kubewire/nginx-gen/gateway'
import { simulateController, translateCluster } from '@kubewire/nginx-gen/internal'
import { assertThat, loadCluster } from '@kubewire/testing'
import { expect, it } from 'vitest'
import { configMap, loadRepository } from './closed/objects.ts'
import {
  client,
  closedVerdicts,
  forgedAddresses,
  nodeAddress,
  seededRepository,
  seededSites,
} from './closed/seeded-front.ts'
import { withUnknowns } from './closed/seeded-unknowns.ts'
import { forSeeds } from './for-seeds.ts'
import { object } from './referee-cluster.ts'

const slice = (namespace, name, port) => ({
  ...object(
    'discovery.k8s.io/v1 EndpointSlice',
    namespace,
    name,
    {},
    { labels: { 'kubernetes.io/service-name': name } },
  ),
  addressType: 'IPv4',
  ports: [{ port }],
  endpoints: [{ addresses: ['10.244.1.80'], nodeName: 'node-1' }],
})

/** Returns the addresses from which the client's connections may reach nginx. */
function peersBehind({ policy }) {
  const spec = { type: 'LoadBalancer', clusterIP: '10.96.0.80', externalTrafficPolicy: policy, ports: [{ port: 80 }] }
  const status = { loadBalancer: { ingress: [{ ip: '203.0.113.10' }] } }
  const snapshot = snapshotOf([object('v1 Service', 'edge', 'front', { spec, status }), slice('edge', 'front', 80)])
  const { ruleset } = buildRuleset(snapshot, proxyOptions({ family: 4, nodeName: 'node-1' }))
  const [source, destination] = [client, '203.0.113.10'].map(parseIp)
  const { outcomes } = simulatePacket(
    ruleset,
    {
      entry: 'arriving',
      protocol: 'tcp',
      source,
      destination,
      destinationPort: 80,
    },
    { localAddresses: [] },
  )
  expect(outcomes.map(({ packet }) => packet.isDnat)).toEqual([true])
  // A node masquerades with the address of its network card or of its bridge.
  return outcomes[0].packet.isSnat ? [nodeAddress, '10.244.1.1'] : [client]
}

function getsIn(common, { name, scheme = 'http' }, front) {
  if (front.isInternal) return false
  const objects = [...common, slice('shop', name, 8080), configMap('edge', 'settings', front.settings)]
  const gateway = { ...offlineGatewayOptions, shared: ['*'] }
  const options = { configMap: 'edge/settings', gateway, sslPassthrough: front.passesThrough ?? false }
  const model = translateCluster(snapshotOf(objects), options).value
  return peersBehind(front).some((clientAddress) =>
    forgedAddresses.some((forged) => {
      const headers = forged ? { 'x-forwarded-for': forged } : {}
      const request = { scheme, host: `${name}.test`, clientAddress, headers }
      return simulateController(model, request).branches[0].decision.kind === 'proxied'
    }),
  )
}

it.each([
  ['rendered controllers', (random) => seededSites(random, random.integer(1, 2), 3), loadCluster],
  [
    'releases, passthrough, two controllers of one class and variables',
    (random) => seededRepository(random, 3),
    (files) => loadRepository(files, { isComplete: true }),
  ],
])('calls no site closed that the client reaches, with %s', async (_, draw, load) => {
  const counts = { closed: 0, open: 0 }
  await forSeeds(async (random) => {
    const { sites, common, files } = draw(random)
    const verdicts = await closedVerdicts(load(files), sites)
    for (const [at, site] of sites.entries()) {
      const isOpen = [site.front, site.twin ?? []].flat().some((front) => getsIn(common, site, front))
      if (isOpen) expect(verdicts[at], JSON.stringify(site)).toEqual([])
      counts.open += Number(isOpen)
      counts.closed += Number(verdicts[at].length > 0)
    }
  }, 20)
  expect(Math.min(counts.closed, counts.open)).toBeGreaterThan(10)
})

it('calls no site closed that an unknown annotation or object opens', async () => {
  const counts = { closed: 0, openedByUnknown: 0 }
  await forSeeds(async (random) => {
    const { sites, common, files: known } = seededRepository(random, 3)
    const { files, opened } = withUnknowns(random, known, sites)
    const verdicts = await closedVerdicts(loadRepository(files, { isComplete: true }), sites)
    for (const [at, site] of sites.entries()) {
      const fronts = [site.front, site.twin ?? []].flat()
      const exposed = fronts.filter((one) => !one.isInternal || opened.fronts.has(one.name))
      const isOpen = exposed.some(
        (front) => opened.protections.has(site.name) || getsIn(common, site, { ...front, isInternal: false }),
      )
      if (isOpen) expect(verdicts[at], JSON.stringify(site)).toEqual([])
      if (opened.services.has(site.name)) expect(verdicts[at], JSON.stringify(site)).not.toContain('toIsolate')
      counts.openedByUnknown += Number(isOpen && !fronts.some((front) => getsIn(common, site, front)))
      counts.closed += Number(verdicts[at].length > 0)
    }
  }, 30)
  expect(Math.min(counts.closed, counts.openedByUnknown)).toBeGreaterThan(5)
})

it('dismisses each doubt about something unknown by the line that it names, and nothing else', async () => {
  let advised = 0
  await forSeeds(async (random) => {
    const { sites, files: known } = seededRepository(random, 3)
    const { files } = withUnknowns(random, known, sites)
    const reviewed = []
    let cluster = loadRepository(files, { isComplete: true })
    for (const { name, scheme = 'http' } of sites)
      for (const assertion of [
        (that) => that.not.toReach(client, `${scheme}://${name}.test/`, { credentials: ['none'] }),
        (that) => that.toIsolate(client, `svc/shop/${name}`),
        (that) => that.toRequireLogin(`${scheme}://${name}.test/`, { from: client }),
      ])
        for (;;) {
          const message = await Promise.try(assertion, assertThat(cluster)).then(() => '', String)
          const entries = /reviewed: \['(.*?)'\]/.exec(message)?.[1].split("', '")
          if (entries === undefined) break
          for (const entry of entries) expect(reviewed).not.toContain(entry)
          advised += 1
          reviewed.push(...entries)
          cluster = loadRepository(files, { isComplete: true, reviewed })
        }
    const without = await closedVerdicts(loadRepository(known, { isComplete: true }), sites)
    // A login is not tested behind a certain denial, but is behind a doubt that no assertion depends on.
    const withLines = (await closedVerdicts(cluster, sites)).map((tools, at) =>
      tools.filter((tool) => tool !== 'toRequireLogin' || without[at].includes(tool)),
    )
    expect(withLines).toEqual(without)
  }, 15)
  expect(advised).toBeGreaterThan(5)
})
