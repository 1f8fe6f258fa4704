import { describe, expect, it } from 'vitest'
import { renderShop } from '../../fixtures/shop.ts'

/** Returns the cookie affinity of the test backend under these annotations. */
function affinity(annotations: { readonly [name: string]: string }) {
  return renderShop({ annotations, path: '/cart' }).translation.value.backends.find(
    ({ name }) => name === 'shop-tea-80',
  )?.affinity
}

describe('cookie affinity', () => {
  it('is off if only session-cookie-name is set', () => {
    expect(affinity({ 'session-cookie-name': 'route' })).toBeUndefined()
  })

  it('uses the defaults of ingress-nginx, and records the host and path that enable it', () => {
    expect(affinity({ affinity: 'cookie' })).toMatchObject({
      mode: 'balanced',
      cookieName: 'INGRESSCOOKIE',
      secure: undefined,
      locations: { 'tea.example': ['/cart'] },
    })
  })

  it('applies valid cookie annotations and ignores invalid ones', () => {
    const wish = affinity({
      affinity: 'cookie',
      'affinity-mode': 'persistent',
      'session-cookie-max-age': '60',
      'session-cookie-expires': 'soon',
      'session-cookie-samesite': 'Lax',
      'session-cookie-name': 'a; Domain=evil',
    })
    expect(wish).toMatchObject({ mode: 'persistent', maxAgeSeconds: 60, expiresSeconds: undefined, sameSite: 'Lax' })
    expect(wish?.cookieName).toBe('INGRESSCOOKIE')
  })

  it('omits SameSite for the lower-case value lax', () => {
    expect(affinity({ affinity: 'cookie', 'session-cookie-samesite': 'lax' })?.sameSite).toBeUndefined()
  })
})
