import { endpointSlice, namespace, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { dnsOf } from './dns-of.ts'
import './vitest.ts'

const dns = dnsOf([
  namespace('shop'),
  service('shop/tea', { clusterIP: '10.96.4.4', clusterIPs: ['10.96.4.4'] }),
  endpointSlice('shop/tea', ['10.244.1.11']),
])

describe('toAnswer', () => {
  it('passes for the records of a Service', async () => {
    await expect(dns).toAnswer('tea.shop.svc.cluster.local. A', ['tea.shop.svc.cluster.local. 5 IN A 10.96.4.4'])
  })

  it('passes for an object with rcode, aa and answer', async () => {
    await expect(dns).toAnswer('tee.shop.svc.cluster.local. A', { rcode: 'NXDOMAIN', aa: true, answer: [] })
  })

  it('passes for an object whose only address is answered twice, and fails if it has a second address', async () => {
    const ask = async (question) => {
      const reply = await dns.ask(question)
      return { ...reply, answer: [...reply.answer, ...reply.answer] }
    }
    const withAddresses = (...addresses) => ({ ask, addressesOf: () => addresses })
    const question = 'tea.shop.svc.cluster.local. A'
    await expect(withAddresses('10.96.4.4')).toAnswer(question, 'svc/shop/tea')
    await expect(withAddresses('10.96.4.4', '10.96.4.5')).not.toAnswer(question, 'svc/shop/tea')
  })

  it('fails with the expected and the actual records', async () => {
    const wrong = expect(dns).toAnswer('tea.shop.svc.cluster.local. A', [
      'tea.shop.svc.cluster.local. 5 IN A 10.96.4.5',
    ])
    await expect(wrong).rejects.toThrow(/expected \[.*10\.96\.4\.5\].*unexpected \[.*10\.96\.4\.4\]\nfound NOERROR/s)
  })

  it('can be negated with .not', async () => {
    await expect(dns).not.toAnswer('tea.shop.svc.cluster.local. A', { rcode: 'NXDOMAIN' })
    const wrong = expect(dns).not.toAnswer('tee.shop.svc.cluster.local. A', { rcode: 'NXDOMAIN' })
    await expect(wrong).rejects.toThrow(/expected a different answer, found\n {2}NXDOMAIN/)
  })

  it('uses the Corefile passed to dnsOf', async () => {
    const corefile = '. {\n    template IN A { answer "{{ .Name }} 60 IN A 192.0.2.1" }\n}\n'
    await expect(dnsOf([], { corefile: corefile.replace('. {', '.:53 {') })).toAnswer('a.example. A', [
      'a.example. 60 IN A 192.0.2.1',
    ])
  })
})
