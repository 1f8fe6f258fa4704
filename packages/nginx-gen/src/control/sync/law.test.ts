// Checks the property of test/machine/law.test.ts for the ingress: its I/O fails at random moments while objects
// change.

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { FailingMachine, outageKinds } from '../../fixtures/failing-machine.ts'
import { secret } from '../../fixtures/objects.ts'
import {
  backend,
  settingsConfigMap,
  simpleIngress,
  snippetSettings,
  teaServiceObjects,
} from '../../fixtures/sync-objects.ts'

it('keeps serving through three random outages, reports failed reloads, and catches up within a minute', async () => {
  const kept = { ...snippetSettings, 'use-proxy-protocol': 'true', 'block-cidrs': '198.51.100.0/24' }
  const syslog = { 'enable-syslog': 'true', 'syslog-host': 'logs.example.test' }
  const named = (name, path) =>
    simpleIngress(name, { 'server-snippet': `location /${path} { proxy_pass http://${name}.example.test; }` })
  const changes = {
    endpoints: (n) => backend('shop/tea', `10.9.9.${n}`)[1],
    route: (n) => simpleIngress('routed', {}, { path: `/${n}` }),
    reload: (n) => simpleIngress('slow', { 'proxy-next-upstream-timeout': `6${n}` }),
    name: (n) => named('edited', n),
    invalid: (n) => simpleIngress(`bad${n % 3}`, { 'proxy-next-upstream-timeout': '13' }),
    password: (n) => secret('shop/users', { auth: `user${n}:hash` }),
    setting: (n, data) => settingsConfigMap({ ...data, 'keep-alive': `7${n}` }),
  }
  // The outages last under two minutes in total. After that, a served Ingress could be quarantined.
  const change = fc.tuple(fc.constantFrom(...Object.keys(changes)), fc.integer({ min: 1, max: 9 }))
  const step = fc.record({ change, seconds: fc.oneof(fc.nat(8), fc.nat(24)).map((quarters) => quarters / 4) })
  const round = fc
    .tuple(
      fc.array(step, { maxLength: 3 }),
      fc.constantFrom('names', ...outageKinds),
      fc.array(step, { minLength: 1, maxLength: 3 }),
    )
    .map(([before, failing, during]) => [...before, ...during.map((one) => ({ ...one, failing }))])
  const history = fc.tuple(round, round, round).map((rounds) => rounds.flat())
  const property = fc.property(history, fc.constantFrom(kept, { ...kept, ...syslog }), async (steps, data) => {
    const locked = simpleIngress('locked', { 'auth-type': 'basic', 'auth-secret': 'users' })
    const world = await new FailingMachine([
      ...teaServiceObjects,
      settingsConfigMap(data),
      named('tenant', 0),
      named('edited', 0),
      locked,
      changes.password(0),
    ]).advanceSeconds(2)
    const served = () => new Set(world.nginx.text.match(/\w+\.example\.test|deny 198\S+|listen 80 .*proxy_protocol/g))
    const confirmed = served()
    for (const {
      change: [kind, n],
      seconds,
      failing,
    } of steps) {
      const [wasIdle, reports] = [world.synchronizer.state.phase === 'idle', world.reports.length]
      world.activeOutages.clear()
      if (failing) world.activeOutages.add(failing)
      await world.put(changes[kind](n, data)).advanceSeconds(seconds)
      expect(served()).toEqual(confirmed)
      if (kind === 'endpoints' && failing !== 'socket' && seconds >= 0.5)
        expect(world.nginx.data.backends['shop-tea-80']).toContain(`10.9.9.${n}`)
      if (kind === 'reload' && wasIdle && seconds >= 4 && !world.nginx.text.includes(`upstream_timeout 6${n}`))
        expect(
          world.reports
            .slice(reports)
            .map((one) => one.kind)
            .join(),
        ).toMatch(/failed|rejected/)
    }
    world.activeOutages.clear()
    const stateOf = (one) => [
      one.nginx.data,
      one.synchronizer.state.loaded.baseConfigId,
      one.quarantinedKeys(),
      one.violations,
    ]
    expect(stateOf(await world.advanceSeconds(60))).toEqual(
      stateOf(await new FailingMachine(world.objects()).advanceSeconds(15)),
    )
  })
  await fc.assert(property, { numRuns: process.env.KUBEWIRE_THOROUGH ? 12 : 1, endOnFailure: true })
})
