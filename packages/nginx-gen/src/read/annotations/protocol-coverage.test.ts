// Renders every annotation and ConfigMap key, and checks that the protocol table has the `proxy_*` directives that it
// changes. Subrequests for authentication, mirrors and error pages always use HTTP, so their locations are skipped.

import { expect, it } from 'vitest'
import { configMap, secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { renderShop } from '../../fixtures/shop.ts'
import { plainTree } from '../../language/syntax/plain.ts'
import { settings } from '../config-map/registry.ts'
import { featureOf } from '../model/annotation.ts'
import { settingRows } from './protocol-table.ts'
import { proxy } from './proxy.ts'
import { annotations } from './registry.ts'

/** Each name takes those of these values that it parses. */
const sampleValues = [
  ...['true', 'false', 'on', 'off', '7', '128', '404', '0.5', '16k', '7s', '1.0', 'sample', 'shop/sample', '/sample'],
  ...['http://sample.example/', '192.0.2.0/24', '192.0.2.1', 'a.example b.example', 'error', 'CN=sample', 'TLSv1.3'],
  ...['basic', 'auth-map', 'POST', 'any', 'cookie', 'persistent', 'legacy', 'ewma', 'Lax', 'HTTPS', 'High', '301'],
  ...['200 7s', 'AlwaysOn', 'sample: 7', '$uri', btoa('k'.repeat(48)), '::1', 'text/plain'],
  ...['keep-alive', '4 16k', 'auto', 'buffer=16k', '20m'],
]
/** A snippet is the user's own text, and `backend-protocol` chooses the table's column. */
const isSkipped = (name) => name.endsWith('-snippet') || name === 'backend-protocol'

const objects = [
  secret('shop/sample', {
    auth: 'ann:hash',
    'tls.crt': pem.certificate,
    'tls.key': pem.key,
    'ca.crt': pem.certificate,
  }),
  configMap('shop/sample', { 'X-Sample': 'yes' }),
]
/** Many annotations have an effect only beside one of these. */
const companions = {
  'auth-url': 'http://login.example/',
  'auth-type': 'basic',
  'auth-secret': 'sample',
  'auth-tls-secret': 'shop/sample',
  'proxy-ssl-secret': 'shop/sample',
  'custom-http-errors': '503',
  'proxy-redirect-from': '/a',
  'proxy-redirect-to': '/b',
  'enable-cors': 'true',
  affinity: 'cookie',
}

/** Returns the directives that apply to the backend of `/`. */
function backendDirectives(overrides) {
  const isAround = ({ name, args }) => name === 'http' || name === 'server' || (name === 'location' && args[0] === '/')
  const collect = (nodes) => nodes.flatMap((node) => (isAround(node) ? collect(node.children) : node))
  const configMap = { 'annotations-risk-level': 'Critical', ...overrides.configMap }
  return collect(plainTree(renderShop({ ...overrides, configMap, objects }).tree))
}

const print = ({ name, args }) => [name, ...args].join(' ')
const baselines = [{}, companions].map((annotations) => ({
  annotations,
  lines: new Set(backendDirectives({ annotations }).map(print)),
}))

/** Returns the directives that a value adds to a baseline, for a backend with this protocol. */
function addedDirectives(kind, name, value, protocol = {}) {
  return baselines.flatMap(({ annotations, lines }) => {
    const base = { annotations: { ...annotations, ...protocol } }
    return backendDirectives({ ...base, [kind]: { ...base[kind], [name]: value } }).filter(
      (node) => !lines.has(print(node)),
    )
  })
}

const matches = (pattern, name) => (pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : pattern === name)
const { value: plainModel } = renderShop().translation
const plainValues = { ...featureOf(plainModel.plain, proxy), busyBuffersSize: '8k' }
const tableNames = settingRows.flatMap((row) => [...row.annotations, ...(row.settings ?? [])])
const tableDirectives = settingRows.flatMap((row) => [
  ...(row.directives ?? []),
  ...[row.proxy.template?.(plainValues, plainModel.settings) ?? []].flat().map(({ name }) => name),
])

function findGaps(kind, name, value) {
  // `proxy_cache_path` only declares the cache of a subrequest.
  const added = addedDirectives(kind, name, value).filter((node) => /^proxy_(?!pass$|cache_path$)/.test(node.name))
  const sendsToGrpc = (header) =>
    addedDirectives(kind, name, value, { 'backend-protocol': 'GRPC' }).some(
      (node) => node.name === 'grpc_set_header' && node.args[0] === header,
    )
  const hasRow = tableNames.some((pattern) => matches(pattern, name))
  const isCovered = (node) =>
    node.name === 'proxy_set_header'
      ? sendsToGrpc(node.args[0])
      : hasRow && tableDirectives.some((pattern) => matches(pattern, node.name))
  return added.filter((node) => !isCovered(node)).map((node) => `${name}: ${node.name}`)
}

it.each([
  ['annotations', annotations.map(({ names, value }) => [names[0], value])],
  ['configMap', Object.entries(settings).map(([name, { value }]) => [name, value])],
])('the protocol table has every proxy_* directive of the %s', (kind, parsers) => {
  const gaps = parsers
    .filter(([name]) => !isSkipped(name))
    .flatMap(([name, parser]) => {
      const values = sampleValues.filter((text) => parser.parse(text) !== undefined).slice(0, 2)
      return values.length === 0 ? `${name}: no sample value` : values.flatMap((value) => findGaps(kind, name, value))
    })
  expect([...new Set(gaps)]).toEqual([])
})
