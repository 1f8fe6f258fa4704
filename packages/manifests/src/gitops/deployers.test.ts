// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are Flux variables
// What Flux, Argo CD and Helm deploy from the same files.
import { diff, explain } from '@kubewire/analysis'
import { describe, expect, it } from 'vitest'
import { collectWithFakePrograms } from '../fixtures/fake-programs.ts'
import { argoApplication, chartFiles, fluxKustomization, helmRelease, object, service } from '../fixtures/objects.ts'
import { withTempRepository } from '../fixtures/repository.ts'
import { loadManifests } from '../index.ts'
import { isInstalled } from '../workspace.ts'
import { splitTemporaryHooks } from './hooks.ts'
import { translateToReleases } from './releases.ts'

const hasHelm = isInstalled('helm')
const load = (files, options = {}) => withTempRepository(files, (root) => loadManifests(root, options))
const hook = (annotations, kind = 'Service') => ({ ...service('hook'), kind, metadata: { name: 'hook', annotations } })
const helmHook = (types, policy = '') => ({ 'helm.sh/hook': types, 'helm.sh/hook-delete-policy': policy })
const argoHook = (types, policy = '') => ({
  'argocd.argoproj.io/hook': types,
  'argocd.argoproj.io/hook-delete-policy': policy,
})

