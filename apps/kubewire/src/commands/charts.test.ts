// Charts render as Helm, Flux and Argo CD deploy them. With the real helm, and a chart repository on loopback.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import {
  app,
  chart,
  config,
  deployment,
  diff,
  hasRenderers,
  helm,
  helmRelease,
  ingress,
  object,
  print,
  repository,
  run,
  scratch,
  service,
  useChartRepository,
  useScratch,
  wrapHelm,
} from '../fixtures/charts.ts'

useScratch()

describe.runIf(hasRenderers)('with a chart repository', () => {
  const charts = useChartRepository((served) => {
    const versions = { '1.0.0': 80, '1.0.1': 80, '1.1.0': 5432 }
    for (const [version, port] of Object.entries(versions)) {
      const template = print(app('db', port)).replaceAll('"db"', '"{{ .Chart.Name }}"')
      const files = chart('db', { version }, `${template}---\n${print(service('edge', 80, { type: 'NodePort' }))}`)
      helm(repository(files), 'package', 'db', '-d', served)
    }
    writeFileSync(join(served, 'schema.json'), '{}')
  })
  const { served, requests } = charts
  let url = ''
  beforeAll(() => {
    url = charts.url
  })

  const umbrella = (...dependencies) => ({
    ...chart(
      'web',
      { dependencies: dependencies.map((one) => ({ name: 'db', version: '1.x.x', repository: url, ...one })) },
      app('web'),
    ),
    ...config([{ chart: 'web' }]),
  })
  const lock = (versions, generated = '2026-01-01T00:00:00Z') => ({
    'web/Chart.lock': {
      dependencies: versions.map((version) => ({ name: 'db', repository: url, version })),
      generated,
    },
  })
  const toDb = (files, host, ...flags) =>
    run('explain', `http://${host}`, '--from=deploy/default/web', '-f', join(repository(files), 'web'), ...flags)

  describe('dependencies', () => {
    it('are downloaded in the locked version, and leave no file behind', async () => {
      const directory = repository({ ...umbrella({}), ...lock(['1.0.0']) })
      const listed = readdirSync(directory, { recursive: true })
      const temporary = mkdtempSync(join(scratch, 'tmp-'))
      vi.stubEnv('TMPDIR', temporary)
      expect(await run('lint', '-f', join(directory, 'web'), '--allow-downloads')).toMatch(/^0/)
      expect(requests().match(/db-[\d.]+tgz/g)).toEqual(['db-1.0.0.tgz'])
      expect([readdirSync(directory, { recursive: true }), readdirSync(temporary)]).toEqual([listed, []])
    })

    it('are downloaded in the newest version without a lock', async () => {
      expect(await toDb(umbrella({}), 'db:5432', '--allow-downloads')).toMatch(/^0/)
    })

    it('have their own locked versions under aliases, beside one with file://', async () => {
      const files = {
        ...umbrella(
          { alias: 'old', version: '~1.0' },
          { name: 'cache', repository: 'file://../cache' },
          { alias: 'new', version: '~1.1' },
        ),
        ...lock(['1.0.0', '1.1.0']),
        ...chart('cache', {}, app('cache')),
      }
      for (const host of ['old', 'new:5432', 'cache'])
        expect(await toDb(files, host, '--allow-downloads'), host).toMatch(/^0/)
    })

    it('are read from requirements.yaml and requirements.lock', async () => {
      const files = {
        ...chart('web', { apiVersion: 'v1' }, app('web')),
        'web/requirements.yaml': { dependencies: [{ name: 'db', version: '1.x.x', repository: url }] },
        'web/requirements.lock': lock(['1.0.0'])['web/Chart.lock'],
      }
      expect(await toDb(files, 'db', '--allow-downloads')).toMatch(/^0/)
    })

    it.each([
      ['a lock outside the range', { version: '~1.1' }, /^3.*helm dependency update/s],
      [
        'a file:// path outside the repository',
        { repository: 'file://../../db' },
        /^3.*not a chart in this repository/s,
      ],
    ])('fail with %s', async (_, dependency, result) => {
      expect(await toDb({ ...umbrella(dependency), ...lock(['1.0.0']) }, 'db', '--allow-downloads')).toMatch(result)
    })

    it.each([
      ['1.1.0', /^1.*fails because of: .*cut/s],
      ['1.0.1', /^0/],
    ])('are compared with downloads when the lock moves to %s', async (version, result) => {
      expect(await diff({ ...umbrella({}), ...lock(['1.0.0']) }, lock([version]), '--allow-downloads')).toMatch(result)
    })

    it.each([
      ['a new version', () => lock(['1.1.0']), [], /^1.*lock\.chart\.version/s],
      ['a new time', () => lock(['1.0.0'], '2026-02-02T00:00:00Z'), [], /^0/],
      ['a new version, with chart.version trusted', () => lock(['1.1.0']), ['chart.version'], /^0/],
    ])('without downloads, a lock with %s', async (_, edit, harmless, result) => {
      const before = { ...umbrella({}), ...lock(['1.0.0']), ...config([{ chart: 'web' }], harmless) }
      expect(await diff(before, edit())).toMatch(result)
      expect(requests()).toBe('')
    })

    it('may be vendored under any file name', async () => {
      const files = { ...umbrella({}), 'web/charts/any.tgz': readFileSync(join(served, 'db-1.0.0.tgz')) }
      expect(await toDb(files, 'db', '--allow-downloads')).toMatch(/^0/)
      expect(requests()).toBe('')
    })

    it('are read from Chart.yaml if requirements.yaml lists none', async () => {
      const files = { ...umbrella({}), 'web/requirements.yaml': '# moved' }
      expect(await toDb(files, 'db:5432', '--allow-downloads')).toMatch(/^0/)
    })

    it('that are packaged in a downloaded chart may have random fields', async () => {
      const random = print(service('a', 80, { selector: { app: 'a{{ randAlphaNum 8 }}' } }))
      const directory = repository({ ...chart('parent', {}, app('web')), ...chart('random', {}, random) })
      helm(directory, 'package', 'random', '-d', 'parent/charts')
      execFileSync('tar', ['czf', join(served, 'parent-1.0.0.tgz'), 'parent'], { cwd: directory })
      helm(served, 'repo', 'index', '.')
      const cluster = print([
        object('source.toolkit.fluxcd.io/v1', 'HelmRepository', 'far', { url }),
        helmRelease({ chart: 'parent', sourceRef: { kind: 'HelmRepository', name: 'far' } }),
      ])
      const before = { 'a.yaml': cluster, ...config([{ file: 'a.yaml' }]) }
      expect(await diff(before, { 'a.yaml': `${cluster}# a` }, '--allow-downloads', '--fail-on=changes')).toMatch(/^0/)
    })

    it('do not hide a template that prints no object', async () => {
      const files = { ...umbrella({}), 'web/templates/text.yaml': 'some text' }
      expect(await run('lint', '-f', join(repository(files), 'web'), '--allow-downloads')).toMatch(/^3/)
    })
  })

  describe("a schema's remote $ref", () => {
    const schema = (more) => ({
      properties: { far: { $ref: `${url}/schema.json` }, port: { type: 'integer' } },
      ...more,
    })
    const web = (values, more) => ({ ...chart('web', {}, app('web'), values), 'web/values.schema.json': schema(more) })
    const lint = (files, path = 'web', ...flags) => run('lint', '-R', '-f', join(repository(files), path), ...flags)
    const packaged = () => {
      const directory = repository(web({ port: 80 }))
      helm(directory, 'package', 'web')
      return readFileSync(join(directory, 'web-1.0.0.tgz'))
    }

    const byId = ($schema) => ({
      $schema,
      properties: { port: { $ref: `${url}/port.json` } },
      $defs: { port: { $id: `${url}/port.json`, type: 'integer' } },
    })
    const byPointer = () => ({
      properties: {
        far: { $ref: `${url}/schema.json`, properties: { port: { type: 'integer' } } },
        port: { $ref: '#/properties/far/properties/port' },
      },
    })
    const draft7 = 'http://json-schema.org/draft-07/schema#'
    const kustomized = () => ({
      ...web({}),
      'kustomization.yaml': 'helmGlobals: {chartHome: .}\nhelmCharts: [{name: web}]',
    })

    it.each([
      ['its own $id', () => lint(web({ port: 80 }, byId())), /^0/],
      ['its own $id, with a wrong value', () => lint(web({ port: 'http' }, byId())), /^3.*port/s],
      ['its own $id in draft 7', () => lint(web({ port: 'http' }, byId(draft7))), /^3.*port/s],
      [
        'a constant that looks like one',
        () => lint(web({ api: { $ref: 'a.yaml' } }, { properties: { api: { const: { $ref: 'a.yaml' } } } })),
        /^0/,
      ],
      ['a property named default', () => lint(web({}, { properties: { default: { $ref: `${url}/a.json` } } })), /^0/],
      [
        'its own anchor, with a wrong value',
        () => {
          const $defs = { port: { $anchor: 'port', type: 'integer' } }
          return lint(
            web({ port: 'http' }, { $id: `${url}/s.json`, properties: { port: { $ref: 's.json#port' } }, $defs }),
          )
        },
        /^3.*port/s,
      ],
      ['a pointer beside it', () => lint(web({ port: 80 }, byPointer())), /^0/],
      ['a pointer beside it, with a wrong value', () => lint(web({ port: 'http' }, byPointer())), /^3.*integer/s],
      [
        'a subschema with an $id',
        () => lint(web({}, { properties: { a: { $id: `${url}/a.json`, items: { $ref: 'b.json' } } } })),
        /^0/,
      ],
      [
        'a Helm that cannot skip schemas',
        () => {
          wrapHelm(
            'case "$*" in *--skip-schema*) echo "Error: unknown flag: --skip-schema-validation" >&2; exit 1; esac',
          )
          return lint(kustomized(), '.')
        },
        /install Helm 3\.16/,
      ],
      ['a chart', () => lint(web({ port: 80 })), /^0/],
      ['a chart with a wrong value', () => lint(web({ port: 'http' })), /^3.*port/s],
      ['oneOf', () => lint(web({}, { oneOf: [{ $ref: `${url}/a.json` }, { type: 'object' }] })), /^0/],
      [
        'a relative reference',
        () => lint(web({}, { $id: `${url}/own.json`, properties: { a: { $ref: 'b.json' } } })),
        /^0/,
      ],
      [
        'a packaged subchart',
        () => lint({ ...chart('top', {}, ''), 'top/charts/web-1.0.0.tgz': packaged() }, 'top'),
        /^0/,
      ],
      ["a kustomization's chart", () => lint(kustomized(), '.'), /^0/],
    ])('is not fetched for %s', async (_, command, result) => {
      expect(await command()).toMatch(result)
      expect(requests()).toBe('')
    })

    it('is left to Helm with --allow-downloads, which fetches it or, as 3.22.2 does, rejects it', async () => {
      const result = await lint(web({}), 'web', '--allow-downloads')
      expect(result).toMatch(requests().includes('/schema.json') ? /^0/ : /^3.*external schema \$ref/s)
    })
  })

  describe('init --ci', () => {
    const cluster = (version, values) => ({
      'cluster/all.yaml': [
        object('source.toolkit.fluxcd.io/v1', 'HelmRepository', 'far', { url }),
        helmRelease({ chart: 'db', version, sourceRef: { kind: 'HelmRepository', name: 'far' } }, values),
        app('web'),
      ],
    })
    const installFrom = `--install-from=https://git.example/kubewire#${'a'.repeat(40)}`

    it('counts the unread releases, and suggests the flag', async () => {
      expect(await run('init', '--ci', installFrom, '--dry-run', repository(cluster('1.0.0')))).toMatch(
        /^0.*stay unread: 1\..*init --ci --allow-downloads/s,
      )
    })

    it('with --allow-downloads makes diff and --accept compare what versions render', async () => {
      const [before, after] = [repository(cluster('1.0.0')), repository(cluster('1.0.0'))]
      for (const side of [before, after])
        expect(await run('init', '--ci', installFrom, '--allow-downloads', side)).toMatch(/^0(?!.*stay unread)/s)
      const workflow = readFileSync(join(after, '.github/workflows/kubewire.yml'), 'utf8')
      const [, flags] = / diff .* HEAD (.*) \| tee/.exec(workflow)
      const check = () => run('diff', before, after, ...flags.split(' '))
      repository(cluster('1.0.1', { backup: 'daily' }), after)
      expect(await check()).toMatch(/^0/)
      repository(cluster('1.1.0'), after)
      expect(await check()).toMatch(/^1.*Cut/s)
      expect(await run('init', '--accept', before, after)).toMatch(/^0.*cut in/s)
      expect(await check()).toMatch(/^0/)
    })
  })
})

