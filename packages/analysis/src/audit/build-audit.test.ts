import { type KubeObject, printRef, snapshotOf } from '@kubewire/kube-model'
import { ingress, service } from '@kubewire/kube-model/testing'
import { translateIngresses } from '@kubewire/nginx-gen'
import { expect, test } from 'vitest'
import { buildAudit } from './build-audit.ts'
import { printAudit } from './print-audit.ts'

const prefix = 'nginx.ingress.kubernetes.io/'
const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'tea', port: { number: 80 } } } }]
const spec = { rules: [{ host: 'shop.example.org', http: { paths } }] }

function audit(
  annotations: { readonly [name: string]: string },
  ...others: KubeObject[]
): ReturnType<typeof buildAudit> {
  const own = Object.fromEntries(Object.entries(annotations).map(([name, value]) => [`${prefix}${name}`, value]))
  const snapshot = snapshotOf([service('shop/tea'), ingress('shop/front', spec, own), ...others])
  const translation = translateIngresses(snapshot, { watchWithoutClass: true, configMap: 'ingress/settings' })
  return buildAudit(snapshot, translation, 'ingress/settings')
}

test.each([
  ['an annotation that acts the same', 'proxy-read-timeout', '30', 'supported'],
  ['one that differs on purpose', 'cors-allow-origin', 'https://example.org', 'changed'],
  ['one whose value is not accepted', 'proxy-read-timeout', 'fast', 'refused'],
  ['one that this nginx has no module for', 'enable-modsecurity', 'true', 'unavailable'],
  ['one that nobody knows', 'proxy-reed-timeout', '30', 'unknown'],
] as const)('%s is %s=%s: %s', (_name, name, value, here) => {
  expect(audit({ [name]: value })).toContainEqual(expect.objectContaining({ kind: 'annotation', name, value, here }))
})

test('keys of the ConfigMap are listed, known or not', () => {
  const data = {
    'proxy-body-size': '8m',
    'proxy-bodi-size': '9m',
    'keep-alive': 'long',
    'opentelemetry-config': '/a.toml',
  }
  const entries = audit({}, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace: 'ingress', name: 'settings' },
    data,
  } as KubeObject)
  const found = entries.filter(({ kind }) => kind === 'setting').map(({ name, here }) => `${name} ${here}`)
  expect(found).toEqual([
    'keep-alive refused',
    'opentelemetry-config unavailable',
    'proxy-bodi-size unknown',
    'proxy-body-size supported',
  ])
  expect(entries.map(({ name }) => name)).not.toContain('body-limit')
})

test.each([
  ['configuration-snippet', 'expires 1h;', 'the Ingress is rejected'],
  ['cors-allow-origin', 'https://a.example, b.example', '"b.example" is not an origin'],
])('%s: %s is reported with its effect', (name, value, text) => {
  expect(audit({ 'enable-cors': 'true', [name]: value }).find((entry) => entry.name === name)?.detail).toContain(text)
})

test.each([
  ['shop', false],
  ['other', true],
])('a canary in namespace %s shares the host: %s', (namespace, isShared) => {
  const canarySpec = JSON.parse(JSON.stringify(spec).replace('tea', 'next'))
  const canary = ingress(`${namespace}/next`, canarySpec, {
    [`${prefix}canary`]: 'true',
    [`${prefix}canary-weight`]: '100',
  })
  expect(
    audit({}, service(`${namespace}/next`), canary).some(({ name }) => name === 'hosts-shared-by-namespaces'),
  ).toBe(isShared)
})

test.each([
  ['the same path', ingress('other/next', spec)],
  [
    'an alias',
    ingress(
      'other/next',
      { ...spec, rules: [{ host: 'b.test' }] },
      { [`${prefix}server-alias`]: `c.test, ${spec.rules[0].host}` },
    ),
  ],
])('%s in another namespace shares the host, although it loses', (_, other) => {
  const shared = audit({}, other).filter(({ name }) => name === 'hosts-shared-by-namespaces')
  expect(shared.map(({ object }) => object.namespace)).toEqual(['other', 'shop'])
})

test('what is done unasked is found where it acts', () => {
  const behaviours = (annotations: { readonly [name: string]: string }): string[] =>
    audit(annotations)
      .filter(({ kind }) => kind === 'behaviour')
      .map(({ name, object }) => `${name} ${printRef(object)}`)
  expect(behaviours({})).toContain('body-limit Ingress shop/front')
  expect(behaviours({})).not.toContain('expressions-over-host Ingress shop/front')
  expect(behaviours({ 'use-regex': 'true' })).toContain('expressions-over-host Ingress shop/front')
})

test('Markdown counts, and gives each annotation a row with its place in Gateway API', () => {
  const text = printAudit(audit({ 'ssl-redirect': 'false', 'server-snippet': 'return 200;' }), 'markdown')
  expect(text).toMatch(
    /Support in ingress-ts: 1 supported, 0 changed, 1 refused, 0 unavailable, 0 unknown\. Risky: 1\./,
  )
  expect(text).toMatch(/\| ssl-redirect: "false" \| supported \| Low \|.*RequestRedirect.*\| Ingress shop\/front \|/)
})

test('lists the claims that --host-ownership would reject', () => {
  const objects = ['shop/a', 'blog/b'].map((key) =>
    ingress(key, { ingressClassName: 'nginx', rules: [{ host: 'a.example.org' }] }),
  )
  const snapshot = snapshotOf(objects)
  const translation = translateIngresses(snapshot, { hasIngressClasses: false, watchWithoutClass: true })
  expect(buildAudit(snapshot, translation, undefined).filter(({ name }) => name === 'host-ownership')).toMatchObject([
    { object: { name: 'b' }, value: 'a.example.org', here: 'supported' },
  ])
})

test.each([
  ['Include /etc/nginx/owasp-modsecurity-crs/nginx-modsecurity.conf', 'changed'],
  ['# Include /etc/nginx/owasp-modsecurity-crs/nginx-modsecurity.conf', 'supported'],
  ['Include /etc/nginx/modsecurity/modsecurity.conf', 'supported'],
])('a modsecurity-snippet with "%s" is %s, since the image has an older core rule set', (rules, here) => {
  const snippet = { 'modsecurity-snippet': rules }
  const data = { ...snippet, 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }
  const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'ingress', name: 'settings' }, data }
  const entries = audit(snippet, settings).filter(({ name }) => name === 'modsecurity-snippet')
  expect(entries.map((entry) => entry.here)).toEqual([here, here])
})
