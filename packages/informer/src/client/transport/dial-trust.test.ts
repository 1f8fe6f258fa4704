// Tests certificates that Go accepts and OpenSSL does not, along with similar ones that both must reject.

import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createServer } from 'node:tls'
import { expect, onTestFinished, test } from 'vitest'
import { createDial } from './dial.ts'

const it = test.skipIf(spawnSync('openssl', ['version']).error !== undefined)

const any = 'extendedKeyUsage=anyExtendedKeyUsage'
const damaged = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n'

it.each([
  ['a damaged certificate before its CA', true, { listed: (ca) => damaged + ca }],
  ['only a damaged certificate as its CA', false, { listed: () => damaged }],
  ['anyExtendedKeyUsage', true, { leaf: any }],
  ['a CA that has anyExtendedKeyUsage', true, { ca: any }],
  ['only the clientAuth usage', false, { leaf: 'extendedKeyUsage=clientAuth', ca: any }],
  ['anyExtendedKeyUsage from a CA limited to clientAuth', false, { leaf: any, ca: 'extendedKeyUsage=clientAuth' }],
  [
    'anyExtendedKeyUsage from another CA of the same name',
    false,
    { leaf: `${any}\nauthorityKeyIdentifier=none`, listed: (_, other) => other },
  ],
  ['anyExtendedKeyUsage from an issuer that is not a CA', false, { leaf: any, isCa: false }],
  ['anyExtendedKeyUsage for another host name', false, { leaf: any, name: 'other.test' }],
  [
    'anyExtendedKeyUsage for a name outside the name constraints of its CA',
    false,
    { leaf: any, ca: 'nameConstraints=permitted;DNS:b.test' },
  ],
  ['anyExtendedKeyUsage and an unknown critical extension', false, { leaf: `${any}\n1.2.3.4=critical,ASN1:NULL` }],
  ['anyExtendedKeyUsage from an expired CA', false, { leaf: any, caDays: 0 }],
])('a server with %s is trusted: %s', async (_, isTrusted, how) => {
  const { leaf = '', ca = '', isCa = true, name = 'api.test', caDays = 1, listed = (own) => own } = how
  const cwd = mkdtempSync(join(tmpdir(), 'trust-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const openssl = (line, input) => execFileSync('openssl', line.split(' '), { cwd, input, stdio: 'pipe' })
  const issue = (file, subject, extensions, signing) => {
    writeFileSync(join(cwd, 'extensions'), extensions)
    const request = openssl(`req -newkey ed25519 -nodes -keyout ${file}.key -subj /CN=${subject}`)
    openssl(`x509 -req -extfile extensions -out ${file} ${signing}`, request)
    return readFileSync(join(cwd, file), 'utf8')
  }
  const authorities = ['ca', 'other'].map((file) =>
    issue(file, 'ca', `basicConstraints=CA:${isCa}\n${ca}`, `-key ${file}.key -days ${caDays}`),
  )
  const cert = issue('leaf', 'leaf', `subjectAltName=DNS:${name}\n${leaf}`, '-CA ca -CAkey ca.key')
  const server = createServer({ cert, key: readFileSync(join(cwd, 'leaf.key')) }, (socket) =>
    socket.on('error', () => {}),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const tls = { ca: listed(...authorities), servername: 'api.test' }
  const dial = createDial({ server: new URL(`https://127.0.0.1:${server.address().port}`), tls, env: {} })
  const isAccepted = () =>
    dial(new AbortController().signal).then(
      (one) => one.destroy() ?? true,
      () => false,
    )
  // A certificate that is valid for zero days may still be valid for the rest of the current second.
  await expect.poll(isAccepted, { timeout: 30_000 }).toBe(isTrusted)
})
