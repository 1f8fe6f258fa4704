// Closed means closed, with the packet tracer and the nginx simulator as the oracle. referee.kernel.ts has the same
// property for the real daemons.

import { buildRuleset, proxyOptions, simulatePacket } from '@kubewire/iptables-gen'
import { parseIp, snapshotOf } from '@kubewire/kube-model'
import { offlineGatewayOptions } from '@kubewire/nginx-gen/gateway'
import { simulateController, translateCluster } from '@kubewire/nginx-gen/internal'
import { loadCluster } from '@kubewire/testing'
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
