import { expect, it } from 'vitest'
import { attributeToVersionChanges, buildComparison } from './comparison.ts'

it('lists every change that explains a difference, and none that did not show', () => {
  const changes = ['a', 'b', 'c'].map((name) => ({ until: '1.12', was: name, fix: `set ${name}`, symptoms: /x/ }))
  const witness = { question: 'x', running: '1', kubewire: '2' }
  const verdict = {
    verdict: 'different',
    cause: 'x differs',
    witness,
    ...attributeToVersionChanges(changes.slice(0, 2)),
  }
  const comparison = buildComparison('requests', [verdict], {
    limits: [],
    read: [],
    changes: changes.map((one) => [one]),
  })
  expect(comparison.changes.map(({ fix }) => fix)).toEqual(['set a', 'set b'])
  expect(Object.keys(comparison.different[0])).toEqual(['cause', 'known', 'fix', 'witnesses'])
})
