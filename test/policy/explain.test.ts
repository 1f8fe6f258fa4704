// `explain`, lint and diff on files.

import {
  clusterInput,
  diff,
  diffIngress,
  diffProxy,
  explain,
  explainIngress,
  lint,
  printDiagnosis,
} from '@kubewire/analysis'
import { manifestObjects } from '@kubewire/kube-model/infer'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { describe, expect, it } from 'vitest'
import { cases, outcomeOf, shop } from './shop.ts'

const from = 'pod/shop/web'
const changed = (change) => {
  const objects = shop()
  change(objects)
  return Object.values(objects).filter(Boolean)
}
const faulty = (name) => changed(cases.find(([title]) => title === name)[1])
const healthy = changed(() => {})

describe('explain', () => {
  it.each(cases)('%s', async (_, fault, to, ...expected) => {
    const diagnosis = await explain(changed(fault), { from, to }, { isComplete: true })
    expect(outcomeOf(diagnosis), printDiagnosis(diagnosis)).toEqual(expected)
  })

  it.each([
    ['api', 'http://api'],
    ['api', 'http://front.example.org/api'],
    ['db0', 'db.data:5432'],
    ['gateway', 'http://menu.example.org/api'],
  ])('without %s, %s is unknown unless the files are complete', async (name, to) => {
    const objects = changed((all) => delete all[name])
    expect(await explain(objects, { from, to })).toMatchObject({
      verdict: 'unknown',
      fix: expect.stringContaining('--complete'),
    })
    expect(await explain(objects, { from, to }, { isComplete: true })).toMatchObject({ verdict: 'fails' })
  })

  it('the labels of a Namespace that is not in the files are unknown', async () => {
    const objects = faulty('egress with DNS').filter(({ kind }) => kind !== 'Namespace')
    expect((await explain(objects, { from, to: 'db.data:5432' })).summary).toContain('label tier of Namespace data')
  })

  it('a client outside meets the source ranges, and cannot use a cluster IP', async () => {
    const objects = changed(({ api }) =>
      Object.assign(api.spec, { type: 'LoadBalancer', loadBalancerSourceRanges: ['198.51.100.0/24'] }),
    )
    const verdict = async (source, client) => (await explain(source, { from: client, to: 'svc/shop/api:80' })).verdict
    expect(await Promise.all(['198.51.100.7', '192.0.2.9', ''].map((client) => verdict(objects, client)))).toEqual([
      'reaches',
      'fails',
      'unknown',
    ])
    expect(await verdict(healthy, '192.0.2.9')).toBe('fails')
  })

  it('a node with a public address can use a cluster IP, but may not ask the cluster DNS', async () => {
    const addresses = [{ type: 'InternalIP', address: '192.0.2.9' }]
    const objects = [...healthy, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'n' }, status: { addresses } }]
    const ask = (to) => explain(objects, { from: 'node/n', to }, { isComplete: true })
    expect((await ask('svc/shop/api:80')).verdict).toBe('reaches')
    expect((await ask('api.shop.svc.cluster.local:80')).verdict).toBe('unknown')
  })

  it('a host whose top-level domain is also a namespace goes to its Ingress', async () => {
    const objects = changed(({ front }) => Object.assign(front.spec.rules[0], { host: 'front.data' }))
    for (const client of [from, ''])
      expect(
        (await explain(objects, { from: client, to: 'http://front.data/api' }, { isComplete: true })).verdict,
      ).toBe('reaches')
  })

  it.each([
    [['EndpointSlice'], 'http://api', 'reaches'],
    [['EndpointSlice'], 'db.data:5432', 'unknown'],
    [['EndpointSlice', 'NetworkPolicy'], 'http://api', 'unknown'],
    [['EndpointSlice', 'CiliumNetworkPolicy.cilium.io'], 'http://api', 'unknown'],
  ])('where RBAC hides %j, %s is %s', async (kinds, to, verdict) => {
    const objects = manifestObjects(healthy).filter(({ kind }) => !kinds.includes(kind))
    const input = { ...clusterInput(objects), partial: Object.fromEntries(kinds.map((kind) => [kind, []])) }
    expect(await explain(input, { from, to })).toMatchObject({ verdict })
  })

  const policyOf = (name, spec) =>
    parseManifests(
      `---\n{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: ${name}, namespace: shop}, spec: ${spec}}`,
      name,
    ).objects[0]

  it('shows every policy that denies, and its fixes open nothing else', async () => {
    const objects = [
      ...changed(({ api1, api2, web }) => {
        for (const { metadata } of [api1, api2, web])
          metadata.labels = { team: 'a', env: '1', app: metadata.labels.app }
      }),
      policyOf('deny', '{podSelector: {}, policyTypes: [Ingress, Egress]}'),
    ]
    const diagnosis = await explain(objects, { from, to: 'http://api' })
    const denials = diagnosis.hops.filter(({ verdict }) => verdict === 'fails')
    expect(denials.map(({ stage }) => stage)).toEqual(['dns', 'egress', 'ingress'])
    expect(printDiagnosis(diagnosis).match(/^also: NetworkPolicy shop\/deny spec\.\w+/gm)).toHaveLength(2)
    const fixed = [...objects, ...denials.map(({ stage, fix }) => policyOf(stage, fix.split('with the spec ')[1]))]
    const verdict = async (client, to) => (await explain(fixed, { from: client, to })).verdict
    expect(await verdict(from, 'http://api')).toBe('reaches')
    expect(await verdict(from, '10.244.1.3:9090')).toBe('fails')
    expect(await verdict('pod/shop/api-2', '10.244.1.3:8080')).toBe('fails')
    expect(await verdict('pod/shop/api-2', '10.244.1.6:53/udp')).toBe('fails')
  })

  it.each([
    [
      'a policy for another client',
      'the rule {from: [{podSelector: {matchLabels: {app: web}}}], ports: [{protocol: TCP, port: 8080}]}',
    ],
    ["a policy with the Service's port", 'replace port 80 with 8080'],
  ])('the fix for %s names one client and one port', async (name, fix) => {
    const objects = faulty(name).filter(({ metadata }) => metadata.name !== 'api-2')
    expect((await explain(objects, { from, to: 'http://api' })).fix).toContain(fix)
  })

  it('a client without labels gets no empty selector', async () => {
    const objects = faulty('deny-all')
    objects.find(({ metadata }) => metadata.name === 'web').metadata.labels = {}
    expect((await explain(objects, { from, to: 'http://api' })).fix).toContain('give shop/web a label')
  })

  it.each([
    ['pod/wbe', 'Pod wbe is not in the input; did you mean pod/shop/web?'],
    ['deploy/web', 'Deployment web is not in the input; did you mean pod/shop/web?'],
    ['pod/data/web', 'Pod data/web is not in the input; did you mean pod/shop/web?'],
    ['deploy/kitchen', 'Deployment kitchen is not in the input; there is no Deployment'],
  ])('suggests a client for %s', async (client, message) => {
    await expect(explain(healthy, { from: client, to: 'api:80' })).rejects.toMatchObject({ message })
  })

  it("Traefik's listener on 8000 takes port 80", async () => {
    const objects = changed(({ gateway }) => {
      gateway.spec.gatewayClassName = 'traefik'
      gateway.spec.listeners[0].port = 8000
    })
    expect((await explain(objects, { to: 'http://menu.example.org/api' })).verdict).toBe('reaches')
  })

  it('prints the verdict, the cause, the fix and the hops', async () => {
    const lines = printDiagnosis(await explain(faulty('crashing Pods'), { from, to: 'http://api' })).split('\n')
    expect(lines.map((line) => line.trim().split(/[: ]/)[0])).toEqual([
      'fails',
      'cause',
      'fix',
      'ok',
      'ok',
      'FAILS',
      '',
    ])
    expect(lines[1]).toContain('CrashLoopBackOff')
  })

  it.each([
    { to: 'api' },
    { to: 'ftp://api' },
    { to: 'api:0' },
    { to: 'http://a..b' },
    { to: 'api:80', from: 'web' },
    { to: 'api:80', from: 'deploy/wbe' },
  ])('rejects %j', async (question) => {
    await expect(explain(healthy, { from, ...question })).rejects.toMatchObject({ name: 'ArgumentError' })
  })

  it('the trace of an Ingress hands a host of another controller over', () => {
    expect(
      explainIngress(faulty('a wrong port in a route'), { url: 'http://menu.example.org/api' }).explanation.what,
    ).toMatch(/^fails .*no port 81/)
  })
})

