import { describe, expect, it } from 'vitest'
import { locationLines, renderShop } from '../../fixtures/shop.ts'

describe('redirects to https', () => {
  const rows: readonly (readonly [string, Parameters<typeof renderShop>[0], string])[] = [
    ['by default depend on whether the host has a certificate', {}, 'set $ssl_redirect tls'],
    [
      'are disabled by the annotation ssl-redirect: "false"',
      { annotations: { 'ssl-redirect': 'false' } },
      'set $ssl_redirect off',
    ],
    [
      'always happen with force-ssl-redirect',
      { annotations: { 'force-ssl-redirect': 'true' } },
      'set $ssl_redirect always',
    ],
    [
      'are disabled by ssl-redirect: "false" in the ConfigMap',
      { configMap: { 'ssl-redirect': 'false' } },
      'set $ssl_redirect off',
    ],
    [
      'keep the default if ssl-redirect is not a boolean',
      { annotations: { 'ssl-redirect': 'no' } },
      'set $ssl_redirect tls',
    ],
    [
      'keep a trailing slash with preserve-trailing-slash',
      { annotations: { 'preserve-trailing-slash': 'true' } },
      'set $redirect_slash keep',
    ],
    [
      'include the port with use-port-in-redirects',
      { annotations: { 'use-port-in-redirects': 'true' } },
      'set $redirect_port 443',
    ],
  ]
  it.each(rows)('%s', (_, options, line) => {
    expect(locationLines(renderShop(options))).toContain(line)
  })

  it('do not happen on the catch-all server, even if the ConfigMap forces them', () => {
    const built = renderShop({ configMap: { 'force-ssl-redirect': 'true' } })
    expect(locationLines(built, 'location /', '_')).toContain('set $ssl_redirect off')
  })

  it('include no port on the catch-all server, even with use-port-in-redirects in the ConfigMap', () => {
    const built = renderShop({ configMap: { 'use-port-in-redirects': 'true' } })
    expect(locationLines(built, 'location /', '_').join()).not.toContain('redirect_port')
    expect(locationLines(built)).toContain('set $redirect_port 443')
  })

  it('do not happen for ACME challenge paths', () => {
    const built = renderShop({ path: '/.well-known/acme-challenge/x', pathType: 'Exact' })
    expect(locationLines(built, 'location = /.well-known/acme-challenge/x')).toContain('set $ssl_redirect off')
  })
})
