// Every entry point reads the same files in the same way.

import { spawnSync } from 'node:child_process'
import { explain } from '@kubewire/analysis'
import { loadFiles } from '@kubewire/manifests/internal'
import { loadCluster } from '@kubewire/testing'
import { describe, expect, it } from 'vitest'
import { forSeeds } from './for-seeds.ts'
import { scenarioAnswers, writeFiles, yamlOf } from './shapes/entry-points.ts'
import { admitting, app, controller, ingress, namespace, object, service, workload } from './shapes/objects.ts'

const hasKubectl = spawnSync('kubectl', ['help']).error === undefined
const question = { from: '203.0.113.9', to: 'http://shop.test/' }
const api = app('shop/api')
const open = ingress('shop/api', 'shop.test')
const closed = ingress('shop/api', 'shop.test', { 'whitelist-source-range': '10.0.0.0/8' })
const annotations = { 'service.beta.kubernetes.io/azure-load-balancer-internal': 'true' }
const release = (service, key = 'edge/ingress-nginx') =>
  object('helm.toolkit.fluxcd.io/v2', 'HelmRelease', key, {
    spec: {
      chart: { spec: { chart: 'ingress-nginx', sourceRef: { kind: 'HelmRepository', name: 'far' } } },
      values: { controller: { service } },
    },
  })
const patchFor = (kind, path) => ({ target: { kind }, patch: JSON.stringify([{ op: 'remove', path }]) })
const elsewhere = object('kustomize.toolkit.fluxcd.io/v1', 'Kustomization', 'flux-system/edge', {
  spec: {
    path: './far',
    sourceRef: { kind: 'GitRepository', name: 'far' },
    patches: [patchFor('HelmRelease', '/spec/values')],
  },
})

const verdictOf = async (input) => (await explain(input, question)).verdict

async function scenarioVerdict(root, manifests) {
  const verdicts = ['reaches', 'fails', 'unknown']
  const connections = verdicts.map((verdict) => ({ ...question, expect: { verdict } }))
  return verdicts[(await scenarioAnswers(root, { manifests, connections })).indexOf(true)]
}

async function verdictsOfDirectory(files) {
  const root = writeFiles(Object.fromEntries(Object.entries(files).map(([name, text]) => [`k8s/${name}`, text])))
  const k8s = `${root}/k8s`
  return {
    scenario: await scenarioVerdict(root, ['k8s']),
    '-f': await verdictOf(loadFiles({ filename: [k8s], recursive: false })),
    '-R': await verdictOf(loadFiles({ filename: [k8s], recursive: true })),
    loadCluster: await verdictOf(loadCluster(k8s).input),
  }
}

const everywhere = (found, verdict) => Object.fromEntries(Object.keys(found).map((name) => [name, verdict]))

describe('a directory without subdirectories has one verdict', () => {
  it.each([
    ['an allow list', [closed], 'fails'],
    ['a release that loses the address', [closed, release({})], 'unknown'],
    ['a release that keeps the address', [closed, release({ externalTrafficPolicy: 'Local' })], 'fails'],
    ['a release with two load balancers', [closed, release({ internal: { enabled: true, annotations } })], 'unknown'],
    ['a private release', [open, release({ annotations })], 'fails'],
    ['a private release beside a patch', [open, release({ annotations }), elsewhere], 'unknown'],
  ])('with %s, also as objects and as text', async (_, own, verdict) => {
    const objects = [api, own].flat()
    const found = {
      ...(await verdictsOfDirectory({ 'all.yaml': yamlOf(objects) })),
      objects: await verdictOf(loadCluster(objects).input),
      text: await verdictOf(loadCluster(yamlOf(objects)).input),
    }
    expect(found).toEqual(everywhere(found, verdict))
  })

  it.skipIf(!hasKubectl).each([
    ['has no patch', [closed], {}, 'fails'],
    ['removes the allow list', [closed], { patches: [patchFor('Ingress', '/metadata/annotations')] }, 'reaches'],
    [
      'makes a release public',
      [open, release({ annotations })],
      { patches: [patchFor('HelmRelease', '/spec/values')] },
      'reaches',
    ],
  ])('with a kustomization that %s', async (_, own, fields, verdict) => {
    const kustomization = JSON.stringify({ resources: ['all.yaml'], ...fields })
    const found = await verdictsOfDirectory({ 'all.yaml': yamlOf([api, own]), 'kustomization.yaml': kustomization })
    expect(found).toEqual(everywhere(found, verdict))
  })

  it('leaving out -R turns no unknown into fails', async () => {
    const settings = [
      { annotations },
      { externalTrafficPolicy: 'Local' },
      { internal: { enabled: true, annotations } },
      { loadBalancerIP: '10.0.0.5' },
      { loadBalancerSourceRanges: ['10.0.0.0/8'] },
      { loadBalancerSourceRanges: ['203.0.113.0/24'] },
    ]
    const seen = new Set()
    await forSeeds(async (random) => {
      const releases = random
        .some(['edge/a', 'edge/a', 'edge/b'], 0.5)
        .map((key) => release(Object.assign({}, ...random.some(settings, 0.3)), key))
      const objects = [api, random.pick([open, closed]), ...releases, ...random.some([elsewhere], 0.3)]
      const root = writeFiles(Object.fromEntries(objects.map((one, at) => [`${at}.yaml`, yamlOf(one)])))
      const verdict = (recursive) => verdictOf(loadFiles({ filename: [root], recursive }))
      const whole = await verdict(true)
      seen.add(whole)
      if (whole === 'unknown') expect(await verdict(false)).not.toBe('fails')
    }, 60)
    expect(seen).toContain('unknown')
  })
})

