// Repositories as they deploy, with the real kubectl and helm.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { diff, explain } from '@kubewire/analysis'
import { describe, expect, it } from 'vitest'
import {
  argoApplication,
  chartFiles as chartOf,
  fluxKustomization,
  object,
  helmRelease as release,
  remoteHelmRelease as remote,
  service,
  varsConfigMap,
} from './fixtures/objects.ts'
import { withTempRepository } from './fixtures/repository.ts'
import { loadManifests } from './index.ts'
import { isInstalled } from './workspace.ts'

const hasRenderers = ['helm', 'kubectl'].every(isInstalled)

const load = (files, options = {}, path = '.') =>
  withTempRepository(files, (root) => loadManifests(join(root, path), options))

const chart = { ...chartOf('chart', service('{{ .Values.name }}')), 'chart/values.yaml': 'name: plain' }
const named = `web-$\{NAME}`
const postBuild = { substituteFrom: [{ kind: 'ConfigMap', name: 'vars' }] }
const plain = { 'apps/a.yaml': service('a'), 'apps/b.yaml': service('b'), 'apps/more/c.yaml': service('c') }
const servicesOf = ({ objects }) =>
  objects
    .filter(({ kind }) => kind === 'Service')
    .map(({ metadata }) => `${metadata.namespace ?? 'default'}/${metadata.name}`.replace('default/', ''))
    .sort()
    .join(' ')

it.runIf(hasRenderers).each([
  [
    'a prefix over that of the kustomization',
    {
      ...plain,
      'apps/kustomization.yaml': 'namePrefix: dev-\nresources: [a.yaml, more/c.yaml]',
      'flux.yaml': fluxKustomization({ namePrefix: 'prod-' }),
    },
    'prod-a prod-c',
  ],
  [
    'a namespace for a plain directory',
    {
      ...plain,
      'apps/more/kustomization.yaml': 'resources: [c.yaml]',
      'apps/notes.yaml': 'a: 1',
      'flux.yaml': fluxKustomization({ targetNamespace: 'shop' }),
    },
    'shop/a shop/b shop/c',
  ],
  [
    'a component, which gets the namespace of the kustomization',
    {
      'apps/a.yaml': service('a'),
      'apps/kustomization.yaml': 'namespace: shop\nresources: [a.yaml]',
      'part/kustomization.yaml': 'apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\nresources: [b.yaml]',
      'part/b.yaml': service('b'),
      'flux.yaml': fluxKustomization({ components: ['../part', '../absent'], ignoreMissingComponents: true }),
    },
    'shop/a shop/b',
  ],
  [
    'inline values over those of a ConfigMap',
    {
      ...chart,
      'flux.yaml': [
        release({ values: { name: 'inline' }, valuesFrom: [{ kind: 'ConfigMap', name: 'vars' }] }),
        varsConfigMap({ 'values.yaml': 'name: shared' }),
      ],
    },
    'inline',
  ],
  [
    'a post-renderer',
    {
      ...chart,
      'flux.yaml': release({
        postRenderers: [
          {
            kustomize: {
              patches: [
                { target: { kind: 'Service' }, patch: '- {op: replace, path: /metadata/name, value: patched}' },
              ],
            },
          },
        ],
      }),
    },
    'patched',
  ],
  ['a chart in a directory whose name is none for a release', chartOf('.helm'), 'helm'],
  [
    'replicas for a remote object',
    {
      'apps/a.yaml': service('a'),
      'apps/kustomization.yaml': 'resources: [a.yaml, "file:///absent/a.yaml"]\nreplicas: [{name: far, count: 2}]',
    },
    'a',
  ],
])('%s', (_, files, wanted) => {
  expect(servicesOf(load(files))).toBe(wanted)
})

it.runIf(hasRenderers)('renders a packaged chart', () => {
  const input = withTempRepository({ ...chartOf('../web'), 'flux.yaml': release({}, './web-1.0.0.tgz') }, (root) => {
    execFileSync('helm', ['package', '../web'], { cwd: root })
    return loadManifests(root)
  })
  expect([servicesOf(input), input.skipped]).toEqual(['web', []])
})

it('takes variables that the repository lacks', () => {
  const files = { 'apps/a.yaml': service(named), 'flux.yaml': fluxKustomization({ postBuild }) }
  for (const path of ['.', 'apps/a.yaml'])
    expect(servicesOf(load(files, { variables: { NAME: 'given' } }, path))).toBe('web-given')
})

it.runIf(hasRenderers)('downloads nothing for a kustomization that is named', () => {
  const input = load({
    'a.yaml': service('a'),
    'kustomization.yaml': 'resources: [a.yaml, "file:///absent/b.yaml"]',
  })
  expect([servicesOf(input), input.skipped.map(({ reason }) => reason)]).toEqual(['a', ['remote']])
})

