import { snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { createRulesetBuilder } from './build-ruleset.ts'
import { proxyOptions } from './options.ts'
import { staleFlows } from './stale-flows.ts'
import { createUdpFlowTracker } from './udp-flow-tracker.ts'

const udp = [{ name: 'dns', port: 53, protocol: 'UDP' }]
const dns = (spec = {}) => service('shop/dns', { clusterIP: '10.96.0.10', ports: udp, ...spec })
const pods = (...addresses) => endpointSlice('shop/dns', addresses, { ports: udp })
const withNodePort = dns({ type: 'NodePort', ports: [{ ...udp[0], nodePort: 30_053 }] })
const pod = pods('10.244.1.5')
const flow = (destination, destinationPort, replySource, replySourcePort = 53) => ({
  ...{ protocol: 'udp', source: '192.0.2.9', sourcePort: 4000 },
  ...{ destination, destinationPort, replySource, replySourcePort },
})
const toPod = flow('10.96.0.10', 53, '10.244.1.5')

const isOnNode = (address) => address === '192.0.2.1'

function start() {
  const [builder, tracker] = [createRulesetBuilder(), createUdpFlowTracker()]
  const build = (objects) => builder.build(snapshotOf(objects), proxyOptions({ family: 4, nodeName: 'edge-1' }))
  return { tracker, build, install: (objects, isFull = false) => tracker.recordInstalledRules(build(objects), isFull) }
}

it.each([
  ['deletes a flow to a deleted Service', [dns(), pod], [pod], toPod, true],
  [
    'deletes a flow that started before its Service existed',
    [pod],
    [dns(), pod],
    flow('10.96.0.10', 53, '10.96.0.10'),
    true,
  ],
  [
    'deletes a flow that started before its external IP was added',
    [dns(), pod],
    [dns({ externalIPs: ['192.0.2.7'] }), pod],
    flow('192.0.2.7', 53, '192.0.2.7'),
    true,
  ],
  [
    'deletes a flow through a removed NodePort',
    [withNodePort, pod],
    [dns(), pod],
    flow('192.0.2.1', 30_053, '10.244.1.5'),
    true,
  ],
  [
    'keeps a flow that another program DNATs on a removed NodePort',
    [withNodePort, pod],
    [dns(), pod],
    flow('192.0.2.1', 30_053, '172.17.0.2'),
    false,
  ],
  [
    'keeps a flow without DNAT to a removed cluster IP',
    [dns(), pod],
    [pod],
    flow('10.96.0.10', 53, '10.96.0.10'),
    false,
  ],
  [
    "keeps a flow to a removed NodePort's number on another host",
    [withNodePort, pod],
    [dns(), pod],
    flow('203.0.113.9', 30_053, '10.244.1.5'),
    false,
  ],
  [
    'keeps a flow through a NodePort that lost its last endpoint',
    [withNodePort, pod],
    [withNodePort],
    flow('192.0.2.1', 30_053, '10.244.1.5'),
    false,
  ],
  [
    'keeps a TCP connection to the address of a deleted Service',
    [dns(), pod],
    [pod],
    { ...toPod, protocol: 'tcp' },
    false,
  ],
  ['deletes a flow to a replaced endpoint', [dns(), pod], [dns(), pods('10.244.1.6')], toPod, true],
  ['keeps a flow to an unchanged endpoint when the Service changes', [withNodePort, pod], [dns(), pod], toPod, false],
])('%s', (_name, before, after, one, isStale) => {
  const { tracker, install } = start()
  install(before, true)
  expect(install(after)).toBe(true)
  expect(tracker.createStaleFlowCheck(isOnNode)(one)).toBe(isStale ? 'shop/dns:dns' : undefined)
})

it('requests a cleanup after a full sync, but not after a TCP Service is added', () => {
  const { install } = start()
  const objects = [dns(), pod]
  const web = service('shop/web', { clusterIP: '10.96.4.4' })
  expect([install(objects, true), install([...objects, web]), install([...objects, web], true)]).toEqual([
    true,
    false,
    true,
  ])
})

it('requests a cleanup for a new Service only once it has endpoints', () => {
  const { install } = start()
  const early = dns()
  expect([install([], true), install([early]), install([early, pod])]).toEqual([false, false, true])
})

it('forgets a removed address only after a cleanup that started after the removal', () => {
  const { tracker, install } = start()
  install([dns(), pod], true)
  const early = tracker.beginCleanUp()
  install([])
  early()
  expect(tracker.createStaleFlowCheck(isOnNode)(toPod)).toBeDefined()
  tracker.beginCleanUp()()
  expect(tracker.createStaleFlowCheck(isOnNode)(toPod)).toBeUndefined()
})

it('requests a cleanup after a full sync even if a Service has no endpoints', () => {
  expect(start().install([dns()], true)).toBe(true)
})

it('does not request a cleanup when the endpoints of a TCP Service change', () => {
  const { install } = start()
  const web = service('shop/web', { clusterIP: '10.96.4.4' })
  const webPods = (address) => endpointSlice('shop/web', [address])
  expect([install([web, webPods('10.244.1.7')], true), install([web, webPods('10.244.1.8')])]).toEqual([false, false])
})

it('remembers an address that was removed again during a cleanup', () => {
  const { tracker, install } = start()
  install([dns(), pod], true)
  install([])
  const finish = tracker.beginCleanUp()
  install([dns(), pod])
  install([])
  finish()
  expect(tracker.createStaleFlowCheck(isOnNode)(toPod)).toBeDefined()
})

const savedRule = (address) => `-A KUBE-SERVICES -d ${address}/32 -p udp -m udp --dport 53 -j KUBE-SVC-A\n`

it('deletes only the flows of a Service that was deleted while the proxy was down', () => {
  const { tracker, install } = start()
  tracker.recordPreviousRules(savedRule('10.96.0.10') + savedRule('10.96.0.11'))
  install([dns(), pod], true)
  const flows = ['10.96.0.10', '10.96.0.11', '10.96.0.12'].map((address) => flow(address, 53, '10.244.1.5'))
  expect(flows.map(tracker.createStaleFlowCheck(isOnNode))).toEqual([undefined, '10.96.0.11:53', undefined])
})

it('requests a cleanup if the last UDP Service was deleted while the proxy was down', () => {
  const { tracker, install } = start()
  tracker.recordPreviousRules(savedRule('10.96.0.10'))
  expect([install([], true), install([])]).toEqual([true, false])
})

it('remembers only the newest 10,000 removed addresses while cleanups fail', () => {
  const { tracker } = start()
  const addresses = Array.from({ length: 10_001 }, (_, i) => `10.96.${i >> 8}.${i & 255}`)
  tracker.recordPreviousRules(addresses.map(savedRule).join(''))
  const isStale = tracker.createStaleFlowCheck(isOnNode)
  expect(addresses.slice(0, 2).map((address) => isStale(flow(address, 53, '10.244.1.5')))).toEqual([
    undefined,
    '10.96.0.1:53',
  ])
})

it('agrees with staleFlows while objects change and syncs fail', () => {
  const endMs = Date.now() + 1000 * Number(process.env.KUBEWIRE_FUZZ_SECONDS ?? 0)
  const { tracker, build } = start()
  const flows = ['10.244.1.5', '10.244.1.6'].flatMap((to) => [
    flow('10.96.0.10', 53, to),
    flow('192.0.2.1', 30_053, to),
  ])
  const [services, slices] = [
    [[], [dns()], [withNodePort]],
    [[], [pod], [pods('10.244.1.6')]],
  ]
  let seed = Number(process.env.KUBEWIRE_SEED ?? 1) || 1
  for (let step = 0, hasFailed = false; step < 200 || Date.now() < endMs; step++) {
    seed = (seed * 48_271) % 2_147_483_647
    const built = build([...services[seed % 3], ...slices[(seed >> 4) % 3]])
    const isFull = hasFailed
    hasFailed = seed % 7 === 0
    if (hasFailed) continue
    tracker.recordInstalledRules(built, isFull)
    tracker.beginCleanUp()()
    expect(flows.filter(tracker.createStaleFlowCheck(isOnNode))).toEqual(
      staleFlows(flows, built.ports, isOnNode).map((stale) => stale.flow),
    )
  }
})