describe('a private release', () => {
  const withValues = (controller, chart = release({}).spec.chart) => ({
    ...release({}),
    spec: { chart, values: { controller } },
  })
  const ingressClassResource = { name: 'lan', controllerValue: 'k8s.io/lan' }
  const lan = withValues({ ingressClass: 'lan', ingressClassResource, service: { annotations } })
  const site = ingress('shop/api', 'shop.test', {}, { ingressClassName: 'lan' })
  const patch = withValues({ service: { annotations: { [Object.keys(annotations)[0]]: 'false' } } })

  it.each([
    ['alone', [], false, 'fails'],
    ['beside a patch that names the chart', [patch], false, 'unknown'],
    ['beside a patch that names no chart', [{ ...patch, spec: { values: patch.spec.values } }], true, 'unknown'],
  ])('%s', async (_, more, recursive, verdict) => {
    const root = writeFiles({ 'all.yaml': yamlOf([api, site, lan]), 'patch.yaml': yamlOf(more) })
    expect(await verdictOf(loadFiles({ filename: [root], recursive }))).toBe(verdict)
  })

  it.each([
    [true, 'fails'],
    ['${SCOPED}', 'reaches'],
  ])('beside a public one with scope.enabled: %s', async (enabled, verdict) => {
    const other = { ...withValues({ scope: { enabled } }), metadata: { namespace: 'edge', name: 'other' } }
    expect(await verdictOf(loadCluster([api, open, release({ annotations }), other].flat()).input)).toBe(verdict)
  })
})

