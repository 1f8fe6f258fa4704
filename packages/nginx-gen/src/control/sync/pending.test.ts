import { describe, expect, it } from 'vitest'
import { secret } from '../../testing/objects.ts'
import { pem } from '../../testing/pem.ts'
import { accept } from '../../testing/sync-checks.ts'
import { SimulatedCluster } from '../../testing/sync-cluster.ts'
import { backend, gatewayBasics, httpRoute, settings, site, withBasics } from '../../testing/sync-objects.ts'
import { checkpoint, earlyChange, newCertificates, reasonsToReload } from './pending.ts'

const timeout = (name, seconds, options = {}) => site(name, { 'proxy-next-upstream-timeout': String(seconds) }, options)
const pair = secret('shop/cert', { 'tls.crt': pem.certificate, 'tls.key': pem.key })
const block = { 'ssl-ciphers': 'HIGH' }
const secure = site('t', {}, { host: 'tea.example', tls: 'cert' })

/**
 * Creates a cluster that nginx has accepted, and returns it with the loaded base configuration and settings classes.
 */
function running(objects, flags = {}) {
  const cluster = new SimulatedCluster(withBasics(objects), flags)
  accept(cluster)
  const { baseConfig, outputs } = cluster.pipeline
  return { cluster, baseConfig, classes: new Set(outputs.classes.values().map(({ name }) => name)) }
}

describe('the push before a reload', () => {
  const euApi = [...backend('shop/eu-api', '10.20.0.1'), ...backend('shop-eu/api', '10.20.0.2')]

  it.each([
    [
      'adds a host whose settings class is loaded, but not one that needs a new class',
      [site('a')],
      [site('b'), timeout('c', 61)],
      [],
      ['routes b.example.org'],
    ],
    ['includes changed endpoints', [site('a')], [backend('shop/tea', '10.9.9.1')[1]], [], ['backends shop-tea-80']],
    [
      'removes a deleted host, but not its backend or certificate',
      [pair, secure],
      [],
      [secure],
      ['routes -tea.example'],
    ],
    ['keeps the entry of a host that moves to a server block', [site('a')], [site('a', block)], [], []],
    [
      'keeps the default entry when the catch-all host moves to a server block',
      [],
      [site('all', block, { host: '' })],
      [],
      ['backends shop-tea-80'],
    ],
    [
      'removes the entry of a deleted route',
      [httpRoute('r')],
      [],
      [httpRoute('r')],
      ['routes -Rhttp * r.routes.example'],
    ],
    [
      'omits a backend whose name moves to a Service in another namespace',
      [...euApi, site('a', {}, { to: 'eu-api' })],
      [site('a', {}, { to: 'none' }), site('shop-eu/b', {}, { to: 'api' })],
      [],
      ['backends shop-none-80', 'routes a.example.org'],
    ],
  ])('%s', (_, objects, puts, removals, wanted) => {
    const { cluster, classes } = running(objects)
    const change = earlyChange(
      cluster
        .put(...puts)
        .remove(...removals)
        .updated(),
      classes,
    )
    const entries = Object.entries(change).flatMap(([kind, part]) =>
      Object.entries(part).map(([key, text]) => `${kind} ${text === null ? '-' : ''}${key}`),
    )
    expect(entries).toEqual(wanted)
  })

  it('keeps the entry of a hostname whose route moves to another listener', () => {
    const { cluster, classes } = running([httpRoute('r')])
    const moved = {
      ...gatewayBasics[1],
      spec: { ...gatewayBasics[1].spec, listeners: [{ ...gatewayBasics[1].spec.listeners[0], hostname: '*.example' }] },
    }
    expect(Object.values(earlyChange(cluster.put(moved).updated(), classes).routes)).not.toContain(null)
  })
})

