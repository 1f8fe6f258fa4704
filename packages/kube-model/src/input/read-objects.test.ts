import { expect, it } from 'vitest'
import { parseManifests } from '../manifest.ts'
import { readObjects } from './read-objects.ts'

const item = { metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } }
const web = { apiVersion: 'v1', kind: 'Service', ...item }
class V1Service {}

it.each([
  ['one object', web],
  ['nested arrays and sets', [[new Set([web])]]],
  ['a list response', { apiVersion: 'v1', kind: 'ServiceList', items: [item] }],
  ["kubectl's List", { apiVersion: 'v1', kind: 'List', items: [web] }],
  ["the items of client-node's list", [Object.assign(new V1Service(), item)]],
  ['text', JSON.stringify(web)],
  ['parsed manifests', parseManifests(JSON.stringify(web), 'web.json')],
])('reads %s, with defaults and no assumed address', (_, source) => {
  const { objects, problems } = readObjects(source)
  expect(problems).toEqual([])
  expect(objects).toMatchObject([{ kind: 'Service', metadata: { namespace: 'default' } }])
  expect(objects[0].spec).toEqual({ type: 'ClusterIP', ports: [{ port: 80, protocol: 'TCP' }] })
})

it.each([
  ['a copied list item', { ...item }, 'MODEL_NOT_AN_OBJECT', 'kind'],
  ['undefined', undefined, 'MODEL_NOT_AN_OBJECT', 'kind'],
  ['a file name', 'cluster.yaml', 'MODEL_NOT_AN_OBJECT', ''],
  ['broken YAML', 'a: [', 'MODEL_YAML', ''],
  ['a removed API', { ...item, kind: 'Ingress', apiVersion: 'extensions/v1beta1' }, 'MODEL_FIELD_TYPE', 'apiVersion'],
  ['no name', { ...web, metadata: {} }, 'MODEL_FIELD_TYPE', 'metadata.name'],
  ['ports that are no list', { ...web, spec: { ports: 80 } }, 'MODEL_FIELD_TYPE', 'spec.ports'],
  [
    'an unquoted annotation',
    { kind: 'Ingress', metadata: { name: 'a', annotations: { b: true } } },
    'MODEL_FIELD_TYPE',
    'metadata.annotations.b',
  ],
])('names %s and keeps the other objects', (_, bad, code, path) => {
  expect(readObjects([bad, web])).toMatchObject({ objects: [{ kind: 'Service' }], problems: [{ code, path }] })
})

it('assumes an address for a preview, and says so', () => {
  const { objects, problems } = readObjects(JSON.stringify(web), { isPreview: true })
  expect(objects[0].spec.clusterIP).toMatch(/^10\./)
  expect(problems).toMatchObject([{ severity: 'warning', object: { name: 'web' } }])
})

it("does not quote a Secret's value", () => {
  const { problems } = readObjects({ kind: 'Secret', metadata: { name: 'pin' }, stringData: { pin: 4711 } })
  expect(problems).toHaveLength(1)
  expect(JSON.stringify(problems)).not.toContain('4711')
})
