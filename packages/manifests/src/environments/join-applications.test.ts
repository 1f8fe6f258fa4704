import { describe, expect, it } from 'vitest'
import { chartFiles, object, service } from '../fixtures/objects.ts'
import { withTempRepository } from '../fixtures/repository.ts'
import { isInstalled } from '../workspace.ts'
import { pathOfSource } from './config.ts'
import { proposeEnvironments } from './propose-environments.ts'

const hasRenderers = ['helm', 'kubectl'].every(isInstalled)

/** Returns the sources of each environment, as `PATH` or `PATH@NAMESPACE`. */
const propose = (files) =>
  withTempRepository(files, (root) =>
    Object.fromEntries(
      Object.entries(proposeEnvironments(root)).map(([name, { sources }]) => [
        name,
        sources.map((one) => [pathOfSource(one), one.namespace].filter(Boolean).join('@')).join(' '),
      ]),
    ),
  )
const ownService = (path) => service(path.toLowerCase().replaceAll(/\W|_/g, '-'))
const overlay = (path, ...objects) => ({
  [`${path}/kustomization.yaml`]: 'resources: [all.yaml]',
  [`${path}/all.yaml`]: [ownService(path), ...objects],
})
const overlays = (paths) => Object.assign({}, ...paths.split(' ').map((path) => overlay(path)))
const plain = (paths) => Object.fromEntries(paths.split(' ').map((path) => [`${path}/all.yaml`, ownService(path)]))