describe('the reasons for a reload', () => {
  const isNew = (host) => `host ${host} has settings that are new`
  const many = Array.from({ length: 12 }, (_, at) => timeout(`h${at}`, 61))
  const filters = [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'own' } }]
  const own = { ...settings({ 'proxy-body-size': '2m' }), metadata: { namespace: 'shop', name: 'own' } }

  it.each([
    [
      'only the hosts that need a new settings class',
      [timeout('b', 61, { host: 'a.example.org', path: '/b' }), site('c')],
      [isNew('a.example.org')],
    ],
    [
      'the hostname of a route with new settings once',
      [own, httpRoute('r', { rules: [{ filters, backendRefs: [{ name: 'tea', port: 80 }] }] })],
      [isNew('r.routes.example')],
    ],
    [
      'a host with a new server block, but no host in the routing table',
      [site('b', block), site('p', { 'ssl-passthrough': 'true' })],
      ['host b.example.org added'],
    ],
    [
      'hosts before ConfigMap keys',
      [settings({ 'keep-alive': '70' }), timeout('a', 61)],
      [isNew('a.example.org'), 'setting keep-alive changed'],
    ],
    ['at most ten hosts', many, many.slice(0, 10).map(({ spec }) => isNew(spec.rules[0].host))],
    ['no host if none has changed', [], [expect.not.stringContaining('host')]],
  ])('name %s', (_, objects, reasons) => {
    const { cluster, baseConfig, classes } = running([site('a'), ...(objects.includes(own) ? gatewayBasics : [])])
    expect(
      reasonsToReload(cluster.put(...objects).updated(), { baseConfigId: baseConfig.id, classes }, baseConfig).map(
        ({ text }) => text,
      ),
    ).toEqual(reasons)
  })
})

it('newCertificates() pairs a host whose Secret is missing with the default certificate', () => {
  const { cluster } = running([pair, secure], { defaultCertificate: 'shop/cert' })
  cluster.remove(secure).put(site('b', {}, { tls: 'missing' }))
  expect(newCertificates(cluster.updated()).map(([host, { secret }]) => [host, secret.name])).toEqual([
    ['b.example.org', 'cert'],
  ])
})

describe('a checkpoint', () => {
  it('reports new problems and Ingresses once, and reports the Gateways as changed when nginx.conf changes', () => {
    const { cluster } = running([site('a'), site('b'), site('c')])
    const afterPut = (...changes) => {
      const { ingresses, problems, haveGatewaysChanged } = accept(cluster.put(...changes))
      return [
        ...ingresses.map(({ metadata }) => metadata.name),
        ...problems.map(({ code }) => code),
        haveGatewaysChanged,
      ]
    }
    const changes = [site('a', {}, { to: 'none' }), site('b', {}, { uid: 'again' }), { ...site('c'), status: {} }]
    expect([afterPut(...changes), afterPut(site('c', block))]).toEqual([
      ['a', 'b', 'NGX_BACKEND', false],
      ['c', true],
    ])
  })

  it('records the captured objects as last good, and leaves later changes pending', () => {
    const cluster = new SimulatedCluster([...gatewayBasics, site('a'), httpRoute('r'), settings({ hsts: 'false' })])
    const confirm = checkpoint(cluster.updated())
    const pipeline = cluster.put(timeout('a', 61), httpRoute('later'), settings({})).updated()
    expect(pipeline.acceptedState()).toBeUndefined()
    expect(confirm()).toMatchObject({ ingresses: [site('a')], routes: ['HTTPRoute shop/r'], haveGatewaysChanged: true })
    const { model } = pipeline.acceptedState()
    expect([pipeline.quarantine.lastGood.settings, model.settings.hsts, model.stream, model.gateway.streams]).toEqual([
      { hsts: 'false' },
      false,
      [],
      [],
    ])
    expect(model.gateway.resolution.routes.map(({ ref }) => ref.name)).toEqual(['r'])
    expect(accept(cluster)).toMatchObject({
      ingresses: [timeout('a', 61)],
      routes: expect.arrayContaining(['HTTPRoute shop/later']),
    })
  })
})
