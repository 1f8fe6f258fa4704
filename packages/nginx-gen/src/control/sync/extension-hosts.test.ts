// Tests which hosts answer 503 when an extension's protection of whole hosts cannot be applied.

import { describe, expect, it } from 'vitest'
import {
  backend,
  settingsConfigMap,
  simpleIngress,
  teaServiceObjects,
  withDefaultBackend,
} from '../../fixtures/sync-objects.ts'
import { SyncSimulation } from '../../fixtures/sync-simulation.ts'
import { translateCluster } from '../../generate/translate-cluster.ts'
import { block, directive } from '../../language/syntax/node.ts'
import { oneOf } from '../../language/values/values.ts'
import { at, inHttp, inServer } from '../../read/model/placed-output.ts'

/** `staff-only` protects a host. The function `step` throws for `vpn`, and for any value with `keep-alive: 66`. */
function staffExtension(step, scope) {
  const value = oneOf(['office', 'vpn'])
  const staffOnly = { names: ['staff-only'], risk: 'Low', value, invalid: 'deny', protective: true, scope }
  const check = (now, name, { settings }) => {
    if (now === step && name && (name === 'vpn' || settings['keep-alive'] === 66)) throw new Error('no list')
    return name
  }
  const family = {
    name: 'staff',
    annotations: [staffOnly],
    resolve: (read, context) => check('resolve', read(staffOnly), context),
    render: (name, context) =>
      check('render', name, context) && [
        inServer(directive('deny', '192.0.2.99')),
        at('variables', directive('set', '$staff', 'yes')),
      ],
  }
  return { file: 'staff.mjs', families: [family] }
}

const [host, otherHost] = ['a.example.org', 'b.example.org']
const admin = (name, more = {}, options = {}) =>
  simpleIngress('admin', { ...(name && { 'staff-only': name }), ...more }, { host, path: '/admin', ...options })
const shop = (annotations = {}, options = {}) =>
  simpleIngress('shop', annotations, { host, path: '/shop', creationMinute: 0, ...options })
const snippets = { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }
const rejectedByNginx = { 'proxy-next-upstream-timeout': '666' }
const login = { 'auth-url': 'http://192.0.2.1/auth' }
const challenge = '/.well-known/acme-challenge/token'

const closedIn = ({ servers }) => servers.filter(({ snippet }) => /return 503/.test(snippet)).map((one) => one.host)
const closedHosts = ({ pipeline }) => closedIn(pipeline.model())

function start(step, ingresses, { scope = 'ingress', flags = {}, settings = {} } = {}) {
  const world = new SyncSimulation([...teaServiceObjects, settingsConfigMap(settings), ...ingresses], flags)
  world.pipeline.configure({}, { extension: staffExtension(step, scope) })
  return world.runUntilIdle()
}

