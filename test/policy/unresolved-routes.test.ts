// A denial or login does not pass beside an object that may serve the request once its placeholders have values.

import { describe, expect, it } from 'vitest'
import { scenarioAnswers, writeFiles, yamlOf } from './shapes/entry-points.ts'
import { app, ingress, object, service, workload } from './shapes/objects.ts'

const question = { from: '203.0.113.9', to: 'http://shop.test/' }
const api = app('shop/api')
const open = ingress('shop/api', 'shop.test')
const allowList = { 'whitelist-source-range': '10.0.0.0/8' }
const closed = ingress('shop/api', 'shop.test', allowList)
const gatewayApi = (kind, spec) => object('gateway.networking.k8s.io/v1', kind, 'shop/edge', { spec })
const gateway = (hostname) =>
  gatewayApi('Gateway', {
    gatewayClassName: 'kubewire',
    listeners: [{ name: 'http', port: 80, protocol: 'HTTP', hostname }],
  })
const route = (host, value) =>
  gatewayApi('HTTPRoute', {
    parentRefs: [{ name: 'edge' }],
    hostnames: [host],
    rules: [{ matches: [{ path: { value } }], backendRefs: [{ name: 'api', port: 80 }] }],
  })

describe('beside an object that is skipped for an unresolved variable', () => {
  const variable = '${PORT}'
  const withVariable = (one) => JSON.parse(JSON.stringify(one).replace(/("(?:number|port)":)\d+/, `$1"${variable}"`))
  const admin = (host) => withVariable(ingress('shop/admin', host, {}, { path: '/admin', to: 'api' }))
  const adminRoute = (hostnames) => ({
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind: 'HTTPRoute',
    metadata: { namespace: 'shop', name: 'admin' },
    spec: { parentRefs: [{ name: 'edge' }], hostnames, rules: [{ backendRefs: [{ name: 'api', port: variable }] }] },
  })
  const answersBeside = (skipped, assertions, denying = closed) => {
    const root = writeFiles({
      'k8s/all.yaml': yamlOf([api, denying, skipped]),
      'kubewire.yaml': JSON.stringify({ environments: { only: { sources: [{ directory: 'k8s' }] } } }),
    })
    return scenarioAnswers(root, { environment: 'only', ...assertions })
  }

  it.each([
    ['an Ingress for the host', admin('shop.test'), undefined],
    ['an Ingress for another host', admin('other.test'), true],
    ['an Ingress whose host is a variable', admin('${HOST}'), undefined],
    ['an Ingress whose domain is a variable', admin('shop.${DOMAIN}'), undefined],
    ['an Ingress whose first label is a variable', admin('${APP}.test'), undefined],
    ['an Ingress with another first label', admin('other.${DOMAIN}'), true],
    ['an Ingress with two variables', admin('${APP}p.${DOMAIN}'), undefined],
    ['an Ingress with another text between two variables', admin('${APP}.staging.${DOMAIN}'), true],
    ['an Ingress whose rules are a variable', { ...admin(), spec: { rules: '${RULES}' } }, undefined],
    ['an Ingress in another domain', admin('${APP}.example'), true],
    ['a wildcard Ingress, which the exact host beats', admin('*.${DOMAIN}'), true],
    ['an Ingress without a host, which the exact host beats', admin(undefined), true],
    ['a route whose domain is a variable', adminRoute(['shop.${DOMAIN}']), undefined],
    ['a wildcard route', adminRoute(['*.${DOMAIN}']), undefined],
    ['a route without host names', adminRoute(undefined), undefined],
    ['a route with another first label', adminRoute(['other.${DOMAIN}']), true],
    [
      'a workload that names the host',
      workload('shop/job', { replicas: variable, container: { args: ['shop.test'] } }),
      true,
    ],
  ])('a denial beside %s', async (_, skipped, answer) => {
    const connections = [{ ...question, to: 'http://shop.test/admin', expect: { verdict: 'fails' } }]
    const requests = [{ host: 'shop.test', path: '/admin', expect: { status: 403 } }]
    const answers = [
      ...(await answersBeside(skipped, { connections })),
      ...(await answersBeside(skipped, { requests })),
    ]
    expect(answers).toEqual([answer, answer])
  })

  it.each([
    ['*.test', '*.${DOMAIN}', undefined],
    ['*.test', '*.example', true],
    [undefined, undefined, undefined],
  ])('a denial by the host %s beside an Ingress for %s', async (host, skippedHost, answer) => {
    const denying = { ...closed, spec: { ...closed.spec, rules: [{ ...closed.spec.rules[0], host }] } }
    const requests = [{ host: 'shop.test', path: '/admin', expect: { status: 403 } }]
    expect(await answersBeside(admin(skippedHost), { requests }, denying)).toEqual([answer])
  })

  it.each([
    ['shop.${DOMAIN}', undefined],
    ['other.${DOMAIN}', true],
  ])('a denial beside an Ingress for %s in a named file, which is not skipped', async (host, answer) => {
    const root = writeFiles({
      'all.yaml': yamlOf([api, closed, ingress('shop/admin', host, {}, { path: '/admin', to: 'api' })]),
    })
    const connections = [{ ...question, to: 'http://shop.test/admin', expect: { verdict: 'fails' } }]
    expect(await scenarioAnswers(root, { manifests: ['all.yaml'], connections })).toEqual([answer])
  })

  it.each([
    ['shop.${DOMAIN}', undefined],
    ['*.${DOMAIN}', undefined],
    ['other.${DOMAIN}', true],
  ])("Traefik's login beside an Ingress for %s", async (host, answer) => {
    const login = [
      object('traefik.io/v1alpha1', 'Middleware', 'shop/auth', {
        spec: { forwardAuth: { address: 'https://login.test/' } },
      }),
      {
        ...open,
        metadata: {
          ...open.metadata,
          annotations: { 'traefik.ingress.kubernetes.io/router.middlewares': 'shop-auth@kubernetescrd' },
        },
        spec: { ...open.spec, ingressClassName: 'traefik' },
      },
    ]
    const requireLogin = [{ to: 'http://shop.test/admin' }]
    expect(await answersBeside(admin(host), { requireLogin }, login)).toEqual([answer])
  })

  const denial = { connections: [{ ...question, expect: { verdict: 'fails' } }] }
  const onAlb = (name, host, scheme) => ({
    ...open,
    metadata: { namespace: 'shop', name, annotations: { 'alb.ingress.kubernetes.io/scheme': scheme } },
    spec: { ingressClassName: 'alb', rules: [{ ...open.spec.rules[0], host }] },
  })

  it.each([
    ['shop.${DOMAIN}', undefined],
    ['other.${DOMAIN}', true],
  ])('a private load balancer beside a public one for %s', async (host, answer) => {
    const [internal, external] = [onAlb('a', 'shop.test', 'internal'), onAlb('b', host, 'internet-facing')]
    expect(await answersBeside(external, denial, internal)).toEqual([answer])
  })

  it.each([
    ['shop.${DOMAIN}', undefined],
    ['other.${DOMAIN}', true],
  ])('a host without a rule beside %s in a complete, named file', async (host, answer) => {
    const root = writeFiles({ 'all.yaml': yamlOf([api, ingress('shop/api', host), ingress('shop/b', 'blog.test')]) })
    expect(await scenarioAnswers(root, { manifests: ['all.yaml'], complete: true, ...denial })).toEqual([answer])
  })

  it.each([
    ['shop/admin', true],
    ['shop/other', undefined],
  ])('a denial after the scenario applies the Ingress %s', async (name, answer) => {
    const cluster = [ingress(name, 'other.test')]
    expect(await answersBeside(admin('${HOST}'), { cluster, ...denial })).toEqual([answer])
  })

  it.each([
    ['shop.test', undefined],
    ['other.test', true],
  ])('a denial beside a route for %s whose Gateway is skipped', async (host, answer) => {
    const objects = [gateway('*.${DOMAIN}'), route(host, '/')]
    const requests = [{ host: 'shop.test', expect: { status: 403 } }]
    expect(await answersBeside(objects, { complete: true, ...denial })).toEqual([answer])
    expect(await answersBeside(objects, { complete: true, requests })).toEqual([answer])
  })

  it("is undecided although a route's Gateway seems to be missing", async () => {
    const objects = [gateway('*.${DOMAIN}'), route('shop.test', '/')]
    expect(await answersBeside(objects, { complete: true, ...denial }, [])).toEqual([undefined])
  })

  it('a private load balancer denies beside a UDPRoute', async () => {
    const udp = { ...adminRoute(undefined), apiVersion: 'gateway.networking.k8s.io/v1alpha2', kind: 'UDPRoute' }
    expect(await answersBeside(udp, { complete: true, ...denial }, onAlb('a', 'shop.test', 'internal'))).toEqual([true])
  })

  it.each([
    ['/admin/$(PAGE)', undefined],
    ['/hooks/$(TOKEN)', true],
  ])("NGINX Gateway Fabric's login beside a route for %s", async (path, answer) => {
    const extensionRef = { group: 'gateway.nginx.org', kind: 'AuthenticationFilter', name: 'auth' }
    const [edge, login, other] = [gateway(), route('shop.test', '/'), route('shop.test', path)]
    edge.spec.gatewayClassName = 'nginx'
    login.spec.rules[0].filters = [{ type: 'ExtensionRef', extensionRef }]
    other.metadata.name = 'other'
    const spec = { type: 'Basic', basic: { realm: 'shop', secretRef: { name: 'users' } } }
    const filter = object('gateway.nginx.org/v1alpha1', 'AuthenticationFilter', 'shop/auth', { spec })
    const requireLogin = [{ to: 'http://shop.test/admin' }]
    expect(await answersBeside(other, { requireLogin }, [edge, login, filter])).toEqual([answer])
  })

  it.each([
    ['internal', true],
    ['${SCHEME}', undefined],
  ])('a private load balancer beside one for any host whose scheme is %s', async (scheme, answer) => {
    const [internal, other] = [onAlb('a', 'shop.test', 'internal'), onAlb('b', '${HOST}', scheme)]
    expect(await answersBeside(other, { complete: true, ...denial }, internal)).toEqual([answer])
  })

  it.each([
    ['nginx-lan', true],
    ['nginx', undefined],
    [undefined, undefined],
  ])('a private class beside an Ingress for any host in the class %s', async (ingressClassName, answer) => {
    const own = ingress('shop/api', 'shop.test', {}, { ingressClassName: 'nginx-lan' })
    const other = ingress('shop/b', '${HOST}', {}, { ingressClassName, to: 'api' })
    expect(await answersBeside(other, { complete: true, private: ['nginx-lan'], ...denial }, own)).toEqual([answer])
  })

  it.each([
    [
      'a variable for its scheme',
      { metadata: { annotations: { 'alb.ingress.kubernetes.io/scheme': '${SCHEME}' } } },
      undefined,
    ],
    ['a variable for its annotations', { metadata: { annotations: '${ANNOTATIONS}' } }, undefined],
    ['an address', { status: { loadBalancer: { ingress: [{ ip: '198.51.100.4' }] } } }, undefined],
    ['a variable for its issuer', { metadata: { annotations: { 'cert-manager.io/issuer': '${ISSUER}' } } }, true],
  ])('a class that is listed as private, beside an Ingress with %s', async (_, { metadata, ...fields }, answer) => {
    const [own, other] = [
      ['shop/api', 'shop.test'],
      ['shop/b', '${HOST}'],
    ].map(([key, host]) => ingress(key, host, {}, { ingressClassName: 'alb-lan', to: 'api' }))
    const edited = { ...other, ...fields, metadata: { ...other.metadata, ...metadata } }
    expect(await answersBeside(edited, { complete: true, private: ['alb-lan'], ...denial }, own)).toEqual([answer])
  })

  it.each([
    ['shop', true],
    ['public', undefined],
  ])('a private release that watches shop, beside an Ingress of its class in %s', async (namespace, answer) => {
    const release = (name, isInternal) => {
      const annotations = { 'service.beta.kubernetes.io/azure-load-balancer-internal': String(isInternal) }
      return object('helm.toolkit.fluxcd.io/v2', 'HelmRelease', `${name}/ingress-nginx`, {
        spec: {
          chart: { spec: { chart: 'ingress-nginx', sourceRef: { kind: 'HelmRepository', name: 'far' } } },
          values: { controller: { scope: { enabled: true }, service: { annotations } } },
        },
      })
    }
    const others = [release('shop', true), release('public', false), ingress(`${namespace}/b`, '${HOST}')]
    expect(await answersBeside(others, denial, open)).toEqual([answer])
  })

  it('a denial by a wildcard is undecided beside a redirect from the host', async () => {
    const tls = [{ hosts: ['www.shop.test', 'shop.test'] }]
    const other = withVariable(ingress('shop/b', 'www.shop.test', { 'from-to-www-redirect': 'true' }, { tls }))
    const requests = [{ host: 'shop.test', expect: { status: 403 } }]
    expect(await answersBeside(other, { requests }, ingress('shop/api', '*.test', allowList))).toEqual([undefined])
  })

  it('NXDOMAIN is undecided only for the skipped Service', async () => {
    const queries = ['db', 'other'].map((name) => ({
      q: `${name}.shop.svc.cluster.local`,
      expect: { rcode: 'NXDOMAIN' },
    }))
    expect(await answersBeside(withVariable(service('shop/db')), { queries })).toEqual([undefined, true])
  })
})

