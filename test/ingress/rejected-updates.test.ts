// A rejected update of an Ingress neither opens its own paths nor closes those of others. The test generates Ingresses
// that share hosts and aliases, and updates one of them with a mistake that gets it rejected. It compares the responses
// with those of two controllers that reject nothing: one without the update, and one with the update but not the
// mistake.
//
// `KUBEWIRE_SEED` is the first seed. `KUBEWIRE_SEEDS` or `KUBEWIRE_FUZZ_SECONDS` says how many follow.

import { expect, it } from 'vitest'
import { generateCase, teamObjects } from './lab/rejected-updates/cases.ts'
import { findViolations, simulateCase } from './lab/rejected-updates/properties.ts'

const { KUBEWIRE_SEED: first = 1, KUBEWIRE_SEEDS: count = 150, KUBEWIRE_FUZZ_SECONDS: seconds } = process.env

// A seed takes well under a second.
const timeout = 60_000 + (seconds === undefined ? 4000 * Number(count) : 1000 * Number(seconds))

it('a rejected update opens nothing, and closes only its own paths', { timeout }, async () => {
  const fixed = await teamObjects()
  const endMs = Date.now() + 1000 * Number(seconds)
  const hasMore = (done) => (seconds === undefined ? done < Number(count) : done === 0 || Date.now() < endMs)
  const violations = []
  const versions = []
  for (let done = 0; hasMore(done); done++) {
    const seed = Number(first) + done
    const generated = generateCase(seed)
    const responses = await simulateCase(generated, fixed)
    versions.push(responses.version)
    const found = findViolations(generated, fixed, responses)
    violations.push(...found.map((line) => `seed ${seed}, ${generated.cause}: ${line}`))
  }
  expect(violations.join('\n')).toBe('')
  // An update that is served proves nothing.
  expect(versions.filter((version) => version === 'wanted').length).toBeLessThan(2 + versions.length / 5)
})
