// The certificates of a cluster whose CA is an intermediate of a company's root. Made once for each process.

import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const names = 'DNS:localhost,DNS:api.invalid,IP:127.0.0.1,IP:192.0.2.1,IP:2001:db8::1'
/** Name → issuer, subject and extensions. */
const certificates = {
  root: [undefined, '/CN=company-root'],
  ca: ['root', '/CN=kubernetes'],
  sibling: ['root', '/CN=another-cluster'],
  server: ['ca', '/CN=kube-apiserver', 'basicConstraints=CA:FALSE', `subjectAltName=${names}`],
  commonName: ['ca', '/CN=localhost', 'basicConstraints=CA:FALSE'],
  alice: ['ca', '/O=system:masters/CN=alice', 'basicConstraints=CA:FALSE'],
  bob: ['ca', '/O=system:masters/CN=bob', 'basicConstraints=CA:FALSE'],
} as const

interface KeyPair {
  readonly cert: string
  readonly key: string
}

const made = new Map<string, KeyPair>()

/** A certificate and its key, as PEM. */
export function keyPair(name: keyof typeof certificates): KeyPair {
  const known = made.get(name)
  if (known) return known
  const [issuer, subject, ...extensions] = certificates[name]
  const cwd = mkdtempSync(join(tmpdir(), 'kwtest-pki-'))
  if (issuer) writeFileSync(join(cwd, 'issuer'), keyPair(issuer).cert + keyPair(issuer).key)
  const args = [
    ...'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -keyout key -out cert'.split(' '),
    ...['-subj', subject, ...extensions.flatMap((extension) => ['-addext', extension])],
    ...(issuer ? ['-CA', 'issuer', '-CAkey', 'issuer'] : []),
  ]
  execFileSync('openssl', args, { cwd, stdio: 'pipe' })
  const pair = { cert: readFileSync(join(cwd, 'cert'), 'utf8'), key: readFileSync(join(cwd, 'key'), 'utf8') }
  rmSync(cwd, { recursive: true })
  made.set(name, pair)
  return pair
}

/** Writes the files that kube-apiserver serves with, and returns its flags for them. */
export function servingFlags(directory: string): readonly string[] {
  const { cert, key } = keyPair('server')
  const files = { 'tls-cert-file': cert, 'tls-private-key-file': key, 'client-ca-file': keyPair('ca').cert }
  return Object.entries(files).map(([flag, text]) => {
    writeFileSync(join(directory, flag), text)
    return `--${flag}=${join(directory, flag)}`
  })
}

/** A kubeconfig with one context. */
export function kubeconfigWith(cluster: object, user: object): object {
  return {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'main',
    clusters: [{ name: 'c', cluster }],
    users: [{ name: 'u', user }],
    contexts: [{ name: 'main', context: { cluster: 'c', user: 'u' } }],
  }
}

/** The text of a kubeconfig that trusts the intermediate CA alone. */
export function trustingKubeconfig(server: string, token: string): string {
  return JSON.stringify(kubeconfigWith({ server, 'certificate-authority-data': btoa(keyPair('ca').cert) }, { token }))
}
