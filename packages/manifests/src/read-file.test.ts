import { truncateSync } from 'node:fs'
import { join } from 'node:path'
import { InputError } from '@kubewire/analysis/errors'
import { manifestLimits } from '@kubewire/kube-model/manifest'
import { expect, it } from 'vitest'
import { withTempRepository } from './fixtures/repository.ts'
import { checkManifestSize, isDirectory, readFileText, readTextsAt, unreadablePathError } from './read-file.ts'

it('reads a file without its byte order mark', () => {
  expect(withTempRepository({ a: '\uFEFFtea: 茶' }, (root) => readFileText(join(root, 'a')))).toBe('tea: 茶')
})

it.each([
  ['absent', /absent: it does not exist$/],
  ['directory', /^expected a regular file at .*directory$/],
  ['large', /large is larger than the limit of 256 MiB/],
])('does not read the path %s', (name, message) => {
  withTempRepository({ 'directory/a': '', large: '' }, (root) => {
    truncateSync(join(root, 'large'), manifestLimits.maxBytes + 1)
    expect(() => readFileText(join(root, name))).toThrow(InputError)
    expect(() => readFileText(join(root, name))).toThrow(message)
  })
})

it('an input may be as large as the limit', () => {
  expect(() => checkManifestSize(manifestLimits.maxBytes, 'a')).not.toThrow()
})

it.each([
  ['EACCES', 'permission denied'],
  ['ELOOP', 'what the system said'],
])('the error %s is told as %s', (code, why) => {
  const cause = Object.assign(new Error('what the system said'), { code })
  expect(unreadablePathError('a.yaml', cause)).toMatchObject({
    cause,
    message: expect.stringMatching(new RegExp(`a.yaml: .*${why}$`)),
  })
})

it('the texts of a directory are in the order of their names, without links, .git and node_modules', () => {
  const files = { c: '3', 'a/b': '1', b: '2', link: { linkTo: 'c' }, '.git/config': 'x', 'node_modules/a': 'x' }
  expect(withTempRepository(files, (root) => [readTextsAt(root), readTextsAt(join(root, 'b'))])).toEqual([
    ['1', '2', '3'],
    ['2'],
  ])
})

it('tells directories from files and absent paths', () => {
  expect(
    withTempRepository({ 'a/b': '' }, (root) => ['a', 'a/b', 'c'].map((name) => isDirectory(join(root, name)))),
  ).toEqual([true, false, false])
})
