import { describe, expect, it } from 'vitest'
import { locationLines, renderShop } from '../../fixtures/shop.ts'

describe('redirects', () => {
  const rows: readonly (readonly [string, { readonly [name: string]: string }, string])[] = [
    [
      'a permanent redirect is 301',
      { 'permanent-redirect': 'https://new.example/x' },
      'return 301 https://new.example/x',
    ],
    [
      'permanent-redirect-code sets the status',
      { 'permanent-redirect': 'https://new.example', 'permanent-redirect-code': '308' },
      'return 308 https://new.example',
    ],
    [
      'a permanent-redirect-code out of range falls back to 301',
      { 'permanent-redirect': 'https://new.example', 'permanent-redirect-code': '404' },
      'return 301 https://new.example',
    ],
    ['a temporal redirect is 302', { 'temporal-redirect': 'http://new.example' }, 'return 302 http://new.example'],
    [
      'temporal-redirect takes precedence over permanent-redirect',
      { 'permanent-redirect': 'https://a.example', 'temporal-redirect': 'https://b.example' },
      'return 302 https://b.example',
    ],
    ['relative-redirects renders absolute_redirect off', { 'relative-redirects': 'true' }, 'absolute_redirect off'],
  ]
  it.each(rows)('%s', (_, annotations, line) => {
    expect(locationLines(renderShop({ annotations }))).toContain(line)
  })

  it.each([
    ['a temporal-redirect to an ftp URL is ignored', { 'temporal-redirect': 'ftp://new.example' }, 'return'],
    ['a temporal-redirect without a scheme is ignored', { 'temporal-redirect': 'http.example' }, 'return'],
    [
      'an invalid temporal-redirect also disables permanent-redirect',
      { 'temporal-redirect': '/x', 'permanent-redirect': 'https://new.example' },
      'return',
    ],
    [
      'relative-redirects: "false" does not override the ConfigMap',
      { 'relative-redirects': 'false' },
      'absolute_redirect on',
    ],
  ])('%s', (_, annotations, absent) => {
    const built = renderShop({ annotations, configMap: { 'relative-redirects': 'true' } })
    expect(built.translation.accepted).toHaveLength(1)
    expect(locationLines(built).join()).not.toContain(absent)
  })

  it.each([
    ['a directive', { 'permanent-redirect': 'https://x.example; return 299' }],
    ['a variable', { 'permanent-redirect': 'https://$host' }],
  ])('%s in permanent-redirect rejects the Ingress', (_, annotations) => {
    expect(renderShop({ annotations }).translation.accepted).toEqual([])
  })

  it('the error for a variable in permanent-redirect says that variables are not allowed', () => {
    const { problems } = renderShop({ annotations: { 'permanent-redirect': 'https://new.example$request_uri' } })
    expect(problems[0]?.message).toContain('without nginx variables')
  })
})
