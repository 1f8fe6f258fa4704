import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { systemAuthorities } from './system-authorities.ts'

const pem = (text) => `-----BEGIN CERTIFICATE-----\n${text}\n-----END CERTIFICATE-----`

it("adds each certificate in SSL_CERT_FILE and SSL_CERT_DIR once to Node's own, and skips what is none", () => {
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

  const own = systemAuthorities({ SSL_CERT_FILE: `${root}/none`, SSL_CERT_DIR: `${root}/none` })
  expect(own.length).toBeGreaterThan(0)
  expect(own.filter((text) => !text.startsWith('-----BEGIN'))).toEqual([])
  const all = systemAuthorities({ SSL_CERT_FILE: `${root}/bundle`, SSL_CERT_DIR: `${root}/none:${root}/certs` })
  expect(all).toEqual([...own, pem('a'), pem('b'), pem('c')])
})
