import { describe, expect, it } from 'vitest'
import { locationLines, locationOpeningLines, renderShop, serverLines } from '../../fixtures/shop.ts'
import { describeRequests } from '../../testing/describe-requests.ts'

const captured = renderShop({
  path: '/something(/|$)(.*)',
  pathType: 'ImplementationSpecific',
  annotations: { 'rewrite-target': '/$2' },
})

describeRequests('rewrite-target with a capture group of the path', captured.tree, [
  ['tea.example/something', 'backend shop-tea-80 /', 'rewrites /something to /'],
  ['tea.example/something/', 'backend shop-tea-80 /', 'rewrites /something/ to /'],
  ['tea.example/something/new', 'backend shop-tea-80 /new', 'rewrites /something/new to /new'],
])

describe('rewrite-target', () => {
  it('makes all paths of the host regexes', () => {
    expect(locationOpeningLines(captured)).toEqual(['location ~* ^/something(/|$)(.*)', 'location ~* ^/'])
  })

  it('changes nothing if both it and the path are /', () => {
    const same = renderShop({ annotations: { 'rewrite-target': '/' } })
    expect(locationLines(same).filter((line) => line.startsWith('rewrite '))).toEqual([])
    expect(locationOpeningLines(same)).toEqual(['location /'])
  })

  it('makes the host use regexes if it equals the Prefix path /same, and rewrites /same/', () => {
    const same = renderShop({ path: '/same', annotations: { 'rewrite-target': '/same' } })
    expect(locationOpeningLines(same)).toEqual(['location ~* ^/same/', 'location ~* ^/same', 'location ~* ^/'])
    expect(locationLines(same, 'location ~* ^/same/')).toContain('rewrite (?i)/same/ /same break')
    expect(locationLines(same, 'location ~* ^/same').join()).not.toContain('rewrite (')
  })

  it('sends X-Forwarded-Prefix only if the path is rewritten', () => {
    const rewritten = renderShop({ path: '/a', annotations: { 'rewrite-target': '/b', 'x-forwarded-prefix': '/a' } })
    expect(locationLines(rewritten, 'location ~* ^/a')).toContain('proxy_set_header X-Forwarded-Prefix /a')
    expect(renderShop({ annotations: { 'x-forwarded-prefix': '/a' } }).text).not.toContain('X-Forwarded-Prefix')
  })

  const refused: readonly (readonly [string, { readonly [name: string]: string }, string])[] = [
    ['an unknown variable', { 'rewrite-target': '/$nothing' }, '/a'],
    ['a $ without a name', { 'rewrite-target': '/a$' }, '/a'],
    ['a path that is not a valid regex', { 'use-regex': 'true' }, '/menu/((hot|cold)/?$'],
  ]
  it.each(refused)('rejects an Ingress with %s', (_, annotations, path) => {
    const built = renderShop({ annotations, path, pathType: 'ImplementationSpecific' })
    expect(built.translation.accepted).toEqual([])
    expect(built.problems[0]?.fallback).toBe('the Ingress is rejected; other Ingresses are not affected')
  })
})

describe('app-root', () => {
  it('redirects the root of the host', () => {
    expect(serverLines(renderShop({ annotations: { 'app-root': '/app' } }))).toContain(
      'return 302 $scheme://$http_host/app',
    )
  })

  it('accepts //x, which cannot change the host of the redirect', () => {
    expect(serverLines(renderShop({ annotations: { 'app-root': '//x' } }))).toContain(
      'return 302 $scheme://$http_host//x',
    )
  })

  it('still redirects if the location returns 503', () => {
    const annotations = { 'app-root': '/app', 'auth-type': 'basic', 'auth-secret': 'gone' }
    const built = renderShop({ annotations })
    expect(serverLines(built)).toContain('return 302 $scheme://$http_host/app')
    expect(locationLines(built)).toContain('return 503')
  })

  it.each([['https://evil.example'], ['app']])(
    'ignores %s, which is not an absolute path, and reports a problem',
    (value) => {
      const built = renderShop({ annotations: { 'app-root': value } })
      expect(serverLines(built).join('\n')).not.toContain('return 302')
      expect(built.problems).toHaveLength(1)
    },
  )
})