describe('lint', () => {
  const rules = (objects) => lint(objects).findings.map(({ rule }) => rule)

  it("applies none of ingress-ts's limits to other controllers, and accepts correct policies", () => {
    for (const [name, fault, , verdict] of cases)
      if (verdict === 'reaches') expect(rules(changed(fault)), name).toEqual([])
  })

  it.each([
    ['a wrong port in another class', 'ingress-backend-missing'],
    ['a wrong port in a route', 'route-invalid'],
    ['a wrong section', 'route-not-attached'],
    ["a policy with the Service's port", 'policy-names-service-port'],
    ['a policy for another client', 'policy-selects-nothing'],
    ['a policy with a typo in its selector', 'policy-selects-nothing'],
    ['egress without DNS', 'policy-blocks-dns'],
    ['an undeclared targetPort', 'target-port-undeclared'],
  ])('finds %s', (name, rule) => {
    expect(rules(faulty(name))).toEqual([rule])
  })
})

describe('diff', () => {
  const balancer = (annotations, more = {}) =>
    changed(({ api }) => {
      Object.assign(api.spec, { type: 'LoadBalancer', ...more })
      api.metadata.annotations = annotations
    })
  const internal = balancer({ 'service.beta.kubernetes.io/azure-load-balancer-internal': 'true' })
  const vendor = (name) => [
    ...healthy,
    { apiVersion: 'traefik.io/v1alpha1', kind: 'IngressRoute', metadata: { name: 'a' }, spec: { name } },
  ]

  it.each([
    ['an internal load balancer that turns public', internal, balancer({}), 'exposed', 'a public load balancer'],
    ['a new host', changed((all) => delete all.route), healthy, 'exposed', 'menu.example.org'],
    [
      'wider source ranges',
      balancer({}, { loadBalancerSourceRanges: ['10.0.0.0/8'] }),
      balancer({}),
      'lostProtections',
      'any client',
    ],
    ["another controller's middleware", faulty('a middleware'), healthy, 'lostProtections', 'middlewares'],
    ['a removed policy', faulty('deny-all'), healthy, 'lostProtections', 'not restricted'],
    ['a new deny-all', healthy, faulty('deny-all'), 'cut', 'Pod shop/web'],
    ['forgotten DNS', healthy, faulty('egress without DNS'), 'cut', 'cluster DNS'],
    ['a selector typo', healthy, faulty('a selector typo'), 'cut', 'has ready endpoints'],
    ['an object of another API', vendor('tea'), vendor('milk'), 'notCompared', 'IngressRoute default/a (changed)'],
  ])('reports %s', (_, before, after, section, text) => {
    const result = diff(before, after)
    expect(result.hasChanges).toBe(true)
    expect(JSON.stringify(result[section])).toContain(text)
  })

  it('the order of keys is no change', () => {
    const objects = faulty('a named port in a policy')
    objects.find(({ metadata }) => metadata.name === 'other').spec.tls = [{ hosts: ['a.test'], secretName: 'a' }]
    const reversed = JSON.parse(JSON.stringify(objects), (_, value) =>
      value?.constructor === Object ? Object.fromEntries(Object.entries(value).reverse()) : value,
    )
    expect(diff(objects, reversed).changes).toEqual([])
  })

  it('finds nothing between equal inputs', () => {
    expect(diff(vendor('tea'), vendor('tea')).hasChanges).toBe(false)
  })

  it('the diffs of one area do not hide these changes', () => {
    expect(JSON.stringify(diffProxy(internal, balancer({})).changes)).toContain('azure-load-balancer-internal')
    expect(diffProxy(healthy, faulty('deny-all')).notCompared.join()).toContain('NetworkPolicy shop/deny (added)')
    expect(diffIngress(vendor('tea'), vendor('milk')).notCompared.join()).toContain('IngressRoute')
  })

  it('a removed listener is one change, whatever its position', () => {
    const fewer = changed(({ gateway }) => gateway.spec.listeners.reverse().pop())
    expect(diffIngress(healthy, fewer).changes.filter(({ question }) => question.includes('listeners'))).toHaveLength(1)
  })
})
