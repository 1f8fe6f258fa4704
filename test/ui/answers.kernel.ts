// The page answers as the command line does. Each trace is compared with the JSON of its command.

import { execFile } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { createMiniApiServer } from '@kubewire/mini-apiserver'
import { describe, expect, onTestFinished, test } from 'vitest'
import { bundleDaemon } from '../harness/daemon.ts'
import { application, controller, ingressClass, routeWith, secondArgs } from '../policy/closed/objects.ts'
import { whyNoBrowser } from './browser.ts'
import { app, createDirectory, examples, site, startUi, traceLink, useBrowser } from './session.ts'

const flag = (name, value) => (value ? [name, value] : [])
const commands = {
  explain: ({ from, to, header }) => ['explain', to, ...flag('--from', from), ...flag('-H', header)],
  name: ({ name, client }) => ['dns', 'explain', name, ...flag('--client', client)],
  connection: ({ from, to, node }) => ['proxy', 'explain', '--from', from, '--to', to, ...flag('--node', node)],
  url: ({ url, header }) => ['ingress', 'explain', url, ...flag('-H', header)],
}
const headlines = { reaches: 'The configuration allows it', fails: 'Fails', partly: 'Partly', unknown: 'Not known' }
const tones = { reaches: 'good', fails: 'bad', partly: 'bad', unknown: 'plain' }

/** The page prints a placeholder where the command prints an assumed address. */
function withoutAssumedAddresses(commandText, pageText) {
  const parts = pageText.split(/‹[^›]*›/).map((part) => part.replaceAll(/[^\w ]/g, '\\$&'))
  return new RegExp(`^${parts.join('[\\d.]+')}$`).test(commandText) ? commandText : pageText
}

const policy = `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: db, namespace: shop}
spec:
  podSelector: {matchLabels: {app: db}}
  ingress:
    - from: [{podSelector: {matchLabels: {app: web}}}]
---`
const withPolicy = app('web') + app('db') + app('job') + policy
const policyTraces = [
  ['explain', { from: 'deploy/shop/job', to: 'db:80' }, 'bad'],
  ['explain', { from: 'deploy/shop/web', to: 'db:80' }, 'good'],
  ['connection', { from: 'deploy/shop/job', to: 'svc/shop/db' }, 'bad'],
  ['connection', { from: 'deploy/shop/web', to: 'svc/shop/db' }, 'good'],
  ['name', { name: 'db', client: 'deploy/shop/job' }, 'good'],
]
const shopTraces = [
  ['explain', { from: 'pod/shop/toolbox', to: 'http://tea:81' }, 'bad'],
  ['explain', { to: 'svc/shop/partner:80' }, 'plain'],
  ['name', { name: 'tea', client: 'pod/shop/toolbox' }, 'good'],
  ['name', { name: 'tea' }, 'bad'],
  ['connection', { from: '192.0.2.99', to: 'node/node-1:30083' }, 'good'],
  ['connection', { from: 'pod/shop/toolbox', to: 'svc/shop/archive' }, 'bad'],
  ['connection', { from: '192.0.2.99', to: 'svc/shop/tea', node: 'node-9' }, 'refused'],
  ['url', { url: 'https://shop.example.org/coffee' }, 'good'],
  ['url', { url: 'http://nowhere.example.org/' }, 'bad'],
]

