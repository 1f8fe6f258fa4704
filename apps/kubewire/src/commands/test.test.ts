// `kubewire test` from the command line: the first scenarios pass, a wrong one fails, and each way to end has its code.

import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { runCli } from '../run-cli.ts'

let dir = ''
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'kubewire-test-'))
})
afterEach(() => rm(dir, { recursive: true }))

async function run(...words: readonly string[]): Promise<{ code: number; data: string; notes: string }> {
  const found = { data: '', notes: '' }
  const code = await runCli(words, {
    writeStdout: (text) => {
      found.data += text
    },
    writeStderr: (text) => {
      found.notes += text
    },
    readStdin: async () => '',
    hasColour: false,
  })
  return { code, ...found }
}

async function change(file: string, from: string, to: string): Promise<void> {
  const path = join(dir, file)
  await writeFile(path, (await readFile(path, 'utf8')).replace(from, to))
}

describe('kubewire test', () => {
  it('does not report a scenario among its own manifests as skipped, but any other file', async () => {
    await mkdir(join(dir, 'tests'))
    await writeFile(
      join(dir, 'service.yaml'),
      '{apiVersion: v1, kind: Service, metadata: {name: a}, spec: {ports: [{port: 80}]}}',
    )
    await writeFile(join(dir, 'settings.yaml'), 'colour: blue')
    await writeFile(
      join(dir, 'tests/names.yaml'),
      'manifests: [..]\nqueries: [{q: a.default.svc.cluster.local, expect: {rcode: NOERROR}}]',
    )
    const { code, notes } = await run('test', join(dir, 'tests'))
    expect(code).toBe(0)
    expect(notes).toMatch(/^skipped files that are not manifests: 1 \(\S*settings.yaml\)$/m)
  })

  it('--init writes scenarios that pass, and never over a file', async () => {
    expect((await run('test', '--init', dir)).data.split('\n')).toHaveLength(5)
    const { code, data } = await run('test', dir)
    expect(data).toMatch(/^TAP version 14\n1\.\.7\n/)
    expect(data).toMatch(/# 7 passed, 0 failed, 0 skipped\n$/)
    expect(code).toBe(0)
    expect(await run('test', '--init', dir)).toMatchObject({ code: 2, notes: expect.stringMatching(/already exists/) })
  })

  it.each<[string, string, string, string, RegExp]>([
    ['a name that is answered otherwise', 'names.yaml', 'NXDOMAIN', 'NOERROR', /rcode: expected NOERROR, got NXDOMAIN/],
    [
      'a packet that goes elsewhere',
      'packets.yaml',
      'port: 81',
      'port: 80',
      /wanted \[\], found \[10\.244\.\d+\.\d+:8080,/,
    ],
    [
      'a request that another serves',
      'requests.yaml',
      'backend: shop/tea',
      'backend: shop/coffee',
      /backend: expected shop\/coffee, found shop\/tea/,
    ],
  ])('%s fails, with what was found', async (_, file, from, to, message) => {
    await run('test', '--init', dir)
    await change(file, from, to)
    const { code, data } = await run('test', dir)
    expect(data).toMatch(message)
    expect(data).toMatch(/# 6 passed, 1 failed/)
    expect(code).toBe(1)
  })

  it.each<[string, string, string, string, number, RegExp]>([
    ['a misspelt key', 'names.yaml', 'rcode', 'rcod', 3, /names\.yaml:6: queries\[0\]\.expect\.rcod: expected one of/],
    [
      'manifests that are not there',
      'names.yaml',
      '[manifests]',
      '[manifest]',
      3,
      /expected a readable file or directory at .*it does not exist/,
    ],
    [
      'manifests that are no YAML',
      'manifests/tea.yaml',
      'metadata: {',
      'metadata: [',
      3,
      /tea\.yaml:\d+: expected YAML/,
    ],
  ])('%s ends with code 3 and its place, and the other files still run', async (_, file, from, to, wanted, message) => {
    await run('test', '--init', dir)
    await change(file, from, to)
    const { code, notes, data } = await run('test', dir)
    expect(notes).toMatch(message)
    expect(code).toBe(wanted)
    expect(data).toMatch(/^1\.\.\d$/m)
  })

  it.each<[string, readonly string[], number, RegExp]>([
    ['a folder that is not there', ['test', 'no-such-folder'], 3, /no-such-folder does not exist/],
    ['a format that is none', ['test', '-o', 'xml'], 2, /expected -o tap, junit or json/],
  ])('%s is said', async (_, words, code, message) => {
    const found = await run(...words)
    expect([found.code, found.data]).toEqual([code, ''])
    expect(found.notes).toMatch(message)
  })
})

describe('the settings among the manifests of a scenario', () => {
  const configMap = (namespace, name, data) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace, name },
    data,
  })
  const settings = (data) => configMap('ingress-nginx', 'ingress-nginx-controller', data)
  const blocked = { 'block-cidrs': '127.0.0.1' }
  const status = (code) => ({ requests: [{ host: 'a.test', expect: { status: code } }] })

  it.each([
    ['apply', settings(blocked), status(403), 'passed'],
    [
      'apply beside other keys of configMap',
      settings(blocked),
      { ...status(403), configMap: { hsts: 'false' } },
      'passed',
    ],
    ['yield to configMap', settings(blocked), { ...status(404), configMap: { 'block-cidrs': '' } }, 'passed'],
    ['yield to flags', settings(blocked), { ...status(404), flags: ['--configmap=a/b'] }, 'passed'],
    ["do not include an application's ConfigMap", configMap('shop', 'web', blocked), status(404), 'passed'],
    ['skip a request behind an include', settings({ 'http-snippet': 'include a.conf;' }), status(404), 'skipped'],
  ])('%s', async (_, manifest, scenario, outcome) => {
    await writeFile(join(dir, 'objects.json'), JSON.stringify(manifest))
    await writeFile(join(dir, 'case.yaml'), JSON.stringify({ manifests: ['objects.json'], ...scenario }))
    const { data } = await run('test', join(dir, 'case.yaml'), '-o', 'json')
    expect(JSON.parse(data).files[0].probes.at(-1)).toMatchObject({ outcome })
  })
})

it.each([
  ['10.0.0.1', 'passed'],
  ['192.0.2.1', 'skipped'],
])('with an allow list and a Service for error pages, status 200 for %s is %s', async (client, outcome) => {
  const ports = [{ port: 80 }]
  const values = { 'whitelist-source-range': '10.0.0.0/8', 'custom-http-errors': '403', 'default-backend': 'web' }
  const annotations = Object.fromEntries(
    Object.entries(values).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value]),
  )
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }]
  const items = [
    { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec: { ports } },
    {
      apiVersion: 'v1',
      kind: 'Endpoints',
      metadata: { name: 'web' },
      subsets: [{ addresses: [{ ip: '10.244.1.5' }], ports }],
    },
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { name: 'web', annotations },
      spec: { ingressClassName: 'nginx', rules: [{ host: 'a.test', http: { paths } }] },
    },
  ]
  await writeFile(join(dir, 'objects.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  await writeFile(
    join(dir, 'case.yaml'),
    JSON.stringify({ manifests: ['objects.json'], requests: [{ host: 'a.test', client, expect: { status: 200 } }] }),
  )
  const { data } = await run('test', join(dir, 'case.yaml'), '-o', 'json')
  expect(JSON.parse(data).files[0].probes.at(-1)).toMatchObject({ outcome })
})
