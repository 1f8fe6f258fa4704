// Checks that user input cannot break out of its argument. For any text in an annotation, ConfigMap key, host, path,
// Service or Secret, the printed file must parse back into the same tree and pass `checkConfig`, and the cluster's
// other Ingress must render as if the hostile one did not exist.

import { deepEqual, type KubeObject, snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { configMap, secret } from '../../fixtures/objects.ts'
import { checkConfig } from '../../language/syntax/check.ts'
import { parseConfig } from '../../language/syntax/parse.ts'
import { type PlainNode, plainLine, plainTree } from '../../language/syntax/plain.ts'
import { printConfig } from '../../language/syntax/print.ts'
import { annotations } from '../../read/annotations/registry.ts'
import { defaultSettings, parseSettings } from '../../read/config-map/parse.ts'
import { settings } from '../../read/config-map/registry.ts'
import { translateCluster } from '../translate-cluster.ts'
import { renderConfig } from './render.ts'

const payloads: readonly string[] = [
  '; return 299',
  '} server { listen 9; }',
  '"; return 299; #',
  "'; return 299; '",
  '\n return 299;\n',
  '\r\nX-Pwned: 1',
  '\\"; return 299; #',
  '{',
  '}',
  '#',
  '$host',
  '$',
  '${',
  '$(id)',
  '/x" /y break; return 299; #',
  '/a{1,2}',
  'x_by_lua_block { os.execute("id") }',
  '..;/../etc/passwd',
  '~^(',
  '\u2028return 299;',
  '\u0000',
  'é{}',
  ' ',
  '*',
  'a'.repeat(5000),
  'http://a.example/$request_uri; return 299;',
  'CN=x" ) { return 299; } #',
  'default',
  'include',
]

const nastyText: fc.Arbitrary<string> = fc.oneof(
  fc.constantFrom(...payloads),
  fc.string({ unit: fc.constantFrom(...' ;{}"\'\\$#\n\r\tab/~^(*)=:,.1-_@%é'), maxLength: 40 }),
  fc.string({ unit: 'binary', maxLength: 20 }),
)

const good: readonly KubeObject[] = [
  service('shop/tea'),
  endpointSlice('shop/tea', ['10.244.1.5']),
  ingress('shop/good', {
    rules: [
      {
        host: 'good.example',
        http: { paths: [{ path: '/', backend: { service: { name: 'tea', port: { number: 80 } } } }] },
      },
    ],
  }),
]

/** Returns the server block of the benign Ingress as JSON. */
function goodServer(tree: readonly PlainNode[]): string {
  const http = tree.find(({ name }) => name === 'http')
  const found = http?.children?.find(({ children }) =>
    children?.some((node) => plainLine(node) === 'server_name good.example'),
  )
  return JSON.stringify(found)
}

function render(objects: readonly KubeObject[], validatesAnnotations = true) {
  const options = {
    validatesAnnotations,
    watchWithoutClass: true,
    configMap: 'ingress/main',
    tcpServices: 'ingress/tcp',
  }
  return renderConfig(translateCluster(snapshotOf(objects), options).value)
}

// The benign server with and without the location defaults moved to `http`. test/ingress/forms.kernel.ts shows that
// both behave alike.
const alone = [good, [...good, configMap('ingress/main', { 'http-snippet': '# none' })]].map((objects) =>
  goodServer(plainTree(render(objects))),
)

function expectHarmless(...objects: readonly KubeObject[]): void {
  const tree = render([...good, ...objects])
  const parsed = parseConfig(printConfig(tree))
  expect(parsed.problems).toEqual([])
  const [plain, reparsed] = [tree, parsed.value].map((nodes) => plainTree(nodes))
  const json = JSON.stringify(plain)
  // `toEqual` is slow on large trees, so it only runs to show a difference.
  if (JSON.stringify(reparsed) !== json) expect(reparsed).toEqual(plain)
  expect(checkConfig(tree)).toEqual([])
  expect(alone).toContain(goodServer(reparsed))
  expect(json).not.toContain('"name":"return","args":["299"')
}

function evil(given: {
  readonly host?: string
  readonly path?: string
  readonly serviceName?: string
  readonly portName?: string
  readonly secretName?: string
  readonly name?: string
  readonly annotations?: { readonly [name: string]: string }
}): KubeObject {
  const { host = 'evil.example', path = '/', serviceName = 'tea', portName, secretName } = given
  const port = portName === undefined ? { number: 80 } : { name: portName }
  const paths = [{ path, pathType: 'ImplementationSpecific', backend: { service: { name: serviceName, port } } }]
  const tls = secretName === undefined ? {} : { tls: [{ hosts: [host], secretName }] }
  return ingress(
    `shop/${given.name ?? 'evil'}`,
    { rules: [{ host, http: { paths } }], ...tls },
    given.annotations ?? {},
  )
}

/** Builds one of several hostile Ingresses, each with its own host. */
function numbered(i: number, annotations: { readonly [name: string]: string }): KubeObject {
  return evil({ name: `evil${i}`, host: `evil${i}.example`, annotations })
}

const prefix = 'nginx.ingress.kubernetes.io/'
const companions: { readonly [name: string]: string } = {
  canary: 'true',
  'enable-cors': 'true',
  'auth-type': 'basic',
  'auth-secret': 'passwords',
  'auth-url': 'http://auth.example/',
  'auth-cache-key': '$host',
  affinity: 'cookie',
  'permanent-redirect': 'https://a.example',
  'rewrite-target': '/x',
  'backend-protocol': 'FCGI',
  'mirror-target': 'http://copy.example',
  'limit-rps': '1',
}

/** Selects every row under `npm test -- --all`, and every 24th row otherwise. */
const sample = (rows) => (process.env.KUBEWIRE_THOROUGH ? rows : rows.filter((_, index) => index % 24 === 0))

describe('hostile text cannot break out of its argument', () => {
  it.each(sample(annotations.map(({ names }) => names[0])))('in the annotation %s', async (name) => {
    expectHarmless(...payloads.map((value, i) => numbered(i, { [prefix + name]: value })))
    // Repeats the check with a second annotation that activates the first.
    const both = fc.array(fc.tuple(nastyText, fc.constantFrom(...Object.entries(companions))), {
      minLength: 20,
      maxLength: 20,
    })
    await fc.assert(
      fc.property(both, (rows) => {
        const objects = rows.map(([value, [other, text]], i) =>
          numbered(i, { [prefix + other]: text, [prefix + name]: value }),
        )
        expectHarmless(...objects)
      }),
      { numRuns: process.env.KUBEWIRE_THOROUGH ? 2 : 1 },
    )
  })

  it.each(sample(annotations.filter(({ value }) => value.unvalidated).map(({ names }) => names[0])))(
    'in %s without annotation validation',
    (name) => {
      const context = {
        'enable-cors': 'true',
        'auth-url': 'http://auth.example/',
        'rewrite-target': '/x',
        'proxy-redirect-from': '/a',
        'proxy-redirect-to': '/b',
      }
      const hostile = payloads.map((value, i) =>
        numbered(
          i,
          Object.fromEntries(Object.entries({ ...context, [name]: value }).map(([key, text]) => [prefix + key, text])),
        ),
      )
      const tree = render([...good, ...hostile], false)
      const parsed = parseConfig(printConfig(tree))
      expect(parsed.problems).toEqual([])
      expect(JSON.stringify(plainTree(parsed.value)) === JSON.stringify(plainTree(tree))).toBe(true)
    },
  )

  it('in configuration-snippet, even when snippets are allowed', () => {
    const open = configMap('ingress/main', {
      'allow-snippet-annotations': 'true',
      'annotations-risk-level': 'Critical',
    })
    for (const value of payloads.filter((text) => !/^[a-z$ ]*$/.test(text))) {
      const tree = render([...good, open, evil({ annotations: { [`${prefix}configuration-snippet`]: value } })])
      const parsed = parseConfig(printConfig(tree))
      expect(parsed.problems).toEqual([])
      expect(alone).toContain(goodServer(plainTree(parsed.value)))
    }
  })

  it.each(sample(Object.keys(settings).filter((key) => !key.endsWith('-snippet'))))(
    'in the ConfigMap key %s',
    (key) => {
      for (const value of payloads) {
        // An invalid value leaves the default in place, so the configuration does not change.
        if (deepEqual(parseSettings({ [key]: value }).value, defaultSettings)) continue
        const tree = render([...good, configMap('ingress/main', { [key]: value })])
        const parsed = parseConfig(printConfig(tree))
        expect(parsed.problems).toEqual([])
        const [plain, reparsed] = [tree, parsed.value].map((nodes) => plainTree(nodes))
        const json = JSON.stringify(plain)
        // `toEqual` is slow on large trees, so it only runs to show a difference.
        if (JSON.stringify(reparsed) !== json) expect(reparsed).toEqual(plain)
        expect(checkConfig(tree)).toEqual([])
      }
    },
  )

  it('in hosts, paths, and the names of Ingresses, Services, ports and Secrets', async () => {
    const fields = ['host', 'path', 'serviceName', 'portName', 'secretName', 'name'] as const
    for (const field of fields) {
      for (const annotations of [{}, { [`${prefix}rewrite-target`]: '/x' }, { [`${prefix}use-regex`]: 'true' }]) {
        const names = (i: number) => ({ name: `evil${i}`, host: `evil${i}.example` })
        expectHarmless(...payloads.map((value, i) => evil({ ...names(i), [field]: value, annotations })))
      }
    }
    await fc.assert(
      fc.property(fc.constantFrom(...fields), nastyText, (field, value) => expectHarmless(evil({ [field]: value }))),
      { numRuns: process.env.KUBEWIRE_THOROUGH ? 50 : 10 },
    )
  })

  it('in the Secrets and ConfigMaps that annotations refer to', () => {
    const references = { 'auth-type': 'basic', 'auth-secret': 'x', 'auth-secret-type': 'auth-map' }
    const named = (more: { readonly [name: string]: string }): KubeObject =>
      evil({ annotations: Object.fromEntries(Object.entries(more).map(([name, value]) => [prefix + name, value])) })
    const admitted = configMap('ingress/main', {
      'global-allowed-response-headers': 'X-A',
      'proxy-set-headers': 'shop/headers',
      'add-headers': 'shop/headers',
    })
    for (const value of sample(payloads)) {
      expectHarmless(secret('shop/x', { [value]: 'hash', ada: value }), named(references))
      const headers = configMap('shop/headers', { 'X-A': value, [value]: 'x' })
      const tree = render([...good, admitted, headers, named({ 'custom-headers': 'headers' })])
      expect(parseConfig(printConfig(tree)).problems).toEqual([])
      expect(checkConfig(tree)).toEqual([])
      expectHarmless(headers, named({ 'auth-url': 'http://a.example', 'auth-proxy-set-headers': 'headers' }))
      expectHarmless(
        configMap('ingress/tcp', { [value]: 'shop/tea:80', '9000': value, '9001': `shop/tea:80:${value}` }),
      )
    }
  })
})
