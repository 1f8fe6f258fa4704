import { explain } from '@kubewire/analysis'
import { describe, expect, it } from 'vitest'
import { argoApplication, fluxKustomization, helmRelease, object } from '../fixtures/objects.ts'
import { withTempRepository } from '../fixtures/repository.ts'
import { isInstalled } from '../workspace.ts'
import { loadFiles } from './load-files.ts'

const site = `
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web, annotations: {nginx.ingress.kubernetes.io/whitelist-source-range: 10.0.0.0/8}}
spec:
  ingressClassName: nginx
  rules: [{host: web.example.org, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}}]
`
const local = { controller: { service: { externalTrafficPolicy: 'Local' } } }
const flux = (spec = {}, chart = 'ingress-nginx') =>
  helmRelease({ chart: { spec: { chart, sourceRef: { kind: 'HelmRepository', name: 'far' } } }, ...spec })
const argo = (helm) =>
  argoApplication({ path: undefined, chart: 'ingress-nginx', repoURL: 'https://charts.invalid', helm })
const withValuesFile = argo({ valueFiles: ['$values/values.yaml'] })
const valuesFrom = [{ kind: 'ConfigMap', name: 'values' }]
const values = (data) => ({ ...object('v1 ConfigMap', 'values', undefined), data: { 'values.yaml': data } })

// With the chart's default traffic policy, nginx may see a node's address, which the allow list admits.
it.each([
  ['a HelmRelease', { 'a.yaml': flux() }, 'unknown'],
  ['a HelmRelease that keeps the address', { 'a.yaml': flux({ values: local }) }, 'fails'],
  ['a release of another chart', { 'a.yaml': flux({}, 'redis') }, 'fails'],
  ['values in another file', { 'a.yaml': flux({ valuesFrom }), 'b.yaml': values('{}') }, 'unknown'],
  [
    'values that keep the address',
    { 'a.yaml': flux({ valuesFrom }), 'b.yaml': values(JSON.stringify(local)) },
    'fails',
  ],
  ['two definitions of a HelmRelease', { 'a.yaml': flux(), 'b.yaml': flux({ values: local }) }, 'unknown'],
  ['a values file', { 'a.yaml': withValuesFile, 'values.yaml': 'controller: {}' }, 'unknown'],
  ['a values file that keeps the address', { 'a.yaml': withValuesFile, 'values.yaml': JSON.stringify(local) }, 'fails'],
  ['an Application', { 'a.yaml': argo({}) }, 'unknown'],
  ['an Application that keeps the address', { 'a.yaml': argo({ valuesObject: local }) }, 'fails'],
])('gives the same verdict with and without recursion beside %s', async (_, files, wanted) => {
  const answers = withTempRepository({ ...files, 'site.yaml': site }, (root) =>
    [true, false].flatMap((recursive) =>
      [undefined, 'shop'].map((namespace) => {
        const input = loadFiles({ filename: [root], recursive, namespace })
        return explain(input, { from: '203.0.113.9', to: 'http://web.example.org/' })
      }),
    ),
  )
  expect((await Promise.all(answers)).map(({ verdict }) => verdict)).toEqual(Array(4).fill(wanted))
})

const internalKey = 'service.beta.kubernetes.io/azure-load-balancer-internal'
const scoped = (isInternal) => ({ controller: { service: { annotations: { [internalKey]: String(isInternal) } } } })
const internal = flux({ values: scoped(true) })
const atPrivateIp = { controller: { service: { type: 'ClusterIP', externalIPs: ['10.0.0.5'] } } }
const patchOf = (values) => helmRelease({ chart: undefined, values })
const kustomization = (patch) => JSON.stringify({ resources: ['a.yaml'], patches: [patch] })
const patchFile = (values) => ({ 'kustomization.yaml': kustomization({ path: 'b.yaml' }), 'b.yaml': patchOf(values) })

const open = `${site.replace(/, annotations: \{.*?\}/, '')}---
apiVersion: v1
kind: Pod
metadata: {name: web, labels: {app: web}}
spec: {containers: [{name: web, image: web, ports: [{containerPort: 80}]}]}
`
const question = { from: '203.0.113.9', to: 'http://web.example.org/' }
const patching = (...patches) => ({ 'b.yaml': fluxKustomization({ path: './elsewhere', patches }) })
const removal = '- {op: remove, path: /spec/values}'

