import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { readSystemCaCertificates } from './go-trust.ts'

const pem = (text) => `-----BEGIN CERTIFICATE-----\n${text}\n-----END CERTIFICATE-----`

it('finds system CAs without SSL_CERT_FILE', () => {
  expect(readSystemCaCertificates({ SSL_CERT_FILE: '', SSL_CERT_DIR: '/dev/null' }).length).toBeGreaterThan(50)
})

it('returns each certificate from SSL_CERT_FILE, SSL_CERT_DIR and NODE_EXTRA_CA_CERTS once, and no others', () => {
  const root = mkdtempSync(join(tmpdir(), 'authorities-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  mkdirSync(join(root, 'certs/directory'), { recursive: true })
  const files = {
    bundle: `# a\n${pem('a')}\n${pem('b')}`,
    'certs/b': pem('b'),
    'certs/c': pem('c'),
    'certs/README': 'text',
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, name), text)

  const trusted = (file, directories, extra) =>
    readSystemCaCertificates({
      SSL_CERT_FILE: join(root, file),
      SSL_CERT_DIR: directories.map((name) => join(root, name)).join(':'),
      NODE_EXTRA_CA_CERTS: join(root, extra),
    })
  expect(trusted('none', ['none'], 'none')).toEqual([])
  expect(trusted('none', ['none'], 'certs/c')).toEqual([pem('c')])
  expect(trusted('bundle', ['none', 'certs'], 'none')).toEqual([pem('a'), pem('b'), pem('c')])
})
