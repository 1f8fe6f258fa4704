import { expect, it } from 'vitest'
import { diagnoseServerName } from './diagnose-tls.ts'

const byName = { kind: 'https', address: '192.0.2.1', port: 443, hostHeader: 'shop.test', path: '/' }
const byAddress = { ...byName, tlsServerName: '192.0.2.1' }

it.each([
  ['421', byAddress, { outcome: 'answered', status: 421 }, true],
  ['a closed handshake', byAddress, { outcome: 'closed' }, true],
  ['404', byAddress, { outcome: 'answered', status: 404 }, false],
  ['a server without TLS', byAddress, { outcome: 'closed', peerProtocol: 'plain' }, false],
  ['a closed handshake that had the name of the host', byName, { outcome: 'closed' }, false],
])('whether the server name is blamed for %s', (_, check, reply, isBlamed) => {
  expect(diagnoseServerName({ check, reply })?.fix).toEqual(isBlamed ? expect.stringContaining('--resolve') : undefined)
})
