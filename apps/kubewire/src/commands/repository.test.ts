// The commands on what repositories really hold, and every command with every output format.

import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, it, vi } from 'vitest'
import { runCli } from '../run-cli.ts'
import { readClusterDocument } from '../ui/serve/read-document.ts'
import { commands } from './registry.ts'

const scratch = mkdtempSync(join(tmpdir(), 'kubewire-'))
afterAll(() => rmSync(scratch, { recursive: true }))

/** `@` in the command line is the directory of the files. */
async function run(line, files = {}, more = {}) {
  const dir = mkdtempSync(join(scratch, 'repo-'))
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, name)), { recursive: true })
    writeFileSync(join(dir, name), text)
  }
  const [data, notes] = [[], []]
  const code = await runCli(line.replaceAll('@', dir).split(' '), {
    writeStdout: (text) => data.push(text),
    writeStderr: (text) => notes.push(text),
    ...more,
  })
  return { code, data: data.join(''), all: [...data, ...notes].join('') }
}

const object = (apiVersion, kind, rest, meta = 'name: tea') =>
  `apiVersion: ${apiVersion}\nkind: ${kind}\nmetadata: {${meta}}\n${rest}\n---\n`
const service = (port = '', spec = '') =>
  object('v1', 'Service', `spec: {selector: {app: tea}, ports: [{port: 80, ${port}}], ${spec}}`)
const workload = (type = 'apps/v1 Deployment', pod = '', spec = '') =>
  object(
    ...type.split(' '),
    `spec: {template: {metadata: {labels: {app: tea}}, spec: {containers: [{name: a}], ${pod}}}, ${spec}}`,
  )
const ingress = (className = 'nginx', annotations = '', backend = 'tea') =>
  object(
    'networking.k8s.io/v1',
    'Ingress',
    `spec: {ingressClassName: ${className}, rules: [{host: a.example.org, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: ${backend}, port: {number: 80}}}}]}}]}`,
    `name: tea, annotations: {${annotations.replaceAll('~', 'nginx.ingress.kubernetes.io/')}}`,
  )
const app = service() + workload()

it.each([
  ['a Rollout', service() + workload('argoproj.io/v1alpha1 Rollout')],
  ['a ReplicationController', service() + workload('v1 ReplicationController')],
  [
    'a typed claim template',
    workload('apps/v1 StatefulSet', '', 'volumeClaimTemplates: [{apiVersion: v1, kind: PersistentVolumeClaim}]'),
  ],
  [
    'the port of a sidecar',
    service('targetPort: web') +
      workload(undefined, 'initContainers: [{name: b, restartPolicy: Always, ports: [{name: web, containerPort: 1}]}]'),
  ],
  [
    'zero values',
    service('nodePort: 0, targetPort: 0, protocol: ""', 'type: NodePort, clusterIP: ""').replace(
      'name: tea',
      'name: tea, namespace: ""',
    ) + workload(),
  ],
  ["another controller's Ingress", app + ingress('alb', '~proxy-body-size: lots')],
])('lint finds nothing in %s', async (_, text) => {
  expect(await run('lint --complete -f @', { 'a.yaml': text })).toMatchObject({
    code: 0,
    data: '',
    all: expect.stringContaining('checked '),
  })
})

it.each([
  ['Pods', service()],
  ['a Service', ingress()],
  ['a Secret', app + ingress('nginx', '~auth-type: basic, ~auth-secret: users')],
  ['the main Ingress', app + ingress('nginx', '~canary: "true"')],
])('%s that may be defined elsewhere: a note, and a fault only with --complete', async (_, text) => {
  expect(await run('lint -f @', { 'a.yaml': text })).toMatchObject({
    code: 0,
    data: expect.stringContaining('note:'),
  })
  expect((await run('lint --complete -f @', { 'a.yaml': text })).code).toBe(1)
})

const controller =
  object(
    'v1',
    'Pod',
    'spec: {containers: [{name: a, args: [/nginx-ingress-controller, --ingress-class=edge, --configmap=$(POD_NAMESPACE)/tea]}]}',
  ) + object('v1', 'ConfigMap', 'data: {proxy-body-size: 7k}')

