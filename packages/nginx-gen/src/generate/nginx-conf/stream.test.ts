import { snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { configMap } from '../../fixtures/objects.ts'
import { printConfig } from '../../language/syntax/print.ts'
import { translateCluster } from '../translate-cluster.ts'
import type { ConfigPaths } from './paths.ts'
import { renderConfig } from './render.ts'

const objects = [
  service('shop/tea'),
  endpointSlice('shop/tea', ['10.244.1.5']),
  service('shop/named', { type: 'ExternalName', externalName: 'db.example.net' }),
]

/** Returns the `stream` block for one exposed port. */
function stream(value: string, settings: { readonly [key: string]: string }, paths: Partial<ConfigPaths>): string {
  const maps = [configMap('ingress/tcp', { '9000': value }), configMap('ingress/main', settings)]
  const options = { tcpServices: 'ingress/tcp', configMap: 'ingress/main' }
  const text = printConfig(renderConfig(translateCluster(snapshotOf([...objects, ...maps]), options).value, paths))
  return text.slice(text.indexOf('\nstream {'))
}

describe('TCP services', () => {
  const resolvers = { resolvers: ['192.0.2.53'] }

  it('proxy to an upstream that lists their endpoints', () => {
    const text = stream('shop/tea:80', {}, resolvers)
    expect(text).toMatch(/upstream tcp-9000 \{\s+server 10\.244\.1\.5:8080;/)
    expect(text).toContain('proxy_pass tcp-9000;')
    expect(text).not.toContain('set_real_ip_from')
  })

  it('resolve an ExternalName for each connection, so that an unresolvable name cannot fail a reload', () => {
    const text = stream('shop/named:80', {}, resolvers)
    expect(text).toContain('resolver 192.0.2.53')
    expect(text).toMatch(/set \$stream_target "?db\.example\.net:\d+"?;\s+proxy_pass \$stream_target;/)
    expect(text).not.toContain('upstream tcp-')
  })

  it('put an ExternalName in an upstream if no DNS server is known', () => {
    expect(stream('shop/named:80', {}, {})).toMatch(/upstream tcp-9000 \{\s+server db\.example\.net:\d+;/)
  })

  it.each([
    ['shop/tea:80:PROXY', {}, '5s'],
    ['shop/tea:80:PROXY', { 'proxy-protocol-header-timeout': '1m' }, '1m'],
    ['shop/tea:80::PROXY', {}, undefined],
  ])('%s with the settings %o has the proxy_protocol_timeout %s', (value, settings, timeout) => {
    expect(/proxy_protocol_timeout (\w+);/.exec(stream(value, settings, resolvers))?.[1]).toBe(timeout)
  })

  it('take the client address from the PROXY header of trusted proxies with enable-real-ip', () => {
    const settings = { 'enable-real-ip': 'true', 'proxy-real-ip-cidr': '192.0.2.0/24,198.51.100.7' }
    const text = stream('shop/tea:80:PROXY:PROXY', settings, resolvers)
    expect(text).toContain('set_real_ip_from 192.0.2.0/24;\n  set_real_ip_from 198.51.100.7;')
  })
})

describe('TCP services in the running controller', () => {
  const options = { tcpServices: 'ingress/tcp', host: { addresses: [], hasResolver: true } }
  const exposed = (value) =>
    translateCluster(snapshotOf([...objects, configMap('ingress/tcp', { 9000: value })]), options)

  it.each(['shop/gone:80', 'shop/tea:81'])(
    'keep the port open without endpoints, and report a problem, if the target %s does not exist',
    (value) => {
      expect(exposed(value)).toMatchObject({
        value: { stream: [{ port: 9000, endpoints: [] }] },
        problems: [{ code: 'NGX_STREAM' }],
      })
    },
  )
})