describe.runIf(hasRenderers)('overlays', () => {
  it.each([
    { dev: 'apps/a/overlays/dev apps/b/overlays/dev', prod: 'apps/a/overlays/prod apps/dev-portal/overlays/prod' },
    {
      dev: 'envs/dev/a envs/dev/b',
      prod: 'envs/prod/a envs/prod/cluster-issuer envs/prod/demo envs/prod/redis-cluster',
    },
    { home: 'a/home aws/home' },
    { prod: 'k8s/a-prod k8s/b-prod', 'a-dev': 'k8s/a-dev' },
    { prod: 'k8s/prod-db k8s/prod-web' },
    { prod: 'db/prod demo-a/prod perf-test/prod' },
    { 'cluster-a': 'x/cluster-a y/cluster-a', 'cluster-b': 'x/cluster-b y/cluster-b' },
  ])('are joined by stage as %j', (expected) => {
    expect(propose(overlays(Object.values(expected).join(' ')))).toEqual(expected)
  })

  it.each([
    'dev/app prod/app',
    'live/dev/app live/prod/app',
    'clusters/one/apps clusters/two/apps',
    'prod/eu-west-1 prod/us-east-1',
    'cluster-a/app cluster-b/app',
    'overlays/prod-acme overlays/prod-globex',
    'apps/a apps/b',
    'web/prod web/prod-dr',
    'non-prod/app pre-prod/app',
    'web/prod-a web/prod-b',
    'int/app perf/app',
    'test-a/app test-b/app',
    'prod-a/dev-portal prod-b/dev-portal',
  ])('%s stay apart', (paths) => {
    expect(Object.values(propose(overlays(paths))).sort()).toEqual(paths.split(' '))
  })

  const ingressIn = (namespace, host, annotations = {}) => ({
    ...object('networking.k8s.io/v1 Ingress', '', {
      rules: [{ host, http: { paths: [{ path: '/', backend: { service: { name: 'web', port: { number: 80 } } } }] } }],
    }),
    metadata: { name: 'web', namespace, annotations },
  })

  it('stay apart below directories that each have a copy of one Ingress', () => {
    const files = {
      ...overlays('prod/oslo/db prod/rome/db'),
      ...overlay('prod/oslo/web', ingressIn('oslo', 'example.org')),
      ...overlay('prod/rome/web', ingressIn('rome', 'example.org')),
    }
    expect(Object.values(propose(files))).toEqual(['prod/oslo/db prod/oslo/web', 'prod/rome/db prod/rome/web'])
  })

  it('are joined despite two copies of an Ingress beside another application', () => {
    const files = {
      ...overlay('db/prod'),
      ...overlay('next/prod', ingressIn('next', 'example.org')),
      ...overlay('web/prod', ingressIn('web', 'example.org')),
    }
    expect(propose(files)).toEqual({ prod: 'db/prod next/prod web/prod' })
  })

  it('are joined despite copies of an Ingress in another stage', () => {
    const files = {
      ...overlays('a/prod b/prod'),
      ...overlay('a/local', ingressIn('a', 'localhost')),
      ...overlay('b/local', ingressIn('b', 'localhost')),
    }
    expect(Object.values(propose(files))).toContain('a/prod b/prod')
  })

  it.each([
    ['no host', ingressIn('a', undefined), ingressIn('b', undefined)],
    ['one name', ingressIn('a', 'example.org'), ingressIn('a', 'example.org')],
    [
      'a canary',
      ingressIn('a', 'example.org'),
      ingressIn('b', 'example.org', { 'nginx.ingress.kubernetes.io/canary': 'true' }),
    ],
  ])('are joined despite Ingresses with equal rules and %s', (_, a, b) => {
    expect(propose({ ...overlay('a/prod', a), ...overlay('b/prod', b) })).toEqual({ prod: 'a/prod b/prod' })
  })

  it('one that does not render stays apart', () => {
    expect(propose({ ...overlays('a/prod b/prod'), 'c/prod/kustomization.yaml': 'resources: [absent.yaml]' })).toEqual({
      prod: 'a/prod b/prod',
      'c-prod': 'c/prod',
    })
  })

  it('are joined despite an equal object and a differing Namespace', () => {
    const namespace = (team) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', labels: { team } } })
    const files = {
      ...overlay('a/prod', service('db'), namespace('a')),
      ...overlay('b/prod', service('db'), namespace('b')),
    }
    expect(propose(files)).toEqual({ prod: 'a/prod b/prod' })
  })

  const profiles = (application, ...names) =>
    Object.assign(
      {},
      ...names.map((name, index) =>
        overlay(`${application}/${name}/prod`, service(application, { ports: [{ port: 80 + index }] })),
      ),
    )

  it.each([
    [
      ['small', 'large'],
      ['db/large/prod web/large/prod', 'db/small/prod web/small/prod'],
    ],
    [['small'], ['db/small/prod web/large/prod', 'db/small/prod web/small/prod']],
  ])('are joined by profile if the database has the profiles %j', (names, expected) => {
    const files = { ...profiles('web', 'small', 'large'), ...profiles('db', ...names) }
    expect(Object.values(propose(files)).sort()).toEqual(expected)
  })

  it('are named after their profile', () => {
    const files = { ...profiles('web', 'small', 'large'), ...profiles('db', 'small', 'large') }
    expect(Object.keys(propose(files))).toEqual(['large-prod', 'small-prod'])
  })

  const inShop = (one, namespace = 'shop') => ({ ...one, metadata: { ...one.metadata, namespace } })
  const deny = (namespace) =>
    inShop(object('networking.k8s.io/v1 NetworkPolicy', 'deny', { podSelector: {} }), namespace)
  const pod = (name, image = 'web') => inShop(object('v1 Pod', name, { containers: [{ name, image }] }))

  it.each([
    ['environments/prod', 'shop', ['apps/web/overlays/prod environments/prod']],
    ['environments/production', 'shop', ['apps/web/overlays/prod environments/production']],
    ['environments/dev', 'shop', ['apps/web/overlays/prod', 'environments/dev']],
    ['environments/prod', 'blog', ['apps/web/overlays/prod', 'environments/prod']],
  ])('policies in %s for the namespace %s give %j', (path, namespace, expected) => {
    const files = { ...overlay('apps/web/overlays/prod', pod('web')), ...overlay(path, deny(namespace)) }
    expect(Object.values(propose(files)).sort()).toEqual(expected)
  })

  it.each([
    ['apps/web/overlays/prod', 'environments/prod', 1],
    ['overlays/prod-acme', 'overlays/prod-globex', 2],
  ])('%s and %s, each with a policy and a workload, give %i environments', (a, b, count) => {
    const files = { ...overlay(a, pod('web'), deny()), ...overlay(b, pod('cache'), deny()) }
    expect(Object.keys(propose(files))).toHaveLength(count)
  })

  it.each([
    ['stay apart from an application with its own policy', [service('wiki')], 2],
    ['are joined with a directory of policies', [], 1],
    [
      'are joined with an application that names the namespace default',
      [{ ...service('wiki'), metadata: { name: 'wiki', namespace: 'default' } }],
      1,
    ],
  ])('without a namespace %s', (_, own, count) => {
    const policy = object('networking.k8s.io/v1 NetworkPolicy', 'deny', { podSelector: {} })
    const files = {
      ...overlay('apps/web/overlays/prod', service('web')),
      ...overlay('tools/wiki/prod'),
      'tools/wiki/prod/all.yaml': [policy, ...own],
    }
    expect(Object.keys(propose(files))).toHaveLength(count)
  })

  it.each([
    ['web/small/prod', 'web/large/prod', pod('web', 'other')],
    ['prod/eu-west-1', 'prod/us-east-1', pod('api')],
  ])("%s and %s each get the stage's policies, and stay apart", (a, b, other) => {
    const files = {
      ...overlay(a, pod('web')),
      ...overlay(b, other),
      ...overlay('infra/policies/overlays/prod', deny()),
    }
    expect(Object.values(propose(files)).sort()).toEqual(
      [a, b].sort().map((one) => `infra/policies/overlays/prod ${one}`),
    )
  })

  it.each([
    ['prod-eu prod-us', 'prod-eu prod-us', ['prod-eu', 'prod-us']],
    ['prod-acme prod-globex', 'prod-acme prod-globex', ['prod-acme', 'prod-globex']],
    ['prod/eu prod/us', 'prod/eu prod/us', ['prod/eu', 'prod/us']],
    ['prod-acme prod-globex', 'prod-acme', ['prod-acme']],
    ['prod-acme', 'prod-acme prod-globex', ['prod-acme']],
    ['prod-eu', 'prod-us', []],
  ])('the overlays %s get the policies of their own site among %s', (sites, sitesWithPolicies, joined) => {
    const files = Object.assign(
      {},
      ...sites.split(' ').map((site) => overlay(`apps/web/overlays/${site}`, pod('web', site))),
      ...sitesWithPolicies.split(' ').map((site) => overlay(`environments/${site}`, deny())),
    )
    const groups = Object.values(propose(files)).filter((sources) => sources.includes(' '))
    expect(groups.sort()).toEqual(joined.map((site) => `apps/web/overlays/${site} environments/${site}`))
  })

  it('two that define an object differently each get the others that they refer to', () => {
    const ingress = object('networking.k8s.io/v1 Ingress', 'web', {
      defaultBackend: { service: { name: 'db', port: { number: 80 } } },
    })
    const files = {
      ...overlay('a/prod', service('db')),
      ...overlay('b/prod', service('db', { type: 'NodePort' })),
      ...overlay('c/prod', ingress),
      ...overlay('d/prod'),
    }
    expect(Object.values(propose(files))).toEqual(['a/prod c/prod d/prod', 'b/prod c/prod d/prod'])
  })
})

