// Repositories that grow along one axis each, for the `growth` rows of `pnpm bench:cli`.

import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { printYaml } from '@kubewire/kube-model/manifest'

/** A file's text, or its objects. */
type Files = { readonly [path: string]: string | readonly object[] }

export interface GrowthCase {
  readonly name: string
  readonly usualSize: number
  /** The arguments of `kubewire`, or the name of a script among the files. */
  readonly command: string
  readonly filesOf: (size: number) => Files
}

/** Writes and commits the files of a case. */
export function writeRepository(directory: string, files: Files): void {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    const text = typeof content === 'string' ? content : content.map((one) => printYaml(one)).join('---\n')
    writeFileSync(join(directory, path), text)
  }
  for (const words of ['init -q', 'add .', '-c user.name=a -c user.email=a@example.org commit -qm a'])
    execFileSync('git', words.split(' '), { cwd: directory })
}

const names = (count: number): readonly string[] => Array.from({ length: count }, (_, i) => `app${i}`)
const filesPerName = (count: number, filesOf: (name: string) => Files): Files =>
  Object.fromEntries(names(count).flatMap((name) => Object.entries(filesOf(name))))
const address = (network: string, i: number): string => `${network}.${Math.floor(i / 200)}.${(i % 200) + 1}`
const environment = (directory: string): string => printYaml({ environments: { prod: { sources: [{ directory }] } } })

function manifest(type: string, name: string, spec: object, metadata: object = {}): object {
  const [apiVersion, kind] = type.split(' ')
  return { apiVersion, kind, metadata: { name, namespace: 'shop', ...metadata }, spec }
}

const podSpec = (image = 'example.org/app:1'): object => ({
  containers: [{ name: 'app', image, ports: [{ containerPort: 8080 }] }],
})

function workload(kind: string, app: string, metadata: object = {}, image?: string): object {
  const template = { metadata: { labels: { app } }, spec: podSpec(image) }
  return manifest(`apps/v1 ${kind}`, app, { selector: { matchLabels: { app } }, template }, metadata)
}

const service = (app: string, spec: object = {}, metadata: object = {}): object =>
  manifest('v1 Service', app, { selector: { app }, ports: [{ port: 80, targetPort: 8080 }], ...spec }, metadata)

const application = (app: string, metadata: object = {}, image?: string): readonly object[] => [
  workload('Deployment', app, metadata, image),
  service(app, {}, metadata),
]

function rule(host: string, backend: string, path = '/'): object {
  const pathType = path === '/' ? 'Prefix' : 'ImplementationSpecific'
  const paths = [{ path, pathType, backend: { service: { name: backend, port: { number: 80 } } } }]
  return { host: `${host}.example.org`, http: { paths } }
}

const ingress = (name: string, rules: readonly object[], annotations: object = {}): object =>
  manifest('networking.k8s.io/v1 Ingress', name, { ingressClassName: 'nginx', rules }, { annotations })

const site = (app: string): readonly object[] => [...application(app), ingress(app, [rule(app, app)])]

const gateway = manifest('gateway.networking.k8s.io/v1 Gateway', 'edge', {
  gatewayClassName: 'kubewire',
  listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }],
})

const routedSite = (app: string, image?: string): readonly object[] => [
  ...application(app, {}, image),
  manifest('gateway.networking.k8s.io/v1 HTTPRoute', app, {
    parentRefs: [{ name: 'edge' }],
    hostnames: [`${app}.example.org`],
    rules: [{ backendRefs: [{ name: app, port: 80 }] }],
  }),
]

const routedSites = (count: number, firstImage?: string): readonly object[] => [
  gateway,
  ...names(count).flatMap((app, i) => routedSite(app, i === 0 ? firstImage : undefined)),
]

const policy = (spec: object, metadata: object = {}): object =>
  manifest('networking.k8s.io/v1 NetworkPolicy', 'main', { podSelector: {}, ...spec }, metadata)

const regexPaths = (count: number, firstBackend: string): readonly object[] => [
  ...application('web'),
  ...application('api'),
  ...names(count).map((name, i) =>
    ingress(name, [rule('api', i === 0 ? firstBackend : 'web', `/${name}(/|$)(.*)`)], {
      'nginx.ingress.kubernetes.io/rewrite-target': '/$2',
    }),
  ),
]

function egressBlocks(count: number): readonly object[] {
  const to = names(count).map((_, i) => ({ ipBlock: { cidr: `52.${Math.floor(i / 100)}.${2 * (i % 100)}.0/24` } }))
  return [...site('web'), policy({ policyTypes: ['Egress'], egress: [{ to }] })]
}

const node = (name: string, i: number): object => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name },
  status: { addresses: [{ type: 'InternalIP', address: address('10.0', i) }] },
})