it.each([
  ['lint', app + ingress('nginx', '', 'tee'), 1, 'did you mean tea?'],
  ['lint', app.replace('app: tea', 'app: te'), 1, 'Deployment default/tea has app=tea'],
  ['lint', app + ingress('internal', '~proxy-read-timeout: fast'), 1, '"fast"'],
  ['lint', app + ingress('nginx', '~proxy-buffering: off'), 3, 'the boolean false'],
  ['lint', workload('extensions/v1beta1 Deployment'), 1, 'use apps/v1'],
  ['lint', object('v1', 'service', ''), 1, 'use Service'],
  ['ingress list --ingress-class internal', app + ingress('internal'), 0, 'default/tea:80'],
  ['ingress render --static', app + ingress('edge') + controller, 0, 'client_max_body_size 7k'],
  [
    'ingress render --static --tcp-services-configmap default/tea',
    app + object('v1', 'ConfigMap', 'data: {"9000": default/tea:80}'),
    0,
    'listen 9000',
  ],
  ['proxy explain --from deploy/tea --to svc/tea -n shop', app, 0, 'Service shop/tea'],
  ['dns explain tea --client deploy/tea', app, 0, 'NOERROR, tea.default.svc'],
  [
    'dns explain tea --client pod/default/tea',
    service() + workload(undefined, 'hostNetwork: true'),
    0,
    'does not use the cluster DNS',
  ],
  [
    'dns explain tea --client deploy/tea',
    service() +
      workload(
        undefined,
        'dnsPolicy: None, dnsConfig: {nameservers: [10.96.0.10], searches: [default.svc.cluster.local]}',
      ),
    0,
    'NOERROR',
  ],
])('%s (%#)', async (line, text, code, words) => {
  expect(await run(`${line} -f @`, { 'a.yaml': text })).toMatchObject({ code, all: expect.stringContaining(words) })
})

it('proxy render takes the mode and its section from --config', async () => {
  const config =
    'apiVersion: kubeproxy.config.k8s.io/v1alpha1\nkind: KubeProxyConfiguration\nmode: nftables\nnftables: {masqueradeBit: 3}'
  expect((await run('proxy render -f @ --config @/config', { 'a.yaml': app, config })).data).toMatch(/mark & 0x0*8\b/)
})

const repository = {
  '.github/labels.yaml': '- name: bug',
  'base/app.yaml': app + ingress(),
  'base/kustomization.yaml': 'resources: [app.yaml]',
  'prod/kustomization.yaml': 'resources: [../base]\npatches: [{path: patch.yaml}]',
  'prod/patch.yaml': object('v1', 'Service', 'spec: {type: NodePort}'),
  'chart/Chart.yaml': 'apiVersion: v2\nname: tea\nversion: 1.0.0',
  'chart/templates/a.yaml': service('targetPort: {{ .Values.port }} ') + workload(),
  'flux/secret.yaml': object('v1', 'Secret', 'sops: {}') + object('helm.toolkit.fluxcd.io/v2', 'HelmRelease', ''),
  'flux/template.yaml': service('targetPort: {{ port }} '),
  'old/broken.yaml': 'kind: [',
}

it('a repository is checked as it is, and what is skipped is named', async () => {
  expect((await run('lint -R -f @', repository)).code).toBe(3)
  for (const pattern of ['old', '**/broken.*', '@/old']) {
    const { code, data, all } = await run(`lint -R -f @ --exclude ${pattern}`, repository)
    expect([code, data]).toEqual([0, ''])
    for (const words of ['not manifests: 1', 'SOPS: 1', 'HelmRelease default/tea', 'templates not rendered: 1'])
      expect(all).toContain(words)
  }
  expect((await run('audit -R -f @', repository)).data).toMatch(
    /totals are incomplete.*Not audited.*HelmRelease default\/tea/s,
  )
})

it('environments that define the same objects are each checked', async () => {
  const { data } = await run('lint -R -f @', {
    'dev/a.yaml': app + ingress('nginx', '', 'tee'),
    'prod/a.yaml': app + ingress(),
  })
  expect(data).toMatch(/^\S+dev\/a.yaml.*did you mean tea.*\n$/)
})

const hasRenderers = ['helm', 'kubectl'].every((program) => spawnSync(program, ['help']).error === undefined)
it.runIf(hasRenderers)('kustomizations and charts are rendered', async () => {
  expect((await run('proxy diff -k @/base @/prod', repository)).data).toContain('node port')
  expect((await run('proxy render -f @/chart --set port=8123', repository)).data).toContain(':8123')
})

it.runIf(hasRenderers)('a chart sees a current Kubernetes', async () => {
  const chart = {
    'chart/Chart.yaml': 'apiVersion: v2\nname: a\nversion: 1.0.0\nkubeVersion: ">=1.30.0-0"',
    'chart/templates/a.yaml':
      'apiVersion: batch/v1{{ if not (.Capabilities.APIVersions.Has "batch/v1/CronJob") }}beta1{{ end }}\nkind: CronJob\nmetadata: {name: a}',
  }
  expect(await run('lint -f @/chart', chart)).toMatchObject({ code: 0 })
})

