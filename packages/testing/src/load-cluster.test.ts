import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildRuleset, proxyOptions } from '@kubewire/iptables-gen'
import { snapshotOf } from '@kubewire/kube-model'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { assertThat, loadCluster } from './index.ts'
import './vitest.ts'

const manifests = new URL('../../../examples/ci/manifests', import.meta.url)
const cluster = loadCluster(manifests)
const url = 'https://shop.example.org/api/cups'
const name = 'api.shop.svc.cluster.local. A'
const scratch = mkdtempSync(join(tmpdir(), 'kubewire-'))
afterAll(() => rmSync(scratch, { recursive: true }))

describe.each([
  ['expect', expect],
  ['assertThat', assertThat],
])('%s', (_, that) => {
  it.each([
    ['toDeliver', 'deploy/shop/web', 'svc/shop/api:80', 'deploy/shop/api:8080'],
    ['toDeliver', 'deploy/web', 'svc/api:http/tcp', 'pod/shop/api-0 pod/shop/api-1'],
    ['toServe', url, 'svc/shop/api:80 /cups'],
    ['toServe', url, 'svc/shop/api:http'],
    ['toServe', url, 'backend shop/api'],
    ['toServe', url, 'svc/api:80'],
    ['toServe', 'http://other.example/', '404'],
    ['toAnswer', name, 'svc/shop/api'],
    ['toAnswer', 'apy.shop.svc.cluster.local. A', 'NXDOMAIN'],
  ])('holds: %s %s %s', async (matcher, ...args) => {
    await that(cluster)[matcher](...args)
    await expect(async () => that(cluster).not[matcher](...args)).rejects.toThrow(/anything but|different/)
  })

  it.each([
    ['toDeliver', 'deploy/shop/web', 'svc/shop/api:80', 'deploy/shop/api:80'],
    ['toDeliver', 'deploy/shop/web', 'svc/shop/api:80', 'pod/shop/api-0'],
    ['toDeliver', 'deploy/shop/web', 'svc/shop/api:80', 'deploy/shop/api deploy/shop/web'],
    ['toServe', url, 'svc/shop/web'],
    ['toAnswer', name, 'svc/shop/web'],
  ])('does not hold, and says so briefly: %s %s %s %s', async (matcher, ...args) => {
    await that(cluster).not[matcher](...args)
    const { message } = await (async () => that(cluster)[matcher](...args))().catch((error) => error)
    expect(message.split('\n')[0]).toMatch(/wanted|expected/)
    expect(message.split('\n').length).toBeLessThan(7)
  })

  it.each([
    ['toDeliver', '10.244.1.9', '10.96.0.1:80', 'droped'],
    ['toDeliver', '10.244.1.9', '10.96.0.1', 'dropped'],
    ['toDeliver', '10.244.1.9', '10.96.0.1:80/tpc', 'dropped'],
    ['toDeliver', '10.244.1.9', '10.96.0.1:80', '10.244.1.300:80'],
    ['toDeliver', 'deploy/shop/wbe', 'svc/shop/api:80', 'dropped'],
    ['toDeliver', 'deploy/shop/web', 'svc/shop/api:81', 'dropped'],
    ['toDeliver', 'deploy/shop/web', 'svc/shop/api:80', 'pod/shop/apy'],
    ['toDeliver', 'deploy/shop/web', 'svc/shop/api:80', 'dropped', { isSourceRewriten: true }],
    ['toDeliver', 'deploy/shop/web', 'svc/shop/api:80'],
    ['toServe', url, 'shop/api'],
    ['toServe', url, 'backend shop/apy'],
    ['toServe', url, 'svc/shop/api:81'],
    ['toServe', url, 404],
    ['toServe', 'htps://shop.example.org/', '404'],
    ['toAnswer', name, { rcode: 'NXDOMIAN' }],
    ['toAnswer', name, { rcod: 'NXDOMAIN' }],
    ['toAnswer', name, {}],
    ['toAnswer', name, ['10.96.0.1']],
    ['toAnswer', name, 'svc/shop/apy'],
  ])('throws with and without not: %s %j %j %j', async (matcher, ...args) => {
    for (const side of [that(cluster), that(cluster).not])
      await expect(async () => side[matcher](...args)).rejects.toThrow(/^expected|not in the input/)
  })
})

it('snapshots have names for assumed addresses, and do not depend on the time', () => {
  const print = (one) => [one.rules(), one.zone(), one.nginxConfig()]
  const [rules, zone, nginx] = print(cluster)
  expect(rules).toContain('--to-destination <pod/shop/api-0>:8080')
  expect(zone).toMatch(/^api\.shop\.svc\.cluster\.local\.\s.*A\s<svc\/shop\/api>$/m)
  expect(nginx).toContain('shop.example.org')
  vi.setSystemTime('2031-01-01')
  expect(print(loadCluster(manifests))).toEqual([rules, zone, nginx])
  vi.useRealTimers()
  expect(() => cluster.nginxConfig({ host: 'shop.example.com' })).toThrow('expected a host among')
})

