import { expect, it } from 'vitest'
import { configMap } from '../../fixtures/objects.ts'
import { renderShop } from '../../fixtures/shop.ts'

it('a header in proxy-set-headers replaces the default header of the same name, ignoring case', () => {
  const objects = [configMap('shop/up', { 'x-forwarded-proto': 'https', 'X-More': 'a' })]
  const { text } = renderShop({ configMap: { 'proxy-set-headers': 'shop/up' }, objects })
  const sent = [...text.matchAll(/^ {2}proxy_set_header (\S+) (.*);$/gim)].map(([, name, value]) => `${name} ${value}`)
  expect(sent.filter((line) => /^x-forwarded-proto|^X-More/i.test(line))).toEqual([
    'x-forwarded-proto https',
    'X-More a',
  ])
})
