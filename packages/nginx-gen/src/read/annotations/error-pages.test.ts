import { expect, it } from 'vitest'
import { secret } from '../../testing/objects.ts'
import { pem } from '../../testing/pem.ts'
import { locationLines, renderShop, serverLines } from '../../testing/shop.ts'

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
