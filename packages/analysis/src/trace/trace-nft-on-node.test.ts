import { withDefaults } from '@kubewire/iptables-gen/config'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { explainProxy } from './explain-proxy.ts'

// In the style of kube-proxy 1.31.
const listing = `table ip kube-proxy {
  map service-ips {
    type ipv4_addr . inet_proto . inet_service : verdict
    comment "ClusterIP, ExternalIP and LoadBalancer IP traffic"
    elements = { 10.96.0.1 . tcp . 80 : goto service-A-shop/web/tcp/,
      10.96.0.2 . tcp . 80 : drop }
  }
  chain nat-prerouting {
    type nat hook prerouting priority dstnat; policy accept;
    RULE
    ip daddr . meta l4proto . th dport vmap @service-ips
  }
  chain nat-postrouting {
    type nat hook postrouting priority srcnat; policy accept;
    meta mark & 0x00004000 == 0x00000000 return
    meta mark set meta mark ^ 0x00004000
    masquerade fully-random
  }
  chain mark-for-masquerade {
    meta mark set meta mark | 0x00004000
  }
  chain service-A-shop/web/tcp/ {
    ip daddr 10.96.0.1 tcp dport 80 ip saddr != 10.244.0.0/16 jump mark-for-masquerade
    numgen random mod 1 vmap { 0 : goto endpoint-B }
  }
  chain endpoint-B {
    ip saddr 10.244.1.5 jump mark-for-masquerade
    meta l4proto tcp counter packets 3 bytes 180 dnat to 10.244.1.5:8080 # handle 9
  }
}
`
const withRule = (rule = '') => listing.replace('RULE', rule)
const verdict = (text: string, from = '10.244.1.9') =>
  explainProxy([], { from, to: '10.96.0.1:80', rules: { text, fileName: 'rules.nft' } }).explanation.what
const reached = 'reaches 10.244.1.5:8080 with its own source'

describe('an nft listing', () => {
  it.each([
    ['as it is', withRule(), reached],
    ['with CRLF and no indentation', withRule().replaceAll(/\n */g, '\r\n'), reached],
    ['with an unsupported rule for other packets', withRule('udp dport 53 notrack'), reached],
    ['with an added drop', withRule('ip saddr { 10.0.0.1, 10.244.1.8-10.244.1.9 } drop'), 'is dropped'],
    ['with a drop policy', withRule('return').replace('accept', 'drop'), 'is dropped'],
  ])('%s', (_name, text, wanted) => expect(verdict(text)).toBe(wanted))

  it('masquerades hairpin traffic', () =>
    expect(verdict(withRule(), '10.244.1.5')).toContain('from an address of this node'))

  it.each([
    [withRule('limit rate 1/second drop'), 'unsupported nat-prerouting rule 1 (limit rate 1/second drop)'],
    [withRule('ip saddr @unknown drop'), '@unknown'],
    [withRule('iifname "eth0" drop'), 'the input interface is not eth0'],
    [withRule('jump nowhere'), 'missing chain nowhere'],
    [withRule('jump nat-prerouting'), 'looping chain'],
    [withRule().replace('. 80 :', '. "http" :'), '@service-ips'],
    [withRule().replace(/elements = [^}]*\}/, ''), '--terse'],
    [withRule().slice(0, -30), 'missing end'],
    [`table inet firewalld {\nchain input {\n}\n}\n${withRule()}`, 'other tables (inet firewalld)'],
  ])('states assumption %#', (text, words) =>
    expect(verdict(text).split('; assuming that ').slice(1).join()).toContain(words),
  )

  it("is rejected without the proxy's table", () =>
    expect(() => verdict('table ip nat {\n}\n')).toThrow('no table ip kube-proxy'))
})

it.each([
  [
    'a configuration in nftables mode',
    { configuration: withDefaults(new Map([['mode', 'nftables']])) },
    'goto service-',
  ],
  ['the flat layout', { nftablesLayout: 'flat' }, 'flat/endpoints-ips-tcp'],
] as const)('traces manifests with %s', (_name, settings, step) => {
  const cidr = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'ServiceCIDR',
    metadata: { name: 'kubernetes' },
    spec: { cidrs: ['10.96.0.0/12'] },
  }
  const objects = [service('shop/web', { clusterIP: '10.96.0.1' }), endpointSlice('shop/web', ['10.244.1.5']), cidr]
  const explain = (to: string) => explainProxy(objects, { ...settings, from: '10.244.1.9', to }).explanation
  expect(['10.96.0.1:80', '10.96.0.1:81', '10.96.0.2:80'].map((to) => explain(to).what)).toEqual([
    reached,
    'is rejected',
    'is dropped',
  ])
  expect(JSON.stringify(explain('10.96.0.1:80').steps)).toContain(step)
})
