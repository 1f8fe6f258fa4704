import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { explainIngress } from '../explain-ingress.ts'

const path = (at: string, name: string, port: string | number): object => ({
  path: at,
  pathType: 'Prefix',
  backend: { service: { name, port: typeof port === 'number' ? { number: port } : { name: port } } },
})
const paths = [path('/wrong-port', 'tea', 'web'), path('/empty', 'empty', 80), path('/tea', 'tea', 'http')]
const objects = [
  service('shop/tea', { clusterIP: '10.96.0.1' }),
  endpointSlice('shop/tea', ['10.244.1.1']),
  service('shop/empty', { clusterIP: '10.96.0.2' }),
  ingress(
    'shop/denied',
    { rules: [{ host: 'b.example.org', http: { paths: [path('/', 'tea', 'web')] as never } }] },
    { 'nginx.ingress.kubernetes.io/auth-type': 'basic', 'nginx.ingress.kubernetes.io/auth-secret': 'gone' },
  ),
  ingress('shop/front', { rules: [{ host: 'a.example.org', http: { paths: paths as never } }] }),
]

function reasons(url: string): string[] {
  const { steps = [] } = explainIngress(objects, { url }, { watchWithoutClass: true }).explanation
  return steps.filter(({ where }) => where === 'why').map(({ what }) => what)
}

it.each<[string, string, string | undefined]>([
  [
    'a port that the Service does not have is named, with those it has',
    '/wrong-port',
    'Service shop/tea has no port web, only 80 (http)',
  ],
  [
    'a Service without endpoints is said to be one',
    '/empty',
    'the endpoints of Service shop/empty are not known: it has no selector, and its EndpointSlices are not in the input',
  ],
  ['a request that is served needs no reason', '/tea', undefined],
])('%s', (_, at, wanted) => {
  expect(reasons(`http://a.example.org${at}`)[0]).toBe(wanted)
})

it('a denied location says what denies it, whatever is behind it', () => {
  expect(reasons('http://b.example.org/')).toEqual(['the location is denied: Secret gone does not exist'])
})
