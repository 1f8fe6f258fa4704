// `diff` compares values that it cannot render value by value, whatever the encoding of their file.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { runCli } from '../run-cli.ts'

const scratch = mkdtempSync(join(tmpdir(), 'kwtest-encoding-'))
afterAll(() => rmSync(scratch, { recursive: true }))

function repository(files) {
  const directory = mkdtempSync(join(scratch, 'side-'))
  for (const [name, content] of Object.entries({ '.git/HEAD': '', ...files })) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), content)
  }
  return directory
}

async function diff(old, now) {
  const texts = []
  const keep = (text) => texts.push(text)
  const words = ['diff', repository(old), repository(now), '--fail-on', 'notCompared']
  return `${await runCli(words, { writeStdout: keep, writeStderr: keep })} ${texts.join('')}`
}

const common = {
  'kubewire.yaml': 'environments: {a: {sources: [{directory: k8s}]}}',
  'k8s/web.yaml': '{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {ports: [{port: 80}]}}',
}
const application = `apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: shop}
spec:
  destination: {namespace: shop}
  sources:
    - {repoURL: 'https://charts.invalid', chart: shop, targetRevision: 1.0.0, helm: {valueFiles: [$values/shop.yaml]}}
    - {repoURL: 'https://git.invalid/shop', ref: values}
`

describe.each([
  ['the values file of a remote chart', (values) => ({ ...common, 'k8s/app.yaml': application, 'shop.yaml': values })],
  ['a values file that no environment reads', (values) => ({ ...common, 'values-prod.yaml': values })],
])('%s', (_title, filesWith) => {
  describe.each([
    ['in ASCII', (text) => text],
    ['with a non-ASCII value', (text) => `${text}title: Straße\n`],
    ['with a byte order mark', (text) => `\ufeff${text}`],
    ['in UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
  ])('%s', (_encoding, save) => {
    const side = (comment, host) => filesWith(save(`# ${comment}\ningress:\n  host: ${host}\n`))

    it('passes an edited comment', async () => {
      expect(await diff(side('old', 'a.test'), side('new', 'a.test'))).toMatch(/^0 /)
    })

    it('fails for an edited value, and names it', async () => {
      expect(await diff(side('old', 'a.test'), side('old', 'b.test'))).toMatch(/^1 .*ingress\.host/s)
    })
  })
})
