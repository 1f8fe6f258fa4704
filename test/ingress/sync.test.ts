// The pipeline and the sync machine against a simulated nginx.

import { keyOf, printProblem } from '@kubewire/kube-model'
import { dynamicData, renderRouted, translateIngresses } from '@kubewire/nginx-gen'
import { planGatewayStatuses, simulateGateway } from '@kubewire/nginx-gen/gateway'
import { wholeData } from '@kubewire/nginx-gen/internal'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { manyHost, manyRouteSteps } from './lab/many-routes.ts'
import { anyObject, around, httpRoute, settings, site } from './lab/sync-objects.ts'
import { options, paths, Simulation } from './lab/sync-simulation.ts'

const runs = {
  numRuns: Number(process.env.SYNC_RUNS ?? 15),
  seed: Number(process.env.SYNC_SEED ?? 1),
  endOnFailure: true,
}
const change = (objects) =>
  fc.oneof(
    { weight: 5, arbitrary: objects.map((object) => ({ put: object })) },
    { weight: 1, arbitrary: objects.map((object) => ({ remove: object })) },
  )
const apply = (world, { put, remove }) => (put ? world.put(put) : world.remove(remove))

describe('after any changes', () => {
  it('the pipeline has what a translation of the whole cluster gives', () => {
    const property = fc.property(fc.array(change(anyObject(false)), { minLength: 8, maxLength: 30 }), (changes) => {
      const world = new Simulation(around)
      for (const one of changes) {
        apply(world, one)
        world.pipeline.update()
        const { value: model, problems } = translateIngresses(world.snapshot(), options)
        const { frame, outputs } = world.pipeline
        const whole = renderRouted(model, {
          ...paths,
          defaultCertificate: /ssl_certificate (\S+);/.exec(frame.textWith([]))[1],
        })
        expect(wholeData(outputs)).toEqual(dynamicData(model, () => [], whole.table))
        expect(
          outputs.classes
            .entries()
            .map(([name]) => name)
            .sort(),
        ).toEqual(whole.classes)
        if (whole.classes.length > 0) expect(frame.id).toBe(whole.frame)
        // The pipeline reports a missing Service for each Ingress that names it, not only for the first.
        const [found, wanted] = [outputs.problems.values(), problems].map((all) => new Set(all.map(printProblem)))
        expect([...wanted].filter((one) => !found.has(one))).toEqual([])
        expect([...found].filter((one) => !wanted.has(one) && !one.includes('NGX_BACKEND'))).toEqual([])
        expect(world.pipeline.model().gateway?.resolution).toEqual(model.gateway?.resolution)
      }
    })
    fc.assert(property, runs)
  }, 600_000)

  it('of many routes on one hostname, the same holds, and the simulator follows their precedence', () => {
    const world = new Simulation(around)
    const routeOf = (name, matches) =>
      httpRoute(name, { hostnames: [manyHost], rules: [{ matches, backendRefs: [{ name: 'tea', port: 80 }] }] })
    for (const { matchesOf, requests } of manyRouteSteps()) {
      for (const one of world.objects())
        if (one.kind === 'HTTPRoute' && !matchesOf.has(one.metadata.name)) world.remove(one)
      for (const [name, matches] of matchesOf) world.put(routeOf(name, matches))
      world.pipeline.update()
      const { value: model } = translateIngresses(world.snapshot(), options)
      expect(wholeData(world.pipeline.outputs).routes).toEqual(renderRouted(model, paths).table)
      for (const { uri, headers, name } of requests)
        expect(simulateGateway(model, { host: manyHost, path: uri, headers }).rules[0]?.route.name, uri).toBe(name)
    }
  })

  const step = fc.oneof(
    { weight: 6, arbitrary: change(anyObject(true)) },
    { weight: 6, arbitrary: fc.integer({ min: 1, max: 6 }).map((calls) => ({ calls })) },
    { weight: 1, arbitrary: fc.constant({ pushes: true }) },
    {
      weight: 1,
      arbitrary: fc.constantFrom('fail-before', 'fail-after', 'crash', 'restart').map((fault) => ({ fault })),
    },
  )

  it('rejections, failed calls, crashes and restarts, nginx has what a fresh start gives it', async () => {
    const property = fc.asyncProperty(fc.array(step, { minLength: 15, maxLength: 50 }), async (steps) => {
      const world = await new Simulation(around).settled()
      for (const one of steps) {
        if (one.calls) await world.run(one.calls)
        else if (one.pushes) await world.runPushes()
        else if (one.fault) await world.suffer(one.fault)
        else apply(world, one)
      }
      await world.settled()
      expect(world.violations).toEqual([])
      const { outputs, settings: used } = world.pipeline
      const served = new Map(outputs.served.entries())
      const fresh = await new Simulation(world.objects()).settled()
      // A quarantine lasts until the Ingress changes, even if another Ingress has since taken its faulty path.
      const isFaulty = (one) => /"13"|\$tier|REJECTED/.test(JSON.stringify(one))
      for (const [key, { ingress }] of fresh.pipeline.outputs.served.entries())
        if (!isFaulty(ingress)) expect(served.get(key)?.ingress, key).toBe(ingress)
      const lastGood = world.objects().flatMap((one) => {
        if (one.kind === 'Ingress') return served.get(keyOf(one))?.ingress ?? []
        return keyOf(one) === options.configMap ? settings(used.texts) : one
      })
      const wanted = await new Simulation(lastGood).settled()
      expect(world.nginx.data).toEqual(wanted.nginx.data)
      expect(world.pipeline.frame.id).toBe(wanted.pipeline.frame.id)
      expect(world.synchronizer.state.loaded.frame).toBe(wanted.pipeline.frame.id)
      const statuses = (one) => [
        ...planGatewayStatuses(one.pipeline.acceptedState(), one.snapshot(), [{ ip: '192.0.2.1' }], 'now'),
      ]
      expect(statuses(world)).toEqual(statuses(wanted))
    })
    await fc.assert(property, runs)
  }, 600_000)
})

