// Tests the informers and the Secret cache with fake timers, including under RBAC roles that forbid some requests.

import { errorOfStatus } from '@kubewire/informer/internal'
import { scriptedSource } from '@kubewire/informer/testing'
import { endpointSlice, httpRoute, ingress } from '@kubewire/kube-model/testing'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { createClusterState } from './cluster-state.ts'
import { watchGatewayObjects } from './gateway-objects.ts'
import { createReferencedSecrets } from './referenced-secrets.ts'

beforeEach(() => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
})

const after = (ms = 10) => vi.advanceTimersByTimeAsync(ms)
const refuse = (code) => Promise.reject(errorOfStatus({ code }, 'request', 'test'))
const secret = (data) => ({ metadata: { namespace: 'shop', name: 'tls' }, data })

async function isResolved(promise, ms) {
  const done = vi.fn()
  promise.then(done, () => {})
  await after(ms)
  return done.mock.calls.length > 0
}

/**
 * Creates a fake cluster. `denied` maps requests to the HTTP status that they fail with. Its keys are a plural resource
 * name, `metadata` for the watch of all Secrets, and `get` or `list` for reading one Secret.
 */
function createCluster(denied = {}) {
  const [sources, scopes, kinds] = [{}, {}, []]
  const of = (plural) => (sources[plural] ??= scriptedSource())
  /** The versions of Gateway API that are served. */
  const versions = ['v1']
  const source = ({ plural, group, version }, scope) => {
    const name = scope?.metadataOnly ? 'metadata' : plural
    const status = () => (group?.startsWith('gateway') && !versions.includes(version) ? 404 : denied[name])
    scopes[name] = scope
    const call =
      (verb) =>
      (...args) =>
        status() ? refuse(status()) : of(plural)[verb](...args)
    return { list: call('list'), watch: call('watch') }
  }
  const request = vi.fn(async ({ path }) => {
    if (path.includes('gateway')) {
      const status = denied.discovery || (versions.includes(path.split('/').at(-1)) ? 0 : 404)
      return status ? refuse(status) : { resources: kinds.map((kind) => ({ kind })) }
    }
    if (path.endsWith('ingressclasses')) return denied.ingressclasses && refuse(denied.ingressclasses)
    const [namespace, , name] = path.split('/').slice(4)
    const status = denied[name ? 'get' : 'list']
    if (status) return refuse(status)
    const { objects } = of('secrets')
    return name ? (objects.get(`${namespace}/${name}`) ?? refuse(404)) : { items: [...objects.values()] }
  })
  const openWatches = () => Object.values(sources).reduce((sum, one) => sum + one.openWatches, 0)
  return { source, request, of, denied, scopes, kinds, versions, openWatches }
}

function recorded(changes$) {
  const changes = []
  changes$.subscribe((change) => changes.push(change))
  return changes
}