const pod = (name: string, i: number): object => ({
  ...manifest('v1 Pod', name, podSpec(), { labels: { app: 'web' } }),
  status: { phase: 'Running', podIP: address('10.244', i), conditions: [{ type: 'Ready', status: 'True' }] },
})

function fluxKustomization(app: string): object {
  const sourceRef = { kind: 'GitRepository', name: 'flux-system' }
  const spec = { path: `./apps/${app}`, components: ['../../backup'], interval: '10m', prune: true, sourceRef }
  return manifest('kustomize.toolkit.fluxcd.io/v1 Kustomization', app, spec, { namespace: 'flux-system' })
}

const isolatedNamespaces = (count: number): readonly object[] =>
  names(count).flatMap((namespace) => [
    ...application('web', { namespace }),
    policy({ ingress: [{ from: [{ podSelector: {} }] }] }, { namespace }),
  ])

/** @param testingEntry - the path of a bundle of `@kubewire/testing` */
export const growthCases = (testingEntry: string): readonly GrowthCase[] => [
  {
    name: 'test, scenario files',
    usualSize: 30,
    command: 'test tests',
    filesOf: (size) => ({
      'kubewire.yaml': environment('apps'),
      ...filesPerName(size, (app) => ({
        [`apps/${app}.yaml`]: site(app),
        [`tests/${app}.yaml`]: [
          { connections: [{ to: `http://${app}.example.org/`, expect: { backend: `svc/shop/${app}` } }] },
        ],
      })),
    }),
  },
  {
    name: 'explain, Pods',
    usualSize: 300,
    command: 'explain http://web.example.org/ -f all.yaml',
    filesOf: (size) => ({
      'all.yaml': [service('web'), ingress('web', [rule('web', 'web')]), ...names(size).map(pod)],
    }),
  },
  {
    name: 'lint, nodes',
    usualSize: 100,
    command: 'lint -f all.yaml',
    filesOf: (size) => ({
      'all.yaml': [
        ...names(size).map(node),
        workload('DaemonSet', 'edge'),
        service('edge', { type: 'LoadBalancer', externalTrafficPolicy: 'Local' }),
      ],
    }),
  },
  {
    name: 'init --ci, routes',
    usualSize: 200,
    command: 'init --ci --dry-run',
    filesOf: (size) => ({ 'deploy/all.yaml': routedSites(size) }),
  },
  {
    name: 'init --ci, hosts',
    usualSize: 200,
    command: 'init --ci --dry-run',
    filesOf: (size) => {
      const rules = names(size).map((host) => rule(host, 'web'))
      return { 'deploy/all.yaml': [...application('web'), ingress('web', rules)] }
    },
  },
  {
    name: 'diff, routes',
    usualSize: 100,
    command: 'diff old.yaml new.yaml',
    filesOf: (size) => ({ 'old.yaml': routedSites(size), 'new.yaml': routedSites(size, 'example.org/app:2') }),
  },
  {
    name: 'diff, regex paths',
    usualSize: 110,
    command: 'diff old.yaml new.yaml',
    filesOf: (size) => ({ 'old.yaml': regexPaths(size, 'web'), 'new.yaml': regexPaths(size, 'api') }),
  },
  {
    name: 'diff, ipBlocks',
    usualSize: 300,
    command: 'diff old.yaml new.yaml',
    filesOf: (size) => ({ 'old.yaml': egressBlocks(size), 'new.yaml': egressBlocks(size + 1) }),
  },
  {
    name: 'connections()',
    usualSize: 200,
    command: 'connections.mjs',
    filesOf: (size) => ({
      'deploy/all.yaml': isolatedNamespaces(size),
      'connections.mjs': `import { loadCluster } from ${JSON.stringify(testingEntry)}
console.log(loadCluster('deploy').connections())`,
    }),
  },
  {
    name: 'diff, releases',
    usualSize: 100,
    command: 'diff HEAD .',
    filesOf: (size) => ({
      'kubewire.yaml': environment('cluster'),
      'backup/kustomization.yaml': [{ apiVersion: 'kustomize.config.k8s.io/v1alpha1', kind: 'Component' }],
      ...filesPerName(size, (app) => ({
        [`cluster/${app}.yaml`]: [fluxKustomization(app)],
        [`apps/${app}/all.yaml`]: site(app),
        [`apps/${app}/kustomization.yaml`]: [{ resources: ['all.yaml'] }],
      })),
    }),
  },
  {
    name: 'init, directories',
    usualSize: 100,
    command: 'init --dry-run',
    filesOf: (size) => ({
      'apps/edge/all.yaml': [gateway],
      ...filesPerName(size, (app) => ({ [`apps/${app}/all.yaml`]: routedSite(app) })),
    }),
  },
]
