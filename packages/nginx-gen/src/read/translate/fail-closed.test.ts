// A property test for every annotation and ConfigMap key that is marked `protective`: an invalid value is reported, and
// never admits more clients than a valid one would.

import { snapshotOf } from '@kubewire/kube-model'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { mainConfigMap, withLastGoodSettings, withoutLeftOut } from '../../control/quarantine/rejected-settings.ts'
import { configMap, secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { renderShop } from '../../fixtures/shop.ts'
import { parseValue } from '../../language/values/value-parser.ts'
import { annotations } from '../annotations/registry.ts'
import { parseSetting } from '../config-map/parse.ts'
import { settings } from '../config-map/registry.ts'

const base = {
  annotations: {
    'auth-type': 'basic',
    'auth-secret': 'keys',
    'auth-tls-secret': 'shop/keys',
    'proxy-ssl-secret': 'shop/keys',
    'enable-cors': 'true',
  },
  configMap: {
    'global-auth-url': 'http://gate.example/',
    'allow-snippet-annotations': 'true',
    'annotations-risk-level': 'Critical',
    'use-forwarded-headers': 'true',
    'enable-modsecurity': 'true',
  },
  objects: [secret('shop/keys', { auth: 'x:y', 'ca.crt': pem.certificate })],
}
const modules = { brotli: false, geoip2: undefined, modsecurity: { rules: '/rules', coreRules: '/core' } }

/** The keys that keep serving with their strictest setting, each with a check for that. All others must deny. */
const strictest = {
  satisfy: (text) => !text.includes('satisfy any'),
  'enable-global-auth': (text) => text.includes('auth_request /'),
  'auth-tls-verify-client': (text) => text.includes('ssl_verify_client on'),
  'cors-allow-origin': (text) => !text.includes('Access-Control-Allow-Origin'),
  'whitelist-source-range': (text) => /allow 0\.0\.0\.0\/32;\s+deny all/.test(text),
  'proxy-real-ip-cidr': (text) => text.match(/set_real_ip_from .*/g).join() === 'set_real_ip_from 0.0.0.0/32;',
  'bind-address': (text) => !/listen \d+[ ;]/.test(text),
  'ssl-protocols': (text) => /ssl_protocols (TLSv1.2 )?TLSv1.3;/.test(text),
}

const subjects = [
  ...annotations
    .filter((one) => one.protective)
    .map(({ names: [name], value }) => ({
      name,
      isInvalid: (text, validates) =>
        value.multiline ? text.startsWith('}') : parseValue(value, text, validates) === undefined,
      input: (text) => ({
        annotations: {
          ...base.annotations,
          ...(name.startsWith('auth-') ? { 'auth-url': 'http://own.example/' } : {}),
          [name]: text,
        },
      }),
    })),
  ...Object.entries(settings)
    .filter(([, one]) => one.protective)
    .map(([name, setting]) => ({
      name,
      isInvalid: (text) => parseSetting(setting, text) === undefined,
      input: (text) => ({ configMap: { ...base.configMap, [name]: text } }),
    })),
]

const garbage = fc
  .array(fc.constantFrom('}', '%2F', '\0', "'", '10.0.0.0/33', 'yes\nno', '~('), { minLength: 1, maxLength: 3 })
  .map((parts) => parts.join(''))

function isDenied({ translation }) {
  const server = translation.value.servers.find(({ host }) => host === 'tea.example')
  return server === undefined || server.locations.every(({ denied }) => denied !== undefined)
}

it('the base Ingress of these tests is served if every value is valid', () => {
  const built = renderShop({ ...base, options: { modules } })
  expect([isDenied(built), built.problems]).toEqual([false, []])
})

it('every annotation in the access group is protective, unless it only adjusts another one', () => {
  const adjusting = [
    /^auth-(signin|cache|keepalive)\b/,
    /^auth-(proxy-set-headers|request-redirect|always-set-cookie|realm)$/,
    /^auth-tls-(verify-depth|error-page|pass-certificate-to-upstream)$/,
  ]
  const names = annotations.filter((one) => one.group === 'access' && !one.protective).map((one) => one.names[0])
  expect(names.filter((name) => !adjusting.some((pattern) => pattern.test(name)))).toEqual([])
})

it.each(subjects)('an invalid $name fails closed', async ({ name, isInvalid, input }) => {
  await fc.assert(
    fc.property(garbage, fc.boolean(), (text, validatesAnnotations) => {
      fc.pre(isInvalid(text, validatesAnnotations))
      const built = renderShop({ ...base, ...input(text), options: { modules, validatesAnnotations } })
      expect(built.problems.map(({ path }) => path).join()).toContain(name)
      expect(isDenied(built) || strictest[name]?.(built.text)).toBe(true)
    }),
    { numRuns: process.env.KUBEWIRE_THOROUGH ? 12 : 2 },
  )
})

it('a running controller keeps the last good global-auth-url if the new one is invalid', () => {
  const good = { 'global-auth-url': 'http://gate.example/' }
  const { value, problems } = withLastGoodSettings(
    snapshotOf([configMap('a/b', { 'global-auth-url': 'gate' })]),
    'a/b',
    good,
  )
  expect(mainConfigMap(value, 'a/b').data).toEqual(good)
  expect(problems).toMatchObject([{ severity: 'error', fallback: 'the last good value is used' }])
})

it.each([
  ['deny 10.0.0.0/33;', true],
  ['expires never;', false],
])('if nginx rejects the server-snippet %s, Ingresses are denied: %s', (text, denied) => {
  const data = { 'server-snippet': text }
  const snapshot = withoutLeftOut(snapshotOf([configMap('a/b', data)]), 'a/b', new Map(Object.entries(data)))
  expect(isDenied(renderShop({ configMap: mainConfigMap(snapshot, 'a/b').data }))).toBe(denied)
})

it.each([
  ['On', true],
  ['DetectionOnly', false],
])('without the ModSecurity module, SecRuleEngine %s denies the Ingress: %s', (mode, denied) => {
  const rules = { 'enable-modsecurity': 'true', 'modsecurity-snippet': `SecRuleEngine ${mode}` }
  expect(isDenied(renderShop({ configMap: rules }))).toBe(denied)
  expect(isDenied(renderShop({ configMap: base.configMap, annotations: rules }))).toBe(denied)
})
