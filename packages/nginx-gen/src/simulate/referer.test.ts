// The expected values are those of nginx.

import { expect, it } from 'vitest'
import { parseConfig } from '../language/syntax/parse.ts'
import { simulateRequest } from './run.ts'

it.each([
  ['none a.test', undefined, 200],
  ['blocked a.test', undefined, 403],
  ['blocked a.test', 'hidden', 200],
  ['none a.test', 'a.test', 403],
  ['a.test', 'HTTPS://A.test:8443/x', 200],
  ['a.test', 'http://a.test.example/', 403],
  ['*.a.test', 'http://b.c.a.test/', 200],
  ['*.a.test', 'http://a.test/', 403],
  ['.a.test', 'http://a.test/', 200],
  ['www.a.*', 'http://www.a.test/', 200],
  ['a.test/shop/', 'http://a.test/shop/tea', 200],
  ['a.test/shop/ ~blog', 'http://a.test/blog/', 403],
  ['~^b.+/Blog', 'http://b.test/blog/', 200],
  ['server_names', 'http://shop.test/', 200],
  ['server_names', 'http://a.test/', 403],
])('valid_referers %s answers the Referer %s with %i', (entries, referer, status) => {
  const location = 'location / { if ($invalid_referer) { return 403; } return 200; }'
  const { value } = parseConfig(
    `http { server { listen 80; server_name shop.test; valid_referers ${entries}; ${location} } }`,
  )
  expect(simulateRequest(value, { host: 'shop.test', headers: referer ? { referer } : {} }).outcome.status).toBe(status)
})
