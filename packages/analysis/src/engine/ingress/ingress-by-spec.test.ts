import { describe } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import { app, ingress } from '../../fixtures/objects.ts'

const site = (paths, annotations = {}, more = {}, name = 'x') =>
  ingress(name, paths, annotations, { ingressClassName: 'haproxy', ...more })
const at = (path) => `http://shop.test${path}`
const [noPath, mayMatch] = ['fails at route: Ingress x spec.rules', 'unknown at route: Ingress x spec.rules']
const open = (index) => `${mayMatch}[0].http.paths[${index}].pathType`
const root = ['/ Prefix a']
const written = (path) => site([], {}, { rules: [{ host: 'shop.test', http: { paths: [path] } }] })
const backend = { service: { name: 'a', port: { number: 80 } } }

describe('another controller than nginx', () => {
  itAnswers([...app('a'), ...app('b')], { to: at('/'), isComplete: true }, [
    [
      'may match a Prefix as a string',
      [site(['/b Prefix b', '/api Prefix a'])],
      at('/apiary'),
      mayMatch,
      { fix: /may differ/ },
    ],
    ['does not match an Exact path so', [site(['/api Exact a'])], at('/apiary'), noPath],
    [
      'may take a path as a pattern under an annotation',
      [site(['/api Exact a'], { 'haproxy.org/timeout': '5s', 'haproxy.org/use-regex': 'true' })],
      at('/x'),
      mayMatch,
    ],
    ['but not under any annotation', [site(['/api Exact a'], { 'haproxy.org/timeout': '5s' })], at('/x'), noPath],
    [
      'decides what is below an ImplementationSpecific path',
      [site(['/api ImplementationSpecific a'])],
      at('/api/x'),
      open(0),
      { says: /\/api .*\/api\/x/, backends: ['Deployment a:8080'] },
    ],
    ['which is the default type', [written({ path: '/api', backend })], at('/api/x'), open(0)],
    ['takes a rule without a path as the root', [written({ pathType: 'Exact', backend })], {}, 'reaches a'],
    ['decides what a star matches', [site(['/api/* Prefix a'])], at('/api'), open(0)],
    [
      'decides what an anchored pattern matches',
      [site(['/ Prefix b', '^/api/(v1|v2) Exact a'])],
      at('/api/v1'),
      open(1),
    ],
    ['does not match a pattern that begins otherwise', [site(['/api/* Prefix a'])], at('/cart'), noPath],
    [
      'prefers a longer path to a pattern',
      [site(['/a/(one|two|three) Prefix a', '/a/one Prefix b'])],
      at('/a/one'),
      'reaches b',
    ],
    [
      'prefers the exact host to a longer path',
      [site(['/api Prefix b'], {}, { host: '*.test' }, 'a'), site(root)],
      at('/api'),
      'reaches a',
    ],
    [
      'prefers a rule for any host to the default backend',
      [site([], {}, { rules: [], defaultBackend: backend }, 'a'), site(['/ Prefix b'], {}, { host: '' })],
      {},
      'reaches b',
    ],
    [
      'names the Ingress whose rule matches',
      [site(['/a Prefix a'], {}, {}, 'a'), site(['/b Prefix b'])],
      at('/b'),
      'reaches b',
      { path: 'route Ingress x > service Service b > ingress > backend Deployment b' },
    ],
    [
      'may define a backend by an annotation',
      [site(['/ Prefix a use-annotation'])],
      {},
      `${mayMatch}[0].http.paths[0].backend`,
    ],
    [
      'or by a resource',
      [written({ path: '/', pathType: 'Prefix', backend: { resource: { kind: 'Bucket', name: 'a' } } })],
      {},
      `${mayMatch}[0].http.paths[0].backend`,
    ],
    [
      'may ask for credentials',
      [site(root, { 'haproxy.org/auth-type': 'basic' })],
      {},
      'unknown at route: Ingress x metadata.annotations["haproxy.org/auth-type"]',
    ],
    [
      'may run a snippet',
      [site(root, { 'haproxy.org/backend-config-snippet': 'x' })],
      {},
      'unknown at route: Ingress x metadata.annotations["haproxy.org/backend-config-snippet"]',
    ],
    [
      'has other annotations, which are noted',
      [site(root, { 'haproxy.org/timeout': '5s', 'haproxy.org/check': 'true' })],
      {},
      'reaches a',
      { notes: /haproxy\.org\/timeout, haproxy\.org\/check of Ingress default\/x/ },
    ],
    ['has nothing to note without them', [site(root)], {}, 'reaches a', { notes: /^(?![\s\S]*annotations)/ }],
  ])
})
