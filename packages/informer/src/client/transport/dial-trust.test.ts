// Certificates that Go accepts and OpenSSL does not, beside their nearest neighbours that both must refuse.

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
  ['any usage', true, { leaf: any }],
  ['a CA of any usage', true, { ca: any }],
  ['the usage of a client', false, { leaf: 'extendedKeyUsage=clientAuth', ca: any }],
  ['any usage from a CA for clients', false, { leaf: any, ca: 'extendedKeyUsage=clientAuth' }],
  [
    'any usage from another CA of the same name',
    false,
    { leaf: `${any}\nauthorityKeyIdentifier=none`, listed: (_, other) => other },
  ],
  ['any usage from a certificate that is no CA', false, { leaf: any, isCa: false }],
  ['any usage for another name', false, { leaf: any, name: 'other.test' }],
  ['any usage for a name that its CA may not sign', false, { leaf: any, ca: 'nameConstraints=permitted;DNS:b.test' }],
  ['any usage and an unknown critical extension', false, { leaf: `${any}\n1.2.3.4=critical,ASN1:NULL` }],
  ['any usage from an expired CA', false, { leaf: any, caDays: 0 }],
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
  // A certificate of zero days may hold for the rest of its second.
  await expect.poll(isAccepted, { timeout: 30_000 }).toBe(isTrusted)
})