it('without kubectl and helm, -R fails, and counts what it did not render', async () => {
  vi.stubEnv('PATH', scratch)
  const { code, all } = await run('lint -R -f @ --exclude old', repository).finally(vi.unstubAllEnvs)
  expect(code).toBe(3)
  for (const words of ['kustomizations not rendered', 'kubectl is not on PATH', 'helm is not on PATH'])
    expect(all).toContain(words)
})

it('a missing renderer is named', async () => {
  vi.stubEnv('PATH', scratch)
  const result = await run('lint -k @/prod', repository).finally(vi.unstubAllEnvs)
  expect(result).toMatchObject({ code: 3, all: expect.stringContaining('kubectl is not on PATH') })
})

it('an internal error has its own exit code and a short message', async () => {
  const { code, all } = await run('lint -f -', {}, { readStdin: () => Promise.reject(new TypeError('x'.repeat(9000))) })
  expect([code, all.length < 400]).toEqual([5, true])
})

it('an assertion that was not evaluated fails unless skips are allowed', async () => {
  const files = {
    'a.yaml': 'cluster: []\nconfig: {valid: true}\nrequests: [{host: a, path: /, expect: {status: 404}}]',
  }
  expect([(await run('test @', files)).code, (await run('test @ --allow-skips', files)).code]).toEqual([1, 0])
})

it('the page gets the findings of lint', async () => {
  const values = { filename: ['examples/shared-host'], context: '', kubeconfig: '', namespace: '', selector: '' }
  const { findings } = (await readClusterDocument(values, {}, { writeStderr: () => {} })).document
  expect(findings).not.toEqual([])
  expect(findings).toEqual(JSON.parse((await run('lint -f examples/shared-host -o json')).data))
})

const markup = '"<!-- \\e[31m \\x9b \\uFFFE\\n::notice::x"'
const awkward = {
  'old/a.yaml': app,
  'new/a#b.yaml':
    app +
    ingress('nginx', `~proxy-body-size: ${markup}`) +
    ingress('nginx', '', markup).replace('name: tea', 'name: b') +
    object('v1', markup, ''),
  'node.yaml': 'apiVersion: v1\nkind: Node\nmetadata: {name: one}',
  rules: ['nat', 'filter'].map((table) => `*${table}\n:OUTPUT ACCEPT [0:0]\n:KUBE-SERVICES - [0:0]\nCOMMIT\n`).join(''),
  conf: `http { server { server_name b; location / {
    set $proxy_upstream_name "<!-- \u001b[31m \u009b"; rewrite_by_lua_file /lua/ngx_rewrite.lua; proxy_pass http://a; } } }`,
  'tests/a.yaml': `about: ${markup}\ncluster: []\nrequests: [{host: a, path: /, expect: {backend: ${markup}}}]`,
}
const operands = {
  explain: 'http://a.example.org/ --from deploy/tea -f @/new',
  'dns explain': 'tea -f @/new',
  'proxy explain': '--from deploy/tea --to svc/tea -f @/new',
  'ingress explain': 'http://a.example.org/ -f @/new',
  'proxy compare': '--rules @/rules --node one -f @/new -f @/node.yaml',
  'ingress compare': '--config @/conf -f @/new',
  test: '@/tests',
}
// dns compare needs a server, and prints with the same code as the other two.
const offline = commands.filter(({ name }) => name !== 'dns compare')
const formats = await Promise.all(
  offline.map(async ({ name, load }) => {
    const { help = '' } = (await load()).command.flags.output ?? {}
    return (help.replaceAll(/\(.*?\)|\bor\b/g, '').match(/[\w-]+/g) ?? []).map((format) => [name, format])
  }),
)

it.each(formats.flat())('%s -o %s gives a result in which user text stays text', async (name, format) => {
  const { code, data, all } = await run(
    `${name} ${operands[name] ?? (name.endsWith('diff') ? '@/old @/new' : '-f @/new')} -o ${format}`,
    awkward,
  )
  expect(code, all).toBeLessThan(2)
  expect(all).not.toMatch(/[\u001b\u009b]|^\s*::notice::/m)
  if (format === 'json') expect(JSON.parse(data)).toBeTypeOf('object')
  if (format === 'sarif') expect(data).toContain('a%23b.yaml')
  if (format === 'markdown' || format === 'junit') expect(data).not.toMatch(/<!--|\ufffe/)
})