describe('an object off the path that two directories define', () => {
  const answers = (shared, production, staging, assertions) =>
    scenarioAnswers(
      writeFiles({
        'k8s/all.yaml': yamlOf(shared),
        'k8s/production/all.yaml': yamlOf(production),
        'k8s/staging/all.yaml': yamlOf(staging),
      }),
      { manifests: ['k8s'], ...assertions },
    )
  const fromWeb = { from: 'deploy/blog/web', to: 'svc/shop/api' }
  const denied = { connections: [{ ...fromWeb, to: 'svc/shop/api:80', expect: { verdict: 'fails' } }] }
  const team = (name) => ({ namespaceSelector: { matchLabels: { team: name } } })
  const pods = [api, workload('blog/web'), admitting('shop/api', team('shop'))]
  const second = (app, ...peers) => ({
    ...admitting(`shop/${app}`, ...peers),
    metadata: { namespace: 'shop', name: 'second' },
  })
  const blog = (name) => namespace('blog', { team: name })
  const login = ingress('shop/api', 'shop.test', { 'auth-url': 'https://login.test/' })
  const path = (host) => ingress('shop/open', host, {}, { path: '/open', to: 'api' })
  const loginAt = (path) => ({ requireLogin: [{ ...question, to: `http://shop.test${path}` }] })
  const notFound = {
    requests: [{ host: 'shop.test', path: '/', expect: { status: 404 } }],
    flags: ['--ingress-class=nginx'],
  }
  const missing = { queries: [{ q: 'api.shop.svc.cluster.local A', expect: { rcode: 'NXDOMAIN' } }] }
  const headless = service('shop/api', { clusterIP: 'None' })
  const scaled = (replicas) => workload('shop/api', { replicas })
  const [, ...settings] = controller('nginx')
  const watching = (name, more) => controller('nginx', { args: [`--watch-namespace=${name}`], ...more })[0]

  it.each([
    ['a policy admits the client', [pods, blog('blog')], second('api', team('blog')), second('db'), denied, undefined],
    ['neither policy does', [pods, blog('blog')], second('api', team('ops')), second('db'), denied, true],
    ['a workload has replicas', headless, scaled(1), scaled(0), missing, undefined],
    ['the workloads are equal, without replicas', headless, scaled(0), scaled(0), missing, true],
    ['a Namespace has the admitted label', pods, blog('shop'), blog('blog'), { isolated: [fromWeb] }, undefined],
    ['neither Namespace has it', pods, blog('ops'), blog('blog'), { isolated: [fromWeb] }, true],
    ['an Ingress opens the path', [api, login], path('shop.test'), path('staging.test'), loginAt('/open'), undefined],
    ['an Ingress opens another path', [api, login], path('shop.test'), path('staging.test'), loginAt('/'), true],
    [
      'a controller watches the namespace',
      [api, open, settings],
      watching('shop'),
      watching('edge'),
      notFound,
      undefined,
    ],
    [
      'the controllers have equal flags',
      [api, open, settings],
      watching('edge', { name: 'a' }),
      watching('edge'),
      notFound,
      true,
    ],
  ])('if %s', async (_, shared, production, staging, assertions, answer) => {
    expect(await answers(shared, production, staging, assertions)).toEqual([answer])
  })

  const [standard, , ingressClass] = controller('nginx')
  const classOf = (name, spec, metadata) => object(ingressClass.apiVersion, 'IngressClass', name, { spec, metadata })
  const alb = (name) => classOf('alb', { controller: 'ingress.k8s.aws/alb', parameters: { kind: 'Params', name } })
  const isDefault = { annotations: { 'ingressclass.kubernetes.io/is-default-class': 'true' } }

  it.each([
    ['labels of the IngressClass', ingressClass, classOf('nginx', ingressClass.spec, { labels: { a: 'b' } }), true],
    ['parameters of an IngressClass', [ingressClass, alb('a')], alb('b'), true],
    ['controller of the IngressClass', classOf('nginx', { controller: 'x.test/x' }), ingressClass, undefined],
    ['default class', ingressClass, classOf('nginx', ingressClass.spec, isDefault), undefined],
    ['log level', [ingressClass, standard], controller('nginx', { args: ['--v=5'] })[0], true],
  ])('decides a request, or not, if they differ in the %s', async (_, production, staging, answer) => {
    const requests = [{ host: 'shop.test', path: '/', expect: { status: 200 } }]
    expect(await answers([api, open], production, staging, { requests })).toEqual([answer])
  })

  it.each([
    ['the same directory', [], [second('api', team('blog')), second('db')], true],
    ['another directory', second('api', team('blog')), second('db'), undefined],
  ])('decides a denial, or not, if an admitting policy is redefined in %s', async (_, production, staging, answer) => {
    const repeated = workload('shop/db')
    expect(await answers([pods, blog('blog')], [production, repeated], [staging, repeated], denied)).toEqual([answer])
  })

  it('does not mix two environments that each deny the client', async () => {
    const environment = (name) => {
      const [server, labels] = [workload('shop/api'), { app: 'api', environment: name }]
      server.spec.template.metadata.labels = labels
      const spec = { podSelector: { matchLabels: labels }, policyTypes: ['Ingress'] }
      return [server, service('shop/api'), object('networking.k8s.io/v1', 'NetworkPolicy', `shop/${name}`, { spec })]
    }
    expect(await answers(workload('blog/web'), environment('one'), environment('two'), denied)).toEqual([true])
  })

  it.each([
    ['admits the client', 'blog', undefined],
    ['does not admit it', 'ops', true],
  ])('checks a subdirectory that only redefines the policy, which %s', async (_, name, answer) => {
    const redefined = admitting('shop/api', team(name))
    const root = writeFiles({ 'k8s/z.yaml': yamlOf([pods, blog('blog')]), 'k8s/prod/all.yaml': yamlOf([redefined]) })
    expect(await scenarioAnswers(root, { manifests: ['k8s'], ...denied })).toEqual([answer])
  })

  const denyAll = object('networking.k8s.io/v1', 'NetworkPolicy', 'shop/deny', { spec: { podSelector: {} } })
  const sendingTo = (name) =>
    object('networking.k8s.io/v1', 'NetworkPolicy', 'blog/out', {
      spec: {
        podSelector: {},
        policyTypes: ['Egress'],
        egress: [{ ports: [{ port: 53, protocol: 'UDP' }] }, { to: [team(name)] }],
      },
    })

  it.each([
    ['admits the Service', 'shop', undefined],
    ['does not admit it', 'blog', true],
  ])('checks a directory with only the client and its egress policy, which %s', async (_, name, answer) => {
    const [client, connections] = [workload('blog/web'), [{ ...denied.connections[0], to: 'api.shop:80' }]]
    const whole = [client, api, namespace('shop', { team: 'shop' }), sendingTo('ops')]
    const root = writeFiles({ 'a/all.yaml': yamlOf([client, sendingTo(name)]), 'b/all.yaml': yamlOf(whole) })
    expect(await scenarioAnswers(root, { manifests: ['a', 'b'], connections })).toEqual([answer])
  })

  it.each([
    ['shop', undefined],
    ['ops', true],
  ])('keeps the policies of a parent for a subdirectory that labels the client as %s', async (name, answer) => {
    const root = writeFiles({
      'k8s/z.yaml': yamlOf([pods, denyAll, blog('blog')]),
      'k8s/prod/all.yaml': yamlOf([api, workload('blog/web'), denyAll, blog(name)]),
    })
    expect(await scenarioAnswers(root, { manifests: ['k8s'], ...denied })).toEqual([answer])
  })

  it('leaves a denial decided if one directory defines a Namespace twice', async () => {
    expect(await answers(pods, [blog('shop'), blog('blog')], [], denied)).toEqual([true])
    expect(await answers(pods, blog('shop'), blog('blog'), denied)).toEqual([undefined])
  })

  it('leaves a denial undecided if only the directory of another host defines its client', async () => {
    const spec = { podSelector: {}, policyTypes: ['Egress'] }
    const noEgress = object('networking.k8s.io/v1', 'NetworkPolicy', 'blog/none', { spec })
    const staging = [api, ingress('shop/api', 'staging.test'), workload('blog/web'), noEgress]
    const connections = [{ ...question, from: 'deploy/blog/web', expect: { verdict: 'fails' } }]
    expect(await answers(controller('nginx'), [api, open], staging, { connections })).toEqual([undefined])
  })

  it.each([
    ['lacks that Pod', 1, 'blog', undefined],
    ['has it, and no policy admits it', 3, 'ops', true],
  ])("checks the denial of a StatefulSet's Pod if another definition %s", async (_, replicas, admitted, answer) => {
    const client = (replicas) => ({ ...workload('blog/web', { replicas }), kind: 'StatefulSet' })
    const root = writeFiles({
      'k8s/a.yaml': yamlOf([api, blog('blog'), client(2), admitting('shop/api', team('shop')), second('db')]),
      'k8s/dev/all.yaml': yamlOf([client(replicas)]),
      'k8s/prod/all.yaml': yamlOf([second('api', team(admitted))]),
      'k8s/staging/all.yaml': yamlOf([client(4), second('db')]),
    })
    const connections = [{ ...denied.connections[0], from: 'pod/blog/web-1' }]
    expect(await scenarioAnswers(root, { manifests: ['k8s'], connections })).toEqual([answer])
  })

  it('leaves a denial decided if the other directory serves another host', async () => {
    const staging = [api, ingress('shop/api', 'staging.test')]
    const connections = [{ ...question, expect: { verdict: 'fails' } }]
    expect(await answers([], [api, closed], staging, { connections })).toEqual([true])
  })
})