it.runIf(hasRenderers)("labels a Namespace by commonMetadata and by Argo CD's managedNamespaceMetadata", () => {
  const labels = { team: 'a' }
  const inputs = [
    load({
      'apps/a.yaml': object('v1 Namespace', 'shop'),
      'flux.yaml': fluxKustomization({ commonMetadata: { labels } }),
    }),
    load({
      'apps/a.yaml': service('a'),
      'argo.yaml': argoApplication(
        {},
        { syncPolicy: { managedNamespaceMetadata: { labels }, syncOptions: ['CreateNamespace=true'] } },
      ),
    }),
  ]
  for (const { snapshot } of inputs) expect(snapshot.namespaces.get('shop').metadata.labels).toMatchObject(labels)
})

describe('what is not evaluated', () => {
  const labels = { app: 'web' }
  const web = [
    service('web', { selector: labels }),
    object('apps/v1 Deployment', 'web', {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'a', image: 'a' }] } },
    }),
  ]

  it.each([
    [fluxKustomization({}), 'reaches'],
    [fluxKustomization({ future: true }), 'unknown'],
    [remote({ values: { image: 'a' } }), 'reaches'],
    [remote({ values: { networkPolicy: { enabled: true } } }), 'unknown'],
    [remote({ values: { networkPolicy: { enabled: true } }, targetNamespace: 'other' }), 'reaches'],
  ])('%j leaves a connection that %s', async (deployer, verdict) => {
    const input = load({ 'apps/a.yaml': web, 'flux.yaml': deployer })
    expect(await explain(input, { from: 'deploy/web', to: 'svc/web:80' })).toMatchObject({ verdict })
  })

  const base = { 'apps/a.yaml': service('a') }
  const broken = (name) => ({
    'apps/kustomization.yaml': 'resources: [b.yaml, absent.yaml]',
    'apps/b.yaml': service(name),
    'c.yaml': service('c'),
  })
  const listing = (resources) => ({
    'apps/kustomization.yaml': `resources: [${resources}]`,
    'apps/policies/b.yaml': service('b'),
  })

  it.runIf(hasRenderers).each([
    [
      'the values of a remote chart',
      { 'r.yaml': remote({}) },
      { 'r.yaml': remote({ values: { a: 1 } }) },
      'HelmRelease default/web (changed)',
    ],
    ['its interval', { 'r.yaml': remote({}) }, { 'r.yaml': remote({ interval: '1m' }) }, undefined],
    [
      'its ConfigMap',
      ...['a: 1', 'a: 2'].map((text) => ({
        'r.yaml': [
          remote({ valuesFrom: [{ kind: 'ConfigMap', name: 'vars' }] }),
          varsConfigMap({ 'values.yaml': text }),
        ],
      })),
      'HelmRelease default/web (changed)',
    ],
    [
      'a field that is not evaluated',
      { 'f.yaml': fluxKustomization({ future: 1 }) },
      { 'f.yaml': fluxKustomization({ future: 2 }) },
      'Kustomization default/apps (changed)',
    ],
    [
      'the revision of a source',
      { 'f.yaml': argoApplication({ targetRevision: 'v1' }) },
      { 'f.yaml': argoApplication({ targetRevision: 'v2' }) },
      'Application default/apps (was',
    ],
    ['a release for a directory', {}, { 'f.yaml': fluxKustomization({}) }, 'apps/a.yaml (was included by nothing'],
    [
      'a file that a kustomization no longer lists',
      listing('a.yaml, policies/b.yaml'),
      listing('a.yaml'),
      'apps/policies/b.yaml (was',
    ],
    ['a file of a kustomization that fails', broken('b'), broken('x'), 'apps (changed)'],
    ['nothing, in a kustomization that fails', broken('b'), broken('b'), undefined],
    [
      "a chart's other values file",
      ...['a: 1', 'a: 2'].map((text) => ({ ...chart, 'chart/values-prod.yaml': text })),
      'chart/values-prod.yaml (changed)',
    ],
    ['Jsonnet', { 'a.jsonnet': '{ ingress: 1 }' }, { 'a.jsonnet': '{ ingress: 2 }' }, 'a.jsonnet (changed)'],
    [
      'the values of a chart at the root of another repository',
      ...[1, 2].map((a) => ({ 'r.yaml': release({ values: { a } }, '.') })),
      'HelmRelease default/web (changed)',
    ],
    [
      'a values file that is rendered',
      ...['a: 1', 'a: 2'].map((text) => ({
        ...chart,
        'values.yaml': text,
        'f.yaml': argoApplication({ path: 'chart', helm: { valueFiles: ['../values.yaml'] } }),
      })),
      undefined,
    ],
  ])('a diff of %s', (_, before, after, line) => {
    const { hasChanges, notCompared } = diff(load({ ...base, ...before }), load({ ...base, ...after }))
    expect(hasChanges).toBe(line !== undefined)
    expect(notCompared.join()).toContain(line ?? '')
  })
})