describe.runIf(hasRenderers)('a guard for a custom API', () => {
  const gatewayApi = 'gateway.networking.k8s.io/v1'
  const gateway = object(gatewayApi, 'Gateway', 'edge', {
    gatewayClassName: 'kubewire',
    listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }],
  })
  const route = object(gatewayApi, 'HTTPRoute', 'web', {
    parentRefs: [{ name: 'edge' }],
    hostnames: ['web.example.org'],
    rules: [{ matches: [{ path: { value: '{{ .Values.a }}' } }], backendRefs: [{ name: 'web', port: 80 }] }],
  })
  const has = (api) => `.Capabilities.APIVersions.Has "${api}"`
  const guarded = (test, then, otherwise = '') =>
    `${print(app('web'))}---\n{{ if ${test} }}\n${print(then)}{{ else }}\n${print(otherwise)}{{ end }}\n`
  const files = (template, a, others = []) => ({
    ...chart('web', {}, template, { a, api: gatewayApi }),
    'others.yaml': [service('other'), others],
    ...config([{ chart: 'web' }, { file: 'others.yaml' }]),
  })
  const withValue = (a) => ({ 'web/values.yaml': { a, api: gatewayApi } })
  const explain = (repositoryFiles) => {
    const directory = repository(repositoryFiles)
    return run('explain', 'http://web.example.org/shop', '-f', `${directory}/web`, '-f', `${directory}/others.yaml`)
  }

  it.each([has(gatewayApi), has(`${gatewayApi}/HTTPRoute`), '.Capabilities.APIVersions.Has .Values.api'])(
    '%s is open beside a Gateway',
    async (test) => {
      const before = files(guarded(test, route), '/shop', gateway)
      expect(await diff(before, withValue('/'))).toMatch(/^1.*fails because of: exposed\n/s)
    },
  )

  it.each([
    ['HTTPRoute', gateway],
    ['Ingress', []],
  ])('lets a chart choose its %s', async (kind, others) => {
    const result = await explain(files(guarded(has(gatewayApi), route, ingress()), '/shop', others))
    expect(result).toMatch(new RegExp(`^0.*${kind} default/web`, 's'))
  })

  it('is open if the chart fails without it', async () => {
    const template = guarded(has(gatewayApi), route, '{{ fail "no Gateway API" }}')
    expect(await explain(files(template, '/shop', gateway))).toMatch(/^0/)
    expect(await explain(files(`${template}{{ fail "broken" }}`, '/shop', gateway))).toMatch(/^3/)
  })

  const value = '{{ .Values.a }}'
  const cilium = object('cilium.io/v2', 'CiliumNetworkPolicy', 'web', { ingress: [{ fromCIDR: [value] }] })
  const monitoring = 'monitoring.coreos.com/v1'
  const tierService = service('tier', 80, { selector: { tier: 'a' } })
  const annotated = (key) => ({ ...service('a'), metadata: { name: 'a', annotations: { [key]: value } } })

  it('that is closed lets harmlessValues trust an annotation behind it', async () => {
    const before = {
      ...files(guarded(has(monitoring), annotated('example.org/build')), 'a'),
      ...config([{ chart: 'web' }], ['example.org/build']),
    }
    expect(await diff(before, withValue('b'))).toMatch(/^0/)
  })

  it.each([
    ['is reviewed', ingress(`/${value}`), /^1.*because of: notCompared\n/s],
    ['passes with a new image', deployment('a', value), /^0/],
  ])('that is open has another branch, which %s', async (_, otherwise, result) => {
    const before = files(guarded(has(gatewayApi), service('a'), otherwise), 'a', gateway)
    expect(await diff(before, withValue('b'))).toMatch(result)
  })

  it.each([
    ['is closed', 'far', /^1.*because of: exposed\n/s],
    ['is open', 'near', /^1.*because of: notCompared\n/s],
  ])('of the cluster near %s if its API is used in the cluster %s', async (_, cluster, result) => {
    const application = (path, name) =>
      object('argoproj.io/v1alpha1', 'Application', path, {
        destination: { name, namespace: 'default' },
        source: { repoURL: 'https://git.example/a', path },
      })
    const before = {
      ...chart('web', {}, guarded(has(monitoring), '', ingress(value)), { a: '/shop' }),
      'monitors/a.yaml': object(monitoring, 'ServiceMonitor', 'a', {}),
      'apps.yaml': [application('web', 'near'), application('monitors', cluster)],
      ...config([{ file: 'apps.yaml' }]),
    }
    expect(await diff(before, withValue('/'))).toMatch(result)
  })

  it.each([
    ['a missing value', '{{ required "an API key is required" .Values.key }}'],
    ['a check of values', '{{ if not .Values.key }}{{ fail "an API key is required" }}{{ end }}'],
  ])('does not hide %s in the deployed branch', async (_, otherwise) => {
    const template = guarded(has(gatewayApi), route, otherwise)
    expect(await explain(files(template, '/shop'))).toMatch(/^3.*key is required/s)
    expect(await explain(files(template, '/shop', gateway))).toMatch(/^0/)
  })

  it('is open if the chart refuses to render without it, although no object uses the API', async () => {
    const template = guarded(has(monitoring), ingress(), '{{ fail "install the operator" }}')
    expect(await explain(files(template, 'a'))).toMatch(/^0/)
  })

  it('that changes nothing costs one more rendering for all APIs', async () => {
    const log = join(scratch, 'renderings')
    wrapHelm(`echo "$1" >> ${log}`)
    const unused = ['cilium.io/v2', 'traefik.io/v1alpha1', gatewayApi].map((api) => `{{ if ${has(api)} }}{{ end }}`)
    expect(await diff(files(print(app('web')) + unused.join(''), 'a'), withValue('b'))).toMatch(/^0/)
    expect(readFileSync(log, 'utf8').match(/template/g)).toHaveLength(4)
  })

  it.each([
    ['a route', guarded(has(gatewayApi), route), 1],
    ["Cilium's policy", guarded(has('cilium.io/v2'), cilium), 1],
    ['the second of two choices', guarded(has('cilium.io/v2'), service('a'), guarded(has(gatewayApi), route)), 1],
    ['a field of a Service', guarded(has(monitoring), service('a', 80, { selector: { app: value } }), service('a')), 1],
    ['a selected Pod label', guarded(has(monitoring), [deployment('a', 'a:1', { tier: value }), tierService]), 1],
    ['an unused Pod label', guarded(has(monitoring), deployment('a', 'a:1', { version: value })), 0],
    ["a controller's annotation", guarded(has(monitoring), annotated('example.org/build')), 1],
    ["a tool's annotation", guarded(has(monitoring), annotated('prometheus.io/path')), 0],
    ['a choice that another guard hides', guarded(has('cilium.io/v2'), '', guarded(has(gatewayApi), route)), 1],
    ['an image', guarded(has(monitoring), deployment('a', value)), 0],
    ['a ServiceMonitor', guarded(has(monitoring), object(monitoring, 'ServiceMonitor', 'a', { jobLabel: value })), 0],
    ['a new Service for metrics', guarded(`and (eq .Values.a "b") (${has(monitoring)})`, service('metrics')), 0],
    ['an Ingress of a removed API', guarded(has('networking.k8s.io/v1beta1/Ingress'), ingress(`/${value}`)), 0],
  ])('that is closed, with a change of %s behind it', async (_, template, code) => {
    const result = await diff(files(template, 'a'), withValue('b'))
    expect(result).toMatch(code === 0 ? /^0/ : /^1.*charts render for other APIs.*because of: notCompared\n/s)
  })

  it('that is closed ties an accepted change to the value behind it', async () => {
    const initial = files(guarded(has('cilium.io/v2'), cilium), 'a')
    const [before, after] = [repository(initial), repository({ ...initial, ...withValue('b') })]
    const check = () => run('diff', before, after, '--accepted=kubewire-accepted.yaml')
    expect(await run('init', '--accept', before, after)).toMatch(/^0/)
    expect(await check()).toMatch(/^0/)
    repository(withValue('c'), after)
    expect(await check()).toMatch(/^1/)
  })

  it.each([
    ['with kubewire.yaml', {}],
    ['without it', { 'kubewire.yaml': undefined }],
  ])('is open on both sides if one side uses its API, %s', async (_, more) => {
    const defined = (all) => Object.fromEntries(Object.entries({ ...all, ...more }).filter(([, content]) => content))
    const template = guarded(has(monitoring), ingress())
    const without = defined(files(template, 'a'))
    const monitored = defined(files(template, 'a', object(monitoring, 'ServiceMonitor', 'a', {})))
    expect(await diff(without, monitored)).toMatch(/^0/)
    expect(await diff(monitored, without)).toMatch(/^0/)
  })

  it("that is open stays so when the chart's defaults are compared", async () => {
    const before = {
      ...files(guarded(has(gatewayApi), route, ingress(value)), '/shop', gateway),
      'prod.yaml': { replicas: 2 },
      ...config([{ chart: 'web', values: ['prod.yaml'] }, { file: 'others.yaml' }]),
    }
    expect(await diff(before, withValue('/'))).toMatch(/^1(?!.*in no environment).*fails because of: exposed/s)
  })

  it('is opened by a CRD that the change adds', async () => {
    const crd = object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'widgets.example.org', {
      group: 'example.org',
      names: { kind: 'Widget' },
      versions: [{ name: 'v1', served: true }],
    })
    const before = files(guarded(has('example.org/v1/Widget'), ingress()), 'a')
    const edit = { 'others.yaml': [service('other'), crd] }
    expect(await diff(before, edit)).toMatch(/^1.*because of: exposed/s)
    expect(await diff({ ...before, ...edit }, before)).toMatch(/^1.*because of: cut/s)
  })
})

