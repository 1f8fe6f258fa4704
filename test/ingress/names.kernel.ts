// Names that are looked up while nginx runs: a service of authentication, a target of copies, a TCP service.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { KubeObject } from '@kubewire/kube-model'
import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startDaemon } from '../harness/daemon.ts'
import { whyNoIngress } from '../harness/guards.ts'
import type { RunningProgram } from '../harness/process.ts'
import { startWorld, type World } from './world.ts'

const missing = whyNoIngress()
if (missing !== undefined) console.log(`names.kernel.ts is skipped: ${missing}`)

const prefix = 'nginx.ingress.kubernetes.io'

function site(name: string, annotations: { readonly [name: string]: string }): KubeObject {
  const backend = { service: { name: 'tea', port: { number: 80 } } }
  const rules = [
    { host: `${name}.example.org`, http: { paths: [{ path: '/', pathType: 'Prefix' as const, backend }] } },
  ]
  const named = Object.entries(annotations).map(([key, value]) => [`${prefix}/${key}`, value])
  return ingress(`shop/${name}`, { rules }, Object.fromEntries(named)) as KubeObject
}

/** A plugin of the name server. Other names below .test do not exist. */
const troubles = `let flakyCount = 0
export default (dns) => dns.definePlugin({ name: 'troubles', create: () => ({ async handle({ name }) {
  const found = (address) => dns.reply({ answer: [dns.addressRecord(name, 1, address)] })
  if (name === 'slow.test.') return new Promise((resolve) => setTimeout(resolve, 1500, found('10.20.3.5')))
  if (name === 'failing.test.' || (name === 'flaky.test.' && flakyCount++ > 0)) return dns.fail(dns.rcode.SERVFAIL, 'down')
  if (['flaky.test.', 'failing.test.svc.test.', 'short.test.svc.test.'].includes(name)) return found('10.20.3.5')
  if (name === 'flaky.test.svc.test.') return found('127.0.0.1')
  return name.endsWith('.test.') ? dns.reply({ rcode: dns.rcode.NXDOMAIN }) : dns.next
} }) })`

describe.skipIf(missing !== undefined)('names in annotations', () => {
  let world: World
  let dns: RunningProgram

  beforeAll(async () => {
    world = await startWorld({
      label: 'names',
      etc: { 'resolv.conf': 'nameserver 127.0.0.1\nsearch svc.test\n' },
      flags: ['--watch-ingress-without-class', '--tcp-services-configmap=shop/ports'],
      objects: [
        service('shop/tea', { ports: [{ port: 80, targetPort: 8080, protocol: 'TCP' }] }),
        endpointSlice('shop/tea', ['10.20.3.4']),
        service('shop/named', { type: 'ExternalName', externalName: 'auth.example.net', ports: [{ port: 8080 }] }),
        service('shop/gone', { type: 'ExternalName', externalName: 'gone.example.net', ports: [{ port: 8080 }] }),
        {
          ...{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'ports', namespace: 'shop' } },
          data: { '9001': 'shop/named:8080', '9002': 'shop/gone:8080' },
        } as KubeObject,
        site('asked', { 'auth-url': 'http://auth.example.net:8080/' }),
        site('unknown', { 'auth-url': 'http://gone.example.net:8080/' }),
        ...['slow', 'failing', 'flaky', 'short'].map((name) => site(name, { 'auth-url': `http://${name}.test:8080/` })),
        site('copied', { 'mirror-target': 'http://gone.example.net:8080/$request_uri' }),
      ],
    })
    const corefile = join(world.dir, 'Corefile')
    writeFileSync(corefile, '. {\n bind 127.0.0.1\n log\n troubles\n hosts {\n 10.20.3.5 auth.example.net\n }\n}\n')
    writeFileSync(join(world.dir, 'troubles.mjs'), troubles)
    dns = await startDaemon({
      daemon: 'coredns-ts',
      netns: world.netns,
      args: ['-conf', corefile, '-extension', join(world.dir, 'troubles.mjs')],
      isReady: async () =>
        (await world.netns.run('dig', ['+short', '+time=1', '+tries=1', '@127.0.0.1', 'auth.example.net'])).stdout !==
        '',
    })
  })
  afterAll(async () => {
    await dns?.stop()
    await world?.close()
  })

  it('of a service of authentication are looked up at the name servers of the host', async () => {
    await world.until('200 one', 'asked.example.org')
    expect(await world.ask('asked.example.org')).toBe('200 one')
  })

  it('of TCP services are followed by the controller', async () => {
    const ask = async (port: number): Promise<string> =>
      (await world.netns.run('curl', ['-s', '--max-time', '3', `http://127.0.0.1:${port}/`])).stdout
    // The name server started after the controller's first lookup.
    await world.daemon.waitUntil(async () => (await ask(9001)).includes('"name":"two"'))
    expect(await ask(9002)).toBe('')
  })

  it('of an auth host use the search list after NXDOMAIN, but not after SERVFAIL', async () => {
    expect([await world.ask('short.example.org'), await world.ask('failing.example.org')]).toEqual(['200 one', '500'])
    expect(world.daemon.output()).toContain('write its full name')
  })

  it('of an auth host keep their known address after SERVFAIL', async () => {
    await world.daemon.waitUntil(async () => {
      const hasFailed = /flaky\.test\. .*SERVFAIL/.test(dns.output())
      expect(await world.ask('flaky.example.org')).toBe('200 one')
      return hasFailed
    })
  })

  it('may take 1.5 s after many quick answers', async () => {
    expect(await world.ask('slow.example.org')).toBe('200 one')
  })

  it('that do not exist close what they guard, and nothing else', async () => {
    expect(await world.ask('unknown.example.org')).toBe('500')
    expect(await world.ask('copied.example.org')).toBe('200 one')
  })
})
