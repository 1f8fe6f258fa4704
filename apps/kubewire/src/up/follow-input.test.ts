import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { isInstalled } from '@kubewire/manifests/internal'
import { createMiniApiServer } from '@kubewire/mini-apiserver'
import { expect, it, onTestFinished, vi } from 'vitest'
import { applyAndWatchInput } from './follow-input.ts'

const service = (name) => `apiVersion: v1\nkind: Service\nmetadata: {name: ${name}}\nspec: {ports: [{port: 80}]}\n`

async function follow(files, path, optionsAt = () => ({})) {
  const root = mkdtempSync(join(tmpdir(), 'follow-'))
  const write = (changes) => {
    for (const [name, text] of Object.entries(changes)) {
      mkdirSync(dirname(join(root, name)), { recursive: true })
      writeFileSync(join(root, name), text)
    }
  }
  write({ '.git/HEAD': '', ...files })
  const server = await createMiniApiServer({ isPlainHttp: true })
  const said = []
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const followed = applyAndWatchInput(server, { path: join(root, path), ...optionsAt(root) }, (line) => said.push(line))
  onTestFinished(async () => {
    followed.close()
    vi.useRealTimers()
    await server.close()
    rmSync(root, { recursive: true })
  })
  const edit = (changes) => {
    write(changes)
    vi.runOnlyPendingTimers()
  }
  const names = (kind = 'Service') =>
    server
      .list(kind)
      .map(({ metadata }) => metadata.name)
      .filter((name) => name !== 'kubernetes')
  return { server, said, edit, names }
}

it.skipIf(!isInstalled('kubectl') || !isInstalled('helm')).each([
  ['a file', 'a.yaml', 'a.yaml', {}, ''],
  ['a directory', 'k8s', 'k8s/more/a.yaml', {}, ''],
  ['a chart', 'c', 'c/templates/a.yaml', { 'c/Chart.yaml': 'apiVersion: v2\nname: c\nversion: 1.0.0' }, ''],
  [
    'the base of a kustomization',
    'eu',
    'base/a.yaml',
    {
      'base/kustomization.yaml': 'resources: [a.yaml]',
      'eu/kustomization.yaml': 'resources: [../base]\nnamePrefix: eu-',
    },
    'eu-',
  ],
])('applies %s, and follows an edit', async (_, path, file, files, prefix) => {
  const { edit, names } = await follow({ ...files, [file]: service('web') }, path)
  expect(names()).toEqual([`${prefix}web`])
  edit({ [file]: service('api') })
  expect(names()).toEqual([`${prefix}api`])
})

it('starts with an empty directory, and keeps the objects of a file that stops parsing', async () => {
  const { edit, names, said } = await follow({ 'k8s/README': '' }, 'k8s')
  edit({ 'k8s/a.yaml': service('web') })
  edit({ 'k8s/a.yaml': `${service('web')}x: [`, 'k8s/b.yaml': service('api') })
  expect(names().sort()).toEqual(['api', 'web'])
  expect(said).toEqual([expect.stringContaining('a.yaml')])
})

it('gives an Ingress the default class, also after an edit, and runs a Job as a Deployment', async () => {
  const text = (
    host,
  ) => `{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: a}, spec: {rules: [{host: ${host}}]}}
---
{apiVersion: batch/v1, kind: Job, metadata: {name: a}, spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}}`
  const { server, edit, names } = await follow({ 'a.yaml': text('a.test') }, 'a.yaml')
  edit({ 'a.yaml': text('b.test') })
  expect(server.get('Ingress', 'a', 'default').spec).toEqual({ ingressClassName: 'nginx', rules: [{ host: 'b.test' }] })
  expect(names('Deployment')).toEqual(['a-job'])
})

it.skipIf(!isInstalled('helm'))('renders a chart with --set, and follows an edit of a --values file', async () => {
  const files = {
    'c/Chart.yaml': 'apiVersion: v2\nname: c\nversion: 1.0.0',
    'c/templates/a.yaml': service('"{{ .Values.a }}-{{ .Values.b }}"'),
    'prod.yaml': 'a: web',
  }
  const { edit, names } = await follow(files, 'c', (root) => ({
    helm: { values: [join(root, 'prod.yaml')], set: ['b=eu'] },
  }))
  expect(names()).toEqual(['web-eu'])
  edit({ 'prod.yaml': 'a: api' })
  expect(names()).toEqual(['api-eu'])
})

it('reports a NetworkPolicy and a LoadBalancer once, and no other Service', async () => {
  const { edit, said } = await follow(
    {
      'k8s/a.yaml':
        '{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: a}, spec: {podSelector: {}}}',
      'k8s/b.yaml': service('b').replace('ports', 'type: LoadBalancer, ports'),
    },
    'k8s',
  )
  edit({ 'k8s/c.yaml': service('c') })
  expect(said).toEqual([
    expect.stringMatching(/enforce NetworkPolicy: .*a$/),
    expect.stringMatching(/LoadBalancer.*b$/),
  ])
})
