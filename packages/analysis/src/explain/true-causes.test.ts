import { describe, expect, it } from 'vitest'
import { app, deployment, endpointSlice, ingress, pod, service } from '../fixtures/objects.ts'
import { explain } from './explain.ts'

describe('a member of a headless Service', () => {
  const ports = [{ name: 'sql', port: 5432 }]
  const member = (hostname, at, ready) => ({ addresses: [`10.0.0.${at}`], hostname, conditions: { ready } })
  const withoutSelector = (isFirstReady) => [
    service('db', { clusterIP: 'None', selector: undefined, ports }),
    endpointSlice('db', [member('db-1', 1, isFirstReady), member('db-2', 2, false)], { ports }),
  ]
  const withoutAddress = [
    service('db', { clusterIP: 'None', selector: undefined, ports }),
    endpointSlice('db', [{ addresses: ['db.example.org'], hostname: 'db-1' }], { ports, addressType: 'FQDN' }),
  ]
  const withSelector = [
    service('db', { clusterIP: 'None', ports }),
    ...[1, 2].map((at) =>
      pod(`db-${at}`, `10.0.0.${at}`, { isReady: at === 1, spec: { hostname: `db-${at}`, subdomain: 'db' } }),
    ),
  ]

  it.each([
    ['db-2', withoutSelector(true), /^fails: .* db-2 is not ready/, 'endpoints[1].conditions.ready'],
    ['db-9', withoutSelector(true), /^fails: .* no endpoint .* has the hostname db-9/, 'endpoints'],
    ['db-2', withoutSelector(false), /^fails: .* has no ready endpoint/, 'spec.selector'],
    ['db-1', withoutSelector(true), /^reaches: /, undefined],
    ['db-1', withoutAddress, /^fails: .* DNS gives no address/, ''],
    ['db-9', withoutAddress, /^fails: .* no endpoint .* has the hostname db-9/, 'endpoints'],
    ['db-2', withSelector, /^fails: .* db-2 is not ready/, 'status'],
    [
      'db-3',
      [...withSelector, pod('db-3', '10.0.0.3', { isReady: false })],
      /^fails: .* no Pod .* has the hostname db-3/,
      'spec.hostname',
    ],
    ['db-9', withSelector, /^fails: .* no Pod .* has the hostname db-9/, 'spec.hostname'],
  ])('%s gets its own cause (%#)', async (name, objects, expected, field) => {
    const { verdict, summary, cause } = await explain([deployment('web'), ...objects], {
      from: 'deploy/default/web',
      to: `${name}.db:5432`,
    })
    expect([`${verdict}: ${summary}`, cause?.field]).toEqual([expect.stringMatching(expected), field])
  })
})

it.each([
  [app('errors'), []],
  [[], [expect.stringContaining('errors is not in the files')]],
])('calls the Service of default-backend missing only if it is (%#)', async (errors, expected) => {
  const site = ingress('web', ['/ Prefix web'], { 'default-backend': 'errors', 'custom-http-errors': '404' })
  const { notes } = await explain([...app('web'), ...errors, site], { to: 'http://shop.test/' })
  expect(notes.filter((note) => note.startsWith('lint'))).toEqual(expected)
})
