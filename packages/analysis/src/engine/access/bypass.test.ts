import { expect, it, vi } from 'vitest'
import { toInput } from '../../input/to-input.ts'
import { failingHop } from '../hop.ts'
import { doubtIfBypassable } from './bypass.ts'

const counter = vi.hoisted(() => ({ lookups: 0 }))
vi.mock('../clients/client.ts', async (importOriginal) => {
  const original = await importOriginal()
  const rangesContain = (...args) => {
    counter.lookups++
    return original.rangesContain(...args)
  }
  return { ...original, rangesContain }
})

const ranges = Array.from({ length: 200 }, (_, at) => `52.0.${at}.0/25`)
const snatCause = {
  object: { kind: 'Service', name: 'front' },
  field: 'spec.externalTrafficPolicy',
  fix: 'set Local',
  isByNode: true,
}

it.each([
  ['no way around it', {}, undefined, 'fails'],
  ['the policy Cluster', { snatCause }, undefined, 'unknown'],
  ['a trusted header', {}, 'X-Forwarded-For', 'unknown'],
])('does not test each range of a long deny list against all others, with %s', (_, request, header, verdict) => {
  counter.lookups = 0
  const hop = doubtIfBypassable({ input: toInput([]) }, failingHop('route', { what: 'denied', ranges }), request, {
    model: { options: {} },
    rules: { usesProxyProtocol: false, header, trustedProxies: ['0.0.0.0/0'], ranges },
    lists: [ranges],
    admits: (address) => !address.startsWith('52.0.'),
  })
  expect(hop.verdict).toBe(verdict)
  expect(counter.lookups).toBeLessThan(20 * ranges.length)
})
