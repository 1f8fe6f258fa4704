import { expect, it } from 'vitest'
import { renderShop, serverLines } from '../../fixtures/shop.ts'

it.each([
  ['1.25.0', 'listen 443 ssl http2'],
  ['1.25.1', 'http2 on'],
  ['1.26.3', 'http2 on'],
])('enables HTTP/2 for nginx %s with "%s"', (nginxVersion, line) => {
  expect(serverLines(renderShop({ options: { nginxVersion } })).filter((one) => one.includes('http2'))).toEqual([line])
})
