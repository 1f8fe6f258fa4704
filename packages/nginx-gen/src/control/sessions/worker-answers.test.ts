import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { configMap } from '../../fixtures/objects.ts'
import { SimulatedCluster } from '../../fixtures/sync-cluster.ts'
import {
  backend,
  gatewayBaseObjects,
  gatewayObject,
  httpRoute,
  settingsConfigMap,
  simpleIngress,
} from '../../fixtures/sync-objects.ts'
import { WorkerQueryHandler } from './worker-answers.ts'
import { decodeWorkerQuery } from './worker-query.ts'

const host = { addresses: [], webhookPort: undefined, hasResolver: true, sessionsDirectory: '/run/sessions' }
const others = { 'allowlist-source-range': '10.0.0.0/8' }
const onWeb = { host: 'web.example.org' }
const request = (host, name = 'web', to = 'shop-tea-80') => ({
  text: `@\t192.0.2.1\t\tsocket 80\thttp\t${host}\tGET\t\t\tshop\t${name}\ttea\t${to}\t/\t?token=secret\t/ws`,
})
const web = request('web.example.org')
const barred = 'client 192.0.2.1 to web.example.org: the source ranges of Ingress shop/web bar the client'

function start(...objects) {
  const [cluster, answers] = [
    new SimulatedCluster([...gatewayBaseObjects, ...objects], { host }),
    new WorkerQueryHandler(),
  ]
  let sequence = 0
  const ask = (sessions = [], more = {}, hasTime = true) => {
    const question = decodeWorkerQuery({ pid: 7, sequence: ++sequence, sessions, ...more })
    const orders = { stop: false, endsShared: false }
    const { answer, newDenials } = answers.answer(
      question,
      orders,
      cluster.updatePipeline().sessionRules(),
      () => hasTime,
    )
    return { ...answer, newDenials }
  }
  return { cluster, answers, ask }
}

it('omits the query string from the reasons, and does not deny sessions that it cannot decode', () => {
  const sessions = [web, { text: 'socket 1\tTCP\t::1\t\tTCPRoute a b' }, { text: '@new' }, 5]
  expect(start(simpleIngress('web', others)).ask(sessions)).toMatchObject({
    refusals: [barred, 'client ::1 to port 1: TCPRoute a/b no longer serves it', false, false],
    graceSeconds: 240,
    endsShared: false,
  })
})

it('uses worker-shutdown-timeout as the grace period, and denies nothing if end-refused-sessions is false', () => {
  const { ask } = start(settingsConfigMap({ 'worker-shutdown-timeout': '2m', 'end-refused-sessions': 'false' }))
  expect(ask([web])).toMatchObject({ refusals: [false], graceSeconds: 120, timeoutSeconds: 120, endsShared: true })
})

it('decides on only one session when out of time', () => {
  expect(start(simpleIngress('web', others)).ask([web, web], {}, false).refusals).toEqual([barred])
})

it.each([{ sequence: 1 }, { pid: 7 }])('rejects the incomplete query %j', (query) => {
  expect(decodeWorkerQuery(query)).toBeUndefined()
})

it('reports the start of a grace period once, also for a request that was redirected to a denying rule', () => {
  const { ask } = start(simpleIngress('web', others), simpleIngress('open'))
  const redirected = { ...request('open.example.org', 'open'), redirected: web }
  expect([web, { ...web, wasRefused: true }, redirected].map((one) => ask([one]).newDenials.length)).toEqual([1, 0, 1])
})

it('keeps a session whose Ingress is renamed and later gets another Service', () => {
  const { cluster, ask } = start(simpleIngress('new', {}, onWeb))
  const [{ heir }] = ask([web]).notes
  cluster.put(simpleIngress('new', {}, { ...onWeb, serviceName: 'next' }))
  expect(ask([{ ...web, heir }, web]).notes.map(({ cause }) => cause)).toEqual([undefined, 'gone'])
})

it('lists a site as changed only when its own rules change, and again after a missed response', () => {
  const { cluster, ask } = start(simpleIngress('web'))
  const [note] = ask([web]).notes
  const rules = cluster.pipeline.sessionRules()
  expect(cluster.put(backend('shop/tea', '10.20.3.9')[1]).updatePipeline().sessionRules()).toBe(rules)
  cluster.put(simpleIngress('web'), simpleIngress('other', others), httpRoute('other'))
  expect(ask().changed).toEqual([])
  cluster.put(simpleIngress('web', others))
  const changed = [3, 5, 6, 4, 6, 7].map((sequence) => ask([], { sequence }).changed)
  // A query that arrives out of order invalidates all decisions.
  expect(changed).toEqual([[note.site], [note.site], [], undefined, undefined, []])
})

it('drops the lookups of a site once every worker has left it or exited', () => {
  const { answers, ask } = start(simpleIngress('web'))
  const left = [ask([web]).notes[0].site]
  ask([web], { pid: 8 })
  ask([], { left, sequence: 2 })
  expect(answers.size).toBeGreaterThan(0)
  answers.forget(8)
  expect(answers.size).toBe(0)
})

it('gives the same decisions after random changes as a freshly started controller', async () => {
  const filters = [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'rules' } }]
  const route = (rule, namespace = 'shop') =>
    httpRoute('web', {
      hostnames: [onWeb.host],
      rules: [{ backendRefs: [{ namespace, name: 'tea', port: 80 }], ...rule }],
    })
  const from = [{ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', namespace: 'shop' }]
  const objects = [
    ...[
      simpleIngress('web'),
      simpleIngress('web', others),
      simpleIngress('any', {}, { host: '' }),
      simpleIngress('alias', { 'server-alias': '*.org' }),
    ],
    ...[route({}), route({ filters }), route({}, 'bank'), settingsConfigMap({ 'block-cidrs': '192.0.2.1' })],
    ...[configMap('shop/rules', others), configMap('shop/rules', { 'proxy-read-timeout': '9' })],
    ...[...gatewayBaseObjects.slice(1), backend('bank/tea')[0]],
    gatewayObject('ReferenceGrant', 'bank/shop', { from, to: [{ group: '', kind: 'Service' }] }),
  ]
  const sessions = [
    web,
    request('x.org'),
    ...['shop', 'bank'].map((one) => request(onWeb.host, 'web', `${one}_tea_80`)),
  ]
  const steps = fc.array(fc.tuple(fc.constantFrom(...objects), fc.boolean()), { minLength: 15, maxLength: 15 })
  const holds = fc.property(steps, (edits) => {
    const { cluster, ask } = start(route({}))
    const { refusals, notes } = ask(sessions)
    for (const [object, isPut] of edits) {
      if (isPut) cluster.put(object)
      else cluster.remove(object)
      const { changed } = ask()
      for (const [at, one] of sessions.entries())
        if (changed.includes(notes[at].site)) refusals[at] = ask([one]).refusals[0]
      const fresh = start()
      fresh.cluster.remove(...gatewayBaseObjects).put(...cluster.objects())
      expect(refusals).toEqual(fresh.ask(sessions).refusals)
    }
  })
  await fc.assert(holds, { numRuns: 2 })
})