describe('the Secret cache', () => {
  async function start(denied, namespace) {
    const cluster = createCluster(denied)
    cluster.of('secrets').add({ metadata: { namespace: 'shop', name: 'other' }, data: 'private' })
    cluster.of('secrets').add(secret('first'))
    const secrets = createReferencedSecrets({ cluster, namespace, log: { info() {}, warn() {} } })
    onTestFinished(secrets.close)
    expect(await isResolved(secrets.synced(), 10)).toBe(true)
    const read = async (ms) => {
      secrets.collection.get('tls', 'shop')
      await after(ms)
      return secrets.collection.get('tls', 'shop')?.data
    }
    return { cluster, secrets, read, stored: cluster.of('secrets') }
  }

  it.each([{}, { get: 403 }, { metadata: 403 }])(
    'follows an update and a deletion when the denied requests are %j',
    async (denied) => {
      const { cluster, secrets, read, stored } = await start(denied)
      const changes = recorded(secrets.changes$)
      expect(await read()).toBe('first')
      stored.modify(secret('renewed'))
      expect(await read()).toBe('renewed')
      stored.delete(secret())
      expect([await read(), changes]).toEqual([undefined, Array(3).fill('shop/tls')])
      await secrets.close()
      await after(120_000)
      expect([cluster.openWatches(), vi.getTimerCount()]).toEqual([0, 0])
    },
  )

  it.each([
    ['..', 'shop'],
    ['tls', '..'],
    ['tls', 'Shop_1'],
  ])('treats the Secret %j in the namespace %j as missing, without a request', async (name, namespace) => {
    const { secrets } = await start({ metadata: 403 })
    expect([secrets.collection.get(name, namespace), await secrets.waitForNewSecrets()]).toEqual([undefined, false])
  })

  it.each([
    ['modify', 'first'],
    ['delete', undefined],
  ])('after a %s that cannot be read, a cached Secret is %s', async (verb, expected) => {
    const { cluster, read, stored } = await start()
    await read()
    Object.assign(cluster.denied, { get: 403, list: 403 })
    stored[verb](secret('renewed'))
    expect(await read()).toBe(expected)
  })

  const reviewOf = (secrets, names, reserve = () => true) => {
    const { collection, hasMissing, readMissing } = secrets.forReview()
    const lookUp = () => names.map((name) => collection.get(name, 'shop')?.data)
    lookUp()
    return hasMissing() ? readMissing(reserve).then(lookUp) : lookUp()
  }
  const madeUp = (length) => Array.from({ length }, (_, i) => `made-up-${i}`)

  it.each([{}, { get: 403 }, { metadata: 403 }])(
    'reads for a review, and keeps nothing, if %j is denied',
    async (denied) => {
      const { cluster, secrets } = await start(denied)
      const [changes, watches] = [recorded(secrets.changes$), cluster.openWatches()]
      expect(await reviewOf(secrets, ['tls', 'made-up'])).toEqual(['first', undefined])
      await after()
      expect([secrets.collection.size, changes, cluster.openWatches()]).toEqual([0, [], watches])
    },
  )

  it('sends no request for a review that names a cached Secret or an impossible one', async () => {
    const { cluster, secrets, read } = await start()
    await read()
    cluster.request.mockClear()
    expect(await reviewOf(secrets, ['tls', '..', 'x'.repeat(254)])).toEqual(['first', undefined, undefined])
    expect(cluster.request).not.toHaveBeenCalled()
  })

  it('stops reading for a review after two seconds, and holds up no other review or served Ingress', async () => {
    const { cluster, secrets, read } = await start()
    const respond = cluster.request.getMockImplementation()
    cluster.request.mockImplementation((request) =>
      new Promise((done) => setTimeout(done, 100)).then(() => respond(request)),
    )
    const [large, small] = [reviewOf(secrets, madeUp(5000)), reviewOf(secrets, ['other'])]
    expect([await read(100), await isResolved(small, 100), await small]).toEqual(['first', true, ['private']])
    expect(await isResolved(large, 1800)).toBe(true)
    cluster.request.mockClear()
    await after(60_000)
    expect(cluster.request).not.toHaveBeenCalled()
  })

  it('charges a Secret to its review, and stops reading when the budget refuses it', async () => {
    const { cluster, secrets } = await start()
    const [first] = await reviewOf(secrets, ['tls', ...madeUp(5000)], (bytes) => bytes === 0)
    await after()
    expect([first, cluster.request.mock.calls.length < 100]).toEqual([undefined, true])
  })

  it.each([
    ['tls', 3],
    ['made-up', 4],
  ])(
    'remembers a forbidden GET only after finding a Secret: two reviews of %s send %i requests',
    async (name, count) => {
      const { cluster, secrets } = await start({ get: 403 })
      await reviewOf(secrets, [name])
      await reviewOf(secrets, [name])
      expect(cluster.request).toHaveBeenCalledTimes(count)
    },
  )

  it('reads Secrets only by name, and only in the watched namespace', async () => {
    const { cluster, secrets, read } = await start({ get: 403, metadata: 403 }, 'shop')
    secrets.collection.get('tls', 'lab')
    secrets.collection.get('', 'shop')
    expect(cluster.request).not.toHaveBeenCalled()
    await read()
    expect(cluster.request.mock.lastCall[0].query).toEqual({ fieldSelector: 'metadata.name=tls' })
    expect(cluster.scopes).toEqual({
      metadata: { namespace: 'shop', metadataOnly: true, fieldSelector: 'type!=helm.sh/release.v1' },
      secrets: { namespace: 'shop', fieldSelector: 'metadata.name=tls' },
    })
  })

  it('treats a Secret as unread, not missing, during an outage, and keeps its last version during a later one', async () => {
    const { cluster, secrets, read, stored } = await start({ get: 500 })
    expect([await read(200_000), [...secrets.unreadKeys()]]).toEqual([undefined, ['shop/tls']])
    expect(cluster.request.mock.calls.length).toBeLessThan(15)
    cluster.denied.get = 0
    expect([await read(30_000), secrets.unreadKeys().size]).toEqual(['first', 0])
    cluster.denied.get = 500
    stored.modify(secret('renewed'))
    expect(await read()).toBe('first')
    cluster.denied.get = 0
    expect(await read(1000)).toBe('renewed')
  })

  it('treats a Secret as missing after three attempts if RBAC forbids every way to read it', async () => {
    const { secrets, read } = await start({ get: 403, list: 403, metadata: 403, secrets: 403 })
    const changes = recorded(secrets.changes$)
    expect([await read(), secrets.unreadKeys().size, await read(3000), secrets.unreadKeys().size]).toEqual([
      undefined,
      1,
      undefined,
      0,
    ])
    expect(changes).toEqual(['shop/tls'])
  })

  it('keeps a Secret while RBAC access is revoked, and notices its deletion once access returns', async () => {
    const { cluster, read, stored } = await start()
    await read()
    Object.assign(cluster.denied, { get: 403, list: 403, metadata: 403, secrets: 403 })
    stored.drop()
    expect([await read(), cluster.scopes.secrets]).toEqual(['first', undefined])
    expect([await read(200_000), cluster.scopes.secrets?.namespace]).toEqual(['first', 'shop'])
    stored.delete(secret())
    Object.assign(cluster.denied, { get: 0, metadata: 0 })
    expect([await read(61_000), cluster.openWatches()]).toEqual([undefined, 1])
  })

  it.each([
    ['an old version', () => secret('old')],
    ['a 404', () => refuse(404)],
  ])('does not overwrite a newer Secret with %s that arrives late', async (_, late) => {
    const { cluster, read, stored } = await start()
    cluster.request.mockImplementationOnce(() => new Promise((done) => setTimeout(done, 500)).then(late))
    await read()
    stored.modify(secret('renewed'))
    expect(await read(1000)).toBe('renewed')
  })

  it.each([
    ['a Secret', () => secret('old')],
    ['a 404', () => refuse(404)],
  ])(
    'keeps a Secret unread until its own read ends, if a read from before it was dropped returns %s',
    async (_, late) => {
      const { cluster, secrets, read } = await start()
      const changes = recorded(secrets.changes$)
      cluster.request
        .mockImplementationOnce(() => new Promise((done) => setTimeout(done, 500)).then(late))
        .mockImplementationOnce(() => new Promise((done) => setTimeout(done, 1000, secret('first'))))
      await read()
      secrets.dropUnreferenced(() => false)
      secrets.dropUnreferenced(() => false)
      expect([await read(600), [...secrets.unreadKeys()], changes]).toEqual([undefined, ['shop/tls'], []])
      expect([await read(600), [...secrets.unreadKeys()], changes]).toEqual(['first', [], ['shop/tls']])
    },
  )

  it('stores a read that ends after a single sweep, which does not drop the Secret', async () => {
    const { cluster, secrets, read } = await start()
    cluster.request.mockImplementationOnce(() => new Promise((done) => setTimeout(done, 500, secret('first'))))
    await read()
    secrets.dropUnreferenced(() => false)
    expect([await read(600), secrets.unreadKeys().size]).toEqual(['first', 0])
  })

  it('reads at most 16 Secrets at once and 8 per namespace, and settle waits at most two seconds', async () => {
    const { cluster, secrets } = await start()
    cluster.request.mockReturnValue(new Promise(() => {}))
    for (const [namespace, requests] of [
      ['a', 8],
      ['b', 16],
      ['c', 16],
    ]) {
      for (let at = 0; at < 20; at++) secrets.collection.get(`tls-${at}`, namespace)
      await after()
      expect(cluster.request).toHaveBeenCalledTimes(requests)
    }
    const settled = secrets.waitForNewSecrets()
    expect([await isResolved(settled, 1999), await isResolved(settled, 1)]).toEqual([false, true])
    expect([await settled, await secrets.waitForNewSecrets()]).toEqual([true, false])
  })

  it('drops a Secret that is unreferenced in two consecutive sweeps', async () => {
    const { cluster, secrets, read } = await start({ metadata: 403 })
    await read()
    const sizes = [false, true, false, false].map(
      (isUsed) => secrets.dropUnreferenced(() => isUsed) ?? secrets.collection.size,
    )
    await after()
    expect([sizes, cluster.openWatches()]).toEqual([[1, 1, 1, 0], 0])
  })
})

