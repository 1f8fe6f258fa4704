import { describe, expect, it } from 'vitest'
import { summarizeChanges } from '../../fixtures/changes.ts'
import { configMap, endpointSlice, service } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { dnsChanges } from './dns-effects.ts'

const changes = (before, after, corefile) =>
  summarizeChanges(dnsChanges(...[before, after].map((objects) => toInput([objects].flat())), corefile))

describe('records', () => {
  const ports = [{ name: 'http', port: 80, protocol: 'TCP' }]
  const headless = (...slices) => [
    service('shop/tea', { clusterIP: 'None', ports }),
    ...slices.map((addresses, at) => {
      const one = endpointSlice('shop/tea', addresses, { ports })
      return { ...one, metadata: { ...one.metadata, name: `tea-${at}` } }
    }),
  ]
  const name = 'tea.shop.svc.cluster.local.'

  it('do not differ by their order, or by how endpoints are split into slices', () => {
    expect(changes(headless(['10.0.0.1', '10.0.0.2']), headless(['10.0.0.2'], ['10.0.0.1']))).toEqual([])
  })

  it('are told by name and type, without the PTR records that repeat them', () => {
    expect(changes(headless(['10.0.0.2', '10.0.0.1']), headless(['10.0.0.1']))).toEqual([
      `10-0-0-2.${name} | A | 10.0.0.2 → –`,
      `_http._tcp.${name} | SRV | 80 10-0-0-1.${name}, 80 10-0-0-2.${name} → 80 10-0-0-1.${name}`,
      `${name} | A | 10.0.0.1, 10.0.0.2 → 10.0.0.1`,
    ])
  })

  it('of the reverse zone are told if no other differs', () => {
    const corefile = { text: '. {\nkubernetes cluster.local in-addr.arpa\n}', fileName: 'Corefile' }
    const serving = (zones) => [
      service('shop/tea', { clusterIP: '10.96.4.4' }),
      configMap('kube-system/coredns', { Corefile: `. {\nkubernetes ${zones}\n}` }),
    ]
    const sides = [serving('cluster.local in-addr.arpa'), serving('cluster.local')]
    expect(changes(...sides)).toContainEqual(expect.stringContaining('in-addr.arpa. | '))
    expect(changes(...sides, corefile)).toEqual([])
  })
})

describe("the cluster's Corefile", () => {
  const custom = (text) => configMap('kube-system/coredns-custom', text === undefined ? {} : { 'a.server': text })

  it.each([
    ['a line that changes', 'a\nb 1\nc', 'a\nb 2\nc', 'b 1 → b 2'],
    ['the first line', 'a\nb', 'x\nb', 'a → x'],
    ['lines that are added', 'a\nc', 'a\nx\ny\nc', '– → x; y'],
    ['a line that is removed', 'a\nb\nc', 'a\nc', 'b → –'],
    ['a line that is repeated', 'a', 'a\na', '– → a'],
    ['a new key', undefined, 'a', '– → a'],
    ['a deleted key', 'a', undefined, 'a → –'],
    ['comments and layout', 'a  b # one two\n\nc', '# top\n  a b\nc', undefined],
    ['space within quotes', 'a "b c"', 'a "b  c"', 'a "b c" → a "b  c"'],
    ['a # within quotes', 'a "\\" #1"', 'a "\\" #2"', 'a "\\" #1" → a "\\" #2"'],
  ])('tells %s', (_, before, after, values) => {
    expect(changes(custom(before), custom(after))).toEqual(
      values ? [`ConfigMap kube-system/coredns-custom | a.server | ${values}`] : [],
    )
  })

  it('tells what no record shows', () => {
    const sides = [30, 60].map((ttl) => configMap('kube-system/coredns', { Corefile: `. {\ncache ${ttl}\n}` }))
    expect(changes(...sides)).toEqual(['ConfigMap kube-system/coredns | Corefile | cache 30 → cache 60'])
  })
})
