import { expect, test } from 'vitest'
import { readJsonPath } from './json-path.ts'

test.each([
  ['.labels.example\\.org', 'web'],
  [".labels['example\\.org']", 'web'],
  ['.labels.example.org', undefined],
])('%s selects %s', (path, expected) => {
  expect(readJsonPath({ labels: { 'example.org': 'web' } }, path)).toBe(expected)
})

test.each([
  ['.list[*].port', 80],
  ['.list[?(@.type=="Ready")].port', 80],
  ['.list[?(@.ref.kind=="Gateway")].port', 80],
  ['.list[?(@.missing=="undefined")].type', undefined],
  ['.labels.example\\.org/app', 'web'],
  ['.labels.constructor', undefined],
])('the first value at %s is %s', (path, expected) => {
  const list = [{ type: 'Ready' }, { type: 'Ready', port: 80, ref: { kind: 'Gateway' } }, { port: 443 }]
  expect(readJsonPath({ list, labels: { 'example.org/app': 'web' } }, path)).toBe(expected)
})
