import { expect, it } from 'vitest'
import { combineAlternatives, combineTrafficShares } from './combine-paths.ts'
import {
  continueUnlessFailed,
  decidingHop,
  failingHop,
  furtherFailures,
  passingHop,
  unknownHop,
  verdictOf,
} from './hop.ts'

const doubt = { what: 'either', fix: 'choose', reason: { kind: 'unsimulated', feature: 'DNS' } }

const web = { kind: 'Service', namespace: 'default', name: 'web' }
const trouble = (what) => ({ what, fix: `fix ${what}`, candidateFixes: [{ instruction: what, changedObject: {} }] })
const makers = {
  reaches: (what) => passingHop('service', what),
  fails: (what) => failingHop('service', trouble(what)),
  unknown: (what) => unknownHop('service', trouble(what)),
  partly: (what) => ({ ...failingHop('service', trouble(what)), verdict: 'partly' }),
}
/** One hop for each verdict, named by its position. */
const hopsOf = (verdicts) => verdicts.split(' ').map((verdict, at) => makers[verdict](`#${at}`))
/** One path for each verdict, which begins with a hop that passes. */
const pathsOf = (verdicts) => hopsOf(verdicts).map((hop) => [passingHop('dns', 'resolved'), hop])

it.each([
  ['reaches reaches', 'reaches', undefined, []],
  ['reaches partly', 'partly', '#1', []],
  ['partly unknown', 'unknown', '#1', ['#0']],
  ['unknown partly fails', 'fails', '#2', ['#1']],
  ['fails reaches fails', 'fails', '#0', ['#2']],
])('a path whose hops say "%s" %s', (verdicts, verdict, deciding, further) => {
  const hops = hopsOf(verdicts)
  expect(verdictOf(hops)).toBe(verdict)
  expect(decidingHop(hops)?.what).toBe(deciding)
  expect(furtherFailures(hops).map(({ what }) => what)).toEqual(further)
})

it.each([
  ['reaches', 2],
  ['unknown', 2],
  ['fails', 1],
])('a path that %s has %i hops with the next one', (verdict, count) => {
  expect(continueUnlessFailed(hopsOf(verdict), () => hopsOf('reaches'))).toHaveLength(count)
})

it.each([
  ['reaches reaches', 'reaches', /^#0$/],
  ['reaches unknown', 'unknown', /^#1$/],
  ['unknown partly reaches', 'partly', /^#1$/],
  ['fails fails', 'fails', /^#0$/],
  ['reaches fails fails', 'partly', /2 of 3 endpoints, #1$/],
  ['reaches fails unknown', 'partly', /1 of 3 endpoints, #1$/],
  ['unknown fails', 'unknown', /1 of 2 endpoints, #1.*#0$/],
])('connections that are shared among "%s": %s', (verdicts, verdict, what) => {
  expect(combineTrafficShares(pathsOf(verdicts), 'endpoints')).toMatchObject([
    { verdict: 'reaches', what: 'resolved' },
    { verdict, what: expect.stringMatching(what) },
  ])
})

it.each([
  ['reaches reaches', 'reaches', /^#0$/, undefined],
  ['fails fails', 'fails', /^#0$/, 'fix #0'],
  ['reaches unknown', 'unknown', /^#1$/, 'fix #1'],
  ['reaches partly', 'unknown', /^either.*#1$/, 'choose'],
  ['reaches unknown fails', 'unknown', /^either.*#2$/, 'choose'],
])('a connection that takes one of "%s": %s', (verdicts, verdict, what, fix) => {
  const [first, second] = combineAlternatives(pathsOf(verdicts), doubt)
  expect([first.verdict, second.verdict, second.what, second.fix]).toEqual([
    'reaches',
    verdict,
    expect.stringMatching(what),
    fix,
  ])
})

it('a fault that may not be on the way has no fix to try', () => {
  expect(combineAlternatives(pathsOf('reaches fails'), doubt)[1].candidateFixes).toEqual([])
})

it('no ways are no hops', () => {
  expect([combineTrafficShares([], 'endpoints'), combineAlternatives([], doubt)]).toEqual([[], []])
})

it('a hop has only the keys that apply, since it is printed as JSON', () => {
  expect(passingHop('dns', 'resolved')).toStrictEqual({
    stage: 'dns',
    verdict: 'reaches',
    what: 'resolved',
    objects: [],
  })
  expect(failingHop('dns', { what: 'lost', fix: 'wait' }).cause).toStrictEqual({ field: '', message: 'lost' })
  expect(failingHop('dns', { what: 'lost', fix: 'wait', object: web, field: 'spec', message: 'why' })).toMatchObject({
    objects: [web],
    cause: { object: web, field: 'spec', message: 'why' },
    candidateFixes: [],
  })
})
