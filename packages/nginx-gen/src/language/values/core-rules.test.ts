import { expect, it } from 'vitest'
import { renderShop } from '../../fixtures/shop.ts'
import { imageModsecurity } from '../../read/flags/image-modules.ts'
import { simulateRequest } from '../../simulate/run.ts'
import { whyCrsVariablesIgnored } from './core-rules.ts'

const setting = (name: string) => `SecAction "id:900000,phase:1,pass,nolog,setvar:${name}=2"`

it.each([
  [setting('tx.blocking_paranoia_level'), '3.3.7', 'tx.blocking_paranoia_level'],
  [setting('TX.early_blocking'), '3.3', 'tx.early_blocking'],
  [setting('tx.paranoia_level'), '3.3.7', undefined],
  [`  # ${setting('tx.early_blocking')}`, '3.3.7', undefined],
  [setting('tx.blocking_paranoia_level'), '4.22.0', undefined],
  [setting('tx.paranoia_level'), '4.22.0', 'only core rule set 3 reads tx.paranoia_level'],
  [setting('tx.restricted_headers_basic'), '4.22.0', undefined],
  [setting('tx.paranoia_level'), undefined, undefined],
])('checks whether %s has an effect under core rule set %s', (rules, version, name) => {
  expect(whyCrsVariablesIgnored(rules, version)).toEqual(name && expect.stringContaining(name))
})

it.each([
  ['3.3.7', 1],
  ['4.22.0', 1],
  ['4.25.1', 0],
  ['5.0.0', 0],
  // The version that the offline tools assume.
  ['3.3', 0],
])('under version %s, each use of the core rule set gets %i end-of-life warnings', (coreRulesVersion, count) => {
  const snippets = { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }
  const include = { 'modsecurity-snippet': `Include ${imageModsecurity.coreRules}` }
  const warnings = (annotations, configMap) =>
    renderShop({
      annotations,
      configMap: { ...snippets, 'enable-modsecurity': 'true', ...configMap },
      options: { modules: { modsecurity: { ...imageModsecurity, coreRulesVersion } } },
    }).problems.filter(({ severity, message }) => severity === 'warning' && message.includes('end of life')).length
  expect(warnings({}, {})).toBe(0)
  expect([warnings({ 'enable-owasp-core-rules': 'true' }, {}), warnings(include, {})]).toEqual([count, count])
  expect([warnings({}, { 'enable-owasp-modsecurity-crs': 'true' }), warnings({}, include)]).toEqual([count, count])
})

it('warns about a version 4 variable in the ConfigMap and in an Ingress, and still applies their rules', () => {
  const snippet = { 'enable-modsecurity': 'true', 'modsecurity-snippet': setting('tx.blocking_paranoia_level') }
  const { problems, text } = renderShop({
    annotations: snippet,
    configMap: { ...snippet, 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' },
    options: { modules: { modsecurity: imageModsecurity } },
  })
  const reported = problems.filter(({ message }) => message.includes('version 3.3'))
  expect(reported.map(({ object, severity }) => `${severity} ${object.kind}`).sort()).toEqual([
    'warning ConfigMap',
    'warning Ingress',
  ])
  expect(text.match(/modsecurity_rules /g)).toHaveLength(2)
})

it.each([
  ['an Ingress', 'annotations', 'enable-owasp-core-rules', 'On', 'error', 'answer'],
  ['an Ingress', 'annotations', 'enable-owasp-core-rules', 'DetectionOnly', 'warning', 'proxy'],
  ['the ConfigMap', 'configMap', 'enable-owasp-modsecurity-crs', 'On', 'error', 'answer'],
  ['the ConfigMap', 'configMap', 'enable-owasp-modsecurity-crs', 'DetectionOnly', 'warning', 'proxy'],
])(
  'reports a missing core rule set that %s enables (%s, %s) with SecRuleEngine %s',
  (_, place, key, engine, severity, kind) => {
    const test = { configMap: { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' } }
    const asked = { 'enable-modsecurity': 'true', [key]: 'true', 'modsecurity-snippet': `SecRuleEngine ${engine}` }
    const modules = { modsecurity: { rules: '/rules.conf', coreRules: undefined } }
    const { problems, tree } = renderShop({ ...test, [place]: asked, options: { modules } })
    expect(problems).toContainEqual(expect.objectContaining({ severity, path: expect.stringContaining(key) }))
    expect(simulateRequest(tree, { host: 'tea.example' }).outcome.kind).toBe(kind)
  },
)
