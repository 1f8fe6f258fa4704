import { describe, expect, it } from 'vitest'
import { locationLines, renderShop, serverLines } from '../../fixtures/shop.ts'

describe('annotations of a whole host', () => {
  it('server-alias adds names to server_name, sorted and without duplicates', () => {
    const built = renderShop({ annotations: { 'server-alias': 'b.example, a.example, b.example, tea.example' } })
    expect(serverLines(built)[0]).toBe('server_name tea.example a.example b.example')
  })

  it('server-alias accepts a regex', () => {
    expect(serverLines(renderShop({ annotations: { 'server-alias': '~^t\\d+\\.example$' } }))[0]).toMatch(/~\^t/)
  })

  it.each([['~^('], ['a.example; return 299'], ['a b']])('the invalid server-alias %s rejects the Ingress', (value) => {
    expect(renderShop({ annotations: { 'server-alias': value } }).translation.accepted).toEqual([])
  })

  it('ssl-ciphers and ssl-prefer-server-ciphers are rendered in the server block', () => {
    const annotations = { 'ssl-ciphers': 'ALL:!aNULL', 'ssl-prefer-server-ciphers': 'true' }
    expect(serverLines(renderShop({ annotations }))).toEqual(
      expect.arrayContaining(['ssl_ciphers ALL:!aNULL', 'ssl_prefer_server_ciphers on']),
    )
  })

  it.each([['ALL:!EXPORT56:RC4+RSA:@STRENGTH'], ['DEFAULT@SECLEVEL=0:!aNULL'], ['HIGH:']])(
    'ssl-ciphers accepts %s',
    (value) => {
      expect(serverLines(renderShop({ annotations: { 'ssl-ciphers': value } }))).toContain(`ssl_ciphers ${value}`)
    },
  )

  it('http2-push-preload renders http2_push_preload in the location', () => {
    expect(locationLines(renderShop({ annotations: { 'http2-push-preload': 'true' } }))).toContain(
      'http2_push_preload on',
    )
  })

  it('ssl-passthrough forwards TLS to the cluster IP with --enable-ssl-passthrough', () => {
    const built = renderShop({ annotations: { 'ssl-passthrough': 'true' }, options: { sslPassthrough: true } })
    expect(built.translation.value.servers.find(({ host }) => host === 'tea.example')?.passthrough).toEqual({
      address: '10.96.0.7',
      port: 80,
    })
    expect(built.text).toMatch(/tea\.example unix:\/run\/ingress-controller\/stream\/\w+\.sock;/)
    expect(built.text).toContain('listen 442 proxy_protocol ssl http2;')
  })
})
