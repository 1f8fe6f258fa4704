import { expect, it } from 'vitest'
import { extensionRefAnnotations, gatewayAccessAnnotations } from '../translate/gateway-extensions.ts'
import { gatewayEquivalentOf } from './registry.ts'

it.each([
  ['canary-weight', 'weight'],
  ['canary-by-header', 'matches.headers'],
  ['auth-url', 'ExternalAuth'],
  ['ssl-passthrough', 'TLSRoute'],
  ['proxy-read-timeout', 'timeouts.backendRequest'],
])('names the Gateway API field for %s', (name, field) => {
  expect(gatewayEquivalentOf(name)).toContain(field)
})

it.each([
  ['ExtensionRef', extensionRefAnnotations],
  ['parametersRef', gatewayAccessAnnotations],
])('names %s as the Gateway API equivalent of every annotation that it supports', (place, names) => {
  expect(names.filter((name) => !gatewayEquivalentOf(name).includes(place))).toEqual([])
})

it.each(['load-balance', 'auth-keepalive', 'canary-misspelt'])(
  'gatewayEquivalentOf returns an empty string for %s',
  (name) => {
    expect(gatewayEquivalentOf(name)).toBe('')
  },
)
