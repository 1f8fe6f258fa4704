import { describe, expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { SimulatedCluster } from '../../fixtures/sync-cluster.ts'
import { settingsConfigMap, simpleIngress, snippetSettings, teaServiceObjects } from '../../fixtures/sync-objects.ts'
import { addressListToken } from '../../read/protections/session-tokens.ts'

const host = { addresses: [], webhookPort: undefined, hasResolver: true, sessionsDirectory: '/run/sessions' }
const secrets = [secret('shop/users', { auth: 'ann:hash' }), secret('shop/ca', { 'ca.crt': pem.certificate })]

function textOf(annotations, data = {}, { flags = { host }, extension = undefined } = {}) {
  const objects = [
    ...teaServiceObjects,
    ...secrets,
    simpleIngress('web', annotations),
    settingsConfigMap({ ...snippetSettings, ...data }),
  ]
  const cluster = new SimulatedCluster(objects, flags, { routes: 'static' })
  cluster.pipeline.configure({}, { extension })
  return cluster.updatePipeline().baseConfig.printWithClasses([])
}

describe('the access rules in a session record', () => {
  const basic = { 'auth-type': 'basic', 'auth-secret': 'users' }
  const recordIn = (text) => /server_name "?web[\s\S]*?set \$kubewire_session "@(.*?)(?:\t|\\t)/.exec(text)?.[1]

  it.each([
    [{}, ''],
    [basic, 'basic'],
    [{ ...basic, 'auth-url': 'http://sso.example/' }, 'basic external'],
    [{ ...basic, 'configuration-snippet': 'satisfy any;' }, 'basic any'],
    [{ 'allowlist-source-range': '10.0.0.0/8' }, addressListToken('allowed', ['10.0.0.0/8'])],
    [{ 'auth-tls-secret': 'shop/ca' }, 'certificate'],
  ])('are, for the annotations %j, "%s"', (annotations, words) => {
    expect(recordIn(textOf(annotations))).toBe(words)
  })

  it('include no authentication method for an address that satisfy: any allows, unless it is also denied', () => {
    const ranges = {
      'allowlist-source-range': '10.0.0.0/8, 192.0.2.7',
      'denylist-source-range': '10.1.0.0/16, 192.0.2.0/24',
    }
    const text = textOf({ ...basic, ...ranges, satisfy: 'any' })
    const entries = text.split(`geo $remote_addr $${/set \$kubewire_login (\w+)/.exec(text)[1]} {`)[1].split('}')[0]
    expect(entries.trim().split(/\s*\n\s*/)).toEqual([
      'default basic;',
      '10.0.0.0/8 "";',
      '10.1.0.0/16 basic;',
      '192.0.2.0/24 basic;',
    ])
  })

  it('are not rendered if the controller has no sessions directory', () => {
    expect(textOf(basic, {}, { flags: {} })).not.toMatch(/kubewire_(?:login|session)|session_watch/)
  })
})

const setsHeader = { 'configuration-snippet': 'more_set_input_headers "X-Forwarded-For: $http_x_client";' }

it.each([
  [setsHeader, {}, false],
  [setsHeader, { 'use-forwarded-headers': 'true' }, true],
  [{ 'configuration-snippet': 'real_ip_header X-Client;' }, {}, true],
  [{}, { 'use-proxy-protocol': 'true', 'use-forwarded-headers': 'true' }, true],
])("with %j and %j, the client's address is read only after the access checks: %s", (annotations, data, isLate) => {
  expect(textOf(annotations, data).includes('set $kubewire_login none;')).toBe(isLate)
})

it('declares the session variables even if no server has a location', () => {
  const denying = simpleIngress('web', { 'auth-tls-secret': 'shop/absent' }, { host: '' })
  const text = new SimulatedCluster([...teaServiceObjects, denying], { host })
    .updatePipeline()
    .baseConfig.printWithClasses([])
  expect(['namespace', 'ingress_name', 'location_path'].filter((name) => !text.includes(`set $${name} `))).toEqual([])
})

describe('limit-connections', () => {
  const limit = { 'limit-connections': '3' }
  const counterIn = (text) => [
    /set \$kubewire_limit "3 503 [\s\S]*kubewire.limit_connections/.test(text),
    /limit_conn conn_/.test(text),
  ]

  it('is enforced by Lua by default', () => {
    expect(counterIn(textOf({ ...limit, 'limit-rps': '5' }))).toEqual([true, false])
  })

  it.each([
    ['a custom limit-conn-zone-variable', {}, { 'limit-conn-zone-variable': '$host' }],
    [
      'both the PROXY protocol and forwarded headers',
      {},
      { 'use-proxy-protocol': 'true', 'use-forwarded-headers': 'true' },
    ],
    ['a snippet that has a limit_conn directive', { 'configuration-snippet': 'limit_conn_dry_run on;' }, {}],
    ['a server-snippet that sets real_ip_header', { 'server-snippet': 'real_ip_header X-Client;' }, {}],
    ['an extension', {}, {}, { extension: { file: 'more.mjs', families: [] } }],
    ['a controller without Lua', {}, {}, { flags: { host, balancing: 'static' } }],
  ])('is enforced by limit_conn with %s', (_, annotations, data, more?) => {
    expect(counterIn(textOf({ ...limit, ...annotations }, data, more))).toEqual([false, true])
  })
})