describe.skipIf(!hasKubectl)('a kustomization in a subdirectory that fails to render', () => {
  const fails = (one) => ({ connections: [{ ...one, expect: { verdict: 'fails' } }] })
  const denied = fails({ from: 'deploy/blog/web', to: 'svc/shop/api:80' })
  const pods = [api, workload('blog/web'), admitting('shop/api', { podSelector: {} })]
  const policy = { ...admitting('shop/api', { namespaceSelector: {} }), metadata: { namespace: 'shop', name: 'all' } }
  const lan = [api, open, release({ annotations })]
  const missing = { queries: [{ q: 'db.shop.svc.cluster.local A', expect: { rcode: 'NXDOMAIN' } }] }
  const exposed = service('edge/second', { type: 'LoadBalancer' })

  it.each([
    ['a policy, beside a denial by a policy', pods, policy, denied, undefined],
    ['a policy, in complete files', pods, policy, { ...denied, complete: true }, true],
    ['a policy of another namespace', pods, admitting('metrics/api', {}), denied, true],
    ['a policy without a namespace', pods, admitting('api', {}), denied, undefined],
    ['no policy', pods, exposed, denied, true],
    ['a load balancer, beside a private one', lan, exposed, fails(question), undefined],
    ['no load balancer', lan, [policy, service('edge/second')], fails(question), true],
    ['the queried Service', api, service('shop/db'), missing, undefined],
    ['a Service of that name in another namespace', api, service('blog/db'), missing, true],
    ['another Service', api, service('shop/cache'), missing, true],
  ])('and has %s', async (_, shared, own, assertions, answer) => {
    const root = writeFiles({
      'k8s/all.yaml': yamlOf([shared]),
      'k8s/more/all.yaml': yamlOf([own]),
      'k8s/more/kustomization.yaml': 'resources: [all.yaml]\nsecretGenerator: [{name: s, envs: [.env]}]',
    })
    expect(await scenarioAnswers(root, { manifests: ['k8s'], ...assertions })).toEqual([answer])
  })

  it.each([
    ['shop/api', 'namespace: metrics', true],
    ['metrics/api', 'namespace: shop', undefined],
    ['metrics/api', 'namespace: ${NAMESPACE}', undefined],
    ['metrics/api', 'transformers: [move.yaml]', undefined],
  ])('and has the policy %s, with %s', async (key, field, answer) => {
    const root = writeFiles({
      'k8s/all.yaml': yamlOf([pods]),
      'k8s/more/all.yaml': yamlOf([admitting(key, {})]),
      'k8s/more/kustomization.yaml': `resources: [all.yaml, absent.yaml]\n${field}`,
    })
    expect(await scenarioAnswers(root, { manifests: ['k8s'], ...denied })).toEqual([answer])
  })

  const patch = (path) => ({ 'k8s/more/edit.yaml': `- {op: replace, path: ${path}, value: shop}` })

  it.each([
    ['a patch file that moves it', patch('/metadata/namespace'), undefined],
    ['a patch file that renames it', patch('/metadata/name'), true],
    [
      'an overlay that moves it',
      { ...patch('/metadata/name'), 'k8s/prod/kustomization.yaml': 'resources: [../more]\nnamespace: shop' },
      undefined,
    ],
  ])('and has a policy of another namespace, with %s', async (_, files, answer) => {
    const root = writeFiles({
      'k8s/all.yaml': yamlOf([pods]),
      'k8s/more/all.yaml': yamlOf([admitting('metrics/api', {})]),
      'k8s/more/kustomization.yaml':
        'resources: [all.yaml, absent.yaml]\npatches: [{path: edit.yaml, target: {kind: NetworkPolicy}}]',
      ...files,
    })
    expect(await scenarioAnswers(root, { manifests: ['k8s'], ...denied })).toEqual([answer])
  })
})

