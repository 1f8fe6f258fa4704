import { expect, it } from 'vitest'
import { renderShop } from '../../fixtures/shop.ts'
import { findUnknownVariable } from './variables.ts'

it.each([
  ['$host$request_uri', undefined],
  ['$http_X_Team $cookie_id $1', undefined],
  ['/$nope', '$nope'],
  ['a$', '$'],
  ['$(', '$'],
])('the first unknown variable of %s is %s', (text, unknown) => expect(findUnknownVariable(text)).toBe(unknown))

it.each([
  ['map $host $tenant { default a; }', 1],
  ['map $host $other { ~^(?<tenant>\\w+) a; }', 1],
  ['map $host $other { default a; }', 0],
])('with the http-snippet %s, %d Ingresses that read $tenant are served', (text, count) => {
  const { translation } = renderShop({
    configMap: { 'http-snippet': text },
    annotations: { 'upstream-vhost': '$tenant.example' },
  })
  expect(translation.accepted).toHaveLength(count)
})
