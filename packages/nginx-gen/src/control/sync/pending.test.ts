import { describe, expect, it } from 'vitest'
import { secret } from '../../testing/objects.ts'
import { pem } from '../../testing/pem.ts'
import { accept } from '../../testing/sync-checks.ts'
import { Cluster } from '../../testing/sync-cluster.ts'
import { around, backend, httpRoute, settings, site, withBasics } from '../../testing/sync-objects.ts'
import { checkpoint, earlyChange, newCertificates, reasonsToReload } from './pending.ts'

const timeout = (name, seconds, options = {}) => site(name, { 'proxy-next-upstream-timeout': String(seconds) }, options)
const pair = secret('shop/cert', { 'tls.crt': pem.certificate, 'tls.key': pem.key })
const block = { 'ssl-ciphers': 'HIGH' }
const secure = site('t', {}, { host: 'tea.example', tls: 'cert' })

/** A cluster that nginx runs, with the frame and the classes that nginx has loaded. */
function running(objects, flags = {}) {
  const cluster = new Cluster(withBasics(objects), flags)
  accept(cluster)
  const { frame, outputs } = cluster.pipeline
  return { cluster, frame, classes: new Set(outputs.classes.values().map(({ name }) => name)) }
}

describe('before a reload', () => {
  const euApi = [...backend('shop/eu-api', '10.20.0.1'), ...backend('shop-eu/api', '10.20.0.2')]

  it.each([
    ['a host with known settings is added', [site('a')], [site('b'), timeout('c', 61)], [], ['routes b.example.org']],
    ['endpoints change', [site('a')], [backend('shop/tea', '10.9.9.1')[1]], [], ['backends shop-tea-80']],
    ['a host is removed, but not its backend or certificate', [pair, secure], [], [secure], ['routes -tea.example']],
    ['a host that gets a server block stays', [site('a')], [site('a', block)], [], []],
    ['the default route stays', [], [site('all', block, { host: '' })], [], ['backends shop-tea-80']],
    ['a route is removed', [httpRoute('r')], [], [httpRoute('r')], ['routes -Rhttp * r.routes.example']],
    [
      'a backend name stays in its namespace',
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

  it('the entry of a hostname stays while its route moves to another listener', () => {
    const { cluster, classes } = running([httpRoute('r')])
    const moved = {
      ...around[1],
      spec: { ...around[1].spec, listeners: [{ ...around[1].spec.listeners[0], hostname: '*.example' }] },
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
      'only hosts with new settings',
      [timeout('b', 61, { host: 'a.example.org', path: '/b' }), site('c')],
      [isNew('a.example.org')],
    ],
    [
      'the hostname of a route, once',
      [own, httpRoute('r', { rules: [{ filters, backendRefs: [{ name: 'tea', port: 80 }] }] })],
      [isNew('r.routes.example')],
    ],
    [
      'a server block, and no routed host',
      [site('b', block), site('p', { 'ssl-passthrough': 'true' })],
      ['host b.example.org added'],
    ],
    [
      'hosts before settings',
      [settings({ 'keep-alive': '70' }), timeout('a', 61)],
      [isNew('a.example.org'), 'setting keep-alive changed'],
    ],
    ['at most ten hosts', many, many.slice(0, 10).map(({ spec }) => isNew(spec.rules[0].host))],
    ['no host if none has changed', [], [expect.not.stringContaining('host')]],
  ])('name %s', (_, objects, reasons) => {
    const { cluster, frame, classes } = running([site('a'), ...(objects.includes(own) ? around : [])])
    expect(
      reasonsToReload(cluster.put(...objects).updated(), { frame: frame.id, classes }, frame).map(({ text }) => text),
    ).toEqual(reasons)
  })
})

it('new certificates are named with their hosts, the default one too', () => {
  const { cluster } = running([pair, secure], { defaultCertificate: 'shop/cert' })
  cluster.remove(secure).put(site('b', {}, { tls: 'missing' }))
  expect(newCertificates(cluster.updated()).map(([host, { secret }]) => [host, secret.name])).toEqual([
    ['b.example.org', 'cert'],
  ])
})

describe('a checkpoint', () => {
  it('reports new problems and Ingresses once, and the Gateways for another nginx.conf', () => {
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

  it('makes last good what it saw, and leaves later changes pending', () => {
    const cluster = new Cluster([...around, site('a'), httpRoute('r'), settings({ hsts: 'false' })])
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
