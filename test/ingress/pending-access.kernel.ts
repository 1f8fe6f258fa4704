// Protections that are added while nginx cannot reload.

import { namespace } from '@kubewire/kube-model/testing'
import { gatewayApiDefinitions } from '@kubewire/mini-apiserver'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { makeCertificates } from '../conformance/ingress/certificates.ts'
import { whyNoIngress } from '../harness/guards.ts'
import { serviceAt, settingsOf, site, tlsSecret } from './sites.ts'
import { startWorld } from './world.ts'

const apiVersion = 'gateway.networking.k8s.io/v1'
const basic = { 'auth-type': 'basic', 'auth-secret': 'users' }
const block = { 'ssl-ciphers': 'HIGH' }
const challenge = '/.well-known/acme-challenge/token'
const at = (host, path) => ({ host, paths: [[path, 'Prefix']] as const })
const inShop = (kind, name, rest) => ({ apiVersion, kind, metadata: { namespace: 'shop', name }, ...rest })

function route(name, path, filters = []) {
  const rule = { matches: [{ path: { type: 'PathPrefix', value: path } }], backendRefs: [{ name: 'web', port: 80 }] }
  const spec = { parentRefs: [{ name: 'edge' }], hostnames: ['route.test'], rules: [{ ...rule, filters }] }
  return inShop('HTTPRoute', name, { spec })
}

/** The objects that gain a protection, with or without it. */
function protectable(isProtected: boolean) {
  const auth = isProtected ? basic : {}
  const filters = [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'auth' } }]
  return [
    site('routed', { ...auth, 'server-alias': 'alias.test' }),
    site('hostless', auth, { host: '' }),
    site('block', { ...auth, ...block, 'rewrite-target': '/public' }, at('*.block.test', '/admin')),
    site('tls', isProtected ? { 'auth-tls-secret': 'shop/ca' } : {}),
    site('edited', { ...block, 'denylist-source-range': isProtected ? '127.0.0.1' : '192.0.2.1' }),
    route('root', '/', isProtected ? filters : []),
  ]
}

describe.skipIf(whyNoIngress() !== undefined)('while every reload fails on a port that is in use', () => {
  let world: Awaited<ReturnType<typeof startWorld>>
  const overTls = ['--resolve', 'tls.test:443:127.0.0.1', 'https://tls.test/']

  beforeAll(async () => {
    const pairs = await makeCertificates([{ name: 'ca', cn: 'ca.test', dns: ['ca.test'] }])
    world = await startWorld({
      label: 'pending',
      flags: [
        ...['--enable-gateway-api', '--shared-gateways=shop/edge', '--publish-status-address=192.0.2.1'],
        '--configmap=shop/settings',
      ],
      objects: [
        ...['shop', 'ingress'].map((name) => namespace(name)),
        ...gatewayApiDefinitions(),
        {
          apiVersion,
          kind: 'GatewayClass',
          metadata: { name: 'kubewire' },
          spec: { controllerName: 'kubewire/ingress-ts' },
        },
        inShop('Gateway', 'edge', {
          spec: { gatewayClassName: 'kubewire', listeners: [{ name: 'http', protocol: 'HTTP', port: 80 }] },
        }),
        inShop('Secret', 'users', { apiVersion: 'v1', data: { auth: btoa('ann:{PLAIN}secret') } }),
        inShop('ConfigMap', 'auth', { apiVersion: 'v1', data: basic }),
        tlsSecret('ca', pairs.get('ca')),
        settingsOf({ 'worker-processes': '1' }),
        ...serviceAt('web', '10.20.3.4'),
        ...protectable(false),
        site('other'),
        site('routed-public', {}, at('routed.test', '/public')),
        site('block-public', {}, at('*.block.test', '/public')),
        route('public', '/public'),
      ],
    })
    await world.until('200 one', 'route.test')
    await world.put(settingsOf({ 'worker-processes': '1', 'http-snippet': 'server { listen 10.20.3.4:8080; }' }))
    for (const one of [...protectable(true), site('new', basic, at('other.test', '/admin'))]) await world.put(one)
    await world.until('503', 'other.test', '/admin')
  })
  afterAll(() => world?.close())

  it.each([
    ['routed.test', '/', '503'],
    ['alias.test', '/', '503'],
    ['routed.test', '/public', '200 one'],
    ['routed.test', '/public/../secret', '503'],
    ['routed.test', challenge, '200 one'],
    ['routed.test', `/secret/..${challenge}`, '503'],
    ['unknown.test', '/', '503'],
    ['unknown.test', '/healthz', '200'],
    ['a.block.test', '/admin', '503'],
    ['a.block.test', '/%61dmin?%09', '503'],
    ['a.block.test', '/public', '200 one'],
    ['other.test', '/', '200 one'],
    ['edited.test', '/', '200 one'],
    ['tls.test', '/', '200 one'],
    ['route.test', '/', '503'],
    ['route.test', '/public', '200 one'],
  ])('%s%s answers %s', async (host, path, answer) => {
    expect(await world.ask(host, path, '--path-as-is')).toBe(answer)
  })

  it('a host that gains client certificates answers 503 over HTTPS', async () => {
    const { stdout } = await world.netns.run('curl', ['-sk', '-o', '/dev/null', '-w', '%{http_code}', ...overTls])
    expect(stdout).toBe('503')
  })

  it('each changed object has one Event, with its UID', async () => {
    const objects = async () =>
      JSON.parse(await world.api('GET', { kind: 'Event', metadata: { namespace: 'shop' } }))
        .items.filter(({ reason, involvedObject }) => reason === 'AccessRulesPending' && involvedObject.uid)
        .map(({ involvedObject }) => involvedObject.name)
        .sort()
    await expect
      .poll(objects, { timeout: 30_000 })
      .toEqual(['block', 'edited', 'hostless', 'new', 'root', 'routed', 'tls'])
  })

  it('the failure is noticed before the time limit of a reload', () => {
    expect(world.daemon.output()).toContain('its error log has the reason')
  })

  it('the protections apply once the ConfigMap is fixed', async () => {
    await world.put(settingsOf({ 'worker-processes': '1' }))
    for (const host of ['routed.test', 'route.test']) await world.until('401', host)
    await world.until('200 one', 'a.block.test', '/admin', '-u', 'ann:secret')
  })
})
