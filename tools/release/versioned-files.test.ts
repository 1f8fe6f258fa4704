import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { versionPlaces, withVersion } from './versioned-files.mjs'

const read = (path) =>
  ['CHANGELOG.md', 'docs/upgrading.md'].includes(path) ? '## Unreleased\n' : readFileSync(path, 'utf8')
const { version } = JSON.parse(read('apps/kubewire/package.json'))
const next = withVersion('77.88.99', '2030-01-02', read)

it.each([...versionPlaces.keys()])('%s has the current version, and a release changes nothing else', (path) => {
  expect(next.get(path)).toContain('77.88.99')
  expect(next.get(path).replaceAll('77.88.99', version)).toBe(read(path))
})

it('dates the changelog, which must have something unreleased', () => {
  expect(next.get('CHANGELOG.md')).toBe('## 77.88.99 (2030-01-02)\n')
  expect(next.get('docs/upgrading.md')).toBe('## 77.88.99\n')
  expect(() => withVersion('78.0.0', '', (path) => next.get(path))).toThrow('Unreleased')
})

it.each(['', 'v77.0.0', '77.04.0', '0.0.1', version])('rejects the version "%s"', (wrong) => {
  expect(() => withVersion(wrong, '', read)).toThrow('expected a version after')
})