it('nftables rules have names for assumed addresses, also in the names of chains', () => {
  const objectOf = (kind, spec) => ({ apiVersion: 'v1', kind, metadata: { name: 'web', labels: { app: 'web' } }, spec })
  const dualStack = loadCluster([
    objectOf('Pod', { containers: [{ name: 'web', image: 'web' }] }),
    objectOf('Service', {
      ipFamilyPolicy: 'RequireDualStack',
      sessionAffinity: 'ClientIP',
      selector: { app: 'web' },
      ports: [{ port: 80 }],
    }),
  ])
  for (const family of [4, 6]) {
    const rules = dualStack.rules({ mode: 'nftables', family })
    expect(rules).toMatch(/^add element ip6? kube-proxy cluster-ips \{ <svc\/default\/web> \}$/m)
    expect(rules).toMatch(/ endpoint-\S+__<pod\/default\/web>\/80 .* dnat to \[?<pod\/default\/web>\]?:80$/m)
    expect(rules).not.toMatch(/10\.(?:96|244)\.|fd00/)
  }
  expect(dualStack.rules({ mode: 'iptables' })).toBe(dualStack.rules())
  expect(() => dualStack.rules({ mode: 'nft' })).toThrow('expected iptables or nftables as mode')
})

it('files that cannot be understood throw', () => {
  expect(() => loadCluster(scratch)).toThrow('found none')
  writeFileSync(join(scratch, 'a.yaml'), 'apiVersion: v1\nkind: Service\nmetadata: {name: a}\nspec: {ports: 80}\n')
  expect(() => loadCluster(scratch)).toThrow('spec.ports')
})

it('a Service that gets no rule for lack of an address is reported', () => {
  const { problems } = buildRuleset(snapshotOf(cluster.objects), proxyOptions({ family: 4, nodeName: 'a' }))
  expect(problems.map(({ code, object }) => `${code} ${object.name}`)).toEqual([
    'IPT_SERVICE_NO_ADDRESS api',
    'IPT_SERVICE_NO_ADDRESS web',
  ])
})

it('toReach holds only for a certain verdict, with and without not', async () => {
  await expect(cluster).toReach('deploy/shop/web', 'http://api')
  await assertThat(cluster).toReach('', url)
  await expect(cluster).not.toReach('deploy/shop/web', 'api:8080')
  await expect(assertThat(cluster).toReach('deploy/shop/web', 'api:8080')).rejects.toThrow(
    /^fails: .*\ncause: Service shop\/api/,
  )
  for (const [from, to] of [
    ['deploy/shop/wbe', 'api:80'],
    ['deploy/shop/web', 'apy:80'],
    ['deploy/shop/web', 'api'],
    ['deploy/shop/web', 'example.com:443'],
  ])
    await expect(assertThat(cluster).not.toReach(from, to)).rejects.toThrow(/expected|not in the input/)
})

it('reads an environment of kubewire.yaml, and rejects options that cannot apply', () => {
  const project = new URL('../../../examples/ci', import.meta.url)
  expect(loadCluster(project, { env: 'production' })).toMatchObject({
    podCidr: '10.244.0.0/16',
    objects: cluster.objects,
  })
  expect(() => loadCluster(project, { env: 'prod' })).toThrow('one of production')
  expect(() => loadCluster(manifests, { env: 'production' })).toThrow('kubewire.yaml')
  expect(() => loadCluster(manifests, { values: ['a.yaml'] })).toThrow('the chart itself')
})

describe('objects and text', () => {
  const service = (name, port = 80) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name },
    spec: { ports: [{ port }] },
  })
  const yaml = (name, port = 80) =>
    `apiVersion: v1\nkind: Service\nmetadata: { name: ${name} }\nspec: { ports: [{ port: ${port} }] }\n`
  const namesOf = (source) => loadCluster(source).objects.map(({ metadata }) => metadata.name)

  it.each([
    ['nested arrays', [[service('a')], [[service('b')]]]],
    ['YAML text', `${yaml('a')}---\n${yaml('b')}`],
    ['text between objects', [[], service('a'), [yaml('b')]]],
    ['bytes and one line of JSON', [Buffer.from(yaml('a')), JSON.stringify(service('b'))]],
    [
      'a list response in a Set',
      new Set([{ kind: 'ServiceList', items: ['a', 'b'].map((name) => ({ ...service(name), kind: undefined })) }]),
    ],
  ])('loads %s', (_, source) => {
    expect(namesOf(source)).toEqual(['a', 'b'])
  })

  it('uses the last definition, whether it is text or an object', () => {
    const portOf = (source) => loadCluster(source).input.snapshot.services.get('a', 'default').spec.ports[0].port
    expect([portOf([yaml('a', 1), service('a', 2)]), portOf([service('a', 2), yaml('a', 1)])]).toEqual([2, 1])
  })

  it('reads an existing path that looks like text as a path', () => {
    const path = join(scratch, 'two\nlines.yaml')
    writeFileSync(path, yaml('a'))
    expect([namesOf(path), namesOf([[path]])]).toEqual([['a'], ['a']])
  })

  it.each([
    ['a missing path', 'absent.yaml', 'absent.yaml'],
    ['a path among objects', ['k8s/', service('a')], 'either paths or objects'],
    ['text without an object', '# nothing\n', 'found none'],
    ['invalid text, with its line', yaml('a', 'http'), 'manifests:4'],
  ])('throws for %s', (_, source, message) => {
    expect(() => loadCluster(source)).toThrow(message)
  })
})
