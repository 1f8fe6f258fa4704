// Tests how an outage of the machine affects the quarantine, and how a quarantine ends.

import { expect, it } from 'vitest'
import { FailingMachine } from '../../fixtures/failing-machine.ts'
import { secret } from '../../fixtures/objects.ts'
import { describeRouteFor } from '../../fixtures/sync-checks.ts'
import {
  backend,
  settingsConfigMap,
  simpleIngress,
  snippetSettings,
  teaServiceObjects,
} from '../../fixtures/sync-objects.ts'

const timeout = (name, seconds) => simpleIngress(name, { 'proxy-next-upstream-timeout': String(seconds) })
const snippet = 'location /assets { proxy_pass http://assets.example.test; }'
const tenant = (more) =>
  simpleIngress('tenant', { 'server-snippet': snippet, 'whitelist-source-range': '10.0.0.0/8', ...more })
const twice = (name) => simpleIngress(name, { 'server-snippet': 'location /twice {}' })
const syslog = { 'enable-syslog': 'true', 'syslog-host': 'logs.example.test' }
const machine = (...objects) =>
  new FailingMachine([...teaServiceObjects, settingsConfigMap(snippetSettings), simpleIngress('a'), ...objects])
const has = (world, text) => JSON.stringify(world.nginx).includes(text)

it.each([
  ['', []],
  [', even if it is served in its last good version', [tenant({ 'proxy-next-upstream-timeout': '13' })]],
])(
  'quarantines an Ingress whose hostname does not resolve, once it has blocked a reload for two minutes%s',
  async (_, edits) => {
    const world = await (await machine(tenant()).advanceSeconds(2)).put(...edits).advanceSeconds(5)
    world.activeOutages.add('names')
    await world.advanceSeconds(130)
    await world.put(timeout('b', 61)).advanceSeconds(100)
    await world.put(...backend('shop/tea', '10.9.9.1'), simpleIngress('c')).advanceSeconds(0.25)
    expect([has(world, '10.9.9.1'), describeRouteFor(world, 'c.example.org')]).toEqual([true, 'shop/c'])
    expect(has(await world.advanceSeconds(19), 'assets.example.test')).toBe(true)
    await world.advanceSeconds(15)
    expect([describeRouteFor(world, 'b.example.org'), describeRouteFor(world, 'tenant.example.org')]).toEqual([
      'shop/b',
      '503',
    ])
    world.activeOutages.clear()
    expect(has(await world.advanceSeconds(35), 'assets.example.test')).toBe(true)
  },
)

it('quarantines an invalid Ingress at once during a DNS outage, and no other Ingress later', async () => {
  const world = await machine(tenant()).advanceSeconds(2)
  world.activeOutages.add('names')
  expect((await world.put(timeout('bad', 13)).advanceSeconds(3)).quarantinedKeys()).toEqual(['shop/bad'])
  expect((await world.advanceSeconds(150)).quarantinedKeys()).toEqual(['shop/bad'])
})

it.each(['logs.example.test', 'other.example.test'])(
  'quarantines the syslog-host %s once it has blocked a reload for two minutes, until it resolves',
  async (name) => {
    const world = await machine(settingsConfigMap(syslog)).advanceSeconds(2)
    world.activeOutages.add('names')
    await world.put(settingsConfigMap({ ...syslog, 'syslog-host': name }), timeout('b', 61)).advanceSeconds(115)
    expect([world.quarantinedKeys(), has(world, 'logs.example.test')]).toEqual([[], true])
    await world.advanceSeconds(20)
    expect([world.quarantinedKeys(), describeRouteFor(world, 'b.example.org')]).toEqual([['syslog-host'], 'shop/b'])
    world.activeOutages.clear()
    expect([has(await world.advanceSeconds(35), name), world.quarantinedKeys()]).toEqual([true, []])
  },
)

it.each([
  ['memory', syslog],
  ['names', { 'main-snippet': 'error_log syslog:server=logs.example.test;' }],
  ['names', { 'global-auth-url': 'http://logs.example.test/' }],
])('quarantines no ConfigMap key during a %s outage, with %o', async (outage, data) => {
  const world = await machine(settingsConfigMap(data)).advanceSeconds(2)
  world.activeOutages.add(outage)
  await world.put(timeout('b', 61)).advanceSeconds(150)
  expect([world.quarantinedKeys(), has(world, 'logs.example.test')]).toEqual([[], true])
})

