import { expect, it } from 'vitest'
import { nameWithoutVersion } from './remote-bases.ts'

it.each([
  ['https://git.test/a/b/v1.2.3/b-1.2.3.yaml', 'https://git.test/a/b/VERSION/b-VERSION.yaml'],
  ['git.test/a/b//c?ref=1.2&timeout=9', 'git.test/a/b//c?ref=VERSION&timeout=9'],
  ['git.test/a/b?ref=main'],
  ['https://git.test/a-1.2.3/b/c.yaml'],
  ['https://10.1/c.yaml'],
])('pairs %s without its version, if that is compared', (url, wanted = url) => {
  const name = `${url} in apps/1.0`
  expect(nameWithoutVersion({ name, values: { 'base.version': 'x' } })).toBe(`${wanted} in apps/1.0`)
  expect(nameWithoutVersion({ name })).toBe(name)
})
