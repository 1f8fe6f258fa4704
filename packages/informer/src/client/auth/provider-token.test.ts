import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { connectKubeconfig, loginOf, readKubeconfig } from '../connect-kubeconfig.ts'

let path = ''
let directory = ''
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'provider-'))
  path = join(directory, 'config')
  vi.useFakeTimers({ toFake: ['Date'], now: 1000_000 })
})
afterEach(async () => {
  vi.useRealTimers()
  await rm(directory, { recursive: true })
})

const jwt = (claims: object): string => `e30.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.secret`
const [first, renewed] = [jwt({ exp: 1001 }), jwt({ exp: 2000 })]
const oidc = (token: unknown, more = {}): object => ({
  'auth-provider': {
    name: 'oidc',
    config: { 'id-token': token, 'client-id': 'a', 'idp-issuer-url': 'https://idp.invalid', ...more },
  },
})
const kubeconfig = (user: object, more = {}): string =>
  JSON.stringify({
    'current-context': 'main',
    clusters: [{ name: 'c', cluster: { server: 'https://api.invalid' } }],
    contexts: [{ name: 'main', context: { cluster: 'c', user: 'u' } }],
    users: [{ name: 'u', user }],
    ...more,
  })

async function tokenReader(options: object): Promise<() => Promise<string | undefined>> {
  const login = loginOf(await readKubeconfig(options))
  return async () => (await login.credentials()).headers.authorization?.replace('Bearer ', '')
}

describe('an ID token that expires in a running program', () => {
  async function expire(paths = path): Promise<() => Promise<string | undefined>> {
    await writeFile(path, kubeconfig(oidc(first, { 'refresh-token': 'secret' })))
    const token = await tokenReader({ path: paths })
    expect(await token()).toBe(first)
    vi.setSystemTime(1001_000)
    return token
  }

  it('asks for a run of kubectl, and is then replaced by the token that kubectl saved', async () => {
    const token = await expire()
    await expect(token()).rejects.toThrow(/context "main": .* has expired; run kubectl once/)
    await writeFile(path, kubeconfig(oidc(renewed)))
    expect(await token()).toBe(renewed)
    await rm(path)
    expect(await token()).toBe(renewed)
  })

  it('is read from the file that defines the user', async () => {
    await writeFile(join(directory, 'other'), kubeconfig({}, { users: [] }))
    const token = await expire(`${join(directory, 'other')}:${path}`)
    await writeFile(path, kubeconfig(oidc(renewed)))
    expect(await token()).toBe(renewed)
  })

  it('stays with its user when the context gets another one', async () => {
    const token = await expire()
    const users = [
      { name: 'admin', user: oidc(jwt({ exp: 3000 })) },
      { name: 'u', user: oidc(renewed) },
    ]
    const contexts = [{ name: 'main', context: { cluster: 'c', user: 'admin' } }]
    await writeFile(path, kubeconfig({}, { users, contexts }))
    expect(await token()).toBe(renewed)
  })

  it.each([
    ['has another issuer', kubeconfig(oidc(renewed, { 'idp-issuer-url': 'https://other.invalid' }))],
    ['has another client', kubeconfig(oidc(renewed, { 'client-id': 'b' }))],
    ['has lost the user', kubeconfig({}, { users: [] })],
    ['is half written', kubeconfig(oidc(renewed)).slice(0, -9)],
  ])('stays expired while the file %s', async (_name, text) => {
    const token = await expire()
    await writeFile(path, text)
    await expect(token()).rejects.toThrow('has expired')
    await writeFile(path, kubeconfig(oidc(renewed)))
    expect(await token()).toBe(renewed)
  })
})

it.each([
  ['an expired ID token', oidc(jwt({ exp: 1000 })), /has expired; run kubectl once.*connect again/],
  ['an expired ID token whose expiry is quoted', oidc(jwt({ exp: '1000' })), /has expired/],
  ['an ID token whose expiry is no number', oidc(jwt({ exp: 'soon' })), /not a valid JWT/],
  ['no ID token', oidc(undefined), /is missing; run kubectl once/],
  ['an ID token that is no JWT', oidc('secret'), /not a valid JWT/],
  ['an ID token whose claims are no JSON', oidc(`e30.${btoa('secret')}.a`), /not a valid JWT/],
])('rejects a request with %s, and does not quote the token', async (_name, user, message) => {
  const token = await tokenReader({ text: kubeconfig(user) })
  await expect(token()).rejects.toThrow(message)
  await expect(token()).rejects.not.toThrow('secret')
})

it.each([
  ['an ID token in its last second', oidc(first), first],
  ['an ID token whose expiry is quoted', oidc(jwt({ exp: '1001' })), jwt({ exp: '1001' })],
  ['an ID token without an expiry', oidc(jwt({})), jwt({})],
  ['the static token beside an expired ID token', { ...oidc(jwt({ exp: 1 })), token: 'static' }, 'static'],
])('sends %s', async (_name, user, expected) => {
  expect(await (await tokenReader({ text: kubeconfig(user) }))()).toBe(expected)
})

it("reads the token file of client-node's loadFromCluster, and again after a 401", async () => {
  await writeFile(path, 'one\n')
  const text = kubeconfig({ 'auth-provider': { name: 'tokenFile', config: { tokenFile: path } } })
  const login = loginOf(await readKubeconfig({ text }))
  expect((await login.credentials()).headers).toEqual({ authorization: 'Bearer one' })
  await writeFile(path, 'two')
  login.refresh()
  expect((await login.credentials()).headers).toEqual({ authorization: 'Bearer two' })
})

it.each([
  [{ name: 'gcp', config: { 'access-token': 'secret' } }, 'auth-provider "gcp" is not supported'],
  [{ name: 'azure' }, 'auth-provider "azure" is not supported'],
  [{ name: 'OIDC' }, 'auth-provider "OIDC" is not supported'],
  [{}, 'auth-provider "" is not supported'],
  [{ name: 'tokenFile' }, 'config.tokenFile is missing'],
  [{ name: 'oidc', config: { 'id-token': 7 } }, 'config.id-token: expected a string'],
])('does not connect with the provider %j', async (provider, message) => {
  await expect(connectKubeconfig({ text: kubeconfig({ 'auth-provider': provider }) })).rejects.toMatchObject({
    code: 'INF_CONNECT',
    isRetryable: false,
    message: expect.stringContaining(message),
  })
})
