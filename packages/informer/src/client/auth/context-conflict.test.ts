import { expect, it } from 'vitest'
import { findContextProblem } from './context-conflict.ts'

const conflictOf = (cluster, user = {}) => findContextProblem({ cluster: { server: 'https://api', ...cluster }, user })
const insecureWithAuthority = { 'insecure-skip-tls-verify': true, 'certificate-authority': 'ca.crt' }

it.each([
  [{ server: 'http://api' }, undefined],
  [{ server: 'api:8080' }, undefined],
  [{ server: 'HTTPS://api' }, undefined],
  [{ server: undefined }, 'server is not a valid URL or host:port'],
  [{ server: 'git+https://api' }, 'server is not a valid URL or host:port'],
  [{ server: 'https://api:port' }, 'server is not a valid URL or host:port'],
  [{ 'proxy-url': 'ftp://proxy' }, 'proxy-url is not a valid http, https or socks5 URL'],
  [insecureWithAuthority, 'insecure-skip-tls-verify cannot be combined with a certificate authority'],
  [{ ...insecureWithAuthority, server: 'http://api' }, undefined],
])('the cluster %j has the conflict %j', (cluster, conflict) => expect(conflictOf(cluster)).toBe(conflict))

it.each([
  ['client-certificate', 'client-certificate-data'],
  ['client-key', 'client-key-data'],
  ['token', 'username'],
  ['token', 'password'],
  ['tokenFile', 'username'],
  ['exec', 'auth-provider'],
])('rejects a user with both %s and %s', (one, other) => {
  expect(conflictOf({}, { [one]: 'a', [other]: 'b' })).toBe(`set only one of ${one} and ${other}`)
})

it.each(['client-certificate', 'client-certificate-data'])('%s needs a key in either form', (field) => {
  expect(conflictOf({}, { [field]: 'a' })).toContain('needs client-key')
  for (const key of ['client-key', 'client-key-data'])
    expect(conflictOf({}, { [field]: 'a', [key]: 'b' })).toBeUndefined()
})

it.each([{ 'as-uid': '1' }, { 'as-groups': ['a'] }, { 'as-user-extra': { a: ['b'] } }])('%j needs a user', (user) => {
  expect(conflictOf({}, user)).toContain('need a user in "as"')
  expect(conflictOf({}, { ...user, as: 'ann' })).toBeUndefined()
})

it.each([
  [{ command: '' }, 'exec.command is missing'],
  [
    { apiVersion: 'client.authentication.k8s.io/v1alpha1' },
    'exec.apiVersion must be client.authentication.k8s.io/v1 or client.authentication.k8s.io/v1beta1',
  ],
  [{ interactiveMode: 'never' }, 'exec.interactiveMode must be one of Never, IfAvailable, Always'],
  [{ env: [{ name: 'A' }, { name: '' }] }, 'exec.env has an item without a name'],
  [{ env: [{ name: 'A' }], interactiveMode: 'Always' }, undefined],
])('the plugin %j has the conflict %j', (exec, conflict) => {
  expect(conflictOf({}, { exec: { command: 'login', ...exec } })).toBe(conflict)
})
