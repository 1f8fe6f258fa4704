import { endpointSlice, node, pod, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import './vitest.ts'

const shop = {
  objects: [
    service('shop/tea', { clusterIP: '10.96.4.4' }),
    endpointSlice('shop/tea', ['10.244.1.11', '10.244.1.12']),
    service('shop/archive', { clusterIP: '10.96.4.5' }),
  ],
  node: 'node-1',
}

describe('toDeliver', () => {
  it('passes when all endpoints of a Service are listed, in any order', () => {
    expect(shop).toDeliver('10.244.1.9', '10.96.4.4:80', '10.244.1.12:8080 10.244.1.11:8080')
  })

  it('passes for a rejected packet, and checks masquerading only with isSourceRewritten', () => {
    expect(shop).toDeliver('10.244.1.9', '10.96.4.5:80', 'rejected')
    expect(shop).toDeliver('203.0.113.9', '10.96.4.4:80', '10.244.1.11:8080 10.244.1.12:8080', {
      isSourceRewritten: true,
    })
  })

  it('fails with the actual targets and the rules that matched', () => {
    expect(() => expect(shop).toDeliver('10.244.1.9', '10.96.4.4:80', 'dropped')).toThrow(
      /10\.244\.1\.9 → 10\.96\.4\.4:80: wanted dropped, found 10\.244\.1\.11:8080 .*KUBE-SVC-/s,
    )
    expect(() =>
      expect(shop).toDeliver('203.0.113.9', '10.96.4.5:80', 'rejected', { isSourceRewritten: true }),
    ).toThrow()
  })

  // With externalTrafficPolicy: Local and no local endpoint, an external IP serves only the node itself and Pods.
  it.each([
    ['node/edge-2', 'dropped'],
    ['node/edge', '10.244.1.11:8080'],
    ['node', '10.244.1.11:8080'],
    ['node 192.0.2.21', '10.244.1.11:8080'],
  ])('on the node edge, a packet from %s to an external IP with a Local policy gives %s', (from, landsOn) => {
    const objects = [
      node('edge', ['192.0.2.21']),
      node('edge-2', ['192.0.2.22']),
      service('shop/tea', {
        externalIPs: ['203.0.113.7'],
        clusterIP: '10.96.4.4',
        externalTrafficPolicy: 'Local',
        ports: [{ name: 'http', port: 80, targetPort: 8080 }],
      }),
      endpointSlice('shop/tea', [{ addresses: ['10.244.1.11'], nodeName: 'edge-2' }]),
    ]
    expect({ objects, node: 'edge' }).toDeliver(from, '203.0.113.7:80', landsOn)
  })

  it('inverts its result with .not', () => {
    expect(shop).not.toDeliver('10.244.1.9', '10.96.4.4:80', 'dropped')
    expect(() => expect(shop).not.toDeliver('10.244.1.9', '10.96.4.5:80', 'rejected')).toThrow(
      /wanted anything but rejected/,
    )
  })
})

describe('toDeliver in a dual-stack cluster', () => {
  const dualStack = { ipFamilies: ['IPv4', 'IPv6'], ipFamilyPolicy: 'RequireDualStack' }
  const objects = [
    ...shop.objects,
    service('shop/web', { clusterIP: '10.96.4.6', clusterIPs: ['10.96.4.6', 'fd00:96::6'], ...dualStack }),
    endpointSlice('shop/web', ['10.244.1.5']),
    endpointSlice('shop/web', ['fd00:244::5'], { suffix: 'v6' }),
    pod('shop/client', ['10.244.1.9', 'fd00:244::9']),
    node('edge-2', ['192.0.2.22', '2001:db8::22']),
  ]
  const setup = {
    objects,
    node: 'node-1',
    nodeAddresses: ['192.0.2.21', '2001:db8::21'],
    podCidr: '10.244.0.0/16,fd00:244::/64',
  }

  it.each([
    ['fd00:244::9', 'svc/shop/web:80', '[fd00:244::5]:8080'],
    ['10.244.1.9', 'svc/shop/web:80', '10.244.1.5:8080'],
    ['pod/shop/client', 'svc/web', '10.244.1.5:8080'],
    ['pod/shop/client', '[fd00:96::6]:80', '[fd00:244::5]:8080'],
    ['node/edge-2', '[fd00:96::6]:80/tcp', '[fd00:244::5]:8080'],
    ['node', '[fd00:96::6]:80', '[fd00:244::5]:8080'],
    ['fd00:244::8', 'pod/shop/client:80', 'untouched'],
  ])('delivers %s → %s to %s', (from, to, landsOn) => {
    expect(setup).toDeliver(from, to, landsOn)
  })

  it.each(['svc/shop/tea:80', '10.96.4.6:80'])('throws for an IPv6 client of %s, which is IPv4 only', (to) => {
    expect(() => expect(setup).toDeliver('fd00:244::9', to, 'rejected')).toThrow('two addresses of one family')
  })
})
