// The page shows no verdict that the files have outdated.

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { hasHelm } from '../deploy/render-chart.ts'
import { whyNoBrowser } from './browser.ts'
import { app, createDirectory, heading, startUi, traceLink, useBrowser } from './session.ts'

const toWeb = traceLink('explain', { from: 'deploy/shop/web', to: 'http://web' })
const allowed = /^The configuration allows it/
const noPort = /^Fails: Service shop\/web has no port 80/
const chart = { 'chart/Chart.yaml': '{apiVersion: v2, name: web, version: 1.0.0}' }
const overlay = {
  'overlay/kustomization.yaml': 'resources: [../base]',
  'base/kustomization.yaml': 'resources: [web.yaml]',
  'base/web.yaml': app('web'),
}
const withHelper = {
  ...chart,
  'chart/templates/web.yaml': app('web', '{{ include "ports" . }}'),
  'chart/templates/_ports.tpl': '{{ define "ports" }}ports: [{port: 80, targetPort: 8080}]{{ end }}',
}
const withValues = {
  ...chart,
  'chart/templates/web.yaml': app('web', 'ports: [{port: {{ .Values.port }}, targetPort: 8080}]'),
  'prod.yaml': 'port: 80',
}
const environment = (source) => ({ 'kubewire.yaml': `environments: {prod: {sources: [${source}]}}` })
const withDependency = {
  ...environment('{chart: apps/chart}'),
  '.git/HEAD': '',
  'apps/chart/Chart.yaml': `{apiVersion: v2, name: all, version: 1.0.0, dependencies: [{name: web, version: 1.0.0, repository: 'file://../../web'}]}`,
  'web/Chart.yaml': chart['chart/Chart.yaml'],
  'web/templates/web.yaml': app('web'),
}
const withApplication = {
  ...withValues,
  '.git/HEAD': '',
  'apps/web.yaml': `
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: web, namespace: argocd}
spec:
  destination: {server: 'https://kubernetes.default.svc', namespace: shop}
  source: {repoURL: 'https://git.test/shop.git', path: chart, helm: {valueFiles: [../values/prod.yaml]}}`,
  'values/prod.yaml': 'port: 80',
}

