import { EventEmitter } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { enableTlsKeyLog, readClientAuthFingerprint, satisfiesClientAuth, serverTlsOptions } from './server-tls.ts'

function scratchFile() {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-tls-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return join(directory, 'file')
}

it.each([
  [undefined, 'none foreign valid'],
  ['request', 'none foreign valid'],
  ['require', 'foreign valid'],
  ['verify_if_given', 'none valid'],
  ['require_and_verify', 'valid'],
])('client_auth %s admits these certificates: %s', (clientAuth, expected) => {
  const client = (kind) => ({
    authorized: kind === 'valid',
    getPeerCertificate: () => (kind === 'none' ? {} : { subject: kind }),
  })
  expect(
    ['none', 'foreign', 'valid'].filter((kind) => satisfiesClientAuth({ clientAuth }, client(kind))).join(' '),
  ).toBe(expected)
  const file = scratchFile()
  writeFileSync(file, 'PEM')
  expect(serverTlsOptions({ cert: file, key: file, ca: file, clientAuth }, 5)).toMatchObject({
    ca: Buffer.from('PEM'),
    handshakeTimeout: 5,
    requestCert: clientAuth !== undefined,
    rejectUnauthorized: expected === 'valid',
  })
})

it("changes the admission fingerprint with client_auth or the CA's contents, but not with the server's certificate", () => {
  const ca = scratchFile()
  const withCa = (text, more) => writeFileSync(ca, text) ?? readClientAuthFingerprint({ ca, ...more })
  const all = [
    readClientAuthFingerprint(undefined),
    readClientAuthFingerprint({}),
    withCa('a'),
    withCa('b'),
    withCa('a', { clientAuth: 'require' }),
  ]
  expect(new Set(all).size).toBe(all.length)
  expect(withCa('a', { cert: 'renewed' })).toBe(withCa('a'))
})

it('writes session keys only with keylog, to a file with mode 0600', () => {
  const [keyLog, server] = [scratchFile(), new EventEmitter()]
  enableTlsKeyLog({}, server)
  enableTlsKeyLog({ keyLog }, server)
  server.emit('keylog', 'secret\n')
  expect([readFileSync(keyLog, 'utf8'), statSync(keyLog).mode & 0o777]).toEqual(['secret\n', 0o600])
  expect(() => enableTlsKeyLog({ keyLog: join(keyLog, 'below') }, server)).toThrow('unable to write')
})