it.each([
  ['no patch', {}, 'fails'],
  ['a private external IP', { 'a.yaml': flux({ values: atPrivateIp }) }, 'unknown'],
  ['a patch of an unrendered Kustomization', patching({ target: { kind: 'HelmRelease' }, patch: removal }), 'unknown'],
  ['a patch for any kind', patching({ target: { labelSelector: 'a=b' }, patch: removal }), 'unknown'],
  ['a patch without a target', patching({ patch: JSON.stringify(patchOf(scoped(false))) }), 'unknown'],
  ['a patch for another kind', patching({ target: { kind: 'Deployment' }, patch: removal }), 'fails'],
  ['a patch for another release', patching({ target: { kind: 'HelmRelease', name: 'db' }, patch: removal }), 'fails'],
])('gives an internal load balancer one verdict with and without recursion: %s', async (_, files, wanted) => {
  const inputs = withTempRepository({ 'a.yaml': internal, ...files, 'site.yaml': open }, (root) =>
    [true, false].map((recursive) => loadFiles({ filename: [root], recursive })),
  )
  for (const input of inputs) {
    expect((await explain(input, question)).verdict).toBe(wanted)
    expect((await explain(input, question, { private: ['nginx'] })).verdict).toBe('fails')
  }
})

it.each([
  ['b.yaml', patchOf(scoped(false))],
  ['kustomization.yaml', kustomization({ path: 'b.yaml' })],
])('doubts an internal load balancer if the patch in %s is named as a file', async (name, text) => {
  const files = { 'a.yaml': internal, [name]: text, 'site.yaml': open }
  const input = withTempRepository(files, (root) =>
    loadFiles({ filename: Object.keys(files).map((file) => `${root}/${file}`) }),
  )
  expect((await explain(input, question)).verdict).toBe('unknown')
})

it.runIf(isInstalled('kubectl'))(
  'still doubts an allow list if a patch changes the Service of a public release',
  async () => {
    const input = withTempRepository({ 'a.yaml': flux(), ...patchFile(scoped(false)), 'site.yaml': site }, (root) =>
      loadFiles({ filename: [root] }),
    )
    expect((await explain(input, { from: '203.0.113.9', to: 'http://web.example.org/' })).verdict).toBe('unknown')
  },
)

const hostname = { 'external-dns.alpha.kubernetes.io/hostname': 'web.example.org' }
const passthrough = site.replace('annotations: {', "$&nginx.ingress.kubernetes.io/ssl-passthrough: 'true', ")

it.each([
  ['an allow list and the default traffic policy', site, { annotations: hostname }, 'unknown'],
  ['an allow list and a public address', site, { loadBalancerIP: '198.51.100.4' }, 'unknown'],
  ['an allow list and source ranges that admit everyone', site, { loadBalancerSourceRanges: ['0.0.0.0/0'] }, 'unknown'],
  ['an allow list and private source ranges', site, { loadBalancerSourceRanges: ['10.0.0.0/8'] }, 'fails'],
  ['passthrough that is not enabled', passthrough, { annotations: hostname, externalTrafficPolicy: 'Local' }, 'fails'],
])('decides by a release that is not followed: %s', async (_, text, service, wanted) => {
  const files = { 'a.yaml': flux({ values: { controller: { service } } }), 'site.yaml': text }
  const input = withTempRepository(files, (root) => loadFiles({ filename: [root] }))
  expect((await explain(input, { from: '203.0.113.9', to: 'https://web.example.org/' })).verdict).toBe(wanted)
})

describe.each([
  ['a subdirectory', '.', 'old'],
  ['a sibling directory', 'prod', 'dev'],
])('beside its namesake in %s', (_, ownDirectory, otherDirectory) => {
  it.each([
    ['controller: {}', JSON.stringify(local), 'unknown'],
    [JSON.stringify(local), 'controller: {}', 'fails'],
  ])('reads the values file %s', async (own, other, wanted) => {
    const files = {
      [`${otherDirectory}/values.yaml`]: other,
      [`${ownDirectory}/values.yaml`]: own,
      [`${ownDirectory}/a.yaml`]: withValuesFile,
      'site.yaml': site,
    }
    const input = withTempRepository(files, (root) =>
      loadFiles({ filename: Object.keys(files).map((name) => `${root}/${name}`), recursive: false }),
    )
    expect((await explain(input, { from: '203.0.113.9', to: 'http://web.example.org/' })).verdict).toBe(wanted)
  })
})
