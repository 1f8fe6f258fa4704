import { expect, it } from 'vitest'
import { toInput } from '../input/to-input.ts'
import { app, deployment, ingress } from '../testing/objects.ts'
import { followQuestion } from './diagnosis.ts'
import { createExplainContext } from './explain-context.ts'
import { fails, passes, unknown } from './hop.ts'
import { follow } from './hops.ts'
import { after, oneOf, split } from './plan.ts'

const scene = () =>
  createExplainContext(toInput([deployment('client'), ...app('web'), ingress('x', ['/ Prefix web'])]), {})
const trouble = (kind) => ({ what: 'first', fix: 'repair it', object: kind && { kind, name: 'x' } })
const ok = (what) => passes('service', what)
const names = (plan) => follow(scene(), plan).map(({ what }) => what)

it.each([
  ['a hop that passes', true, ok('first')],
  ['a doubt', true, unknown('service', trouble('Service'))],
  ['a failure', false, fails('service', trouble('Service'))],
  ['a denied connection', false, fails('egress', trouble('NetworkPolicy'))],
  ['a name that does not resolve', false, fails('dns', trouble('Service'))],
  ['a lookup that fails because of no object', false, fails('dns', trouble())],
  ['a denied DNS query, since the connection may be denied too,', true, fails('dns', trouble('NetworkPolicy'))],
])('after %s the path goes on: %s', (_, goesOn, hop) => {
  expect(names([ok('start'), hop, after([], () => [ok('next')])])).toEqual([
    'start',
    'first',
    ...(goesOn ? ['next'] : []),
  ])
})

it('what a fork leads to comes before the rest of the plan', () => {
  expect(names([after([ok('a')], (hops) => [...hops, ok('b')]), ok('c')])).toEqual(['a', 'b', 'c'])
})

it.each([
  ['shares the connections', (branches) => split(branches, 'ways'), 'partly'],
  ['takes one way', (branches) => oneOf(branches, 'it depends', 'choose'), 'unknown'],
])('a fork that %s follows each way, also after one has failed', (_, fork, verdict) => {
  expect(follow(scene(), [fork([[fails('service', trouble())], [ok('second')]])])).toMatchObject([{ verdict }])
})

it.each([
  ['http://web', 'name policy address service policy endpoint'],
  ['svc/web', 'namedService service policy endpoint'],
  ['http://shop.test', 'name policy publicName entryPoint policy policy route backend service policy endpoint'],
])('the way to %s is %s', async (to, wanted) => {
  const legs = []
  await followQuestion(scene(), { from: 'deploy/client', to }, ({ hop }) => legs.push(hop))
  expect(legs.join(' ')).toBe(wanted)
})