const directories = (...paths) => ({ git: { directories: paths.map((path) => (path.path ? path : { path })) } })
const set = (generator, namespace, name = 'in-cluster') =>
  object('argoproj.io/v1alpha1 ApplicationSet', 'apps', {
    generators: [generator],
    template: { spec: { destination: { namespace, name } } },
  })
const proposeWithSet = (files, ...args) => {
  const { argocd: _, ...others } = propose({ ...files, 'argocd/set.yaml': set(...args) })
  return Object.values(others)
}

describe('the directories of an ApplicationSet', () => {
  it.each([
    ['{{path.basename}}', ['apps/My_db@my-db apps/demo@demo']],
    ['team-{{ .path.basenameNormalized }}', ['apps/My_db@my-db apps/demo@demo']],
    ['{{path[1]}}', ['apps/My_db@my-db apps/demo@demo']],
    ['{{ .path.path | base }}', ['apps/My_db@my-db apps/demo@demo']],
    ['{{if eq .path.basename "dns"}}dns{{else}}{{.path.basename}}{{end}}', ['apps/My_db@my-db apps/demo@demo']],
    ['shop', ['apps/My_db', 'apps/demo']],
    ['{{namespace}}', ['apps/My_db', 'apps/demo']],
  ])('with the namespace %s give %j', (namespace, expected) => {
    expect(proposeWithSet(plain('apps/My_db apps/demo'), directories('apps/*'), namespace)).toEqual(expected)
  })

  it.each([
    ['a matrix', { matrix: { generators: [{ clusters: {} }, directories('apps/*')] } }, ['apps/a@a apps/b@b']],
    ['a files generator', { git: { files: [{ path: 'apps/**/all.yaml' }] } }, ['apps/a@a apps/b@b']],
    ['an exclusion', directories('apps/*', { path: 'apps/b', exclude: true }), ['apps/a@a', 'apps/b']],
    ['two stars as one', directories('apps/**'), ['apps/a@a apps/b@b']],
    ['two stars, which are never none', directories('**/apps/*'), ['apps']],
    ['a range', directories('apps/[a-z]'), ['apps/a@a apps/b@b']],
    ['a reversed range', directories('apps/[a-Z]'), ['apps']],
    ['another parent', directories('other/*'), ['apps']],
  ])('follow %s', (_, generator, expected) => {
    expect(proposeWithSet(plain('apps/a apps/b'), generator, '{{path.basename}}')).toEqual(expected)
  })

  it('stay apart if they are stages or clusters', () => {
    const name = '{{path.basename}}'
    expect(proposeWithSet(plain('k/dev k/prod'), directories('k/*'), name)).toEqual(['k/dev@dev', 'k/prod@prod'])
    expect(proposeWithSet(plain('k/a k/b'), directories('k/*'), name, name)).toEqual(['k/a@a', 'k/b@b'])
  })

  it('stay apart if a parameter selects both their parent and their cluster', () => {
    const matrix = { matrix: { generators: [{ clusters: {} }, directories('{{name}}/*')] } }
    const proposeFor = (cluster) => proposeWithSet(plain('x/a x/b y/c'), matrix, '{{path.basename}}', cluster).sort()
    expect(proposeFor('{{name}}')).toEqual(['x/a@a x/b@b', 'y/c@c'])
    expect(proposeFor('in-cluster')).toEqual(['x/a@a x/b@b y/c@c'])
  })

  it('keep their namespaces if the set lies in their parent', () => {
    const files = { ...plain('apps/a apps/b'), 'apps/set.yaml': set(directories('apps/*'), '{{path.basename}}') }
    expect(Object.values(propose(files))).toContain('apps/a@a apps/b@b')
  })

  it.runIf(hasRenderers)('may be charts, kustomizations and plain directories', () => {
    const files = { ...chartFiles('apps/a', service('a')), ...overlay('apps/b'), ...plain('apps/c') }
    expect(proposeWithSet(files, directories('apps/*'), '{{path.basename}}')).toEqual(['apps/a@a apps/b@b apps/c@c'])
  })

  it.runIf(hasRenderers).each([
    ['apps/*/*', '{{index .path.segments 1}}', ['apps/a/dev@a apps/b/dev@b', 'apps/a/prod@a apps/b/prod@b']],
    ['apps/*', '{{path.basename}}', ['apps/a/dev@a apps/b/dev@b', 'apps/a/prod@a apps/b/prod@b']],
    ['apps/*/*', '{{path.basename}}', ['apps/a/dev@dev apps/b/dev@dev', 'apps/a/prod@prod apps/b/prod@prod']],
  ])('%s with overlays and the namespace %s give %j', (pattern, namespace, expected) => {
    const files = overlays('apps/a/dev apps/a/prod apps/b/dev apps/b/prod')
    expect(proposeWithSet(files, directories(pattern), namespace)).toEqual(expected)
  })
})
