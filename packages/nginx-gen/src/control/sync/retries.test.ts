// Tests how an outage of the machine affects the quarantine, and how a quarantine ends.

import { expect, it } from 'vitest'
import { FailingMachine } from '../../testing/failing-machine.ts'
import { secret } from '../../testing/objects.ts'
import { answerOf } from '../../testing/sync-checks.ts'
import { backend, settings, site, tea, withSnippets } from '../../testing/sync-objects.ts'

const timeout = (name, seconds) => site(name, { 'proxy-next-upstream-timeout': String(seconds) })
const snippet = 'location /assets { proxy_pass http://assets.example.test; }'
const tenant = (more) => site('tenant', { 'server-snippet': snippet, 'whitelist-source-range': '10.0.0.0/8', ...more })
const twice = (name) => site(name, { 'server-snippet': 'location /twice {}' })
const syslog = { 'enable-syslog': 'true', 'syslog-host': 'logs.example.test' }
const machine = (...objects) => new FailingMachine([...tea, settings(withSnippets), site('a'), ...objects])
const has = (world, text) => JSON.stringify(world.nginx).includes(text)

it.each([
  ['', []],
  [', even if it is served in its last good version', [tenant({ 'proxy-next-upstream-timeout': '13' })]],
])(
  'quarantines an Ingress whose hostname does not resolve, once it has blocked a reload for two minutes%s',
  async (_, edits) => {
    const world = await (await machine(tenant()).pass(2)).put(...edits).pass(5)
    world.failing.add('names')
    await world.pass(130)
    await world.put(timeout('b', 61)).pass(100)
    await world.put(...backend('shop/tea', '10.9.9.1'), site('c')).pass(0.25)
    expect([has(world, '10.9.9.1'), answerOf(world, 'c.example.org')]).toEqual([true, 'shop/c'])
    expect(has(await world.pass(19), 'assets.example.test')).toBe(true)
    await world.pass(15)
    expect([answerOf(world, 'b.example.org'), answerOf(world, 'tenant.example.org')]).toEqual(['shop/b', '503'])
    world.failing.clear()
    expect(has(await world.pass(35), 'assets.example.test')).toBe(true)
  },
)

it('quarantines an invalid Ingress at once during a DNS outage, and no other Ingress later', async () => {
  const world = await machine(tenant()).pass(2)
  world.failing.add('names')
  expect((await world.put(timeout('bad', 13)).pass(3)).quarantined()).toEqual(['shop/bad'])
  expect((await world.pass(150)).quarantined()).toEqual(['shop/bad'])
})

it.each(['logs.example.test', 'other.example.test'])(
  'quarantines the syslog-host %s once it has blocked a reload for two minutes, until it resolves',
  async (name) => {
    const world = await machine(settings(syslog)).pass(2)
    world.failing.add('names')
    await world.put(settings({ ...syslog, 'syslog-host': name }), timeout('b', 61)).pass(115)
    expect([world.quarantined(), has(world, 'logs.example.test')]).toEqual([[], true])
    await world.pass(20)
    expect([world.quarantined(), answerOf(world, 'b.example.org')]).toEqual([['syslog-host'], 'shop/b'])
    world.failing.clear()
    expect([has(await world.pass(35), name), world.quarantined()]).toEqual([true, []])
  },
)

it.each([
  ['memory', syslog],
  ['names', { 'main-snippet': 'error_log syslog:server=logs.example.test;' }],
  ['names', { 'global-auth-url': 'http://logs.example.test/' }],
])('quarantines no ConfigMap key during a %s outage, with %o', async (outage, data) => {
  const world = await machine(settings(data)).pass(2)
  world.failing.add(outage)
  await world.put(timeout('b', 61)).pass(150)
  expect([world.quarantined(), has(world, 'logs.example.test')]).toEqual([[], true])
})

it.each([
  ['global-auth-url', 'http://auth.example.org/$tier', 'http-snippet'],
  ['log-format-upstream', '$tier', 'log-format-upstream'],
])('if a change breaks the unchanged setting %s: %s, quarantines %s', async (key, value, blamed) => {
  const world = await machine(settings({ [key]: value, 'http-snippet': 'map $host $tier {}' })).pass(2)
  await world.put(settings({ [key]: value, 'http-snippet': 'map $host $other {}' })).pass(10)
  expect([world.quarantined(), world.synchronizer.state.phase]).toEqual([[blamed], 'idle'])
})

it('serves the other Ingresses when started during a DNS outage, and the rest once DNS works', async () => {
  const world = machine(tenant(), settings({ ...withSnippets, ...syslog }))
  world.failing.add('names')
  await world.pass(100)
  expect([world.quarantined(), answerOf(world, 'a.example.org')]).toEqual([['shop/tenant', 'syslog-host'], 'shop/a'])
  world.failing.clear()
  await world.pass(35)
  expect([has(world, 'assets.example.test'), has(world, 'logs.example.test')]).toEqual([true, true])
})

it('restarts an nginx that exits during a DNS outage without waiting two minutes', async () => {
  const world = await machine(tenant()).pass(2)
  world.failing.add('names')
  await world.put(timeout('b', 61)).pass(40)
  await world.suffer('master')
  expect(answerOf(await world.pass(8), 'a.example.org')).toBe('shop/a')
})

it('retests invalid and conflicting Ingresses without new reports, and releases a conflicting one when the other is deleted', async () => {
  const world = await machine(twice('first')).pass(2)
  await world.put(timeout('x', 13), timeout('y', 13), timeout('b', 61), twice('second')).pass(60)
  const [reports, tests] = [world.reports.length, world.tests]
  await world.pass(60.5)
  expect(world.quarantined()).toEqual(['shop/second', 'shop/x', 'shop/y'])
  expect([world.reports.length - reports, world.tests - tests]).toEqual([0, 6])
  await world.remove(twice('first'), timeout('x', 13), timeout('y', 13)).pass(35)
  expect([world.quarantined(), world.tests]).toEqual([[], (await world.pass(60)).tests])
})

it('finds a conflict although the running configuration fails on the hostname of a deleted Ingress', async () => {
  const world = await machine(tenant(), twice('first')).pass(2)
  world.failing.add('names')
  expect((await world.remove(tenant()).put(twice('second')).pass(140)).quarantined()).toEqual(['shop/second'])
})

it('keeps pushing endpoints while a password file cannot be written', async () => {
  const world = await machine(
    site('locked', { 'auth-type': 'basic', 'auth-secret': 'users' }),
    secret('shop/users', { auth: 'a:b' }),
  ).pass(2)
  world.failing.add('disk')
  await world.put(secret('shop/users', { auth: 'c:d' }), ...backend('shop/tea', '10.9.9.1')).pass(0.5)
  expect(has(world, '10.9.9.1')).toBe(true)
  await (await world.pass(40)).put(...backend('shop/tea', '10.9.9.2')).pass(0.25)
  expect([has(world, '10.9.9.2'), world.violations, world.reports.at(-1).kind]).toEqual([true, [], 'failed'])
})

it('keeps a new extension when nginx -t fails for lack of memory', async () => {
  const [world, extension] = [machine(), { file: 'own.mjs', families: [] }]
  world.pipeline.configure({}, { extension })
  world.failing.add('memory')
  expect((await world.pass(3)).pipeline.extension).toBe(extension)
})