it.each([
  ['global-auth-url', 'http://auth.example.org/$tier', 'http-snippet'],
  ['log-format-upstream', '$tier', 'log-format-upstream'],
])('if a change breaks the unchanged setting %s: %s, quarantines %s', async (key, value, blamed) => {
  const world = await machine(settingsConfigMap({ [key]: value, 'http-snippet': 'map $host $tier {}' })).advanceSeconds(
    2,
  )
  await world.put(settingsConfigMap({ [key]: value, 'http-snippet': 'map $host $other {}' })).advanceSeconds(10)
  expect([world.quarantinedKeys(), world.synchronizer.state.phase]).toEqual([[blamed], 'idle'])
})

it('serves the other Ingresses when started during a DNS outage, and the rest once DNS works', async () => {
  const world = machine(tenant(), settingsConfigMap({ ...snippetSettings, ...syslog }))
  world.activeOutages.add('names')
  await world.advanceSeconds(100)
  expect([world.quarantinedKeys(), describeRouteFor(world, 'a.example.org')]).toEqual([
    ['shop/tenant', 'syslog-host'],
    'shop/a',
  ])
  world.activeOutages.clear()
  await world.advanceSeconds(35)
  expect([has(world, 'assets.example.test'), has(world, 'logs.example.test')]).toEqual([true, true])
})

it('restarts an nginx that exits during a DNS outage without waiting two minutes', async () => {
  const world = await machine(tenant()).advanceSeconds(2)
  world.activeOutages.add('names')
  await world.put(timeout('b', 61)).advanceSeconds(40)
  await world.injectCrash('master')
  expect(describeRouteFor(await world.advanceSeconds(8), 'a.example.org')).toBe('shop/a')
})

it('retests invalid and conflicting Ingresses without new reports, and releases a conflicting one when the other is deleted', async () => {
  const world = await machine(twice('first')).advanceSeconds(2)
  await world.put(timeout('x', 13), timeout('y', 13), timeout('b', 61), twice('second')).advanceSeconds(60)
  const [reports, tests] = [world.reports.length, world.configTestCount]
  await world.advanceSeconds(60.5)
  expect(world.quarantinedKeys()).toEqual(['shop/second', 'shop/x', 'shop/y'])
  expect([world.reports.length - reports, world.configTestCount - tests]).toEqual([0, 6])
  await world.remove(twice('first'), timeout('x', 13), timeout('y', 13)).advanceSeconds(35)
  expect([world.quarantinedKeys(), world.configTestCount]).toEqual([
    [],
    (await world.advanceSeconds(60)).configTestCount,
  ])
})

it('finds a conflict although the running configuration fails on the hostname of a deleted Ingress', async () => {
  const world = await machine(tenant(), twice('first')).advanceSeconds(2)
  world.activeOutages.add('names')
  expect((await world.remove(tenant()).put(twice('second')).advanceSeconds(140)).quarantinedKeys()).toEqual([
    'shop/second',
  ])
})

it('keeps pushing endpoints while a password file cannot be written', async () => {
  const world = await machine(
    simpleIngress('locked', { 'auth-type': 'basic', 'auth-secret': 'users' }),
    secret('shop/users', { auth: 'a:b' }),
  ).advanceSeconds(2)
  world.activeOutages.add('disk')
  await world.put(secret('shop/users', { auth: 'c:d' }), ...backend('shop/tea', '10.9.9.1')).advanceSeconds(0.5)
  expect(has(world, '10.9.9.1')).toBe(true)
  await (await world.advanceSeconds(40)).put(...backend('shop/tea', '10.9.9.2')).advanceSeconds(0.25)
  expect([has(world, '10.9.9.2'), world.violations, world.reports.at(-1).kind]).toEqual([true, [], 'failed'])
})

it('keeps a new extension when nginx -t fails for lack of memory', async () => {
  const [world, extension] = [machine(), { file: 'own.mjs', families: [] }]
  world.pipeline.configure({}, { extension })
  world.activeOutages.add('memory')
  expect((await world.advanceSeconds(3)).pipeline.extension).toBe(extension)
})
