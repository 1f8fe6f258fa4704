import { snapshotOf } from '@kubewire/kube-model'
import { service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { simulatedOptions } from '../../fixtures/sync-cluster.ts'
import { gatewayBaseObjects, httpRoute, simpleIngress } from '../../fixtures/sync-objects.ts'
import { translateCluster } from '../../generate/translate-cluster.ts'
import { findServerForHost } from '../../simulate/find-server.ts'

const host = 'a.example.org'
const backendOf = (name) => ({ service: { name, port: { number: 80 } } })

function translate(...objects) {
  const services = ['store', 'next', 'api', 'pages', 'solver'].map((name) => service(`shop/${name}`))
  const { value: model, problems } = translateCluster(
    snapshotOf([...gatewayBaseObjects, ...services, ...objects]),
    simulatedOptions,
  )
  const pathsOf = (name) =>
    Object.fromEntries(findServerForHost(model, name).locations.map(({ route }) => [route.rulePath, route.serviceName]))
  return {
    model,
    pathsOf,
    problems: problems.filter(({ object }) => object.kind === 'Ingress').map(({ message }) => message),
  }
}

describe('a solver Ingress', () => {
  const token = '/.well-known/acme-challenge/a_B-9'
  const solver = (annotations = {}, path = token) =>
    simpleIngress('solver', annotations, { host, path, serviceName: 'solver' })
  const site = (name, annotations = {}, serviceName = 'store') =>
    simpleIngress(serviceName, annotations, { host: name, serviceName, creationMinute: 1 })
  const aliased = (alias, annotations = {}) => site('main.test', { 'server-alias': alias, ...annotations })

  it.each([
    ['an alias', aliased(host), 'main.test'],
    ['a wildcard alias', aliased('*.org'), 'main.test'],
    ['a regex alias', aliased('~^a\\.example\\.org$'), 'main.test'],
    ['a regex alias with a repetition', aliased('~^.+\\.example\\.org$'), 'main.test'],
    ['a wildcard host', site('*.example.org'), 'b.example.org'],
    ['the catch-all', site(''), 'other.test'],
  ])('adds its path to one name of %s', (_, provider, otherName) => {
    const { pathsOf, problems } = translate(provider, solver({ 'ssl-redirect': 'false' }))
    expect([pathsOf(host), pathsOf(otherName), problems]).toEqual([
      { '/': 'store', [token]: 'solver' },
      { '/': 'store' },
      [],
    ])
  })

  it.each([
    [host, 'store'],
    ['*.org', 'api'],
  ])('beside a wildcard host and the alias %s leaves / to %s', (alias, serviceName) => {
    expect(translate(aliased(alias), site('*.example.org', {}, 'api'), solver()).pathsOf(host)['/']).toBe(serviceName)
  })

  it('leaves an alias its affinity cookie', () => {
    const affinityOf = (...more) =>
      translate(aliased(host, { affinity: 'cookie' }), ...more).model.backends.find(({ affinity }) => affinity).affinity
    expect(affinityOf(solver())).toEqual(affinityOf())
  })

  it('leaves a FastCGI alias its server name', () => {
    const { model, pathsOf } = translate(aliased(host, { 'backend-protocol': 'FCGI' }), solver())
    expect([findServerForHost(model, host).host, pathsOf(host)[token]]).toEqual(['main.test', 'solver'])
  })

  it('leaves a newer Ingress of its host the default backend', () => {
    const main = simpleIngress('main', {}, { host, path: '/api', serviceName: 'api', creationMinute: 1 })
    main.spec.defaultBackend = backendOf('pages')
    expect(translate(solver(), main).pathsOf(host)['/']).toBe('pages')
  })

  it.each([
    ['it has an ordinary path', [aliased(host), solver({}, '/page')]],
    ['it has a setting for the whole host', [aliased(host), solver({ 'ssl-ciphers': 'HIGH' })]],
    ['a regex alias matches only its domain', [aliased('~^\\d+\\.example\\.org$'), solver()]],
    ['a regex alias is too costly to run', [aliased('~^.*.*.*.*.*\\.org$'), solver()]],
    ['the wildcard is two labels above', [site('*.org'), solver()]],
    ['a route has the name before the catch-all', [site(''), solver(), httpRoute('r', { hostnames: [host] })]],
  ])("gets no other server's paths if %s", (_, objects) => {
    expect(translate(...objects).pathsOf(host)['/']).toBe('')
  })
})

describe.each([
  ['older', 0],
  ['newer', 2],
])('a canary that is %s than its main Ingress', (_, minute) => {
  function withPaths(name, annotations, creationMinute, services) {
    const paths = Object.entries(services).map(([path, to]) => ({ path, pathType: 'Prefix', backend: backendOf(to) }))
    const spec = { defaultBackend: backendOf('pages'), rules: [{ host, http: { paths } }] }
    return { ...simpleIngress(name, annotations, { creationMinute }), spec }
  }
  const mainPaths = { '/': 'store', '/api': 'api' }
  const withCanary = (services) =>
    translate(
      withPaths('main', {}, 1, mainPaths),
      withPaths('copy', { canary: 'true', 'canary-weight': '10', 'load-balance': 'ewma' }, minute, services),
    )

  it('has no effect and no warning for a copied path or default backend', () => {
    const { model, pathsOf, problems } = withCanary({ '/': 'next', '/api': 'api' })
    expect([pathsOf(host), problems]).toEqual([mainPaths, []])
    expect(model.backends).toEqual(withCanary({ '/': 'next' }).model.backends)
    expect(model.backends.flatMap(({ alternatives }) => alternatives)).toEqual(['shop-next-80'])
  })

  it('gets a warning for a mistyped path', () => {
    const { pathsOf, problems } = withCanary({ '/': 'next', '/apy': 'api' })
    expect([pathsOf(host), problems.length]).toEqual([mainPaths, 1])
  })
})
