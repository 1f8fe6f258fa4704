import { expect, it } from 'vitest'
import { ingress, manifestText } from '../../fixtures/objects.ts'
import { lint } from '../lint.ts'

const made = (name, day, paths, annotations) => {
  const one = ingress(name, paths, annotations)
  return { ...one, metadata: { ...one.metadata, creationTimestamp: `2026-01-0${day}T00:00:00Z` } }
}
const tea = ['/tea Prefix tea']

it.each([
  ['the newer of two', [made('a', 1, tea), made('b', 2, tea)], ['b 0']],
  ['the first by name, within one second', [made('a', 1, tea), made('b', 1, tea)], ['a 0']],
  ['a type that nginx treats alike', [made('a', 1, tea), made('b', 2, ['/tea ImplementationSpecific tea'])], ['b 0']],
  ['a path twice in one Ingress', [made('a', 1, [...tea, '/tea ImplementationSpecific milk'])], ['a 1']],
  ['not another path', [made('a', 1, tea), made('b', 2, ['/milk Prefix tea', '/tea Exact tea'])], []],
  ['not a canary', [made('a', 1, tea), made('b', 2, ['/tea Prefix milk'], { canary: 'true' })], []],
  ['not behind a rejected Ingress', [made('a', 1, tea, { 'configuration-snippet': 'x;' }), made('b', 2, tea)], []],
])('finds %s', (_, objects, expected) => {
  const { findings } = lint(manifestText(objects), { only: ['shadowed-path'] })
  expect(findings.map(({ object, path }) => `${object.name} ${path.at(-2)}`)).toEqual(expected)
})
