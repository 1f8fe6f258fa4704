import { expect, it } from 'vitest'
import { expandWithSearchList, parseSearchList } from './search-list.ts'

it.each([
  ['', [], 1],
  ['search  shop.svc  svc.\noptions edns0 ndots:15\n', ['shop.svc', 'svc'], 15],
  ['search old\n\tdomain new # comment\noptions ndots:2\n options ndots:3', ['new'], 3],
  ['# search a\n; options ndots:5\nsearch .', [], 1],
])('parses the resolv.conf %j', (text, domains, ndots) => expect(parseSearchList(text)).toEqual({ domains, ndots }))

it.each([
  ['api', ['api.shop.svc', 'api.svc', 'api']],
  ['api.shop', ['api.shop.shop.svc', 'api.shop.svc', 'api.shop']],
  ['api.partner.', ['api.partner']],
  ['a.b.c', ['a.b.c', 'a.b.c.shop.svc', 'a.b.c.svc']],
])('with ndots:2, %s is searched as %j', (host, names) => {
  expect(expandWithSearchList(host, { domains: ['shop.svc', 'svc'], ndots: 2 })).toEqual(names)
})

it('omits names longer than DNS allows', () => {
  const host = 'a'.repeat(249)
  expect(expandWithSearchList(host, { domains: ['svc1', 'svc'], ndots: 2 })).toEqual([`${host}.svc`, host])
})