describe.each(['resolve', 'render'])('with an extension that throws in %s', (step) => {
  const owned = { flags: { hostOwnership: true } }
  const foreign = (one) => ({ ...one, metadata: { ...one.metadata, namespace: 'other' } })
  const late = (options) => foreign(admin('vpn', {}, { creationMinute: 9, ...options }))
  const ruleless = withDefaultBackend(admin('vpn'), [])
  const editedIn = admin('vpn', {}, { host: otherHost })
  editedIn.spec.rules.push(...admin('vpn', {}, { path: challenge }).spec.rules)

  it.each([
    ['a value that throws', [admin('vpn'), shop()], {}, [host]],
    ['a valid value', [admin('office'), shop()], {}, []],
    ['the scope location', [admin('vpn'), shop()], { scope: 'location' }, []],
    ['another annotation that nginx rejects', [admin('office', rejectedByNginx), shop()], {}, [host]],
    ['a rejected Ingress without the annotation', [admin('', { ...login, ...rejectedByNginx }), shop()], {}, []],
    ['a rejected Ingress with a blank value', [admin(' ', rejectedByNginx), shop()], {}, []],
    ['a canary', [admin('vpn', { canary: 'true' }, { path: '/shop' }), shop()], {}, []],
    ["another namespace's host", [late({ host: [host, otherHost] }), shop()], owned, [otherHost]],
    ['a default backend', [ruleless, shop({}, { host: '' })], {}, ['_']],
    ['a disabled default backend', [ruleless, shop({}, { host: '' })], { flags: { disableCatchAll: true } }, []],
    ["another namespace's default server", [withDefaultBackend(late(), []), shop({}, { host: '' })], owned, []],
    ['an edited-in ACME challenge', [editedIn, shop()], {}, [otherHost]],
    ['too many server blocks', [admin('office', { 'ssl-ciphers': 'HIGH' })], { flags: { maxServerBlocks: 0 } }, [host]],
  ])('a new Pod serves, and closes the right hosts for %s', async (_, ingresses, options, closed) => {
    const world = await start(step, ingresses, options)
    expect([world.nginx !== undefined, closedHosts(world)]).toEqual([true, closed])
  })

  it("closes a host before an older Ingress's server-snippet, which stays", async () => {
    const older = shop({ 'server-snippet': 'set $team tea;' })
    const world = await start(step, [admin('vpn', {}, { creationMinute: 9 }), older], { settings: snippets })
    expect(world.nginx.text).toMatch(/return 503[^;]*;\s+set \$team tea;/)
  })

  it('closes the host for an Ingress that joins later, until the value is corrected', async () => {
    const world = await start(step, [admin('vpn')])
    await world.put(shop()).runUntilIdle()
    expect(closedHosts(world)).toEqual([host])
    await world.put(admin('office')).runUntilIdle()
    expect(closedHosts(world)).toEqual([])
  })

  it.each([
    ['adds the annotation', admin(), admin('vpn'), [host]],
    ['edits its value', admin('office'), admin('vpn'), []],
    ['adds a login', admin('office'), admin('office', { ...login, ...rejectedByNginx }), [host]],
    ['replaces it with a login', admin('office'), admin('', { ...login, ...rejectedByNginx }), [host]],
    ['adds it, and leaves the host', admin(), admin('vpn', {}, { host: otherHost }), [otherHost]],
  ])('closes the right hosts for a rejected update that %s', async (_, before, after, closed) => {
    const world = await start(step, [before, shop()])
    await world.put(after).runUntilIdle()
    expect(closedHosts(world)).toEqual(closed)
  })

  it('applies a ConfigMap for which it throws, and later updates', async () => {
    const world = await start(step, [admin('office'), shop(), simpleIngress('b', { 'staff-only': 'office' })])
    await world.put(settingsConfigMap({ 'keep-alive': '66' }), ...backend('shop/tea', '10.9.9.1')).run(30)
    expect([closedHosts(world), JSON.stringify(world.nginx).includes('10.9.9.1')]).toEqual([[host, otherHost], true])
    await world.put(settingsConfigMap({})).runUntilIdle()
    expect(closedHosts(world)).toEqual([])
  })
})

it('translateCluster closes the same host as the controller', async () => {
  const world = await start('resolve', [admin('vpn'), shop()])
  expect(closedIn(translateCluster(world.snapshot(), world.pipeline.settings.context.options).value)).toEqual([host])
})

describe('an Ingress whose paths answer 503', () => {
  it.each([
    ['the scope ingress', [admin('ofice'), shop()], 'ingress', [host]],
    ['a default backend', [withDefaultBackend(admin('ofice'), []), shop({}, { host: '' })], 'ingress', ['_']],
    ['the scope location', [admin('ofice'), shop()], 'location', []],
    ['a canary', [admin('ofice', { canary: 'true' }, { path: '/shop' }), shop()], 'ingress', []],
  ])('closes the right hosts for an invalid value with %s', async (_, ingresses, scope, closed) => {
    expect(closedHosts(await start('', ingresses, { scope }))).toEqual(closed)
  })

  it('keeps protecting its host if another annotation is the cause', async () => {
    const world = await start('', [admin('office', { 'allowlist-source-range': 'nonsense' }), shop()])
    expect([closedHosts(world), world.nginx.text.includes('deny 192.0.2.99;')]).toEqual([[], true])
    expect(world.nginx.text).toContain('set $staff yes;')
  })

  const variableMap = inHttp(block('map', ['$staff', '$guest'], [directive('default', 0)]))
  it.each([
    ['omits the map of a family that protects only paths', at('access', directive('set', '$staff', 'yes')), false],
    ['keeps the map of a family that protects the host', inServer(directive('set', '$staff', 'yes')), true],
    ['keeps the map of a family that has only inHttp', inHttp(directive('deny', '192.0.2.99')), true],
    ['keeps the map of a family that only sets variables', at('variables', directive('set', '$staff', 'yes')), true],
  ])('%s', async (_, output, hasMap) => {
    const world = await start('', [shop()])
    const { file, families } = staffExtension('', 'ingress')
    const family = { ...families[0], render: (name) => name && [output, variableMap] }
    world.pipeline.configure({}, { extension: { file, families: [family] } })
    await world.put(admin('office', { 'allowlist-source-range': 'nonsense' })).runUntilIdle()
    expect([closedHosts(world), world.nginx.text.includes('map $staff $guest')]).toEqual([[], hasMap])
  })
})
