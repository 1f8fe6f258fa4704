// `--allow-downloads` in tests and in the files of `init`. With the real helm, and a chart repository on loopback.
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import {
  app,
  chart,
  config,
  hasRenderers,
  helm,
  helmRelease,
  ingress,
  object,
  print,
  repository,
  run,
  useChartRepository,
  useScratch,
} from '../fixtures/charts.ts'

useScratch()

describe.runIf(hasRenderers)('--allow-downloads', () => {
  const charts = useChartRepository((served) => {
    const unsafe = {
      ...ingress(),
      metadata: { name: 'web', annotations: { 'nginx.ingress.kubernetes.io/proxy-read-timeout': 'fast' } },
    }
    for (const [version, route] of Object.entries({ '1.0.0': ingress(), '1.1.0': ingress('/new'), '1.2.0': unsafe }))
      helm(repository(chart('web', { version }, [app('web'), app('db'), route])), 'package', 'web', '-d', served)
    const library = chart('common', {}, '{{ define "common.name" }}web{{ end }}', { port: 80 })
    helm(repository(library), 'package', 'common', '-d', served)
  })
  const flag = '--allow-downloads'
  const archives = () => (charts.requests().match(/web-[\d.]+tgz/g) ?? []).sort()
  const release = (version) => [
    object('source.toolkit.fluxcd.io/v1', 'HelmRepository', 'far', { url: charts.url }),
    helmRelease({ chart: 'web', version, sourceRef: { kind: 'HelmRepository', name: 'far' } }),
  ]
  const kustomization = (fields) => ({
    apiVersion: 'kustomize.config.k8s.io/v1beta1',
    kind: 'Kustomization',
    ...fields,
  })
  const deployedByFlux = object('kustomize.toolkit.fluxcd.io/v1', 'Kustomization', 'apps', {
    path: './apps',
    sourceRef: { kind: 'GitRepository', name: 'flux-system' },
  })
  /** Each way to deploy a version of the chart from a directory, with the directory's source in kubewire.yaml. */
  const layouts = {
    HelmRelease: (version) => [{ 'k8s/all.yaml': release(version) }, { directory: 'k8s' }],
    Application: (version) => [
      {
        'k8s/all.yaml': object('argoproj.io/v1alpha1', 'Application', 'web', {
          source: { repoURL: charts.url, chart: 'web', targetRevision: version },
          destination: { namespace: 'default' },
        }),
      },
      { directory: 'k8s' },
    ],
    dependency: (version) => [
      chart('k8s', { dependencies: [{ name: 'web', version, repository: charts.url }] }, app('own')),
      { chart: 'k8s' },
    ],
    helmCharts: (version) => [
      {
        'k8s/all.yaml': deployedByFlux,
        'apps/kustomization.yaml': kustomization({ helmCharts: [{ name: 'web', version, repo: charts.url }] }),
      },
      { directory: 'k8s' },
    ],
  }
  const assertions = {
    connections: [{ to: 'http://web.example.org/', expect: { backend: 'svc/default/web' } }],
    isolated: [{ from: '203.0.113.9', to: 'svc/default/db' }],
  }
  const project = (layout, version) => {
    const [files, source] = layouts[layout](version)
    const environments = { a: { sources: [source] }, b: { sources: [source], namespace: 'default' } }
    return repository({
      ...files,
      'kubewire.yaml': { environments, diff: { harmlessValues: ['chart.version'] } },
      'tests/a.yaml': { environment: 'a', ...assertions },
      'tests/b.yaml': { environment: 'b', ...assertions },
    })
  }

  describe.each(Object.keys(layouts))('with a remote chart in a %s', (layout) => {
    it('passes the tests of two environments with one download', async () => {
      expect(await run('test', join(project(layout, '1.0.0'), 'tests'), flag)).toMatch(/^0.*4 passed/s)
      expect(archives()).toEqual(['web-1.0.0.tgz'])
    })

    it('downloads nothing without the flag, and names it first', async () => {
      expect(await run('test', join(project(layout, '1.0.0'), 'tests'))).toMatch(
        /^1.*not in the input; run kubewire test with --allow-downloads/s,
      )
      expect(charts.requests()).toBe('')
    })

    it('downloads each version once for both sides of a diff', async () => {
      expect(await run('diff', project(layout, '1.0.0'), project(layout, '1.1.0'), flag)).toMatch(/^1/)
      expect(archives()).toEqual(['web-1.0.0.tgz', 'web-1.1.0.tgz'])
    })

    it('exits with 3 if the download fails', async () => {
      const broken = project(layout, '9.0.0')
      expect(await run('test', join(broken, 'tests'), flag, '--allow-skips')).toMatch(/^3/)
      expect(await run('lint', '-f', broken, flag)).toMatch(/^3/)
      expect(await run('diff', project(layout, '1.0.0'), broken, flag)).toMatch(/^3/)
    })
  })

  it('asks for a review of the change that replaces a version that is gone', async () => {
    expect(await run('diff', project('HelmRelease', '9.0.0'), project('HelmRelease', '1.0.0'), flag)).toMatch(
      /^1.*9\.0\.0/s,
    )
  })

  const besideRelease = (version, name) =>
    repository({
      'kubewire.yaml': {
        environments: { own: { sources: [{ directory: 'own' }] }, far: { sources: [{ directory: 'far' }] } },
      },
      'own/all.yaml': object('v1', 'Pod', 'own', {
        containers: [{ name: 'main', ports: [{ name, containerPort: 80 }] }],
      }),
      'far/all.yaml': release(version),
    })

  it.each([
    ['1.0.0', /^0/],
    ['9.0.0', /^3.*environment far/s],
  ])('needs version %s of the chart of another environment to judge an edit of a port', async (version, expected) => {
    expect(
      await run('diff', besideRelease(version, 'a'), besideRelease(version, 'b'), flag, '--fail-on=notCompared'),
    ).toMatch(expected)
  })

  const variable = '${VERSION}'
  it.each(['HelmRelease', 'Application'])('skips a %s whose version is an unresolved variable', async (layout) => {
    const directory = project(layout, variable)
    repository({ 'k8s/own.yaml': app('own') }, directory)
    expect(await run('lint', '-f', directory, flag, '-v')).toMatch(/^0.*VERSION.*variables in kubewire\.yaml/s)
    expect(await run('test', join(directory, 'tests'), flag)).toMatch(/^1/)
    expect(charts.requests()).toBe('')
    expect(await run('diff', project(layout, '1.0.0'), directory, flag)).toMatch(/^1/)
  })

  it('shares one download between a release and a dependency, also for scenarios with manifests', async () => {
    const directory = repository({
      ...layouts.dependency('1.0.0')[0],
      'flux/all.yaml': release('1.0.0'),
      'tests/a.yaml': { manifests: ['../k8s'], ...assertions },
      'tests/b.yaml': { manifests: ['../flux'], ...assertions },
    })
    expect(await run('test', join(directory, 'tests'), flag)).toMatch(/^0.*4 passed/s)
    expect(archives()).toEqual(['web-1.0.0.tgz'])
  })

  it('exits with 3 for a remote base that fails, but skips a kustomization that fails otherwise', async () => {
    const lint = (resources) =>
      run(
        'lint',
        '-f',
        repository({
          'k8s/all.yaml': deployedByFlux,
          'apps/kustomization.yaml': kustomization({ resources }),
          ...config([{ directory: 'k8s' }]),
        }),
        flag,
      )
    writeFileSync(join(charts.served, 'base.yaml'), print(app('base')))
    expect(await lint([`${charts.url}/gone.yaml`])).toMatch(/^3/)
    expect(await lint([`${charts.url}/base.yaml`, 'absent.yaml'])).toMatch(/^0.*not rendered/s)
  })

  describe('in init', () => {
    const init = (directory, ...flags) =>
      run('init', '--ci', `--install-from=https://git.example/kubewire#${'a'.repeat(40)}`, directory, ...flags)
    const cluster = (version) => ({ 'cluster/all.yaml': [release(version), app('own')] })
    const workflowIn = (directory) => join(directory, '.github/workflows/kubewire.yml')
    const stepsIn = (directory) =>
      [...readFileSync(workflowIn(directory), 'utf8').matchAll(/run: kubewire (\w+)(.*)/g)].map(([, name, rest]) =>
        rest.includes(flag) ? `${name} ${flag}` : name,
      )
    const testsIn = (directory) => readFileSync(join(directory, 'kubewire-tests/cluster.yaml'), 'utf8')
    const initialized = async (version) => {
      const directory = repository(cluster(version))
      expect(await init(directory, flag)).toMatch(/^0/)
      return directory
    }

    it('passes the flag to each step, and generates tests of the remote routes', async () => {
      const directory = await initialized('1.0.0')
      expect(archives()).toEqual(['web-1.0.0.tgz'])
      expect(stepsIn(directory)).toEqual([`lint ${flag}`, `test ${flag}`, `diff ${flag}`])
      expect(await run('test', join(directory, 'kubewire-tests'), flag)).toMatch(/^0.*web\.example\.org/s)
    })

    it.each([
      ['no baseline', {}],
      ['a baseline that lacks the finding', { ...config([{ directory: 'cluster' }]), 'known.yaml': { findings: [] } }],
    ])('runs lint without the flag if a remote chart has a finding, with %s', async (_, files) => {
      const settings = files['kubewire.yaml'] && {
        'kubewire.yaml': { ...files['kubewire.yaml'], lint: { baseline: 'known.yaml' } },
      }
      const directory = repository({ ...cluster('1.2.0'), ...files, ...settings })
      expect(await init(directory, flag)).toMatch(/^0.*runs lint without/s)
      expect(stepsIn(directory)).toEqual(['lint', `test ${flag}`, `diff ${flag}`])
    })

    const withDependency = (template) =>
      repository({
        ...chart(
          'app',
          { dependencies: [{ name: 'common', version: '1.0.0', repository: charts.url }] },
          `${print([app('web'), ingress()])}# ${template}`,
        ),
        'cluster/all.yaml': app('own'),
      })

    it.each([
      ['{{ include "common.name" . }}', [flag], true],
      ['{{ .Values.common.port }}', [flag], true],
      ['{{ include "common.name" . }}', [], false],
      ['{{ .Values.other.service.port }}', [flag], false],
      ['{{ if }}', [flag], false],
    ])('tests a chart with %s and a remote dependency, given %j: %s', async (template, flags, isKept) => {
      const directory = withDependency(template)
      expect(await init(directory, ...flags)).toMatch(/^0/)
      expect(readFileSync(join(directory, 'kubewire.yaml'), 'utf8')).toContain(isKept ? '\n  app:' : '\n  # app:')
      expect(existsSync(join(directory, 'kubewire-tests/app.yaml'))).toBe(isKept)
      expect(stepsIn(directory)[0]).toBe(['lint', ...flags].join(' '))
    })

    it('lints only the environments that render offline if lint fails with downloads', async () => {
      const directory = repository(cluster('1.2.0'), withDependency('{{ include "common.name" . }}'))
      expect(await init(directory, flag)).toMatch(/^0/)
      expect(readFileSync(workflowIn(directory), 'utf8').match(/kubewire lint.* -o/g)).toEqual([
        'kubewire lint --env cluster -o',
      ])
    })

    it('writes nothing if a download fails', async () => {
      const directory = repository(cluster('9.0.0'))
      expect(await init(directory, flag)).toMatch(/^3/)
      expect(existsSync(join(directory, 'kubewire.yaml'))).toBe(false)
    })

    it('downloads nothing for --ci without the flag, whatever the workflow does', async () => {
      const directory = await initialized('1.0.0')
      const before = charts.requests()
      expect(await init(directory)).toMatch(/^0(?!.*out of date)/s)
      expect(charts.requests()).toBe(before)
    })

    it('updates the tests of remote routes with --accept, unless downloads are forbidden or fail', async () => {
      const [before, after] = [await initialized('1.0.0'), await initialized('1.0.0')]
      repository(cluster('9.0.0'), after)
      expect(await run('init', '--accept', before, after)).toMatch(/^3/)
      repository(cluster('1.1.0'), after)
      charts.forgetRequests()
      expect(await run('init', '--accept', before, after, `${flag}=false`)).toMatch(/^0.*left as they are/s)
      expect([testsIn(after), charts.requests()]).toEqual([testsIn(before), ''])
      expect(await run('init', '--accept', before, after)).toMatch(/^0/)
      expect(testsIn(after)).toContain('web.example.org/new')
      expect(archives()).toEqual(['web-1.0.0.tgz', 'web-1.1.0.tgz'])
    })

    it.each([[[]], [[flag]]])(
      'generates no test of a remote route if the test step lacks the flag, with %j',
      async (flags) => {
        const [before, after] = [await initialized('1.0.0'), await initialized('1.0.0')]
        const workflow = readFileSync(workflowIn(after), 'utf8')
        writeFileSync(workflowIn(after), workflow.replace(`kubewire-tests ${flag}`, 'kubewire-tests'))
        rmSync(join(after, 'kubewire-tests'), { recursive: true })
        expect(await init(after, ...flags)).toMatch(/^0.*Add --allow-downloads to kubewire test/s)
        expect(await run('init', '--accept', before, after, ...flags)).toMatch(/^0/)
        expect(existsSync(join(after, 'kubewire-tests/cluster.yaml'))).toBe(false)
      },
    )
  })
})