describe.runIf(hasRenderers)('a chart', () => {
  it.each([
    ['>=1.25.0-0', '1.37.0'],
    ['<1.36', '1.35.0'],
    ['>= 1.28.0-0 < 1.33.0-0', '1.32.0'],
    ['1.29.x || ~1.31.4', '1.31.4'],
  ])('with kubeVersion %s is rendered for %s', async (kubeVersion, version) => {
    const template = `{{ if eq .Capabilities.KubeVersion.Version "v${version}" }}\n${print(app('web'))}{{ end }}`
    expect(await run('lint', '-f', join(repository(chart('web', { kubeVersion }, template)), 'web'))).toMatch(/^0/)
  })

  it('with a kubeVersion that nothing meets is an error', async () => {
    const directory = repository(chart('web', { kubeVersion: '>1.30 <1.20' }, app('web')))
    expect(await run('lint', '-f', join(directory, 'web'))).toMatch(/^3.*kubeVersion.*1\.37/s)
  })

  const release = (...valuesFiles) => ({
    'cluster/web.yaml': helmRelease({ chart: './web', valuesFiles, sourceRef: { kind: 'GitRepository', name: 'git' } }),
  })
  const deployed = {
    ...chart('web', {}, app('web'), { isPublic: true }),
    'web/templates/ingress.yaml': `{{ if .Values.isPublic }}\n${print(ingress())}{{ end }}`,
    'web/prod.yaml': { replicas: 2 },
    ...release('./web/values.yaml', './web/prod.yaml'),
    ...config([{ directory: 'cluster' }]),
  }

  it.each([
    ['valuesFiles without values.yaml', release('./web/prod.yaml'), /^1.*because of: cut/s],
    ['no valuesFiles', release(), /^0/],
    ['a .sourceignore for a template', { '.sourceignore': 'ingress.yaml' }, /^1.*because of: cut/s],
    ['a .sourceignore for other files', { '.sourceignore': '*.md', 'web/README.md': '' }, /^0/],
  ])('of a HelmRelease that gets %s', async (_, edit, result) => expect(await diff(deployed, edit)).toMatch(result))
})