describe.skipIf(whyNoBrowser !== undefined)('the page and the command line agree', () => {
  const session = useBrowser()

  /** Each trace is `[kind, fields, tone]`. The tone is the colour of the page's verdict. */
  async function compare(cwd, args, traces) {
    const { page } = session
    const { url } = await startUi(cwd, ...args)
    const main = await bundleDaemon('kubewire')
    for (const [kind, fields, tone] of traces) {
      const words = [main, ...commands[kind](fields), ...args, '-o', 'json']
      const running = new Promise((resolve) => execFile(process.execPath, words, { cwd }, (_, ...out) => resolve(out)))
      await page.goto('about:blank')
      await page.goto(`${url}${traceLink(kind, fields)}`)
      await page.locator('.verdict-line').waitFor()
      const [stdout, stderr] = await running
      const verdict = await page.locator('.verdict').innerText()
      const check = (value) => expect.soft(value, words.slice(1).join(' '))
      if (tone === 'refused') {
        check(verdict).toContain(/one of (.*)/.exec(stderr)[1])
        continue
      }
      const json = JSON.parse(stdout)
      check(await page.locator('.verdict-line').getAttribute('class')).toContain(`is-${tone}`)
      if (kind !== 'explain') {
        const shown = await page.locator('.steps .step-what').first().textContent()
        check(withoutAssumedAddresses(json.what, shown)).toBe(json.what)
        continue
      }
      check(tones[json.verdict]).toBe(tone)
      check(verdict).toContain(headlines[json.verdict])
      const { object, field, position } = json.cause ?? {}
      const cause = object && `Cause: ${object.kind} ${object.namespace}/${object.name} ${field}`.trim()
      if (cause) check(verdict).toContain(position ? `${cause} (${position.file}:${position.line})` : cause)
      else check(verdict).not.toContain('Cause: ')
    }
  }

  test('on examples/shop', () =>
    compare(
      examples,
      ['-f', 'shop'],
      [
        ...shopTraces,
        ['url', { url: 'http://menu.example.org/' }, 'good'],
        ['explain', { to: 'https://shop.example.org/', header: 'X-Preview: always' }, 'good'],
      ],
    ))

  test('on examples/ci', () =>
    compare(
      examples,
      ['-f', 'ci/manifests'],
      [
        ['explain', { from: 'deploy/shop/web', to: 'api:8080' }, 'bad'],
        ['name', { name: 'db.shop.svc.cluster.local' }, 'bad'],
        ['connection', { from: 'deploy/shop/web', to: 'svc/shop/api' }, 'good'],
        ['url', { url: 'https://shop.example.org/api/cups' }, 'good'],
      ],
    ))

  test('with NetworkPolicies', () =>
    compare(createDirectory({ 'all.yaml': withPolicy }).path, ['-f', '.'], policyTraces))

  test('with -n, on a connection to another namespace', () => {
    const files = { 'web.yaml': app('web'), 'db.yaml': app('db').replaceAll('shop', 'data') }
    const traces = [['explain', { from: 'deploy/web', to: 'db.data:80' }, 'good']]
    return compare(createDirectory(files).path, ['-f', '.', '-n', 'shop'], traces)
  })

  test('if two directories define the Service differently', () => {
    const files = { 'a/web.yaml': app('web', 'ports: [{port: 81}]'), 'b/web.yaml': app('web') }
    const traces = [['explain', { from: 'deploy/shop/web', to: 'http://web' }, 'plain']]
    return compare(createDirectory(files).path, ['-R', '-f', '.'], traces)
  })

  test("with a second controller, whose class and Gateway lack the first one's allow list", async () => {
    const office = { 'whitelist-source-range': '10.0.0.0/8' }
    const objects = [
      [ingressClass('nginx'), controller('ingress-nginx', { args: [], settings: office })],
      controller('ingress-ts', { args: secondArgs, settings: {} }),
      [application('web'), routeWith('web', {})],
    ].flat(2)
    objects.push({ ...ingressClass('next'), spec: { controller: 'k8s.io/next' } })
    const files = {
      'controllers.json': JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }, undefined, 1),
      'sites.yaml': site('first') + site('second', '', 'next'),
    }
    const traces = [
      ['http://first.example.org/', 'bad'],
      ['http://second.example.org/', 'good'],
      ['http://web.test/', 'good'],
    ].flatMap(([url, tone]) => [
      ['url', { url }, tone],
      ['explain', { from: '203.0.113.9', to: url }, tone],
    ])
    await compare(createDirectory(files).path, ['-f', '.'], traces)
    await session.page.getByRole('link', { name: 'Map', exact: true }).click()
    await session.page.locator('.map-canvas').waitFor()
    const marks = await session.page.locator('.ways a').allTextContents()
    expect(marks).toEqual(
      expect.arrayContaining(['◐first.example.org/source ranges', '✓second.example.org/', '✓web.test/']),
    )
  })

  test('with a password in a Secret, which the page does not get', () => {
    const prefix = 'nginx.ingress.kubernetes.io'
    const files = {
      'web.yaml': app('web') + site('staff', `${prefix}/auth-type: basic, ${prefix}/auth-secret: users`),
      'users.yaml': `{apiVersion: v1, kind: Secret, metadata: {name: users, namespace: shop}, stringData: {auth: 'ann:{PLAIN}tea'}}`,
    }
    const [url, header] = ['http://staff.example.org/', `Authorization: Basic ${btoa('ann:tea')}`]
    const traces = [
      ['explain', { to: url }, 'plain'],
      ['explain', { to: url, header }, 'plain'],
      ['url', { url, header }, 'plain'],
    ]
    return compare(createDirectory(files).path, ['-f', '.'], traces)
  })

  test('on a live cluster, which two tabs do not make it read without end', async () => {
    let lists = 0
    const onRequest = ({ path }) => {
      if (path.startsWith('/api/v1/services')) lists += 1
    }
    const server = await createMiniApiServer({ onRequest, runsEndpointSlices: false })
    onTestFinished(() => server.close())
    const names = readdirSync(join(examples, 'shop')).filter((name) => /^[0-6].*yaml$/.test(name))
    const texts = names.map((name) => readFileSync(join(examples, 'shop', name), 'utf8'))
    server.apply(...[...texts, policy].flatMap((text) => parseManifests(text, '').objects))
    const { path } = createDirectory({ config: server.kubeconfig() })
    await compare(path, ['--kubeconfig', 'config'], shopTraces)
    const before = lists
    const other = await session.context.newPage()
    await other.goto(session.page.url())
    await other.locator('.verdict-line').waitFor()
    // The first tab gets the new generation meanwhile, and must not cause another.
    await other.waitForTimeout(2000)
    expect(lists - before).toBe(1)
  })
})