describe('a hook', () => {
  it.each([
    [helmHook('pre-install'), ''],
    [helmHook('post-upgrade,pre-delete', 'before-hook-creation,hook-failed'), ''],
    [{ 'helm.sh/hook-delete-policy': 'hook-succeeded' }, ''],
    [helmHook('pre-install, pre-upgrade', 'before-hook-creation, hook-succeeded'), 'helm argo'],
    [helmHook('pre-delete'), 'helm argo'],
    [helmHook('post-rollback'), 'helm argo'],
    [argoHook('PreSync'), ''],
    [argoHook('PreSync', 'HookSucceeded'), 'argo'],
    [argoHook('SyncFail'), 'argo'],
    [argoHook('Skip'), 'argo'],
    [{ ...helmHook('pre-delete'), ...argoHook('Sync') }, 'helm'],
  ])('with %j is temporary under "%s"', (annotations, expected) => {
    const text = JSON.stringify(hook(annotations))
    const readers = [undefined, 'helm', 'argo'].filter(
      (hookReader) => splitTemporaryHooks({ name: '', text, hookReader }).temporary,
    )
    expect(readers.map(String).join(' ')).toBe(expected)
  })

  it('stays a client if it is a Job or Pod, and the other objects keep their lines', () => {
    const objects = ['Service', 'Job', 'Pod'].map((kind) => JSON.stringify(hook(helmHook('pre-delete'), kind)))
    const { lasting } = splitTemporaryHooks({ name: '', text: objects.join('\n---\n'), hookReader: 'helm' })
    expect(lasting.text).toBe(['', ...objects.slice(1)].join('\n---\n'))
  })

  it.each([
    ['a port', { port: 81 }, {}, true],
    ["the chart's version", { port: 80 }, { 'helm.sh/chart': 'web-2.0.0' }, false],
  ])('whose edit is %s needs a review as a networking object would', (_, port, labels, needsReview) => {
    const loadWith = (ports, labels) => {
      const metadata = { name: 'hook', labels, annotations: argoHook('PreSync', 'HookSucceeded') }
      const policy = {
        ...object('networking.k8s.io/v1 NetworkPolicy', '', { podSelector: {}, ingress: [{ ports }] }),
        metadata,
      }
      return load({ 'a.yaml': argoApplication(), 'apps/a.yaml': policy })
    }
    expect(diff(loadWith([{ port: 80 }], {}), loadWith([port], labels)).hasUncomparedChanges).toBe(needsReview)
  })

  /** Whether a Job reaches a database that only a temporary NetworkPolicy opens. */
  async function verdictOfJob(deployer, ofPolicy, ofJob) {
    const policy = (name, ingress, annotations = {}) => ({
      ...object('networking.k8s.io/v1 NetworkPolicy', '', { podSelector: {}, ingress }),
      metadata: { name, namespace: 'shop', annotations },
    })
    const labels = { app: 'db' }
    const containers = [{ name: 'a', image: 'a', ports: [{ containerPort: 5432 }] }]
    const objects = [
      policy('deny', []),
      policy('admit', [{}], ofPolicy),
      { ...object('v1 Pod', '', { containers }), metadata: { name: 'db', namespace: 'shop', labels } },
      {
        ...object('v1 Service', '', { selector: labels, ports: [{ port: 5432 }] }),
        metadata: { name: 'db', namespace: 'shop' },
      },
      {
        ...object('batch/v1 Job', '', { template: { spec: { containers, restartPolicy: 'Never' } } }),
        metadata: { name: 'migrate', namespace: 'shop', annotations: ofJob },
      },
    ]
    const text = objects.map((one) => JSON.stringify(one, undefined, 1)).join('\n---\n')
    const input = load(
      deployer === 'helm'
        ? { 'a.yaml': helmRelease(), ...chartFiles(), 'chart/templates/a.yaml': text }
        : { 'a.yaml': argoApplication(), 'apps/a.yaml': text },
    )
    return (await explain(input, { from: 'job/shop/migrate', to: 'db.shop:5432' })).verdict
  }
  const wave = (number) => ({ 'argocd.argoproj.io/sync-wave': String(number) })
  const weight = (number) => ({ 'helm.sh/hook-weight': String(number) })

  it.each([
    ['of the same phase', 'PreSync', argoHook('PreSync'), 'reaches'],
    ['of an earlier phase', 'PostSync', argoHook('PreSync'), 'fails'],
    ['of a later phase', 'PreSync', { ...argoHook('PostSync'), ...wave(-1) }, 'reaches'],
    ['that runs if the sync fails', 'PreSync', argoHook('SyncFail'), 'reaches'],
    ['that runs on deletion', 'PreSync', argoHook('PostDelete'), 'fails'],
    ["with Helm's name for the phase", 'PreSync', helmHook('pre-install,pre-upgrade'), 'reaches'],
    ['that also names a rollback', 'PreSync', helmHook('pre-upgrade,pre-rollback'), 'reaches'],
    ['that names only a rollback', 'PreSync', helmHook('pre-rollback'), 'fails'],
    ['of an earlier wave', 'PreSync', { ...argoHook('PreSync'), ...wave(-1), ...weight(1) }, 'fails'],
    ['of a later wave', 'PreSync', { ...argoHook('PreSync'), ...wave(1) }, 'reaches'],
    ['that is no hook', 'PreSync', {}, 'reaches'],
    ['that is no hook, before a later phase', 'PostSync', {}, 'fails'],
  ])('that is a NetworkPolicy admits only Jobs that run beside it: a Job %s', async (_, phase, ofJob, verdict) => {
    expect(await verdictOfJob('argo', argoHook(phase, 'HookSucceeded'), ofJob)).toBe(verdict)
  })

  it.runIf(hasHelm).each([
    [{ ...weight(1), ...wave(-1) }, 'reaches'],
    [{ ...weight(-1), ...wave(1) }, 'fails'],
    [argoHook('Sync'), 'reaches'],
    [helmHook('post-upgrade'), 'fails'],
    [{ 'helm.sh/hook': undefined }, 'fails'],
  ])("is ordered only by Helm's annotations in a HelmRelease: a Job with %j", async (ofJob, verdict) => {
    const ofPolicy = helmHook('pre-upgrade', 'hook-succeeded')
    expect(await verdictOfJob('helm', ofPolicy, { ...helmHook('pre-upgrade'), ...ofJob })).toBe(verdict)
  })

  const temporary = hook(helmHook('pre-install', 'hook-succeeded'))
  it.runIf(hasHelm).each([
    ['a HelmRelease', { 'a.yaml': helmRelease(), ...chartFiles('chart', temporary) }, false],
    ['an Application', { 'a.yaml': argoApplication(), 'apps/a.yaml': temporary }, false],
    ['a Flux Kustomization', { 'a.yaml': fluxKustomization(), 'apps/a.yaml': temporary }, true],
    ['kubectl', { 'apps/a.yaml': temporary }, true],
  ])('of Helm is analysed under %s as it is deployed', (_, files, isAnalysed) => {
    const { objects, temporaryHooks = {} } = load(files)
    expect([objects.length, Object.values(temporaryHooks).flat().length]).toEqual(isAnalysed ? [1, 0] : [0, 1])
  })
})

