import { expect, it } from 'vitest'
import { app, gateway, ingress, route, routeRuleTo } from '../fixtures/objects.ts'
import { toInput } from '../input/to-input.ts'
import { printRoutes } from './print-routes.ts'

const since = (year, one) => ({ ...one, metadata: { ...one.metadata, creationTimestamp: `${year}-01-01T00:00:00Z` } })
const older = since(2000, ingress('older', ['/old Prefix a', '/too Prefix a']))
const fallback = { host: 'own.test', defaultBackend: { service: { name: 'b', port: { number: 80 } } } }
const unsupported = {
  ...routeRuleTo('b'),
  filters: [{ type: 'ExtensionRef', extensionRef: { group: 'x.test', kind: 'A', name: 'a' } }],
}
const routesOf = (objects, options) => printRoutes(toInput([...app('a'), ...app('b'), older, ...objects]), options)

it.each([
  ['a path as it is served', ingress('x', ['/new Prefix b']), 'shop.test/new (Prefix) → Service b:80\n'],
  ['a path that an older Ingress has', ingress('x', ['/old Prefix b']), 'Service b:80, not served\n'],
  [
    'the same path for another controller',
    ingress('x', ['/old Prefix b'], {}, { ingressClassName: 'traefik' }),
    'Service b:80\n',
  ],
  [
    'an alias',
    ingress('x', ['/ Prefix b'], { 'server-alias': 'b.test' }, { host: 'a.test' }),
    'Service b:80, served at a.test/, b.test/\n',
  ],
  [
    'a default backend',
    ingress('x', ['/new Prefix a'], {}, fallback),
    '(default) → Service b:80, served at own.test/\n',
  ],
  [
    'a canary, which gets every path of the main backend',
    ingress('x', ['/old Prefix b'], { canary: 'true' }),
    'Service b:80, served at shop.test/old, shop.test/too\n',
  ],
  ['a canary without a main path', ingress('x', ['/new Prefix b'], { canary: 'true' }), 'Service b:80, not served\n'],
  ['a rejected Ingress', ingress('x', ['/ Prefix b'], { 'server-snippet': 'x;' }), 'x, class nginx, rejected'],
])('shows %s', (_, one, text) => {
  expect(routesOf([since(2001, one)])).toContain(text)
})

it('reads the model of the class that is named', () => {
  const second = ['a', 'b'].map((name) => ingress(name, [`/ Prefix ${name}`], {}, { ingressClassName: 'edge' }))
  expect(routesOf(second)).not.toContain('not served')
  expect(routesOf(second, { ingressClass: 'edge' })).toContain('not served')
})

it.each([
  ['kubewire', true],
  ['other', false],
])('shows what ingress-ts does not support on a Gateway of class %s: %s', (gatewayClassName, isShown) => {
  const text = routesOf([gateway('edge', { gatewayClassName }), route('x', [unsupported])])
  expect(/^ {2}\w+: spec\.rules\[0\]/m.test(text)).toBe(isShown)
})