describe('the cost of a change', () => {
  const sites = Array.from({ length: 50 }, (_, at) => [site(`i${at}`), httpRoute(`r${at}`)]).flat()

  it('is nothing for an object that nothing references', async () => {
    const world = await new Simulation([...around, ...sites]).settled()
    for (const kind of ['secrets', 'configMaps', 'services', 'endpointSlices'])
      expect(world.pipeline.note({ kind, key: 'shop/unused' }), kind).toBe(false)
  })

  it('is only the entries of an Ingress, a route or a Service', async () => {
    const world = await new Simulation([...around, ...sites]).settled()
    const pushed = async (object) => {
      world.calls.length = 0
      await world.put(object).settled()
      return world.calls
    }
    expect(await pushed(site('new'))).toEqual(['push routes:1'])
    expect(await pushed(httpRoute('new'))).toEqual(['push routes:2'])
    expect(await pushed({ ...around.find(({ kind }) => kind === 'EndpointSlice'), endpoints: [] })).toEqual([
      'push backends:2',
    ])
  })

  it('is only a few of the routes of a hostname that has many', async () => {
    const routeAt = (name, value) =>
      httpRoute(name, {
        hostnames: [manyHost],
        rules: [{ matches: [{ path: { type: 'PathPrefix', value } }], backendRefs: [{ name: 'tea', port: 80 }] }],
      })
    const routes = Array.from({ length: 300 }, (_, at) => routeAt(`r${at}`, `/p${at}`))
    const world = await new Simulation([...around, ...routes]).settled()
    const before = { ...world.nginx.data.routes }
    await world.put(routeAt('r7', '/moved')).settled()
    const written = Object.entries(world.nginx.data.routes).flatMap(([key, text]) => (text === before[key] ? [] : text))
    expect(written.join()).toContain('/moved')
    expect(written.join().match(/"prefix":"/g).length).toBeLessThan(40)
  })
})

describe('what nginx rejects', () => {
  const timeout = (name, seconds) => site(name, { 'proxy-read-timeout': String(seconds) })
  const sites = Array.from({ length: 12 }, (_, at) => timeout(`i${at}`, 60))
  const quarantined = (world, kind = 'ingress') =>
    world.pipeline.quarantine
      .list(kind)
      .map(({ key, reason }) => `${key}: ${reason}`)
      .sort()

  it('is quarantined, each with its reason, and the rest is served', async () => {
    const world = await new Simulation([...around, ...sites, timeout('a', 13), timeout('b', 666)]).settled()
    expect(quarantined(world)).toEqual([
      'shop/a: proxy_read_timeout 13s is rejected',
      'shop/b: proxy_read_timeout 666s is rejected',
    ])
    expect(world.hosts().length).toBe(12)
  })

  it('is served in its last good version until it changes', async () => {
    const world = await new Simulation([...around, timeout('a', 61)]).settled()
    await world.put(timeout('a', 13)).settled()
    expect(world.hosts()).toEqual(['a.example.org'])
    expect(world.nginx.text).toContain('proxy_read_timeout 61s')
    await world.put(timeout('a', 62)).settled()
    expect([quarantined(world), world.nginx.text.includes('proxy_read_timeout 62s')]).toEqual([[], true])
  })

  it.each([1, 2, 3, 4, 5, 6])('is served if it is repaired after %i calls', async (calls) => {
    const world = await new Simulation([...around, ...sites]).settled()
    await world.put(timeout('a', 13)).run(calls)
    await world.put(timeout('a', 62)).put(timeout('late', 13)).settled()
    expect(quarantined(world)).toEqual(['shop/late: proxy_read_timeout 13s is rejected'])
    expect(world.hosts().length).toBe(13)
  })

  it.each([
    ['testing', 13],
    ['isolating', 13],
    ['reloading', 61],
  ])('delays no endpoint change while %s', async (phase, seconds) => {
    const world = await new Simulation([...around, ...sites]).settled()
    const slice = around.find(({ kind }) => kind === 'EndpointSlice')
    world.put(timeout('a', seconds))
    for (await world.runPushes(); world.synchronizer.state.phase !== phase; await world.runPushes())
      expect(await world.run(1)).toBe(true)
    for (const address of ['10.9.9.1', '10.9.9.2']) {
      await world.put({ ...slice, endpoints: [{ addresses: [address] }] }).runPushes()
      expect(JSON.stringify(world.nginx.data.backends)).toContain(address)
    }
    expect(world.synchronizer.state.phase).toBe(phase)
    await world.settled()
    expect(world.nginx.data).toEqual(wholeData(world.pipeline.outputs))
  })

  it('is one setting of several', async () => {
    const world = await new Simulation([...around, ...sites]).settled()
    await world.put(settings({ 'client-body-timeout': '666', 'keep-alive': '70' })).settled()
    expect(quarantined(world, 'setting')).toEqual(['client-body-timeout: client_body_timeout 666s is rejected'])
    expect(world.nginx.text).toContain('keepalive_timeout 70s')
  })

  it('does not block a reload when only an unused class reads a removed variable', async () => {
    const reader = site('a', { 'upstream-vhost': '$tier' })
    const world = await new Simulation([
      ...around,
      ...sites,
      settings({ 'http-snippet': 'map $host $tier {}' }),
      reader,
    ]).settled()
    expect(world.nginx.text).toContain('$tier;')
    await world.remove(reader).settled()
    await world.put(settings({})).settled()
    expect([world.nginx.text.includes('$tier'), quarantined(world, 'setting'), world.violations]).toEqual([
      false,
      [],
      [],
    ])
  })
})
