import { describe, expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { locationLines, renderShop, serverLines } from '../../fixtures/shop.ts'

const objects = [
  secret('shop/full', { 'ca.crt': pem.certificate, 'tls.crt': pem.certificate, 'tls.key': pem.key }),
  secret('shop/mixed', { 'tls.crt': pem.certificate, 'tls.key': pem.otherKey }),
]

describe('proxy-ssl-*', () => {
  it('have no effect without proxy-ssl-secret', () => {
    expect(locationLines(renderShop({ annotations: { 'proxy-ssl-verify': 'on' } })).join()).not.toContain('proxy_ssl')
  })

  it('verify the backend and present a client certificate', () => {
    const annotations = { 'proxy-ssl-secret': 'shop/full', 'proxy-ssl-verify': 'on', 'proxy-ssl-name': 'in.example' }
    const lines = locationLines(renderShop({ objects, annotations }))
    expect(lines).toContain('proxy_ssl_verify on')
    expect(lines).toContain('proxy_ssl_name in.example')
    expect(lines.join()).toMatch(/proxy_ssl_certificate_key [^,]*\/pair-[0-9a-f]{32}\.pem/)
  })

  it('write proxy_ssl_server_name in the server block only if proxy-ssl-name is set', () => {
    const annotations = { 'proxy-ssl-secret': 'shop/full', 'proxy-ssl-server-name': 'on' }
    expect(serverLines(renderShop({ objects, annotations })).join()).not.toContain('proxy_ssl_server_name')
    expect(locationLines(renderShop({ objects, annotations }))).toContain('proxy_ssl_server_name on')
    const named = serverLines(renderShop({ objects, annotations: { ...annotations, 'proxy-ssl-name': 'in.example' } }))
    expect(named).toContain('proxy_ssl_server_name on')
  })

  it('render grpc_ssl_* directives for a GRPCS backend', () => {
    const annotations = { 'proxy-ssl-secret': 'shop/full', 'backend-protocol': 'GRPCS' }
    expect(locationLines(renderShop({ objects, annotations })).join()).toContain('grpc_ssl_verify off')
  })

  it.each([['shop/gone'], ['shop/mixed'], ['other/full']])(
    'make the location return 503 if proxy-ssl-secret names the unusable Secret %s',
    (name) => {
      expect(locationLines(renderShop({ objects, annotations: { 'proxy-ssl-secret': name } }))).toContain('return 503')
    },
  )
})
