// Tests which address and ports a Gateway gets, and the objects that the controller writes for it.

import { type KubeObject, snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, gateway, gatewayObject, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { translateCluster } from '../../generate/translate-cluster.ts'
import { gatewayServiceName } from '../../read/model/gateway-keys.ts'
import { planGatewaySlices } from './endpoint-slices.ts'
import { planGatewayServices } from './services.ts'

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

/** Applies the planned writes for three rounds (ports, Service, EndpointSlice), and returns all objects. */
function settle(...objects: KubeObject[]) {
  for (let round = 0; round < 3; round++) objects.push(...writesFor(objects).map(({ object }) => object))
  expect(writesFor(objects)).toEqual([])
  return objects
}

describe('a Gateway with its own Service', () => {
  it('gets a valid Service name and labels despite a long name, its address, and the endpoints of the controller', () => {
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

  it('has its Service restored when targetPort is edited to another port of the controller', () => {
    const objects = settle(gateway('shop/edge'))
    const edited = JSON.parse(JSON.stringify(objects[2]).replace('"targetPort":20000', '"targetPort":10254'))
    expect(writesFor([...objects, edited])).toEqual([{ verb: 'apply', object: objects[2] }])
  })

  it('does not overwrite an unrelated Service of the same name', () => {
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

describe('the source ranges of a Gateway', () => {
  const parametersRef = { group: '', kind: 'ConfigMap', name: 'own' }
  const edge = gateway('shop/edge', [{}], { infrastructure: { parametersRef } })
  const withRanges = (ranges) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace: 'shop', name: 'own' },
    data: ranges ? { 'load-balancer-source-ranges': ranges } : {},
  })

  it.each([
    ['', '10.1.2.3/8', ['10.0.0.0/8']],
    ['10.0.0.0/8', '10.1.0.0/16', ['10.1.0.0/16']],
    ['10.0.0.0/8, 192.0.2.0/24', '192.0.2.0/24', ['192.0.2.0/24']],
    ['10.1.0.0/16', '10.0.0.0/8', undefined],
    ['10.0.0.0/8', '10.1.0.0/16, 192.0.2.0/24', undefined],
    ['10.0.0.0/8', '10.0.0.0/8, 10.1.0.0/16', undefined],
    ['::/0', '10.0.0.0/8', undefined],
    ['10.0.0.0/8', '', undefined],
  ])('that change from %j to %j give a rejected update the ranges %j', (before, after, expected) => {
    const [write] = writesFor([...settle(edge, withRanges(before)), withRanges(after)])
    expect(write.ifRejected?.spec).toEqual(expected && { loadBalancerSourceRanges: expected })
  })

  it.each([
    ['another type', { type: 'NodePort' }, {}],
    [
      'a range of its other family',
      { ipFamilies: ['IPv4', 'IPv6'], loadBalancerSourceRanges: ['10.0.0.0/8', 'fd00::/8'] },
      {},
    ],
    ['a narrower annotation', {}, { 'service.beta.kubernetes.io/load-balancer-source-ranges': '10.1.0.0/16' }],
  ])('are not applied alone to a Service with %s', (_, spec, annotations) => {
    const objects = settle(edge, withRanges(''))
    const own = objects.find(({ kind }) => kind === 'Service')
    Object.assign(own.spec, spec)
    Object.assign(own.metadata.annotations, annotations)
    expect(
      writesFor([...objects, withRanges('10.0.0.0/8')]).find(({ object }) => object.kind === 'Service').ifRejected,
    ).toBeUndefined()
  })

  it.each([
    ['NodePort', 'InvalidParameters'],
    ['ClusterIP', 'Accepted'],
    ['LoadBalancer', 'Accepted'],
  ])('with --gateway-service-type=%s give it the reason %s', (serviceType, reason) => {
    const { gateways } = modelOf([edge, withRanges('10.0.0.0/8')], { serviceType }).gateway.resolution
    expect(gateways[0].conditions[0]).toMatchObject({ type: 'Accepted', reason })
  })
})

describe('load-balancer-class', () => {
  const key = 'load-balancer-class'
  const parametersOf = (namespace, data) => {
    const parametersRef = { group: '', kind: 'ConfigMap', namespace, name: 'parameters' }
    return [parametersRef, { apiVersion: 'v1', kind: 'ConfigMap', metadata: parametersRef, data }]
  }

  it.each([
    [{ [key]: 'service.k8s.aws/nlb' }, {}, ['service.k8s.aws/nlb']],
    [{ [key]: 'service.k8s.aws/nlb' }, { 'service-type': 'ClusterIP' }, [undefined]],
    [{ 'gateway-keys': key }, { [key]: 'tailscale' }, ['tailscale']],
    [{}, { [key]: 'tailscale' }, []],
    [{ [key]: 'a/b/c' }, {}, []],
    [{ [key]: 'a, b' }, {}, []],
  ])('with %j in the class and %j in the Gateway, gives Services of the classes %j', (ofClass, ofGateway, classes) => {
    const [[classRef, classMap], [ownRef, ownMap]] = [parametersOf('system', ofClass), parametersOf('shop', ofGateway)]
    const objects = settle(
      gatewayObject('GatewayClass', 'kubewire', { controllerName: 'a/b', parametersRef: classRef }),
      gateway('shop/edge', [{}], { infrastructure: { parametersRef: ownRef } }),
      classMap,
      ownMap,
    )
    expect(objects.filter(({ kind }) => kind === 'Service').map(({ spec }) => spec.loadBalancerClass)).toEqual(classes)
  })
})

describe('invalid parameters of a GatewayClass', () => {
  const ranges = 'load-balancer-source-ranges'
  const parametersRef = { group: '', kind: 'ConfigMap', namespace: 'system', name: 'class' }
  const named = gatewayObject('GatewayClass', 'kubewire', { controllerName: 'a/b', parametersRef })
  const withData = (data) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: parametersRef, data })
  const good = { [ranges]: '10.0.0.0/8' }

  it.each([
    [
      'keep the last good source ranges if the new value is invalid',
      good,
      { [ranges]: '10.0.0.0/88' },
      { sourceRanges: ['10.0.0.0/8'] },
    ],
    [
      'keep the last good source ranges if the key is misspelled',
      good,
      { ranges: '10.0.0.0/8' },
      { sourceRanges: ['10.0.0.0/8'] },
    ],
    [
      'apply valid new source ranges alongside an unknown key',
      good,
      { [ranges]: '10.1.0.0/16', x: '' },
      { sourceRanges: ['10.1.0.0/16'] },
    ],
    [
      'ignore use-proxy-protocol without trusted-proxies',
      {},
      { 'use-proxy-protocol': 'true' },
      { usesProxyProtocol: undefined },
    ],
    [
      'ignore use-forwarded-proto without trusted-proxies',
      {},
      { 'use-forwarded-proto': 'true' },
      { usesForwardedProto: undefined },
    ],
    [
      'apply use-forwarded-proto with trusted-proxies alongside an unknown key',
      {},
      { 'use-forwarded-proto': 'true', 'trusted-proxies': '10.0.0.0/8', typo: '' },
      { usesForwardedProto: true },
    ],
    ['close the ports if the first source ranges are invalid', {}, { [ranges]: '10.0.0.0/88' }, undefined],
    [
      'close the ports if the first source ranges have a misspelled key',
      {},
      { loadBalancerSourceRanges: '10.0.0.0/8' },
      undefined,
    ],
  ])('%s', (_, before, after, parameters) => {
    const running = settle(named, withData(before), gateway('shop/edge'))
    const { ports } = modelOf(settle(...running, withData(after), gateway('shop/new'))).gateway
    expect(ports).toMatchObject(parameters ? [{ gateway: { name: 'edge' }, parameters }] : [])
  })
})

describe('the shared address', () => {
  it('does not serve a Gateway with infrastructure annotations, a duplicate hostname, or port 8080', () => {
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
