import { describe, expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { acceptPipelineOutput } from '../../fixtures/sync-checks.ts'
import { SimulatedCluster } from '../../fixtures/sync-cluster.ts'
import {
  backend,
  gatewayBaseObjects,
  httpRoute,
  settingsConfigMap,
  simpleIngress,
  withBaseObjects,
} from '../../fixtures/sync-objects.ts'
import { captureCheckpoint } from './checkpoint.ts'
import { changedCertificates, preparePreReloadChange, reasonsToReload } from './pending.ts'

const timeout = (name, seconds, options = {}) =>
  simpleIngress(name, { 'proxy-next-upstream-timeout': String(seconds) }, options)
const pair = secret('shop/cert', { 'tls.crt': pem.certificate, 'tls.key': pem.key })
const block = { 'ssl-ciphers': 'HIGH' }
const secure = simpleIngress('t', {}, { host: 'tea.example', tlsSecretName: 'cert' })

/**
 * Creates a cluster that nginx has accepted, and returns it with the loaded base configuration and settings classes.
 */
function running(objects, flags = {}) {
  const cluster = new SimulatedCluster(withBaseObjects(objects), flags)
  acceptPipelineOutput(cluster)
  const { baseConfig, outputs } = cluster.pipeline
  return { cluster, baseConfig, settingsClasses: new Set(outputs.settingsClasses.values().map(({ name }) => name)) }
}

describe('the push before a reload', () => {
  const euApi = [...backend('shop/eu-api', '10.20.0.1'), ...backend('shop-eu/api', '10.20.0.2')]

  it.each([
    [
      'adds a host whose settings class is loaded, but not one that needs a new class',
      [simpleIngress('a')],
      [simpleIngress('b'), timeout('c', 61)],
      [],
      ['routes b.example.org'],
    ],
    [
      'includes changed endpoints',
      [simpleIngress('a')],
      [backend('shop/tea', '10.9.9.1')[1]],
      [],
      ['backends shop-tea-80'],
    ],
    [
      'removes a deleted host, but not its backend or certificate',
      [pair, secure],
      [],
      [secure],
      ['routes -tea.example'],
    ],
    [
      'keeps the entry of a host that moves to a server block',
      [simpleIngress('a')],
      [simpleIngress('a', block)],
      [],
      [],
    ],
    [
      'keeps the default entry when the catch-all host moves to a server block',
      [],
      [simpleIngress('all', block, { host: '' })],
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
      [...euApi, simpleIngress('a', {}, { serviceName: 'eu-api' })],
      [simpleIngress('a', {}, { serviceName: 'none' }), simpleIngress('shop-eu/b', {}, { serviceName: 'api' })],
      [],
      ['backends shop-none-80', 'routes a.example.org'],
    ],
  ])('%s', (_, objects, puts, removals, wanted) => {
    const { cluster, settingsClasses: classes } = running(objects)
    const change = preparePreReloadChange(
      cluster
        .put(...puts)
        .remove(...removals)
        .updatePipeline(),
      classes,
    )
    const entries = Object.entries(change).flatMap(([kind, part]) =>
      Object.entries(part).map(([key, text]) => `${kind} ${text === null ? '-' : ''}${key}`),
    )
    expect(entries).toEqual(wanted)
  })

  it('keeps the entry of a hostname whose route moves to another listener', () => {
    const { cluster, settingsClasses: classes } = running([httpRoute('r')])
    const moved = {
      ...gatewayBaseObjects[1],
      spec: {
        ...gatewayBaseObjects[1].spec,
        listeners: [{ ...gatewayBaseObjects[1].spec.listeners[0], hostname: '*.example' }],
      },
    }
    expect(Object.values(preparePreReloadChange(cluster.put(moved).updatePipeline(), classes).routes)).not.toContain(
      null,
    )
  })
})

describe('the reasons for a reload', () => {
  const isNew = (host) => `host ${host} has settings that are new`
  const many = Array.from({ length: 12 }, (_, at) => timeout(`h${at}`, 61))
  const filters = [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'own' } }]
  const own = { ...settingsConfigMap({ 'proxy-body-size': '2m' }), metadata: { namespace: 'shop', name: 'own' } }

  it.each([
    [
      'only the hosts that need a new settings class',
      [timeout('b', 61, { host: 'a.example.org', path: '/b' }), simpleIngress('c')],
      [isNew('a.example.org')],
    ],
    [
      'the hostname of a route with new settings once',
      [own, httpRoute('r', { rules: [{ filters, backendRefs: [{ name: 'tea', port: 80 }] }] })],
      [isNew('r.routes.example')],
    ],
    [
      'a host with a new server block, but no host in the routing table',
      [simpleIngress('b', block), simpleIngress('p', { 'ssl-passthrough': 'true' })],
      ['host b.example.org added'],
    ],
    [
      'hosts before ConfigMap keys',
      [settingsConfigMap({ 'keep-alive': '70' }), timeout('a', 61)],
      [isNew('a.example.org'), 'setting keep-alive changed'],
    ],
    ['at most ten hosts', many, many.slice(0, 10).map(({ spec }) => isNew(spec.rules[0].host))],
    ['no host if none has changed', [], [expect.not.stringContaining('host')]],
  ])('name %s', (_, objects, reasons) => {
    const { cluster, baseConfig, settingsClasses } = running([
      simpleIngress('a'),
      ...(objects.includes(own) ? gatewayBaseObjects : []),
    ])
    expect(
      reasonsToReload(
        cluster.put(...objects).updatePipeline(),
        { baseConfigId: baseConfig.id, settingsClasses },
        baseConfig,
      ).map(({ text }) => text),
    ).toEqual(reasons)
  })
})