describe('the cluster state', () => {
  async function start(denied, version = 'v1') {
    const [cluster, onIngressClassesAllowed] = [createCluster(denied), vi.fn()]
    const log = { info: vi.fn(), warn: vi.fn() }
    const onMainConfigMapDeleted = vi.fn()
    cluster.versions[0] = version
    cluster.kinds.push('Gateway', 'HTTPRoute', 'BackendTLSPolicy', 'TCPRoute')
    const gatewayObjects = watchGatewayObjects(cluster, 'shop', log)
    const starting = createClusterState({
      cluster,
      gatewayObjects,
      namespace: 'shop',
      mainConfigMap: 'shop/main',
      onMainConfigMapDeleted,
      log,
      onIngressClassesAllowed,
    })
    await after(1100)
    const state = await starting
    onTestFinished(state.close)
    return { cluster, state, log, onIngressClassesAllowed, onMainConfigMapDeleted }
  }

  it.each(['ingresses', 'ingressclasses', 'metadata', 'discovery', 'backendtlspolicies'])(
    'is not synced while requests for %s fail',
    async (name) => {
      const { cluster, state } = await start({ [name]: 500 })
      expect([await isResolved(state.synced(), 10_000), state.hasIngressClasses]).toEqual([false, true])
      cluster.denied[name] = 0
      expect(await isResolved(state.synced(), 70_000)).toBe(true)
      await state.close()
      await after()
      expect([cluster.openWatches(), vi.getTimerCount()]).toEqual([0, 0])
    },
  )

  it.each([
    ['services', 'Service'],
    ['metadata', 'Secret'],
    ['httproutes', 'HTTPRoute'],
    ['tcproutes', 'TCPRoute'],
    ['namespaces', 'Namespace'],
  ])('logs five minutes of failing requests for %s once, and then the recovery', async (name, kind) => {
    const { cluster, log } = await start({ [name]: 500 })
    const recoveries = () => log.info.mock.calls.filter(([message]) => message === 'watching again')
    await after(300_000)
    expect([log.warn.mock.calls.map(([, fields]) => fields.kind), recoveries()]).toEqual([[kind], []])
    cluster.denied[name] = 0
    await after(70_000)
    expect(recoveries()).toEqual([['watching again', { kind }]])
  })

  it('logs a repeated failure of the discovery once', async () => {
    const { log } = await start({ discovery: 500 })
    await after(300_000)
    expect(log.warn).toHaveBeenCalledOnce()
  })

  it.each([
    ['backendtlspolicies', false],
    ['tcproutes', true],
  ])('syncs although %s are forbidden (HTTPRoutes available: %s)', async (name, hasRoutes) => {
    const { cluster, state } = await start({ [name]: 403 })
    expect([await isResolved(state.synced()), state.snapshot().httpRoutes !== undefined]).toEqual([true, hasRoutes])
    expect([cluster.scopes.httproutes.namespace, cluster.scopes.metadata.namespace]).toEqual(['shop', 'shop'])
  })

  it('starts watching IngressClasses and CRDs that become readable after startup', async () => {
    const { cluster, state, onIngressClassesAllowed: onIngressClasses } = await start({ ingressclasses: 403 })
    const changes = recorded(state.changes$)
    expect([await isResolved(state.synced(), 5000), state.hasIngressClasses, onIngressClasses.mock.calls]).toEqual([
      true,
      false,
      [],
    ])
    cluster.denied.ingressclasses = 0
    cluster.kinds.push('GRPCRoute')
    await after(60_000)
    expect([onIngressClasses.mock.calls.length, state.snapshot().grpcRoutes?.size, changes]).toEqual([
      1,
      0,
      [{ kind: 'kinds', key: '' }],
    ])
  })

  it('keeps a deleted main ConfigMap until it is created again, but no other ConfigMap', async () => {
    const { cluster, state, onMainConfigMapDeleted } = await start()
    const configMap = (name, data) => ({ metadata: { namespace: 'shop', name }, data })
    const afterChange = async (verb, data) => {
      for (const name of ['main', 'tcp']) cluster.of('configmaps')[verb](configMap(name, data))
      await after()
      const { configMaps } = state.snapshot()
      expect([...configMaps]).toHaveLength(configMaps.size)
      return [configMaps.size, ...['main', 'tcp'].map((name) => configMaps.get(name, 'shop')?.data)]
    }
    expect(await afterChange('add', 'old')).toEqual([2, 'old', 'old'])
    expect(await afterChange('delete', 'old')).toEqual([1, 'old', undefined])
    expect(await afterChange('add', undefined)).toEqual([2, undefined, undefined])
    expect(onMainConfigMapDeleted).toHaveBeenCalledOnce()
  })

  it('keeps the objects of a version that is no longer served, until those of the new version are known', async () => {
    const { cluster, state } = await start({}, 'v1beta1')
    const routes = () => [...state.snapshot().httpRoutes].map(({ metadata }) => metadata.name)
    cluster.of('httproutes').add(httpRoute('shop/a', []))
    await after()
    cluster.versions[0] = 'v1'
    cluster.denied.httproutes = 500
    await after(3_600_000)
    cluster.of('httproutes').delete(httpRoute('shop/a', []))
    cluster.of('httproutes').add(httpRoute('shop/b', []))
    await after()
    expect(routes()).toEqual(['a'])
    const changes = recorded(state.changes$)
    cluster.denied.httproutes = 0
    await after(70_000)
    expect([routes(), changes]).toEqual([['b'], [{ kind: 'kinds', key: '' }]])
    await state.close()
    await after()
    expect([cluster.openWatches(), vi.getTimerCount()]).toEqual([0, 0])
  })

  it('follows an upgrade of the CRDs that comes before their first list', async () => {
    const { cluster, state } = await start({ httproutes: 500 }, 'v1beta1')
    cluster.versions[0] = 'v1'
    cluster.denied.httproutes = 0
    await after(70_000)
    expect(state.snapshot().httpRoutes?.size).toBe(0)
  })

  it.each(['services', 'configMaps', 'ingressClasses', 'namespaces', 'secrets'])(
    'emits a change for an added object in %s',
    async (kind) => {
      const { cluster, state } = await start()
      state.snapshot().secrets.get('tls', 'shop')
      await state.waitForNewSecrets()
      const changes = recorded(state.changes$)
      cluster.of(kind.toLowerCase()).add({ metadata: { namespace: 'shop', name: 'tls' } })
      await after()
      expect(changes).toEqual([{ kind, key: 'shop/tls' }])
    },
  )

  it.each([
    ['ingresses', ingress('shop/a', {})],
    ['httproutes', httpRoute('shop/a', [])],
  ])('distinguishes a status update of %s from a spec update', async (plural, object) => {
    const { cluster, state } = await start()
    const changes = recorded(state.changes$)
    for (const change of [{}, { status: {} }, { spec: { rules: [{}] } }]) {
      cluster.of(plural).modify({ ...object, ...change })
      await after()
    }
    expect(changes.map(({ previousIfSameConfig }) => previousIfSameConfig?.kind)).toEqual([
      undefined,
      object.kind,
      undefined,
    ])
  })

  it('emits a change for both Services when an EndpointSlice moves between them', async () => {
    const { cluster, state } = await start()
    const changes = recorded(state.changes$)
    for (const slice of [endpointSlice('shop/a', []), endpointSlice('shop/b', [])]) {
      cluster.of('endpointslices').modify({ ...slice, metadata: { ...slice.metadata, name: 'slice' } })
      await after()
    }
    expect(changes.map(({ key }) => key)).toEqual(['shop/a', 'shop/b', 'shop/a'])
  })
})
