import { describe, expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { locationLines, renderShop, serverLines } from '../../fixtures/shop.ts'

const objects = [secret('shop/ca', { 'ca.crt': pem.certificate }), secret('shop/none', { 'tls.crt': 'x' })]
const wanted = { 'auth-tls-secret': 'shop/ca' }

describe('auth-tls-*', () => {
  it('require a client certificate if auth-tls-secret is set', () => {
    const built = renderShop({ objects, annotations: wanted })
    expect(serverLines(built)).toContain('ssl_verify_client on')
    expect(serverLines(built)).toContain('ssl_verify_depth 1')
    expect(locationLines(built)).toContain('proxy_set_header ssl-client-verify $ssl_client_verify')
  })

  it('check the certificate subject against auth-tls-match-cn', () => {
    const built = renderShop({ objects, annotations: { ...wanted, 'auth-tls-match-cn': 'CN=ada' } })
    expect(serverLines(built)).toContain('if ($ssl_client_s_dn !~ CN=ada) {')
  })

  it('send the certificate to the backend with auth-tls-pass-certificate-to-upstream', () => {
    const built = renderShop({ objects, annotations: { ...wanted, 'auth-tls-pass-certificate-to-upstream': 'true' } })
    expect(locationLines(built)).toContain('proxy_set_header ssl-client-cert $ssl_client_escaped_cert')
  })

  it.each([['shop/gone'], ['shop/none'], ['other/ca'], ['ca']])(
    'return 403 on the whole host for the unusable Secret %s',
    (name) => {
      const built = renderShop({ objects, annotations: { 'auth-tls-secret': name } })
      expect(serverLines(built)).toContain('return 403')
      expect(locationLines(built)).toEqual([])
    },
  )

  it.each([
    ['a pattern that does not compile', { 'auth-tls-match-cn': 'CN=(' }],
    ['a pattern without CN=', { 'auth-tls-match-cn': 'ada' }],
    ['an error page that injects a directive', { 'auth-tls-error-page': '/x; return 299' }],
  ])('reject an Ingress with %s', (_, more) => {
    expect(renderShop({ objects, annotations: { ...wanted, ...more } }).translation.accepted).toEqual([])
  })
})
