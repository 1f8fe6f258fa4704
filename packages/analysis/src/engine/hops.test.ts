import { expect, it } from 'vitest'
import { app, deployment, ingress } from '../fixtures/objects.ts'
import { toInput } from '../input/to-input.ts'
import { followConnection } from './diagnosis.ts'
import { createExplainContext } from './explain-context.ts'
import { failingHop, passingHop, unknownHop } from './hop.ts'
import { runPlan } from './hops.ts'
import { continueAfter, forkAlternatives, splitTraffic } from './plan.ts'

const scene = () =>
  createExplainContext(toInput([deployment('client'), ...app('web'), ingress('x', ['/ Prefix web'])]), {})
const trouble = (kind) => ({ what: 'first', fix: 'repair it', object: kind && { kind, name: 'x' } })
const ok = (what) => passingHop('service', what)
const names = (plan) => runPlan(scene(), plan).map(({ what }) => what)

it.each([
  ['a hop that passes', true, ok('first')],
  ['a doubt', true, unknownHop('service', trouble('Service'))],
  ['a failure', false, failingHop('service', trouble('Service'))],
  ['a denied connection', false, failingHop('egress', trouble('NetworkPolicy'))],
  ['a name that does not resolve', false, failingHop('dns', trouble('Service'))],
  ['a lookup that fails because of no object', false, failingHop('dns', trouble())],
  ['a denied DNS query, since the connection may be denied too,', true, failingHop('dns', trouble('NetworkPolicy'))],
])('after %s the path goes on: %s', (_, goesOn, hop) => {
  expect(names([ok('start'), hop, continueAfter([], () => [ok('next')])])).toEqual([
    'start',
    'first',
    ...(goesOn ? ['next'] : []),
  ])
})

it('what a fork leads to comes before the rest of the plan', () => {
  expect(names([continueAfter([ok('a')], (hops) => [...hops, ok('b')]), ok('c')])).toEqual(['a', 'b', 'c'])
})

it.each([
  ['shares the connections', (branches) => splitTraffic(branches, 'ways'), 'partly'],
  ['takes one way', (branches) => forkAlternatives(branches, 'it depends', 'choose'), 'unknown'],
])('a fork that %s follows each way, also after one has failed', (_, fork, verdict) => {
  expect(runPlan(scene(), [fork([[failingHop('service', trouble())], [ok('second')]])])).toMatchObject([{ verdict }])
})

it.each([
  ['http://web', 'name policy address service policy endpoint'],
  ['svc/web', 'namedService service policy endpoint'],
  ['http://shop.test', 'name policy publicName entryPoint policy policy route backend service policy endpoint'],
])('the way to %s is %s', async (to, wanted) => {
  const legs = []
  await followConnection(scene(), { from: 'deploy/client', to }, ({ stepName }) => legs.push(stepName))
  expect(legs.join(' ')).toBe(wanted)
})
