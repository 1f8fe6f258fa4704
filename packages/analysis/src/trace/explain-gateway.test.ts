// What `explain` and `lint` say about Gateway API objects.

import { type KubeObject, printExplanation } from '@kubewire/kube-model'
import {
  endpointSlice,
  extensionRef,
  gateway,
  gatewayObject,
  httpRoute,
  ruleTo,
  service,
} from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { readManifests } from '../input/read-manifests.ts'
import { lint } from '../lint/lint.ts'
import { explainIngress } from './explain-ingress.ts'

const base = [
  service('shop/tea'),
  endpointSlice('shop/tea', ['10.0.0.1']),
  gateway('shop/edge'),
  httpRoute('shop/web', [ruleTo('tea')]),
]
const explain = (objects: KubeObject[], request = {}) =>
  printExplanation(explainIngress([...base, ...objects], { url: 'http://web.test/', ...request }).explanation)
const https = gateway('shop/edge', [
  { protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'issued-later' }] } },
])

describe('Gateway API offline', () => {
  it.each<[KubeObject, string]>([
    [gateway('shop/edge', [{ hostname: 'other.test' }]), 'does not attach (NoMatchingListenerHostname)'],
    [gateway('shop/edge', [{}], { gatewayClassName: 'istio' }), 'reaches through Gateway shop/edge'],
    [https, '(HTTPS, port 443), which does not get this request'],
    [httpRoute('shop/web', [ruleTo('tea')], { parentRefs: [{ name: 'typo' }] }), 'Gateway shop/typo does not exist'],
    [httpRoute('shop/web', [ruleTo('tea', {}, extensionRef('sso'))]), 'ConfigMap shop/sso does not exist'],
    [
      httpRoute('shop/web', [
        {
          backendRefs: [
            { name: 'tea', port: 80, weight: 3 },
            { name: 'gone', port: 80 },
          ],
        },
      ]),
      'goes to shop/tea:80 as GET / [75%] or answers 500 [25%]',
    ],
  ])('explains case %#', (object, text) => {
    expect(explain([object])).toContain(text)
  })

  it('assumes a certificate that is not in the files', () => {
    expect(explain([https], { url: 'https://web.test/' })).toContain('goes to shop/tea:80')
    expect([false, true].map((isComplete) => lint([...base, https], { isComplete }).isClean)).toEqual([true, false])
  })

  it('names the settings of an ExtensionRef although no endpoint is ready, and a Secret that it lacks', () => {
    const withSettings = (data: object) =>
      explain([
        service('shop/idle'),
        { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'shop', name: 'guard' }, data },
        httpRoute('shop/web', [ruleTo('idle', {}, extensionRef('guard'))]),
      ])
    expect(withSettings({ 'allowlist-source-range': '10.0.0.0/8' })).toMatch(
      /answers 503.*ConfigMap guard: allowlist-source-range/s,
    )
    expect(withSettings({ 'auth-type': 'basic', 'auth-secret': 'users' })).toContain('Secret users does not exist')
  })

  it('checks the routes of each environment against a Gateway in another directory', () => {
    const file = (name: string, ...items: KubeObject[]) => ({
      name,
      text: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    })
    const { findings, notes } = lint(
      readManifests([
        file(
          'platform/edge.json',
          gateway('shop/edge', [{ hostname: 'web.test' }, { name: 'db', protocol: 'SCTP', port: 5432 }]),
        ),
        file('prod/web.json', service('shop/tea'), httpRoute('shop/web', [ruleTo('tea')])),
        file(
          'staging/web.json',
          service('shop/tea'),
          httpRoute('shop/web', [ruleTo('tea')], { hostnames: ['staging.test'] }),
        ),
      ]),
      { only: ['gateway-invalid', 'route-not-attached'] },
    )
    expect(findings.map(({ severity, rule, position }) => `${severity} ${rule} ${position?.file}`)).toEqual([
      'error gateway-invalid platform/edge.json',
      'error route-not-attached staging/web.json',
    ])
    expect(notes.at(-1)).toContain('2 routes')
  })

  const settings = (data: object) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace: 'ingress', name: 'ingress-nginx-controller' },
    data,
  })

  it("assumes the image's modules, and says that ModSecurity is not simulated", () => {
    const waf = settings({
      'enable-modsecurity': 'true',
      'modsecurity-snippet': 'SecRuleEngine On',
      'enable-brotli': 'true',
    })
    expect(explain([waf])).toMatch(/goes to shop\/tea:80.*ModSecurity inspects/s)
    expect(
      explainIngress([...base, waf], { url: 'http://web.test/' }).problems.filter(({ code }) =>
        code.startsWith('NGX_'),
      ),
    ).toEqual([])
    expect(explain([])).not.toContain('ModSecurity')
  })

  it('rejects the handshake for a host without routes', () => {
    const objects = [https, settings({ 'ssl-reject-handshake': 'true' })]
    expect(explain(objects, { url: 'https://other.test/' })).toContain('the TLS handshake is rejected')
    expect(explain(objects, { url: 'https://web.test/' })).toContain('goes to shop/tea:80')
  })

  it('passes on what the status says against a listener', () => {
    const conditions = [{ type: 'Programmed', status: 'False', message: 'taken' }]
    expect(explain([{ ...gateway('shop/edge'), status: { listeners: [{ name: 'http', conditions }] } }])).toContain(
      'not programmed: taken',
    )
  })

  it.each([
    [settings({ 'location-snippet': 'location /up { return 200; }' }), /^gateway-invalid edge .*none of its routes/],
    [gateway('shop/second'), /^gateway-needs-service second Gateway shop\/edge has the same hostname/],
    [
      gateway('shop/inner', [{}], { addresses: [{ value: '10.0.0.9' }] }),
      /^gateway-needs-service inner a Gateway with an address/,
    ],
  ])('finds a Gateway that would not be served, case %#', (object, text) => {
    const { findings } = lint([...base, object], { only: ['gateway-invalid', 'gateway-needs-service'] })
    expect(findings.map((one) => `${one.rule} ${one.object.name} ${one.message}`)).toEqual([
      expect.stringMatching(text),
    ])
  })

  it('lets the caller choose among Gateways', () => {
    const second = [
      gateway('shop/inner'),
      httpRoute('shop/inner', [{}], { parentRefs: [{ name: 'inner' }], hostnames: [] }),
    ]
    expect(explain(second)).toContain('choose one with --gateway')
    expect(explain(second, { gateway: 'shop/inner' })).toContain('answers 500')
    expect(() => explain([], { gateway: 'shop/absent' })).toThrow('shop/absent')
  })

  it("checks the structure of objects, and ignores Istio's Gateway", () => {
    const problemsOf = (object: object) =>
      lint(JSON.stringify(object)).problems.map(({ code, path }) => `${code} ${path}`)
    expect(
      problemsOf(
        gatewayObject('HTTPRoute', 'shop/web', { hostname: 'a', parentRefs: 'edge', rules: Array(17).fill({}) }),
      ),
    ).toEqual(['CLI_UNKNOWN_FIELD spec.hostname', 'CLI_OBJECT_SHAPE spec.parentRefs', 'CLI_REFUSED spec.rules'])
    expect(problemsOf(gateway('Shop/my_edge'))).toEqual(['CLI_REFUSED metadata.name', 'CLI_REFUSED metadata.namespace'])
    expect(['HttpRoute', 'XMesh'].map((kind) => problemsOf({ ...httpRoute('shop/web', []), kind }))).toEqual([
      ['CLI_REFUSED kind'],
      [],
    ])
    expect(
      problemsOf({ ...gatewayObject('Gateway', 'shop/mesh', { servers: [] }), apiVersion: 'networking.istio.io/v1' }),
    ).toEqual([])
  })
})