describe.each([
  ['a directory', 'k8s'],
  ['a named file', 'k8s/all.yaml'],
])('a denial in %s', (_, manifest) => {
  const admin = (host, path = '/admin', annotations = {}) =>
    ingress('shop/admin', host, annotations, { path, to: 'api' })
  const answersFor = async (objects, { host = 'shop.test', ...settings } = {}) => {
    const root = writeFiles({ 'k8s/all.yaml': yamlOf([api, objects]) })
    const connections = [{ ...question, to: `http://${host}/admin`, expect: { verdict: 'fails' } }]
    const requests = [{ host, path: '/admin', expect: { status: 403 } }]
    return [
      ...(await scenarioAnswers(root, { manifests: [manifest], connections, ...settings })),
      ...(await scenarioAnswers(root, { manifests: [manifest], requests, ...settings })),
    ]
  }
  const [passes, undecided] = [
    [true, true],
    [undefined, undefined],
  ]

  it.each(['${DOMAIN}', '$DOMAIN', '$(DOMAIN)', '{{ domain }}', '<DOMAIN>'])(
    'is undecided only if a host with %s may be its own',
    async (domain) => {
      expect(await answersFor([closed, admin(`shop.${domain}`)])).toEqual(undecided)
      expect(await answersFor([closed, admin(`other.${domain}`)])).toEqual(passes)
    },
  )

  it('is undecided if a part of the host is conditional', async () => {
    expect(await answersFor([closed, admin('{{ if .dev }}dev-{{ end }}shop.test')])).toEqual(undecided)
  })

  it('is decided by `complete` only beside a skipped template', async () => {
    const answers = await answersFor([closed, admin('shop.{{ domain }}')], { complete: true })
    expect(answers).toEqual(manifest === 'k8s' ? passes : undecided)
  })

  it.each([
    ['shop.test', '/${PAGE}', undecided],
    ['shop.test', '/ad$PAGE', undecided],
    ['shop.test', '/admin/${PAGE}', undecided],
    ['shop.test', '/hooks/${TOKEN}', passes],
    ['shop.test', '/hooks/${TOKEN}(/|$)(.*)', passes],
    ['shop.test', '/hooks/${TOKEN}|/admin', undecided],
    ['shop.test', '/.well-known/${TOKEN}', passes],
    ['shop.test', '/a.min${PAGE}', undecided],
    ['other.test', '/${PAGE}', passes],
  ])('beside an Ingress for %s%s', async (host, path, answers) => {
    expect(await answersFor([closed, admin(host, path)])).toEqual(answers)
  })

  it('passes if the path with a variable has the same protection', async () => {
    const paths = [closed, admin('shop.test', '/${PAGE}')].flatMap(({ spec }) => spec.rules[0].http.paths)
    const both = { ...closed, spec: { ...closed.spec, rules: [{ host: 'shop.test', http: { paths } }] } }
    expect(await answersFor([both])).toEqual(passes)
  })

  it.each([
    ['*.test', 'a.example, shop.${DOMAIN}', undecided],
    ['*.test', 'other.${DOMAIN}', passes],
    ['shop.test', 'shop.${DOMAIN}', undecided],
  ])('for %s beside the alias %s', async (host, alias, answers) => {
    const other = admin('blog.example', '/admin', { 'server-alias': alias })
    expect(await answersFor([ingress('shop/api', host, allowList), other])).toEqual(answers)
  })

  it.each([
    ['shop.${DOMAIN}', '/admin', undecided],
    ['shop.test', '/${PAGE}', undecided],
    ['other.${DOMAIN}', '/admin', passes],
  ])('for an alias, beside an Ingress for %s%s', async (host, path, answers) => {
    const aliased = ingress('shop/api', 'shop.test', { ...allowList, 'server-alias': 'alias.test' })
    expect(await answersFor([aliased, admin(host, path)], { host: 'alias.test' })).toEqual(answers)
  })

  it.each([
    [
      'traefik.io/v1alpha1',
      'IngressRoute',
      (host) => ({ routes: [{ match: `Host(\`a.test\`, \`${host}\`) && Path(\`/admin\`)` }] }),
    ],
    ['networking.istio.io/v1', 'VirtualService', (host) => ({ gateways: ['edge'], hosts: [host] })],
    ['projectcontour.io/v1', 'HTTPProxy', (host) => ({ virtualhost: { fqdn: host } })],
    ['route.openshift.io/v1', 'Route', (host) => ({ host })],
  ])('treats the host of a %s %s like a literal one', async (apiVersion, kind, specFor) => {
    const answersBeside = (host) =>
      answersFor([closed, object(apiVersion, kind, 'shop/admin', { spec: specFor(host) })])
    for (const host of ['shop.test', 'shop.${DOMAIN}', 'shop.$(DOMAIN)'])
      expect(await answersBeside(host)).toEqual([undefined, true])
    expect(await answersBeside('other.${DOMAIN}')).toEqual(passes)
  })

  const fromConnection = async (objects, settings) => (await answersFor(objects, settings))[0]
  const ofClass = (ingressClassName, one) => ({ ...one, spec: { ...one.spec, ingressClassName } })

  it.each([
    ['*.${DOMAIN}', undefined],
    ['*.${APP}.example', true],
  ])("for Traefik's missing rule beside an Ingress for %s", async (host, answer) => {
    const objects = [ingress('shop/api', 'shop.test', {}, { path: '/other' }), admin(host)]
    expect(await fromConnection(objects.map((one) => ofClass('traefik', one)))).toBe(answer)
  })

  it('is undecided beside a wildcard if the exact host is only that of a canary', async () => {
    const canary = ingress('shop/canary', 'shop.test', { canary: 'true' }, { to: 'api' })
    const answers = await answersFor([ingress('shop/api', '*.test', allowList), canary, admin('*.${DOMAIN}')])
    expect(answers).toEqual(undecided)
  })

  it('is undecided if the controller rejects an open Ingress for the placeholder of another rule', async () => {
    const rules = [open, admin('other.${DOMAIN}')].flatMap(({ spec }) => spec.rules)
    expect(await fromConnection([{ ...open, spec: { ...open.spec, rules } }])).toBeUndefined()
  })

  it.each([
    ['/${PAGE}', undefined],
    ['/$(PAGE)', undefined],
    ['/hooks/$(TOKEN)', true],
  ])('beside an HTTPRoute for the path %s', async (path, answer) => {
    expect(await fromConnection([gateway(), route('shop.test', path)])).toBe(answer)
  })

  it('is undecided beside a HostRegexp with a variable', async () => {
    const spec = { routes: [{ match: 'HostRegexp(`^.+[.]${DOMAIN}$`)' }] }
    expect(
      await fromConnection([closed, object('traefik.io/v1alpha1', 'IngressRoute', 'shop/all', { spec })]),
    ).toBeUndefined()
  })

  it('passes beside a Route whose host is a mapping', async () => {
    const spec = { host: { toString: 1 } }
    expect(await answersFor([closed, object('route.openshift.io/v1', 'Route', 'shop/a', { spec })])).toEqual(passes)
  })

  it('passes beside a VirtualService that applies only inside the mesh', async () => {
    const mesh = object('networking.istio.io/v1', 'VirtualService', 'shop/db', { spec: { hosts: ['${NAME}'] } })
    expect(await answersFor([closed, mesh])).toEqual(passes)
  })
})