it.each([
  ['shop.test', undefined],
  ['blog.test', true],
])('a chart that fails to render, and names %s, leaves the denial at shop.test %s', async (host, answer) => {
  const root = writeFiles({
    'k8s/all.yaml': yamlOf([api, closed]),
    'k8s/site/Chart.yaml': 'apiVersion: v2\nname: site\nversion: 1.0.0',
    'k8s/site/values.yaml': `host: ${host}`,
    'k8s/site/templates/site.yaml': '{{ required "a key" .Values.key }}',
  })
  const connections = [{ ...question, expect: { verdict: 'fails' } }]
  expect(await scenarioAnswers(root, { manifests: ['k8s'], connections })).toEqual([answer])
})

describe('a path inside another', () => {
  const files = { 'k8s/api.yaml': yamlOf(api), 'k8s/edge/site.yaml': yamlOf(closed) }
  const listing = (...resources) => JSON.stringify({ resources })
  const namesIn = (more, paths) => {
    const root = writeFiles({ ...files, ...more })
    return loadCluster(paths.map((path) => `${root}/${path}`))
      .input.objects.map(({ kind }) => kind)
      .sort()
  }
  const all = ['Deployment', 'Ingress', 'Service']

  it.each([[['k8s', 'k8s/edge']], [['k8s/edge/site.yaml', 'k8s']]])('is read once: %j', (paths) => {
    expect(namesIn({}, paths)).toEqual(all)
  })

  it.skipIf(!hasKubectl).each([
    [
      'the outer kustomization lists it',
      { 'k8s/kustomization.yaml': listing('api.yaml', 'edge/site.yaml') },
      'k8s/edge',
    ],
    ['the outer kustomization omits it', { 'k8s/kustomization.yaml': listing('api.yaml') }, 'k8s/edge'],
    ['it is a kustomization', { 'k8s/edge/kustomization.yaml': listing('site.yaml') }, 'k8s/edge'],
    ['its own kustomization omits it', { 'k8s/edge/kustomization.yaml': listing('../api.yaml') }, 'k8s/edge/site.yaml'],
  ])('is read once if %s', (_, more, inner) => {
    expect(namesIn(more, ['k8s', inner])).toEqual(all)
  })

  const component = { apiVersion: 'kustomize.config.k8s.io/v1alpha1', kind: 'Component', resources: ['site.yaml'] }
  const excluding = object('argoproj.io/v1alpha1', 'Application', 'argocd/edge', {
    spec: { source: { repoURL: 'https://git.test/a', path: 'edge', directory: { exclude: 'site.yaml' } } },
  })

  it.skipIf(!hasKubectl).each([
    ['a component that nothing includes', { 'k8s/edge/kustomization.yaml': JSON.stringify(component) }, 'k8s/edge'],
    ['a file that an Application excludes', { 'k8s/argo.yaml': yamlOf(excluding) }, 'k8s/edge/site.yaml'],
  ])('is read if it is %s', (_, more, inner) => {
    expect(namesIn(more, ['k8s'])).not.toContain('Ingress')
    expect(namesIn(more, ['k8s', inner])).toContain('Ingress')
  })

  it.skipIf(!hasKubectl)('is an error if it is a kustomization that does not render', () => {
    const broken = { 'k8s/edge/kustomization.yaml': listing('site.yaml', 'absent.yaml') }
    expect(namesIn(broken, ['k8s'])).toEqual(['Deployment', 'Service'])
    expect(() => namesIn(broken, ['k8s', 'k8s/edge'])).toThrow('absent.yaml')
  })

  it.skipIf(!hasKubectl).each([
    ['another kustomization builds on it', 'k8s/staging', '../edge', 2],
    ['the kustomization around it includes it', 'k8s', 'edge', 1],
  ])('is rendered by itself, or not, if %s', (_, directory, base, count) => {
    const more = {
      'k8s/edge/kustomization.yaml': listing('site.yaml'),
      [`${directory}/kustomization.yaml`]: JSON.stringify({ resources: [base], namespace: 'staging' }),
    }
    expect(namesIn(more, ['.', 'k8s/edge']).filter((kind) => kind === 'Ingress')).toHaveLength(count)
  })

  it.each([
    [['k8s', 'k8s/hotfix.yaml'], true, 'reaches'],
    [['k8s', 'k8s/hotfix.yaml'], false, 'reaches'],
    [['k8s/hotfix.yaml', 'k8s'], true, 'fails'],
    [['k8s', 'k8s/hotfix.yaml', 'k8s/site.yaml'], true, 'fails'],
  ])('keeps its place in %j, where the last definition wins (recursive: %s)', async (paths, recursive, verdict) => {
    const root = writeFiles({ 'k8s/hotfix.yaml': yamlOf(open), 'k8s/site.yaml': yamlOf([api, closed].flat()) })
    expect(await verdictOf(loadFiles({ filename: paths.map((path) => `${root}/${path}`), recursive }))).toBe(verdict)
  })
})

it.skipIf(!hasKubectl).each([
  ['shop.test', false, 'unknown'],
  ['shop.test', true, 'fails'],
  ['other.test', false, 'fails'],
])('beside a broken kustomization for %s (complete: %s), a denial is %s', async (host, isComplete, verdict) => {
  const root = writeFiles({
    'site.yaml': yamlOf([api, closed].flat()),
    'edge/open.yaml': yamlOf(ingress('shop/api', host)),
    'edge/kustomization.yaml': 'resources: [open.yaml, absent.yaml]',
  })
  const input = loadFiles({ filename: [root], recursive: true })
  expect((await explain(input, question, { isComplete })).verdict).toBe(verdict)
})
