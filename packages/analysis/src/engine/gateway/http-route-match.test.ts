import { describe } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import { app, gateway, route, routeRuleTo } from '../../fixtures/objects.ts'

const apps = [...app('a'), ...app('b')]
const question = { to: 'http://shop.test/', isComplete: true }
const path = (type) => (value) => ({ path: { type, value } })
const [prefix, exact, regex] = ['PathPrefix', 'Exact', 'RegularExpression'].map(path)
const pairs = (text, type) => [...new URLSearchParams(text)].map(([name, value]) => ({ name, value, type }))
/** A case in which the rule with this match competes with one for everything. */
const against = ([match, asked, more, outcome]) => [
  `${JSON.stringify(match)} against ${asked} ${JSON.stringify(more)}`,
  [route('x', [routeRuleTo('a'), routeRuleTo('b', match)])],
  { to: `http://shop.test${asked}`, ...more },
  outcome,
]

describe.each(['other', 'kubewire'])('the rules of class %s', (gatewayClassName) => {
  const routes = [
    route('all', [routeRuleTo('a', prefix('/api'))], { hostnames: ['*.test'] }),
    route('one', [routeRuleTo('b')]),
  ]

  itAnswers([...apps, gateway('edge', { gatewayClassName })], question, [
    ...[
      [prefix('/api'), '/api', {}, 'reaches b'],
      [prefix('/api'), '/api/v1?x=1', {}, 'reaches b'],
      [prefix('/api'), '/apiary', {}, 'reaches a'],
      [prefix('/api/'), '/api', {}, 'reaches b'],
      [exact('/api'), '/api?x=1', {}, 'reaches b'],
      [exact('/api'), '/api/', {}, 'reaches a'],
      [{ method: 'POST' }, '/', {}, 'reaches a'],
      [{ method: 'POST' }, '/', { method: 'POST' }, 'reaches b'],
      [{ headers: pairs('X-New=1') }, '/', { headers: ['x-NEW: 1'] }, 'reaches b'],
      [{ headers: pairs('X-New=1') }, '/', { headers: ['x-new: 2'] }, 'reaches a'],
      [{ headers: pairs('a=1&b=1') }, '/', { headers: ['a: 1'] }, 'reaches a'],
      [{ queryParams: pairs('v=2') }, '/?v=2', {}, 'reaches b'],
      [{ queryParams: pairs('v=2&w=2') }, '/?v=2', {}, 'reaches a'],
    ].map(against),
    ['the most specific hostname wins, whichever route is older', routes, 'http://shop.test/api', 'reaches b'],
    ['a wildcard gets the other hosts', routes, 'http://other.test/api', 'reaches a'],
    [
      'no rule matches',
      [route('x', [routeRuleTo('a', prefix('/api'))])],
      {},
      'fails at route: HTTPRoute x spec.rules',
      { says: /GET \/,/ },
    ],
  ])
})

describe('a regular expression of another controller is not run', () => {
  const open = 'unknown at route: HTTPRoute x spec.rules[1]'
  itAnswers(
    [...apps, gateway('edge')],
    question,
    [
      [regex('^/api/.*'), '/api/v1', {}, open],
      [regex('/x|/api/v1'), '/api/v1', {}, open],
      [regex('/apis?/v1'), '/api/v1', {}, open],
      [regex('.*/cart'), '/api/cart', {}, open],
      [regex('/cart/.*'), '/api/v1', {}, 'reaches a'],
      [regex('^/cart'), '/api/v1', {}, 'reaches a'],
      [{ headers: pairs('a=x.*', 'RegularExpression') }, '/', { headers: ['a: 1'] }, open],
      [{ headers: pairs('a=x.*', 'RegularExpression') }, '/', {}, 'reaches a'],
      [{ queryParams: pairs('a=x.*', 'RegularExpression') }, '/?a=1', {}, open],
    ].map(against),
  )
})

describe('ingress-ts runs a regular expression', () => {
  itAnswers(
    [...apps, gateway('edge', { gatewayClassName: 'kubewire' })],
    question,
    [
      [regex('/api/v[0-9]'), '/api/v1', {}, 'reaches b'],
      [regex('/api/v[0-9]'), '/api/vx', {}, 'reaches a'],
    ].map(against),
  )
})

describe('a gRPC method of any service', () => {
  const grpc = { ...route('x', [routeRuleTo('a'), routeRuleTo('b', { method: { method: 'Get' } })]), kind: 'GRPCRoute' }
  itAnswers([...apps, gateway('edge'), grpc], question, [
    ['matches', [], 'http://shop.test/shop.Cart/Get', 'reaches b'],
    ['matches no other', [], 'http://shop.test/shop.Cart/Put', 'reaches a'],
  ])
})
