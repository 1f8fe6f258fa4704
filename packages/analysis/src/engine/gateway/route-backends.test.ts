import { describe } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import { app, gateway, gatewayClass, object, route, routeRuleTo, service } from '../../fixtures/objects.ts'

const apps = [...app('a'), ...app('b'), ...app('c')]
const question = { to: 'http://shop.test/', isComplete: true }
const other = routeRuleTo('a', { path: { type: 'Exact', value: '/other' } })
const site = (...backendRefs) => route('x', [other, { backendRefs: backendRefs.map((one) => ({ port: 80, ...one })) }])
const backendRef = (at) => `HTTPRoute x spec.rules[1].backendRefs[${at}]`
const bucket = site({ group: 'x.test', kind: 'Bucket', name: 'a' })

describe.each(['other', 'kubewire'])('the backends of class %s', (gatewayClassName) => {
  itAnswers([...apps, gateway('edge', { gatewayClassName })], question, [
    [
      'share the requests by weight',
      [site({ name: 'a' }, { name: 'b', weight: 0 }, { name: 'c', weight: 3 })],
      {},
      'reaches a c',
      { shows: /Service a \(25%\) and Service c \(75%\)\n/ },
    ],
    [
      'fail for the share of one that is missing',
      [site({ name: 'b', weight: 0 }, { name: 'a' }, { name: 'gone' })],
      {},
      `partly at service: ${backendRef(2)}`,
      { says: /1 of 2 backends, Service default\/gone/ },
    ],
    [
      'fail if none has a weight',
      [site({ name: 'a', weight: 0 })],
      {},
      'fails at route: HTTPRoute x spec.rules[1].backendRefs',
      { shows: /no backend\n/ },
    ],
  ])
})

describe('a backend in another namespace', () => {
  const far = { name: 'web', namespace: 'shop' }
  const grant = object('gateway.networking.k8s.io/v1beta1 ReferenceGrant', 'shop/routes', {
    from: [{ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', namespace: 'default' }],
    to: [{ group: '', kind: 'Service' }],
  })
  const cause = `at route: ${backendRef(0)}`

  itAnswers([...apps, ...app('shop/web'), gatewayClass('other'), gateway('edge'), site(far)], question, [
    [
      'needs a grant',
      [],
      {},
      `fails ${cause}`,
      { fix: /^add a ReferenceGrant in namespace shop .*HTTPRoute.*default.*web$/ },
    ],
    ['has one', [grant], {}, 'reaches web'],
    ['fails only for its share', [site({ name: 'a' }, far)], {}, `partly at route: ${backendRef(1)}`],
    ['would have its grant in the same files', [], { isComplete: false }, `fails ${cause}`],
    [
      'may have it in other files, if the Service is there too',
      [site({ ...far, namespace: 'far' })],
      { isComplete: false },
      `unknown ${cause}`,
    ],
    ['needs one on a cluster', [], { isCluster: true }, `fails ${cause}`],
    ['may have one that RBAC hides', [], { hiddenKinds: ['ReferenceGrant'] }, `unknown ${cause}`],
  ])
})

describe('a backend that ingress-ts cannot use', () => {
  const own = gateway('edge', { gatewayClassName: 'kubewire' })
  const unusual = service('a', { ports: [{ port: 80, targetPort: 8080, appProtocol: 'https' }] })

  itAnswers([...apps, gateway('edge')], question, [
    [
      'of another kind may work with another controller',
      [bucket],
      {},
      `unknown at backend: ${backendRef(0)}`,
      { says: /Bucket/, shows: /leads to Bucket a/ },
    ],
    ['of another kind fails', [own, bucket], {}, `fails at route: ${backendRef(0)}`, { says: /Bucket/ }],
    [
      'for its appProtocol fails',
      [own, unusual, site({ name: 'a' })],
      {},
      `fails at route: ${backendRef(0)}`,
      { says: /BackendTLSPolicy/ },
    ],
  ])
})
