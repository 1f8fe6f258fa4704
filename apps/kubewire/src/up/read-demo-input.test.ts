import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { readDemoInput } from './read-demo-input.ts'

const metadata = { namespace: 'ingress-nginx', name: 'ingress-nginx-controller' }
const inManifest = { 'ssl-redirect': 'false' }
const declared = { 'allow-snippet-annotations': 'true' }

it.each([
  ['controller.config', { controller: { config: declared } }, declared],
  ['the manifests without controller.config', {}, inManifest],
])("takes the controller's ConfigMap from %s", (_, settings, data) => {
  const path = mkdtempSync(join(tmpdir(), 'demo-input-'))
  onTestFinished(() => rmSync(path, { recursive: true }))
  const write = (name, value) => writeFileSync(join(path, name), JSON.stringify(value))
  write('kubewire.yaml', { environments: { prod: { sources: [{ file: 'map.yaml' }], ...settings } } })
  write('map.yaml', { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: inManifest })
  expect(readDemoInput({ path }).objects).toMatchObject([{ metadata, data }])
})
