import { describe, expect, it } from 'vitest'
import { app, gateway, ingress, object, route, service } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { createExplainContext } from '../explain-context.ts'
import { parseConnectionTarget } from '../read-question.ts'
import { buildWebRequest } from './controller-service.ts'
import { buildEntryPoints } from './entry-points.ts'

/** What Service `web` gets, as a URL. */
function sent(objects, to) {
  const context = createExplainContext(toInput([...app('other'), ...app('web'), ...objects]), {})
  const client = { kind: 'address' }
  const request = buildWebRequest(client, parseConnectionTarget({ to }))
  const [entryPoint] = buildEntryPoints(context, request)
  const { kind, hostHeader, path } = entryPoint
    .route(client, request)
    .backendRequestFor(context.snapshot.services.get('web', 'default'))
  return `${kind}://${hostHeader}${path}`
}

it.each([
  [{}, 'https', 'http://shop.test/a?b'],
  [{ 'backend-protocol': 'HTTPS' }, 'http', 'https://shop.test/a?b'],
  [{ 'backend-protocol': 'GRPC' }, 'http', 'tcp://shop.test/a?b'],
  [{ 'upstream-vhost': 'inner.test', 'rewrite-target': '/new' }, 'http', 'http://inner.test/new?b'],
  [{ 'ssl-passthrough': 'true' }, 'https', 'https://shop.test/a?b'],
  [{ 'ssl-passthrough': 'true' }, 'http', 'http://shop.test/a?b'],
])('an Ingress with %j sends a request over %s on as %s', (annotations, scheme, wanted) => {
  expect(sent([ingress('x', ['/ Prefix web'], annotations)], `${scheme}://shop.test/a?b`)).toBe(wanted)
})

describe('a route', () => {
  const rewrite = (urlRewrite) => [{ type: 'URLRewrite', urlRewrite }]
  const prefix = (replacePrefixMatch) => rewrite({ path: { type: 'ReplacePrefixMatch', replacePrefixMatch } })
  const header = { type: 'RequestHeaderModifier', requestHeaderModifier: { set: [{ name: 'a', value: 'b' }] } }
  const site = (filters, own, others) =>
    route('x', [
      {
        matches: [{ path: { type: 'PathPrefix', value: '/foo' } }],
        filters,
        backendRefs: [
          { name: 'gone', port: 80 },
          { name: 'other', port: 80, filters: others },
          { name: 'web', port: 80, filters: own },
        ],
      },
    ])

  // The rows of ReplacePrefixMatch are from the field documentation of HTTPPathModifier.
  it.each([
    ['no filter', site(), '/foo?a=?', 'shop.test/foo?a=?'],
    ['another hostname', site([...rewrite({ hostname: 'inner.test' }), header]), '/foo', 'inner.test/foo'],
    [
      'a full path',
      site(rewrite({ path: { type: 'ReplaceFullPath', replaceFullPath: '/new' } })),
      '/foo/a?b',
      'shop.test/new?b',
    ],
    ['a prefix', site(prefix('/xyz')), '/foo/bar?b', 'shop.test/xyz/bar?b'],
    ['a prefix with a slash', site(prefix('/x/yz/')), '/foo/bar', 'shop.test/x/yz/bar'],
    ['the root as the prefix', site(prefix('/')), '/foo', 'shop.test/'],
    ["the backend's own filter", site(undefined, prefix('/own'), prefix('/other')), '/foo', 'shop.test/own'],
  ])('with %s', (_, one, path, wanted) => {
    expect(sent([gateway('edge'), one], `http://shop.test${path}`)).toBe(`http://${wanted}`)
  })

  const h2c = service('web', { ports: [{ port: 80, targetPort: 8080, appProtocol: 'kubernetes.io/h2c' }] })
  const tls = object('gateway.networking.k8s.io/v1 BackendTLSPolicy', 'p', {
    targetRefs: [{ group: '', kind: 'Service', name: 'web' }],
    validation: { hostname: 'web.test', wellKnownCACertificates: 'System' },
  })

  it.each([
    ['HTTP/2', h2c, 'tcp'],
    ['TLS', tls, 'https'],
  ])('of ingress-ts to a backend that speaks %s', (_, one, kind) => {
    const objects = [gateway('edge', { gatewayClassName: 'kubewire' }), site(), one]
    expect(sent(objects, 'http://shop.test/foo')).toBe(`${kind}://shop.test/foo`)
  })
})
