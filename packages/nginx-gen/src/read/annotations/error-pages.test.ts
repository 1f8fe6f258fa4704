import { expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { locationLines, renderShop, serverLines } from '../../fixtures/shop.ts'

const configMap = { 'custom-http-errors': '404,503' }
const signin = { 'auth-url': 'http://sso.example/check', 'auth-signin': 'https://sso.example/in' }
const codesIn = (lines) => lines.flatMap((line) => /^error_page (\d+)/.exec(line)?.[1] ?? [])

it("the ConfigMap's custom-http-errors still apply together with auth-signin", () => {
  expect(codesIn(locationLines(renderShop({ configMap, annotations: signin })))).toEqual(['401', '404', '503'])
})

it("the annotation custom-http-errors replaces the ConfigMap's codes together with auth-signin", () => {
  const annotations = { ...signin, 'custom-http-errors': '502' }
  expect(codesIn(locationLines(renderShop({ configMap, annotations })))).toEqual(['401', '502'])
})

it("the ConfigMap's custom-http-errors still apply together with auth-tls-error-page", () => {
  const annotations = { 'auth-tls-secret': 'shop/ca', 'auth-tls-error-page': 'https://help.example/' }
  const objects = [secret('shop/ca', { 'ca.crt': pem.certificate })]
  expect(codesIn(serverLines(renderShop({ configMap, annotations, objects })))).toEqual(['495', '404', '503'])
})

const login = { 'auth-url': 'http://login.example/', 'auth-response-headers': 'X-User,X-Request-ID' }
const pages = { 'custom-http-errors': '401' }

it.each([
  ['auth-response-headers', { ...login, ...pages }, {}, ['x-user']],
  ["the ConfigMap's error pages", login, pages, ['x-user']],
  [
    "the ConfigMap's error pages and auth-signin",
    { ...login, 'auth-signin': 'http://login.example/' },
    { 'custom-http-errors': '403' },
    ['x-user'],
  ],
  [
    'global authentication',
    pages,
    { 'global-auth-url': login['auth-url'], 'global-auth-response-headers': 'X-User' },
    ['x-user'],
  ],
  [
    'client certificates',
    { 'auth-tls-secret': 'shop/ca', ...pages },
    {},
    ['ssl-client-cert', 'ssl-client-verify', 'ssl-client-subject-dn', 'ssl-client-issuer-dn'],
  ],
  ['no authentication', pages, {}, []],
])(
  "removes the client's identity headers from the request for an error page, with %s",
  (_, annotations, configMap, names) => {
    const rendered = renderShop({ annotations, configMap, objects: [secret('shop/ca', { 'ca.crt': pem.certificate })] })
    const page = locationLines(rendered)
      .find((line) => /^error_page .*@custom/.test(line))
      .split(' ')
      .at(-1)
    const removed = locationLines(rendered, `location ${page}`).flatMap(
      (line) => /^proxy_set_header (\S+) ""$/.exec(line)?.[1] ?? [],
    )
    expect(locationLines(rendered, `location ${page}`)).toContain('proxy_set_header X-Request-ID $req_id')
    expect(removed).toEqual(names)
  },
)