describe.runIf(hasRenderers)('a kustomization', () => {
  const listed = {
    'top/web/kustomization.yaml': 'resources: [app.yaml]',
    'top/web/app.yaml': app('web'),
  }

  it.each([
    ['top/web/*.yaml', /^1.*because of: exposed/s],
    ['kustomization.yaml', /^1.*because of: exposed/s],
    ['top/web', /^0.*differ: 0 of 1/s],
  ])('is compared unless its directory is excluded: %s', async (pattern, result) => {
    const settings = { ...config([{ directory: 'top' }])['kubewire.yaml'], exclude: [pattern] }
    const before = { ...listed, 'top/a.yaml': service('a'), 'top/web/more.yaml': ingress(), 'kubewire.yaml': settings }
    expect(await diff(before, { 'top/web/kustomization.yaml': 'resources: [app.yaml, more.yaml]' })).toMatch(result)
  })

  const flux = (spec, ignore) => [
    object('source.toolkit.fluxcd.io/v1', 'GitRepository', 'git', { url: 'https://git.example/a', ignore }),
    object('kustomize.toolkit.fluxcd.io/v1', 'Kustomization', 'web', {
      path: './top/web',
      sourceRef: { kind: 'GitRepository', name: 'git' },
      ...spec,
    }),
  ]

  it.each([
    ['.sourceignore', flux(), 'kustomization.yaml', true],
    ['spec.ignore', flux({}, 'kustomization.yaml'), '', true],
    ['.sourceignore, in a subdirectory', flux({ path: './top' }), 'kustomization.yaml', true],
    ['.sourceignore, with edits', flux({ targetNamespace: 'shop' }), 'kustomization.yaml', true],
    ['nothing', flux(), '*.md', false],
  ])('that is ignored by %s decides whether Flux deploys an unlisted file', async (_, objects, ignored, isDeployed) => {
    const before = {
      ...listed,
      'top/web/more.yaml': ingress('/shop'),
      'flux.yaml': objects,
      '.sourceignore': ignored,
      ...config([{ file: 'flux.yaml' }]),
    }
    expect(await diff(before, { 'top/web/more.yaml': ingress() })).toMatch(
      isDeployed ? /^1.*because of: exposed\n/s : /nothing renders/,
    )
  })
})