const skippable = {
  'apps/a.json': JSON.stringify(service('json')),
  'apps/b.yaml': `# +argocd:skip-file-rendering\n${JSON.stringify(service('marked'))}`,
}

it.each([
  ['Flux', { 'a.yaml': fluxKustomization() }, 'marked'],
  ['Flux that deploys its own manifest', { 'apps/flux.yaml': fluxKustomization() }, 'marked'],
  ['Argo CD', { 'a.yaml': argoApplication() }, 'shop/json'],
  ['kubectl', {}, 'json marked'],
])('%s deploys its own selection of the files of a plain directory', (_, files, services) => {
  expect(collectWithFakePrograms({ ...skippable, ...files }).services).toBe(services)
})

it.each([
  [{}, 'shop/kustomized'],
  [{ helm: { releaseName: 'chart' } }, 'shop/chart'],
])('Argo CD renders a chart with a kustomization, and the options %j, as %s', (source, services) => {
  const both = {
    ...chartFiles('apps'),
    'apps/kustomization.yaml': 'resources: [a.yaml]',
    'apps/a.yaml': service('kustomized'),
  }
  expect(collectWithFakePrograms({ ...both, 'a.yaml': argoApplication(source) }).services).toBe(services)
})

const releaseOf = (...args) => translateToReleases(argoApplication(...args), () => undefined)[0]

it('an empty destination name leaves the cluster to the server', () => {
  expect(releaseOf({}, { destination: { name: '', server: 'https://one.example.org' } }).cluster).toBe(
    'https://one.example.org',
  )
})

it('an Application has another origin for each destination', () => {
  const originOf = (server) =>
    collectWithFakePrograms({
      'a.yaml': argoApplication({}, { destination: { server } }),
      'apps/a.yaml': service('a'),
    }).origins.get('Application default/apps')
  const servers = ['https://kubernetes.default.svc', 'https://one.example.org', 'https://two.example.org']
  expect(new Set(servers.map(originOf).filter(Boolean)).size).toBe(3)
})

it('a parameter without a value is empty', () => {
  expect(releaseOf({ helm: { parameters: [{ name: 'range' }] } }).helm.set).toEqual(['range='])
})

it("a remote chart's values files are in that chart, unless they name another source", () => {
  const { helm } = releaseOf({ chart: 'web', helm: { valueFiles: ['a.yaml', '$values/b.yaml', '/c.yaml'] } })
  expect(helm.isInRemoteChart).toEqual([true, false, true])
})

it.each([
  [{ digest: 'sha256:0', tag: '1.0.0' }, ['--', 'oci://example.org/web@sha256:0']],
  [{ semver: '2.x', tag: '1.0.0' }, ['--version=2.x', '--', 'oci://example.org/web']],
])('an OCIRepository with the ref %j is pulled with %j', (ref, args) => {
  const source = object('source.toolkit.fluxcd.io/v1 OCIRepository', 'web', { url: 'oci://example.org/web', ref })
  const release = helmRelease({ chart: undefined, chartRef: { kind: 'OCIRepository', name: 'web' } })
  const { runs } = collectWithFakePrograms({ 'a.yaml': [source, release] }, { 'allow-downloads': true })
  expect(runs[0].args.slice(2)).toEqual(args)
})

it.runIf(hasHelm)("a variable that is escaped in a HelmRelease's values takes no value from the user", () => {
  const files = {
    'a.yaml': fluxKustomization({ postBuild: { substitute: { B: 'b' } } }),
    'apps/a.yaml': helmRelease({ values: { text: '$${A} ${B}' } }),
    ...chartFiles('chart', object('v1 ConfigMap', 'a', undefined, { data: { text: '{{ .Values.text }}' } })),
  }
  expect(load(files, { variables: { A: 'a' } }).objects[0].data.text).toBe('${A} b')
})
