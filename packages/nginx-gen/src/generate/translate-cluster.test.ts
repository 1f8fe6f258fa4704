import { type Ingress, type KubeObject, snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { configMap, secret } from '../fixtures/objects.ts'
import { pem } from '../fixtures/pem.ts'
import { printConfig } from '../language/syntax/print.ts'
import { describeRequests } from '../testing/describe-requests.ts'
import { renderConfig } from './nginx-conf/render.ts'
import { translateCluster } from './translate-cluster.ts'

const prefix = 'nginx.ingress.kubernetes.io/'

/**
 * Builds an Ingress in the namespace `shop`. Each rule is `host path type service`, and annotation names have no
 * prefix.
 */
function front(
  name: string,
  age: number,
  rules: readonly string[],
  annotations: { readonly [name: string]: string } = {},
): Ingress {
  const spec = {
    rules: rules.map((rule) => {
      const [host = '', path = '/', pathType = 'Prefix', target = 'tea'] = rule.split(' ')
      const backend = { service: { name: target, port: { number: 80 } } }
      return { ...(host === '*' ? {} : { host }), http: { paths: [{ path, pathType, backend }] } }
    }),
  }
  const named = Object.fromEntries(Object.entries(annotations).map(([key, value]) => [prefix + key, value]))
  const one = ingress(`shop/${name}`, spec, named)
  const creationTimestamp = new Date(Date.UTC(2026, 0, 1 + age)).toISOString()
  return { ...one, metadata: { ...one.metadata, creationTimestamp } }
}

const services: readonly KubeObject[] = ['tea', 'milk', 'sugar'].flatMap((name, i) => [
  service(`shop/${name}`),
  endpointSlice(`shop/${name}`, [`10.244.1.${i + 1}`]),
])

function translate(...objects: readonly KubeObject[]) {
  return translateCluster(snapshotOf([...services, ...objects]), { watchWithoutClass: true })
}

function treeOf(...objects: readonly KubeObject[]) {
  return renderConfig(translate(...objects).value)
}

describeRequests(
  'path types',
  treeOf(front('a', 0, ['t.example /foo Prefix tea', 't.example /bar Exact milk', 't.example /foo Exact sugar'])),
  [
    ['t.example/foo', 'backend shop-sugar-80', 'prefers the Exact path /foo to the Prefix path /foo'],
    ['t.example/foo/x', 'backend shop-tea-80', 'matches /foo/x to the Prefix path /foo'],
    ['t.example/foobar', 'backend upstream-default-backend', 'does not match /foobar to the Prefix path /foo'],
    ['t.example/bar', 'backend shop-milk-80', 'matches /bar to the Exact path /bar'],
    ['t.example/bar/', 'backend upstream-default-backend', 'does not match /bar/ to the Exact path /bar'],
    [
      'other.example/foo',
      'backend upstream-default-backend',
      'sends a request for an unknown host to the default backend',
    ],
  ],
)

describeRequests(
  'a rewrite-target on one Ingress of a host',
  treeOf(
    front('a', 0, ['t.example /foo Prefix tea']),
    front('b', 1, ['t.example /api ImplementationSpecific milk'], { 'rewrite-target': '/x' }),
  ),
  [
    ['t.example/foobar', 'backend shop-tea-80', 'makes /foobar match the Prefix path /foo of another Ingress'],
    ['t.example/FOO', 'backend shop-tea-80', 'makes /FOO match the path /foo of another Ingress'],
    ['t.example/api/1', 'backend shop-milk-80 /x', 'rewrites its own path /api/1 to /x'],
  ],
)

describeRequests(
  'hosts',
  treeOf(front('a', 0, ['*.t.example / Prefix tea', 'a.t.example / Prefix milk', '* /any Prefix sugar'])),
  [
    ['a.t.example/', 'backend shop-milk-80', 'prefers the exact host a.t.example to *.t.example'],
    ['b.t.example/', 'backend shop-tea-80', 'matches b.t.example to *.t.example'],
    ['c.b.t.example/', 'backend upstream-default-backend', 'does not match c.b.t.example to *.t.example'],
    ['x.example/any', 'backend shop-sugar-80', 'applies a rule without a host to a host that has no rule'],
  ],
)

describe('conflicts', () => {
  it('the oldest Ingress wins a shared host and path, and the newer one keeps its other paths', () => {
    const { value, problems } = translate(
      front('young', 2, ['t.example /a Prefix milk', 't.example /b Prefix milk']),
      front('old', 1, ['t.example /a Prefix tea']),
    )
    const server = value.servers.find(({ host }) => host === 't.example')
    const owners = new Map(server?.locations.map(({ route }) => [route.path, route.backend]))
    expect(owners.get('/a')).toBe('shop-tea-80')
    expect(owners.get('/b')).toBe('shop-milk-80')
    expect(problems.map(({ code }) => code)).toEqual(['NGX_CONFLICT'])
  })

  it('overlapping Prefix paths produce no duplicate location, which nginx would reject', () => {
    const { value } = translate(
      front('a', 0, ['t.example /foo Prefix tea', 't.example /foo/ Prefix milk', 't.example / Exact tea']),
    )
    const keys = value.servers
      .find(({ host }) => host === 't.example')
      ?.locations.map(({ route }) => `${route.match} ${route.path}`)
    expect(keys).toEqual([...new Set(keys)])
    expect(keys).toContain('exact /')
  })
})

describe('an invalid Ingress', () => {
  it('is rejected and does not change the configuration of the others', () => {
    const good = front('good', 1, ['t.example / Prefix tea'])
    const bad = front('bad', 0, ['b.example / Prefix milk'], { 'permanent-redirect': 'x; return 299' })
    expect(printConfig(treeOf(good, bad))).toBe(printConfig(treeOf(good)))
    expect(translate(good, bad).refused).toEqual([{ kind: 'Ingress', namespace: 'shop', name: 'bad' }])
  })
})

describe('default backends', () => {
  it('an Ingress with only a defaultBackend serves the catch-all host, and its redirect annotations are ignored', () => {
    const one = front('all', 0, [], { 'permanent-redirect': 'https://new.example', 'force-ssl-redirect': 'true' })
    const spec = { defaultBackend: { service: { name: 'tea', port: { number: 80 } } } }
    const root = translate({ ...one, spec } as Ingress).value.servers.find(({ host }) => host === '_')?.locations[0]
    expect(root?.route.backend).toBe('shop-tea-80')
    const text = printConfig(treeOf({ ...one, spec } as Ingress))
    expect(text).not.toContain('new.example')
    expect(text).not.toContain('$ssl_redirect always')
  })
})

it('a backend takes its load balancing from the newest Ingress that has it as defaultBackend', () => {
  const withDefault = (one: Ingress): Ingress =>
    ({ ...one, spec: { ...one.spec, defaultBackend: { service: { name: 'tea', port: { number: 80 } } } } }) as Ingress
  const of = (...objects: readonly Ingress[]) =>
    translate(...objects).value.backends.find(({ name }) => name === 'shop-tea-80')?.balancing
  const first = front('a', 0, ['a.example / Prefix tea'], { 'load-balance': 'ewma' })
  const second = front('b', 1, ['b.example / Prefix milk'], { 'upstream-hash-by': '$host' })
  expect(of(first, second)).toEqual({ kind: 'ewma' })
  expect(of(first, withDefault(second))).toMatchObject({ kind: 'hash' })
  expect(of(withDefault(first), second)).toEqual({ kind: 'ewma' })
  expect(of(first, withDefault(second), withDefault(front('c', 2, ['c.example / Prefix milk'])))).toEqual({
    kind: 'round-robin',
  })
})

describe('canaries', () => {
  const main = front('main', 0, ['t.example / Prefix tea'])
  const weight = { canary: 'true', 'canary-weight': '30' }

  it('attach to the backend of the same host, path and type', () => {
    const { value } = translate(main, front('next', 1, ['t.example / Prefix milk'], weight))
    expect(value.backends.find(({ name }) => name === 'shop-tea-80')?.alternatives).toEqual(['shop-milk-80'])
    expect(value.backends.find(({ name }) => name === 'shop-milk-80')?.canary).toMatchObject({
      weight: 30,
      weightTotal: 100,
    })
  })

  it('add no location, even if another Ingress uses their Service as an ordinary backend', () => {
    const { value } = translate(
      main,
      front('o', 1, ['o.example / Prefix milk']),
      front('next', 2, ['t.example /x Prefix milk'], weight),
    )
    expect(value.servers.find(({ host }) => host === 't.example')?.locations).toHaveLength(1)
  })

  it.each([0, 2])('share their Service with a preview host, in either order (%i)', (minute) => {
    const preview = front('preview', 1, ['preview.example / Prefix milk'])
    const { value, problems } = translate(main, preview, front('next', minute, ['t.example / Prefix milk'], weight))
    const root = value.servers.find(({ host }) => host === 'preview.example')?.locations[0]
    const { alternatives } = value.backends.find(({ name }) => name === 'shop-tea-80')
    expect([root?.route.backend, alternatives, problems]).toEqual(['shop-milk-80', ['shop-milk-80'], []])
  })

  it('that are older than their main Ingress and use the same Service disable its path', () => {
    const { value, problems } = translate(
      front('next', 0, ['t.example / Prefix tea'], weight),
      front('main', 1, ['t.example / Prefix tea']),
    )
    const root = value.servers.find(({ host }) => host === 't.example')?.locations[0]
    expect(root?.route.backend).toBe('upstream-default-backend')
    expect(problems.every(({ code }) => code === 'NGX_CANARY')).toBe(true)
  })

  it('without a matching main path are dropped with a problem', () => {
    const { value, problems } = translate(main, front('next', 1, ['t.example /y Prefix milk'], weight))
    expect(value.backends.some(({ name }) => name === 'shop-milk-80')).toBe(false)
    expect(problems.map(({ code }) => code)).toEqual(['NGX_CANARY'])
  })

  it('are dropped for all paths if one path has no matching main path', () => {
    const both = front('next', 1, ['t.example / Prefix milk', 't.example /y Prefix milk'], weight)
    const { value, problems } = translate(main, both)
    expect(value.backends.some(({ name }) => name === 'shop-milk-80')).toBe(false)
    expect(problems.map(({ path }) => path)).toEqual(['spec.rules[1].http.paths[0]'])
  })

  it('are kept if they also list a host that no other Ingress has', () => {
    const both = front('next', 1, ['t.example / Prefix milk', 'o.example / Prefix milk'], weight)
    expect(translate(main, both).value.backends.some(({ name }) => name === 'shop-milk-80')).toBe(true)
  })

  it('lose their Service to a newer Ingress that has it as defaultBackend', () => {
    const young = front('main', 1, ['o.example / Prefix tea'], { 'load-balance': 'ewma' })
    const spec = { ...young.spec, defaultBackend: { service: { name: 'milk', port: { number: 80 } } } }
    const { value } = translate(front('next', 0, ['t.example / Prefix milk'], weight), { ...young, spec } as Ingress)
    const milk = value.backends.find(({ name }) => name === 'shop-milk-80')
    expect(milk).toMatchObject({ balancing: { kind: 'ewma' }, canary: undefined })
  })

  it('inherit the affinity cookie of the main backend, unless affinity-canary-behavior is legacy', () => {
    const sticky = front('main', 0, ['t.example / Prefix tea'], { affinity: 'cookie' })
    const { value } = translate(sticky, front('next', 1, ['t.example / Prefix milk'], weight))
    expect(value.backends.find(({ name }) => name === 'shop-milk-80')?.affinity?.cookieName).toBe('INGRESSCOOKIE')
    const legacy = { ...weight, 'affinity-canary-behavior': 'legacy' }
    const old = translate(sticky, front('next', 1, ['t.example / Prefix milk'], legacy)).value
    expect(old.backends.find(({ name }) => name === 'shop-milk-80')?.affinity).toBeUndefined()
  })
})

describe('certificates', () => {
  const tls = (host: string, hosts: readonly string[], secretName: string): Ingress => {
    const one = front('a', 0, [`${host} / Prefix tea`])
    return { ...one, spec: { ...one.spec, tls: [{ hosts, secretName }] } }
  }
  const good = secret('shop/tls', { 'tls.crt': pem.certificate, 'tls.key': pem.key })
  const certificateFor = (host: string, ...objects: readonly KubeObject[]): string | undefined =>
    translate(...objects).value.tls.hosts[host]

  it.each([
    ['a host listed under tls gets the certificate of its Secret', 'tea.example', ['tea.example'], 'tls', true],
    [
      'a host that is not listed under tls gets a certificate that covers it',
      'a.tea.example',
      ['tea.example'],
      'tls',
      true,
    ],
    ['a certificate that does not cover the host is not served', 'milk.example', ['milk.example'], 'tls', false],
    ['a Secret that does not exist gives the default certificate', 'tea.example', ['tea.example'], 'gone', false],
    ['an empty Secret name gives the default certificate', 'tea.example', ['tea.example'], '', false],
  ] as const)('%s', (_, host, hosts, secretName, own) => {
    const found = certificateFor(host, tls(host, hosts, secretName), good)
    expect(own ? found?.length : found).toBe(own ? 32 : 'default')
  })

  it('a certificate with only a Common Name is used only for a host listed under tls', () => {
    const old = secret('shop/old', { 'tls.crt': pem.commonNameOnly, 'tls.key': pem.key })
    expect(certificateFor('milk.example', tls('milk.example', ['milk.example'], 'old'), old)).toHaveLength(32)
    expect(certificateFor('milk.example', tls('milk.example', ['tea.example'], 'old'), old)).toBe('default')
  })

  it('a host without a tls entry has no certificate', () => {
    expect(certificateFor('tea.example', front('a', 0, ['tea.example / Prefix tea']), good)).toBeUndefined()
  })

  it('a Secret whose key does not match its certificate gives the default certificate', () => {
    const mixed = secret('shop/tls', { 'tls.crt': pem.certificate, 'tls.key': pem.otherKey })
    expect(certificateFor('tea.example', tls('tea.example', ['tea.example'], 'tls'), mixed)).toBe('default')
  })

  it('nginx.conf does not depend on the Secret, so a renewal needs no reload', () => {
    const text = printConfig(treeOf(tls('tea.example', ['tea.example'], 'tls'), good))
    expect(text).toBe(printConfig(treeOf(tls('tea.example', ['tea.example'], 'tls'))))
  })
})

describe('TCP and UDP services', () => {
  const streams = (data: { readonly [port: string]: string }) =>
    translateCluster(snapshotOf([...services, configMap('ingress/tcp', data)]), { tcpServices: 'ingress/tcp' })

  it('are exposed by port', () => {
    const { value } = streams({ '9000': 'shop/tea:80', '9001': 'shop/milk:http:PROXY:PROXY' })
    expect(value.stream).toMatchObject([
      { port: 9000, endpoints: [{ address: '10.244.1.1', port: 8080 }], acceptsProxyProtocol: false },
      { port: 9001, acceptsProxyProtocol: true, sendsProxyProtocol: true },
    ])
  })

  it.each([
    ['shop/tea:80', false, false],
    ['shop/tea:80:proxy', true, false],
    ['shop/tea:80::PROXY', false, true],
    ['shop/tea:80:PROXY:PROXY:more', true, false],
  ])('%s accepts the PROXY protocol: %s, sends it: %s', (value, accepts, sends) => {
    const service = streams({ '9000': value }).value.stream[0]
    expect([service?.acceptsProxyProtocol, service?.sendsProxyProtocol]).toEqual([accepts, sends])
  })

  it.each([
    ['a non-numeric port', { x: 'shop/tea:80' }],
    ['a port that the controller uses', { '443': 'shop/tea:80' }],
    ['a Service that does not exist', { '9000': 'shop/gone:80' }],
    ['a port that the Service lacks', { '9000': 'shop/tea:81' }],
    ['a malformed value', { '9000': 'tea' }],
  ])('an entry with %s is skipped with a problem', (_, data) => {
    const { value, problems } = streams(data as { [port: string]: string })
    expect(value.stream).toEqual([])
    expect(problems.map(({ code }) => code)).toEqual(['NGX_STREAM'])
  })
})
