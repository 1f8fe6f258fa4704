import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { InputError } from '@kubewire/analysis'
import { expect, it } from 'vitest'
import { loadFiles } from './load-files.ts'
import { loadManifests } from './load-manifests.ts'
import { argo, flux, object, remoteRelease, service, settings } from './testing/objects.ts'
import { inRepository } from './testing/repository.ts'

const load = (files, values = {}, hooks = undefined) =>
  inRepository(files, (root) => loadFiles({ filename: [root], recursive: true, ...values }, hooks))
const onlyRemote = { 'kustomization.yaml': 'resources: ["file:///absent/base"]' }

it.each([
  [undefined, undefined],
  ['shop', 'shop'],
])('with the namespace %s, an object without one is in %s', (namespace, wanted) => {
  const { snapshot } = load({ 'a.yaml': service('a') }, { namespace })
  expect([...snapshot.services].find(({ metadata }) => metadata.name === 'a').metadata.namespace).toBe(
    wanted ?? 'default',
  )
})

it.each([
  ['a release that is followed', { 'apps/a.yaml': service('a'), 'r.yaml': flux() }, []],
  ['a release that is not rendered', { 'r.yaml': remoteRelease(), 'notes.yaml': 'a: 1' }, ['release', 'not-manifest']],
  ['a field that is not evaluated', { 'apps/a.yaml': '', 'r.yaml': argo({}, { future: 1 }) }, ['field']],
  ['an encrypted object', { 'a.yaml': object('v1 Secret', 'a', undefined, { sops: { mac: 'a' } }) }, ['encrypted']],
  ['an object without a problem', { 'a.yaml': settings({}) }, []],
  ['a remote base', onlyRemote, ['remote']],
])('%s gives the skips %j, and no error', (_, files, reasons) => {
  expect(load(files).skipped.map(({ reason }) => reason)).toEqual(reasons)
})

it('an object that the API server refuses is a problem, also if it is the only one', () => {
  const { objects, problems } = load({ 'a.yaml': service('a', { ports: 80 }) })
  expect([objects, problems.map(({ code }) => code)]).toEqual([[], ['CLI_OBJECT_SHAPE']])
})

it.each([
  [{}, true, /repository, found none$/],
  [{ 'notes.yaml': 'a: 1' }, true, /found none; .*notes\.yaml/],
  [{ 'apps/a.yaml': service('a') }, false, /found none; -R/],
])('%j with -R %s is an error that says why', (files, recursive, message) => {
  expect(() => load(files, { recursive })).toThrow(
    expect.objectContaining({ constructor: InputError, message: expect.stringMatching(message) }),
  )
})

it('shows progress at once only for a large file', () => {
  const calls = []
  const progress = (text, isSlow) => calls.push([text.split('/').at(-1), isSlow])
  load({ 'a.yaml': service('a'), 'b.json': `{}${' '.repeat(1_000_000)}` }, {}, { progress })
  expect(calls).toEqual([
    ['a.yaml', false],
    ['b.json', true],
  ])
})

it('a program names paths or URLs, and a kustomization among them is only rendered', () => {
  const files = {
    'apps/more/a.yaml': service('a'),
    'far/kustomization.yaml': onlyRemote['kustomization.yaml'],
    'far/b.yaml': service('b'),
  }
  const { objects, skipped } = inRepository(files, (root) =>
    loadManifests([pathToFileURL(join(root, 'apps')), join(root, 'far')], { namespace: 'shop' }),
  )
  expect([objects.map(({ metadata }) => metadata), skipped.map(({ reason }) => reason)]).toEqual([
    [{ name: 'a', namespace: 'shop' }],
    ['remote'],
  ])
})