it('changedCertificates() pairs a host whose Secret is missing with the default certificate', () => {
  const { cluster } = running([pair, secure], { defaultCertificate: 'shop/cert' })
  cluster.remove(secure).put(simpleIngress('b', {}, { tlsSecretName: 'missing' }))
  expect(changedCertificates(cluster.updatePipeline()).map(([host, { secret }]) => [host, secret.name])).toEqual([
    ['b.example.org', 'cert'],
  ])
})

describe('a checkpoint', () => {
  it('reports new problems and Ingresses once, and reports the Gateways as changed when nginx.conf changes', () => {
    const { cluster } = running([simpleIngress('a'), simpleIngress('b'), simpleIngress('c')])
    const afterPut = (...changes) => {
      const { ingresses, problems, haveGatewaysChanged } = acceptPipelineOutput(cluster.put(...changes))
      return [
        ...ingresses.map(({ metadata }) => metadata.name),
        ...problems.map(({ code }) => code),
        haveGatewaysChanged,
      ]
    }
    const changes = [
      simpleIngress('a', {}, { serviceName: 'none' }),
      simpleIngress('b', {}, { uid: 'again' }),
      { ...simpleIngress('c'), status: {} },
    ]
    expect([afterPut(...changes), afterPut(simpleIngress('c', block))]).toEqual([
      ['a', 'b', 'NGX_BACKEND', false],
      ['c', true],
    ])
  })

  it('records the captured objects as last good, and leaves later changes pending', () => {
    const cluster = new SimulatedCluster([
      ...gatewayBaseObjects,
      simpleIngress('a'),
      httpRoute('r'),
      settingsConfigMap({ hsts: 'false' }),
    ])
    const confirm = captureCheckpoint(cluster.updatePipeline())
    const pipeline = cluster.put(timeout('a', 61), httpRoute('later'), settingsConfigMap({})).updatePipeline()
    expect(pipeline.acceptedState()).toBeUndefined()
    expect(confirm()).toMatchObject({
      ingresses: [simpleIngress('a')],
      routes: ['HTTPRoute shop/r'],
      haveGatewaysChanged: true,
    })
    const { model } = pipeline.acceptedState()
    expect([pipeline.quarantine.lastGood.settings, model.settings.hsts, model.stream, model.gateway.streams]).toEqual([
      { hsts: 'false' },
      false,
      [],
      [],
    ])
    expect(model.gateway.resolution.routes.map(({ ref }) => ref.name)).toEqual(['r'])
    expect(acceptPipelineOutput(cluster)).toMatchObject({
      ingresses: [timeout('a', 61)],
      routes: expect.arrayContaining(['HTTPRoute shop/later']),
    })
  })
})