describe.skipIf(whyNoBrowser !== undefined)('a change', () => {
  const session = useBrowser()

  async function open(files, args, link = toWeb) {
    const directory = createDirectory(files)
    const ui = await startUi(directory.path, ...args.split(' ').filter(Boolean))
    await session.page.goto(`${ui.url}${link}`)
    return { ...directory, ui, page: session.page }
  }

  test.each(['Map', 'Findings'])('%s shows nothing of the last trace', async (view) => {
    const { page } = await open({ 'web.yaml': app('web') }, '-f .')
    await heading(page, allowed)
    await page.getByRole('navigation', { name: 'Views' }).getByRole('link', { name: view }).click()
    await page.getByRole('region', { name: view }).waitFor()
    expect(await page.locator('.view:visible').count()).toBe(1)
  })

  test.skipIf(!hasHelm).each([
    [
      "a chart's template",
      { ...chart, 'chart/templates/web.yaml': app('web') },
      '-f chart',
      'chart/templates/web.yaml',
    ],
    ['a named template below the directory', withHelper, '-R -f .', 'chart/templates/_ports.tpl'],
    ['a values file', withValues, '-f chart --values prod.yaml', 'prod.yaml'],
    ["an environment's local dependency", withDependency, '', 'web/templates/web.yaml'],
    ["an Application's values file", withApplication, '-R -f apps', 'values/prod.yaml'],
    ["a kustomization's base", overlay, '-k overlay', 'base/web.yaml'],
    ['a base outside the directory', { ...overlay, '.git/HEAD': '' }, '-R -f overlay', 'base/web.yaml'],
    ["an environment's base", { ...overlay, ...environment('{kustomization: overlay}') }, '', 'base/web.yaml'],
  ])('of %s gives the new verdict', async (_, files, args, file) => {
    const { page, edit } = await open(files, args)
    await heading(page, allowed)
    edit(file, 'port: 80', 'port: 81')
    await heading(page, noPort)
  })

  test('of kubewire.yaml selects the new sources, and its removal does not select a cluster', async () => {
    const files = { 'a/web.yaml': app('web'), 'b/web.yaml': app('web', 'ports: [{port: 81}]') }
    const { page, edit, path } = await open({ ...files, ...environment('{directory: a}') }, '')
    await heading(page, allowed)
    edit('kubewire.yaml', 'directory: a', 'directory: b')
    await heading(page, noPort)
    edit('b/web.yaml', 'port: 81', 'port: 80, targetPort: 8080')
    await heading(page, allowed)
    rmSync(join(path, 'kubewire.yaml'))
    await page.getByRole('alert').getByText('kubewire.yaml').waitFor()
  })

  test('of the Corefile gives the new answer', async () => {
    const files = { 'web.yaml': app('web'), Corefile: '.:53 {\n  hosts {\n    192.0.2.1 db.test\n  }\n}\n' }
    const { page, edit } = await open(files, '-f web.yaml --corefile Corefile', traceLink('name', { name: 'db.test' }))
    await heading(page, 'Answers 192.0.2.1')
    edit('Corefile', '192.0.2.1', '192.0.2.2')
    await heading(page, 'Answers 192.0.2.2')
  })

  test.skipIf(!hasHelm)(
    'that stops a base from rendering hides the verdicts until the missing file exists',
    async () => {
      const { page, edit, write } = await open(overlay, '-k overlay')
      await heading(page, allowed)
      edit('base/kustomization.yaml', 'web.yaml', 'web.yaml, more/api.yaml')
      await page.getByRole('alert').getByText('more/api.yaml').waitFor()
      expect(await page.locator('.view:visible').count()).toBe(0)
      write('base/more/api.yaml', app('api'))
      await heading(page, allowed)
    },
  )

  test('while the server is suspended hides the verdicts, until it answers again', async () => {
    const { page, edit, ui } = await open({ 'web.yaml': app('web') }, '-f .')
    await heading(page, allowed)
    process.kill(ui.pid, 'SIGSTOP')
    try {
      edit('web.yaml', 'port: 80', 'port: 81')
      await page.getByRole('alert').getByText('busy or stopped').waitFor()
      expect(await page.locator('.view:visible').count()).toBe(0)
    } finally {
      process.kill(ui.pid, 'SIGCONT')
    }
    await heading(page, noPort)
  })

  test('during a restart hides the verdicts, until the new URL is opened', async () => {
    const { page, edit, ui, path } = await open({ 'web.yaml': app('web') }, '-f .')
    await heading(page, allowed)
    await ui.stop()
    await page.getByRole('heading', { name: allowed }).waitFor({ state: 'hidden' })
    edit('web.yaml', 'port: 80', 'port: 81')
    const { url } = await startUi(path, '-f', '.', '--port', ui.port)
    await page.getByRole('alert').getByText('Open the URL that kubewire ui printed').waitFor()
    expect(await page.locator('.view:visible').count()).toBe(0)
    await (await session.context.newPage()).goto(url)
    await heading(page, noPort)
  })

  test('that breaks a file is named in every view', async () => {
    const { page, edit, ui } = await open('shop', '-f .', '#map')
    await page.locator('.row').first().waitFor()
    edit('30-shop-services.yaml', 'name: partner, namespace: shop,', 'name: partner, namespace: [shop,')
    const notice = page.getByRole('note').filter({ hasText: '30-shop-services.yaml' })
    for (const link of ['#map', traceLink('name', { name: 'partner.shop.svc.cluster.local' }), toWeb, '#findings']) {
      await page.goto(`${ui.base}${link}`)
      await notice.waitFor()
    }
    const finding = page.locator('.finding', { hasText: 'unreadable-input' })
    await finding.waitFor()
    expect(await finding.getByRole('button').count()).toBe(0)
    edit('30-shop-services.yaml', '[shop,', 'shop,')
    await notice.waitFor({ state: 'hidden' })
  })

  test('of an object shows in its open dialog', async () => {
    const { page, edit } = await open({ 'web.yaml': app('web') }, '-f .', '#map')
    await page.getByRole('button', { name: 'Show Service shop/web' }).click()
    await page.getByRole('dialog').getByText('port: 80').waitFor()
    edit('web.yaml', 'port: 80', 'port: 9090')
    await page.getByRole('dialog').getByText('port: 9090').waitFor()
  })
})
