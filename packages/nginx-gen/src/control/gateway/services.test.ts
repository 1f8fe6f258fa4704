// Where Gateways are placed, and what the controller writes for them.

import { type KubeObject, snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, gateway, gatewayObject, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { translateCluster } from '../../generate/translate-cluster.ts'
import { gatewayServiceName, planGatewayServices, planGatewaySlices } from './services.ts'

const options = { controllerName: 'a/b', serviceType: 'LoadBalancer', portsConfigMap: 'system/ports' }
const base = [
  gatewayObject('GatewayClass', 'kubewire', { controllerName: 'a/b' }),
  endpointSlice('system/controller', ['10.0.0.1']),
]
const modelOf = (objects: KubeObject[], more = {}) =>
  translateCluster(snapshotOf([...base, ...objects]), { gateway: { ...options, ...more } }).value

function writesFor(objects: KubeObject[], more = {}) {
  const snapshot = snapshotOf([...base, ...objects])
  return [
    ...planGatewayServices(modelOf(objects, more), snapshot),
    ...planGatewaySlices(snapshot, options, 'system/controller'),
  ]
}

/** The objects after the three rounds that it takes: ports, Service, EndpointSlice. */
function settle(...objects: KubeObject[]) {
  for (let round = 0; round < 3; round++) objects.push(...writesFor(objects).map(({ object }) => object))
  expect(writesFor(objects)).toEqual([])
  return objects
}

describe('a Gateway with its own Service', () => {
  it('gets valid names and labels, its address, and the endpoints of the controller', () => {
    const spec = { addresses: [{ value: '192.0.2.7' }], infrastructure: { labels: { team: 'a' } } }
    const [, , created, slice] = settle(gateway(`shop/${'1.long'.repeat(42)}`, [{}], spec))
    expect(created?.metadata?.name).toMatch(/^[a-z][a-z0-9-]{1,62}$/)
    expect(Object.values(created?.metadata?.labels ?? {})).toEqual(['a', 'kubewire'])
    expect(created).toMatchObject({ spec: { loadBalancerIP: '192.0.2.7', ports: [{ port: 80, targetPort: 20000 }] } })
    expect(slice).toMatchObject({ endpoints: [{ addresses: ['10.0.0.1'] }], ports: [{ port: 20000 }] })
  })

  it('is dual-stack with an address of each family', () => {
    const addresses = [{ value: '192.0.2.7' }, { value: '2001:db8::7' }]
    expect(settle(gateway('shop/edge', [{}], { addresses }))[2].spec.ipFamilyPolicy).toBe('PreferDualStack')
  })

  it('does not get a port that was just freed', () => {
    const record = settle(gateway('shop/old')).filter(({ kind }) => kind === 'ConfigMap')
    expect(modelOf(settle(...settle(...record), gateway('shop/new'))).gateway?.ports).toMatchObject([
      { localPort: 20001 },
    ])
  })

  it('cannot reach another port through an edited Service', () => {
    const objects = settle(gateway('shop/edge'))
    const edited = JSON.parse(JSON.stringify(objects[2]).replace('"targetPort":20000', '"targetPort":10254'))
    expect(writesFor([...objects, edited])).toEqual([{ verb: 'apply', object: objects[2] }])
  })

  it('leaves a foreign Service of the same name alone', () => {
    expect(settle(gateway('shop/edge'), service(`shop/${gatewayServiceName('edge')}`)).map(({ kind }) => kind)).toEqual(
      ['Gateway', 'Service', 'ConfigMap'],
    )
  })

  it('loses its Service when it becomes shared, but not when its class is missing', () => {
    const objects = settle(gateway('shop/edge'))
    expect(writesFor(objects, { shared: ['shop/*'] }).map(({ verb }) => verb)).toContain('delete')
    expect(
      writesFor([...objects, gateway('shop/edge', [{}], { gatewayClassName: 'gone' })]).map(({ verb }) => verb),
    ).not.toContain('delete')
  })
})

describe('a mistake in the parameters of the class', () => {
  const ranges = 'load-balancer-source-ranges'
  const parametersRef = { group: '', kind: 'ConfigMap', namespace: 'system', name: 'class' }
  const named = gatewayObject('GatewayClass', 'kubewire', { controllerName: 'a/b', parametersRef })
  const withData = (data) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: parametersRef, data })
  const good = { [ranges]: '10.0.0.0/8' }

  it.each([
    ['an invalid value keeps the last good one', good, { [ranges]: '10.0.0.0/88' }, { sourceRanges: ['10.0.0.0/8'] }],
    ['a misspelled key removes nothing', good, { ranges: '10.0.0.0/8' }, { sourceRanges: ['10.0.0.0/8'] }],
    [
      'a valid restriction beside it applies',
      good,
      { [ranges]: '10.1.0.0/16', x: '' },
      { sourceRanges: ['10.1.0.0/16'] },
    ],
    [
      'PROXY protocol waits for trusted proxies',
      {},
      { 'use-proxy-protocol': 'true' },
      { usesProxyProtocol: undefined },
    ],
    ['so does the scheme', {}, { 'use-forwarded-proto': 'true' }, { usesForwardedProto: undefined }],
    [
      'the scheme of trusted proxies counts',
      {},
      { 'use-forwarded-proto': 'true', 'trusted-proxies': '10.0.0.0/8', typo: '' },
      { usesForwardedProto: true },
    ],
    ['invalid first source ranges deny', {}, { [ranges]: '10.0.0.0/88' }, undefined],
    ['so do misspelled ones', {}, { loadBalancerSourceRanges: '10.0.0.0/8' }, undefined],
  ])('%s', (_, before, after, parameters) => {
    const running = settle(named, withData(before), gateway('shop/edge'))
    const { ports } = modelOf(settle(...running, withData(after), gateway('shop/new'))).gateway
    expect(ports).toMatchObject(parameters ? [{ gateway: { name: 'edge' }, parameters }] : [])
  })
})

describe('the shared address', () => {
  it('takes neither an internal Gateway, nor another port, nor a hostname twice', () => {
    const internal = gateway('shop/a', [{}], { infrastructure: { annotations: { internal: 'true' } } })
    const model = modelOf([internal, gateway('shop/b'), gateway('shop/c'), gateway('shop/d', [{ port: 8080 }])], {
      serviceType: undefined,
    })
    expect(model.gateway?.ports).toMatchObject([{ gateway: { name: 'b' }, localPort: undefined }])
    expect(model.gateway?.resolution.gateways.map(({ listeners }) => listeners[0]?.fault?.reason)).toEqual([
      undefined,
      undefined,
      'HostnameConflict',
      'PortUnavailable',
    ])
  })
})
