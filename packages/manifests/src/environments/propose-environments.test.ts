import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { proposeEnvironments } from './propose-environments.ts'

function proposeFor(name, text) {
  const directory = mkdtempSync(join(tmpdir(), 'propose-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  mkdirSync(join(directory, 'k8s'))
  writeFileSync(join(directory, 'k8s', name), text)
  return Object.values(proposeEnvironments(directory)).flatMap(({ sources }) => sources)
}

const service = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } }
const withKind = (kind) => `apiVersion: v1\nkind: ${kind}\nmetadata: {name: web}\nspec: {ports: [{port: 80}]}\n`

it.each([
  ['JSON', 'web.json', JSON.stringify(service, null, 2)],
  ['a quoted kind', 'web.yaml', withKind('"Service"')],
  ['a comment after the kind', 'web.yaml', withKind('Service # public')],
  ['a List', 'web.yaml', `apiVersion: v1\nkind: List\nitems:\n- ${JSON.stringify(service)}`],
  ['a syntax error', 'web.yaml', `${withKind('Service')}status: [`],
])('proposes the directory of a manifest with %s', (_, name, text) => {
  expect(proposeFor(name, text)).toEqual([{ directory: 'k8s' }])
})

it.each([
  ['an object nested in other JSON', 'api.json', JSON.stringify({ example: service }, null, 2)],
  ['values with a kind', 'values.yaml', 'kind: Deployment\nautoscaling: {apiVersion: v2}'],
  ['a ServiceAccount', 'web.yaml', withKind('ServiceAccount')],
])('proposes nothing for %s', (_, name, text) => {
  expect(proposeFor(name, text)).toEqual([])
})

it('does not open an excluded file', () => {
  const directory = mkdtempSync(join(tmpdir(), 'propose-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  mkdirSync(join(directory, 'k8s'))
  writeFileSync(join(directory, 'k8s/web.yaml'), withKind('Service'))
  // A sparse file above the limit of a manifest's size.
  writeFileSync(join(directory, 'data.json'), '')
  truncateSync(join(directory, 'data.json'), 2 ** 30)
  expect(() => proposeEnvironments(directory)).toThrow('data.json')
  expect(proposeEnvironments(directory, undefined, ['/data.json'])).toEqual({
    k8s: { sources: [{ directory: 'k8s' }] },
  })
})
