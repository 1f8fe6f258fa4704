// The layout that docs/why-unreachable.md shows.
import { expect, it } from 'vitest'
import { printDiagnosis } from './print-diagnosis.ts'

const api = { kind: 'Service', namespace: 'shop', name: 'api' }
const resolved = { stage: 'dns', verdict: 'reaches', what: 'resolved', steps: [{ where: 'api A', what: 'one record' }] }
const failing = (verdict, cause, fix = 'repair it') => ({ stage: 'service', verdict, what: 'no port', cause, fix })
const print = (hops, more = {}, options = undefined) => {
  const { verdict, what, cause, fix } = hops[1] ?? hops[0]
  return printDiagnosis({ verdict, summary: `a → b: ${what}`, cause, fix, hops, notes: [], ...more }, options).split(
    '\n',
  )
}

it('prints the verdict, the cause with its place, the fix, each hop and the notes', () => {
  const cause = { object: api, field: 'spec.ports', message: 'not listed', position: { file: 'api.yaml', line: 14 } }
  expect(print([resolved, failing('fails', cause)], { notes: ['assumed'] })).toEqual([
    'fails: a → b: no port',
    'cause: Service shop/api spec.ports (api.yaml:14): not listed',
    'fix: repair it',
    '  ok     dns     resolved',
    '  FAILS  service no port',
    'note: assumed',
    '',
  ])
})

it.each([
  ['that the summary already gives', { object: api, field: '', message: 'no port' }, 'cause: Service shop/api'],
  ['without an object', { field: '', message: 'no port' }, 'cause: no port'],
])('prints a cause %s', (_, cause, line) => {
  expect(print([resolved, failing('fails', cause)])[1]).toBe(line)
})

it.each([
  ['unknown', 'to decide it: repair it', '  ?      service no port'],
  ['partly', 'fix: repair it', '  PARTLY service no port'],
])('marks a hop that is %s', (verdict, fix, line) => {
  expect(print([resolved, failing(verdict, { field: '', message: 'why' })])).toEqual(
    expect.arrayContaining([fix, line]),
  )
})

it('gives each further failure its own cause and fix', () => {
  const hops = [
    resolved,
    failing('fails', { field: '', message: 'first' }),
    failing('fails', { object: api, field: 'spec', message: 'second' }, 'repair that'),
    failing('partly', { field: '', message: 'third' }, 'and that'),
  ]
  expect(print(hops).slice(3, 7)).toEqual([
    'also: Service shop/api spec: second',
    'fix: repair that',
    'also: third',
    'fix: and that',
  ])
})

it('prints steps only if asked to', () => {
  const hops = [resolved, { stage: 'backend', verdict: 'reaches', what: 'a Pod' }]
  const brief = ['reaches: a → b: a Pod', '  ok     dns     resolved', '  ok     backend a Pod', '']
  expect(print(hops)).toEqual(brief)
  expect(print(hops, {}, { isVerbose: true })).toEqual(
    brief.toSpliced(2, 0, expect.stringMatching(/api A.*one record/)),
  )
})

it('ends with what could still fail, and its check', () => {
  expect(print([resolved], { assumptions: [{ what: 'it listens', check: 'ss -lnt' }] }).slice(2)).toEqual([
    expect.stringContaining('nothing was sent'),
    '  it listens',
    '    ss -lnt',
    '',
  ])
})

it('keeps text from an object on its line', () => {
  expect(print([{ ...resolved, what: 'a\nreaches: b' }])).toHaveLength(3)
})
