import { expect, test } from 'vitest'
import { readJsonPath } from './json-path.ts'

test.each([
  ['.labels.example\\.org', 'web'],
  [".labels['example\\.org']", 'web'],
  ['.labels.example.org', undefined],
])('%s selects %s', (path, expected) => {
  expect(readJsonPath({ labels: { 'example.org': 'web' } }, path)).toBe(expected)
})
