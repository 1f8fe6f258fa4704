import { expect, it } from 'vitest'
import { decodeKubeconfig, decodePluginOutput } from './kubeconfig-schema.ts'

const withCluster = (cluster) => ({ clusters: [{ cluster }] })
const withUser = (user) => ({ users: [{ user }] })

it.each([
  ['the document: expected a mapping', []],
  ['the document: expected a mapping', 'text'],
  ['apiVersion: expected v1', { apiVersion: 'v2' }],
  ['kind: expected Config', { kind: 'Pod' }],
  ['clusters: expected a list', { clusters: {} }],
  [
    'clusters[0].cluster.insecure-skip-tls-verify: expected true or false, without quotes',
    withCluster({ 'insecure-skip-tls-verify': 'false' }),
  ],
  [
    'clusters[0].cluster.certificate-authority-data: expected base64',
    withCluster({ 'certificate-authority-data': '-----BEGIN' }),
  ],
  ['users[0].user.token: expected a string', withUser({ token: 123 })],
  ['users[0].user.as-user-extra.a: expected a list', withUser({ 'as-user-extra': { a: 'b' } })],
  ['users[0].user.exec.env[0].value: expected a string', withUser({ exec: { env: [{ value: true }] } })],
  ['users[0].user.auth-provider.config: expected a mapping', withUser({ 'auth-provider': { config: 'a' } })],
  ['contexts[0].context.namespace: expected a string', { contexts: [{ context: { namespace: 1 } }] }],
  ['users: the name "a" is used twice', { users: [{ name: 'b' }, { name: 'a' }, { name: 'a' }] }],
])('reports %s', (error, document) => expect(decodeKubeconfig(document)).toEqual({ error }))

it('treats null as a missing field and accepts an empty apiVersion and kind, as Go does', () => {
  const decoded = decodeKubeconfig({ apiVersion: '', kind: '', clusters: null, users: [{}] })
  expect(decoded).toEqual({ value: { apiVersion: '', kind: '', users: [{ name: '' }] } })
})

it('rejects an expirationTimestamp that is not a timestamp', () => {
  const decode = (expirationTimestamp) => decodePluginOutput({ status: { expirationTimestamp } })
  expect(decode('2030-01-01T00:00:00Z')).toHaveProperty('value')
  expect(decode('soon')).toEqual({ error: 'status.expirationTimestamp: expected a timestamp' })
})
