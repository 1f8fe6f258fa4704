import { describe, expect, it } from 'vitest'
import { app, deployment, gateway, ingress, manifestText, peer, policy, route, service } from '../fixtures/objects.ts'
import { runningCluster } from '../fixtures/outcome.ts'
import { explain, readManifests } from '../index.ts'

const client = deployment('client')
const ask = (source, to = 'http://web') => explain(source, { from: 'deploy/client', to }, { isComplete: true })
const dns = { ports: [{ port: 53, protocol: 'UDP' }] }
const egress = policy('out', '', { policyTypes: ['Egress'], egress: [dns, { ports: [{ port: 80 }, { port: 443 }] }] })
const old = [
  deployment('old', { container: { ports: [{ containerPort: 80 }] } }),
  service('old', { ports: [{ port: 80 }] }),
]
const allow = (selected) => policy('allow', selected, { ingress: [{ from: [peer('client')] }] })
const newPolicy = /^add a NetworkPolicy/

describe.each([
  ['files', (objects) => objects],
  ['a cluster', runningCluster],
])('on %s', (_, inputOf) => {
  it.each([
    ['a port that nothing else uses is replaced', [...app('web'), egress], /^replace port 80 with 8080$/],
    ['a port that another Service needs stays', [...app('web'), ...old, egress], newPolicy],
    [
      'a selector that matches nothing is corrected',
      [...app('web'), policy('deny', ''), allow('wev')],
      /^select app=web$/,
    ],
    [
      'a selector that serves another Pod stays',
      [...app('web'), ...app('webs'), policy('deny', ''), allow('webs')],
      newPolicy,
    ],
    [
      'a selector that guards another Pod stays',
      [...app('web'), ...app('webs'), policy('deny', 'web'), allow('webs')],
      newPolicy,
    ],
    [
      'a policy for this workload alone gets a rule',
      [...app('web'), policy('deny', 'web')],
      /^add to its spec.ingress the rule/,
    ],
    [
      'a change that does not cure says so',
      [
        deployment('web', { pod: { hostNetwork: false }, spec: { replicas: 0 }, labels: { app: 'wev' } }),
        service('web'),
      ],
      /^this is not enough .*: select app=wev$/,
    ],
  ])('%s', async (_, objects, fix) => {
    expect((await ask(inputOf([client, ...objects]))).fix).toMatch(fix)
  })
})

const shop = (part, port) =>
  deployment(part, { labels: { app: 'shop', part }, container: { ports: [{ containerPort: port }] } })

it.each([
  [
    'a selector that is too wide',
    [shop('web', 8080), shop('db', 5432), service('web', { selector: { app: 'shop' } })],
    'http://web',
    /select app=shop,part=web$/,
  ],
  [
    'a port name',
    [deployment('web'), service('web', { ports: [{ port: 80, targetPort: 'web' }] })],
    'http://web',
    /^use its port name http/,
  ],
  ['a misspelt backend', [...app('web'), ingress('x', ['/ Prefix wev'])], 'http://shop.test', /^name web$/],
  [
    'a misspelt backend with a wrong port',
    [...app('web'), ingress('x', ['/ Prefix wev 81'])],
    'http://shop.test',
    /^this is not enough .*no port 81/,
  ],
  [
    "an Ingress with the Pod's port",
    [...app('web'), ingress('x', ['/ Prefix web 81'])],
    'http://shop.test',
    /^name the Service's port 80$/,
  ],
  [
    "a route with the Pod's port",
    [...app('web'), gateway('edge'), route('x', [{ backendRefs: [{ name: 'web', port: 8080 }] }])],
    'http://shop.test',
    /^name the Service's port 80$/,
  ],
  [
    'a missing grant',
    [
      ...app('shop/web'),
      gateway('edge'),
      route('x', [{ backendRefs: [{ name: 'web', namespace: 'shop', port: 80 }] }]),
    ],
    'http://shop.test',
    /^add a ReferenceGrant/,
  ],
  [
    'a dnsPolicy',
    [deployment('client', { pod: { dnsPolicy: 'Default' } }), ...app('web')],
    'http://web',
    /^set dnsPolicy: ClusterFirst$/,
  ],
])('the fix for %s', async (_, objects, to, fix) => {
  expect((await ask([client, ...objects], to)).fix).toMatch(fix)
})

it('says what the only fix would cut', async () => {
  const ports = [
    { name: 'a', port: 80, targetPort: 8080 },
    { name: 'b', port: 81, targetPort: 'admin' },
  ]
  const db = deployment('db', {
    labels: { app: 'shop', part: 'db' },
    container: { ports: [{ name: 'admin', containerPort: 9000 }, { containerPort: 5432 }] },
  })
  const objects = [client, shop('web', 8080), db, service('web', { selector: { app: 'shop' }, ports })]
  expect((await ask(objects)).fix).toMatch(/^this would cut Service default\/web TCP 81: .*select app=shop,part=web$/)
})

it('a Service that gets its Pods back loses nothing, though a policy denies the client', async () => {
  const objects = [client, deployment('web'), service('web', { selector: { app: 'wev' } }), policy('deny', 'web')]
  expect((await ask(objects)).fix).toBe('select app=web')
})

it.each([
  ['a controller that is not in the files', '', 'http://shop.test'],
  ['a client with labels that look like other types', 'deploy/odd', 'http://web'],
  ['an address', '10.0.0.9', 'svc/web:80'],
])('the policy for %s is valid YAML', async (_, from, to) => {
  const objects = [
    deployment('odd', { labels: { on: '1.10' } }),
    ...app('web'),
    ingress('x', ['/ Prefix web']),
    policy('deny', ''),
  ]
  const { fix } = await explain(objects, { from, to })
  const added = `---\n{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: fix}, spec: ${fix.split('with the spec ')[1]}}`
  const input = readManifests(manifestText(objects) + added)
  expect(input.problems.filter(({ severity }) => severity === 'error')).toEqual([])
  expect(await explain(input, { from, to })).toMatchObject({
    verdict: fix.startsWith('not tried') ? 'unknown' : 'reaches',
  })
})
