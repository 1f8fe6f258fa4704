import { expect, it } from 'vitest'
import { architecturesInUse, newestBuild, newestOfMinor, planRelease } from './plan-release.mjs'

const has = (tags, version, appVersion) => ({
  imageTags: tags.split(' '),
  newestChart: version && { version, appVersion },
})
const nothing = { imageTags: [], newestChart: undefined }

it.each([
  ['a first release', '0.3.0', false, [nothing], '0.3.0', '0.3.0'],
  ['a release beside other minor versions', '0.3.2', false, [has('0.2.9-r4 0.30.5 0.4.0 latest')], '0.3.2', '0.3.2'],
  ['a rebuild', '0.3.0', true, [has('0.3 0.3.0', '0.3.0', '0.3.0')], '0.3.0-r1', '0.3.1'],
  ['the tenth rebuild', '0.3.0', true, [has('0.3.0-r8 0.3.0-r9', '0.3.9', '0.3.0-r9')], '0.3.0-r10', '0.3.10'],
  ['a patch release after a rebuild', '0.3.1', false, [has('0.3.0-r1', '0.3.1', '0.3.0-r1')], '0.3.1', '0.3.2'],
  [
    'a release that broke off',
    '0.3.1',
    false,
    [has('0.3.1', '0.3.2', '0.3.1'), has('0.3.0-r1', '0.3.1', '0.3.0-r1')],
    '0.3.1',
    '0.3.2',
  ],
  [
    'a rebuild after one that broke off',
    '0.3.0',
    true,
    [has('0.3.0-r1', '0.3.0', '0.3.0'), has('0.3.0', '0.3.0', '0.3.0')],
    '0.3.0-r2',
    '0.3.1',
  ],
])('%s', (_name, version, isRebuild, published, tag, chartVersion) => {
  expect(planRelease(version, isRebuild, published)).toEqual({ tag, movingTag: '0.3', chartVersion })
})

it.each([
  ['0.3.0', true, '0.3.0 0.3.1', /newer than/],
  ['0.3.0', false, '0.3.0 0.3.0-r1', /add --rebuild/],
  ['0.3.1', true, '0.3.0', /leave out --rebuild/],
])('refuses %s (rebuild: %s) beside %s', (version, isRebuild, tags, message) => {
  expect(() => planRelease(version, isRebuild, [has(tags)])).toThrow(message)
})

it('finds the newest chart by number', () => {
  expect(newestOfMinor(['0.3.9', '0.3.10', '0.4.0'], '0.3.0')).toBe('0.3.10')
})

it.each([
  ['0.3.0 0.3.0-r10 0.3.0-r9 0.3 latest', '0.3.0-r10'],
  ['0.9.0-r2 0.10.0', '0.10.0'],
  ['0.3 latest', undefined],
])('the newest image of %s is %s', (tags, newest) => {
  expect(newestBuild(tags.split(' '))).toBe(newest)
})

it("keeps each daemon's architectures, and gives one without an image those of the others", () => {
  const all = [['arm64'], ['arm64', 'amd64'], []].map((architectures) => ({ architectures }))
  expect(all.map((own) => architecturesInUse(own, all).join())).toEqual(['arm64', 'arm64,amd64', 'arm64,amd64'])
})
