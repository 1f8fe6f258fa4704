// Checks nginx's rules for server names and locations against a routing table. test/ingress/routes.test.ts uses random
// clusters to show that the table, which Lua also reads, behaves like server blocks.

import { describe, expect, it } from 'vitest'
import { matchRoute } from './match.ts'
import type { HostEntry, HostRoutes } from './route.ts'

function host(name: string, more: Partial<HostRoutes> = {}): HostRoutes {
  const routes = ['a', 'b', 'c', 'd'].map((letter) => ({ class: `@class-${letter}`, set: ['location_path', letter] }))
  return {
    kind: 'host',
    name,
    redirects: [],
    exact: {},
    prefix: {},
    longest: 0,
    odd: [],
    patterns: [],
    routes,
    ...more,
  }
}

const table: { readonly [name: string]: HostEntry } = {
  'tea.example.org': host('tea.example.org', {
    exact: { '/exact': 1, '/both/': 0 },
    prefix: { '/': 0, '/foo/': 2, '/foo/bar/': 3 },
    longest: 9,
    redirects: [{ path: '/start', status: 302, target: [{ variable: 'scheme' }, '://moved'] }],
    routes: [
      { class: '@class-a', set: ['location_path', '/'], maxBody: 10 },
      { class: '@class-b', set: [] },
      { class: '@class-c', set: [], slash: '/foo/' },
      { class: '@class-d', set: [], slash: '/foo/bar/' },
    ],
  }),
  '*.example.org': host('*.example.org', { prefix: { '/': 1 } }),
  'other.example.org': { kind: 'alias', of: 'tea.example.org' },
  'www.example.org': { kind: 'moved', status: 308, target: ['https://example.org'] },
  'regex.example.org': host('regex.example.org', {
    patterns: [
      { start: '/x', pattern: '^/x(/|$)(.*)', route: 0 },
      { start: '', pattern: '^/', route: 1 },
    ],
    routes: [
      {
        class: '@class-a',
        set: [],
        fill: [{ variable: 'route_uri', parts: ['/', { group: 2 }] }],
        pattern: '(?i)/x(/|$)(.*)',
      },
      { class: '@class-b', set: [] },
    ],
  }),
  _: host('_', { prefix: { '/': 0 }, odd: [['/healthz', 3]] }),
}

function describeMatch(
  name: string,
  uri: string,
  more: { readonly args?: string; readonly bodyBytes?: number } = {},
): string {
  const match = matchRoute((one) => (Object.hasOwn(table, one) ? table[one] : undefined), {
    host: name,
    uri,
    args: '',
    variable: (variable) => (variable === 'scheme' ? 'https' : ''),
    ...more,
  })
  if (match.kind === 'none') return 'none'
  if (match.kind === 'redirect') return `${match.status} ${match.location}`
  const { route_slash: slash, route_too_large: large, route_uri: rewritten } = match.set
  return [match.class.slice(-1), slash, large && 'too large', rewritten].filter(Boolean).join(' ')
}

describe('matching the host', () => {
  it.each([
    ['an exact host name gets its own routes', 'tea.example.org', 'a'],
    ['x.example.org matches *.example.org', 'x.example.org', 'b'],
    ['x.y.example.org does not match *.example.org', 'x.y.example.org', 'a'],
    ['an alias has the routes of its host', 'other.example.org', 'a'],
    ['a www redirect host answers 308', 'www.example.org', '308 https://example.org'],
    ['an unknown host gets the catch-all routes', 'nobody.test', 'a'],
  ])('%s', (_, name, found) => {
    expect(describeMatch(name, '/')).toBe(found)
  })
})

describe('matching the path', () => {
  it.each([
    ['an exact path takes precedence over a prefix', 'tea.example.org', '/exact', 'b'],
    ['/exact/x does not match the exact path /exact', 'tea.example.org', '/exact/x', 'a'],
    ['the longest matching prefix wins', 'tea.example.org', '/foo/bar/x', 'd'],
    ['/foobar does not match the prefix /foo/', 'tea.example.org', '/foobar', 'a'],
    ['prefixes are case-sensitive', 'tea.example.org', '/FOO/x', 'a'],
    ['/foo is redirected to the prefix /foo/', 'tea.example.org', '/foo', 'c /foo/'],
    ['a host-wide redirect takes precedence over paths', 'tea.example.org', '/start', '302 https://moved'],
    ['the first matching regex wins, and its capture groups are filled in', 'regex.example.org', '/X/tea', 'a /tea'],
    ['a later regex is used if the first does not match', 'regex.example.org', '/tea', 'b'],
    ['/healthz/x on an unknown host matches the built-in health check', 'nobody.test', '/healthz/x', 'd'],
  ])('%s', (_, name, uri, found) => {
    expect(describeMatch(name, uri)).toBe(found)
  })

  it('the trailing-slash redirect keeps the query', () => {
    expect(describeMatch('tea.example.org', '/foo', { args: 'a=b' })).toBe('c /foo/?a=b')
  })

  it('a body above the limit of the route is flagged as too large', () => {
    expect(describeMatch('tea.example.org', '/', { bodyBytes: 11 })).toBe('a too large')
  })
})
