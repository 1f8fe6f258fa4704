import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { correctedKinds } from '../packages/corrected-results.ts'
import { activeKinds, attribute } from './attribute.ts'
import { documentOf } from './documents.ts'

const blank = {
  name: 'blank',
  wrongIn: ['broken'],
  withoutTrigger: (object) => (object.isBlank ? undefined : object),
  directions: [{ subjects: ['generateNginx'], asked: 'GET', wrong: ['503'], right: ['served'] }],
}
/** Each object causes the difference that it names. */
const compare = async (documents) =>
  documents.map(({ object: { path = '/', was, now } }) => ({
    subject: 'generateNginx',
    asked: `GET ${path}`,
    was: { outcome: was },
    now: { outcome: now },
  }))
const corrected = { isBlank: true, was: '503', now: 'served' }

it.each([
  ['a listed direction', 'broken today', [corrected], ['corrected']],
  ['another direction', 'broken today', [{ ...corrected, was: '403' }], ['unlisted']],
  ['a release that was right', 'sound today', [corrected], ['unlisted']],
  ['the release that broke it', 'sound broken', [{ ...corrected, was: 'served', now: '503' }], ['open']],
  [
    'another cause beside the trigger',
    'broken today',
    [corrected, { path: '/admin', was: '503', now: 'served' }],
    ['unlisted', 'corrected'],
  ],
])('%s, between %s', async (_name, versions, objects, expected) => {
  const found = await attribute(objects.map(documentOf), activeKinds([blank], ...versions.split(' ')), compare)
  expect(found.map(({ kind }) => (kind ? (kind.isOpen ? 'open' : 'corrected') : 'unlisted'))).toEqual(expected)
})

it('finds the kind of a difference that another trigger hid', async () => {
  const foreign = {
    ...blank,
    name: 'foreign',
    withoutTrigger: (object) => (object.isForeign ? undefined : object),
    directions: [{ ...blank.directions[0], wrong: ['403'] }],
  }
  const documents = [corrected, { isForeign: true, was: '403', now: 'served' }].map(documentOf)
  const kinds = activeKinds([blank, foreign], 'broken', 'today')
  const found = await attribute(documents, kinds, (some) => compare(some.slice(0, 1)))
  expect(found.map(({ kind }) => kind?.name)).toEqual(['foreign', 'blank'])
})

it('the changelog or an upgrade step names every corrected kind', () => {
  const changelog = ['CHANGELOG.md', 'docs/upgrading.md']
    .map((path) => readFileSync(path, 'utf8'))
    .join()
    .replaceAll(/\s+/g, ' ')
    .toLowerCase()
  const names = correctedKinds.filter(({ wrongIn }) => !wrongIn.includes('today')).map(({ name }) => name.toLowerCase())
  expect(names.filter((name) => !changelog.includes(name))).toEqual([])
})
