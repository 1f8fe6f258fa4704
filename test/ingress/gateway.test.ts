// The simulator gives the answers that gateway.kernel.ts gets from nginx.

import { explainIngress } from '@kubewire/analysis'
import { type KubeObject, snapshotOf } from '@kubewire/kube-model'
import { gatewayKindOf } from '@kubewire/kube-model/gateway'
import { httpRoute } from '@kubewire/kube-model/testing'
import { checkConfig, printConfig, translateIngresses } from '@kubewire/nginx-gen'
import { isIngressCase, runIngressCase } from '@kubewire/nginx-gen/cases'
import { offlineGatewayOptions } from '@kubewire/nginx-gen/gateway'
import { renderRouted } from '@kubewire/nginx-gen/internal'
import { describe, expect, it } from 'vitest'
import { gatewayCases, gatewayObjects, parseCaseRequest } from './gateway-cases.ts'

const modelOf = (objects: readonly KubeObject[], options = {}) => translateIngresses(snapshotOf(objects), options).value

describe('Gateway API, simulated', () => {
  it.each(gatewayCases.map(([request, answer, headers = {}]) => ({ request, answer, headers })))(
    '$request is $answer',
    ({ request, answer, headers }) => {
      const { method, host, path } = parseCaseRequest(request)
      const sent = Object.entries(headers.sent ?? {}).map((pair) => pair.join(': '))
      const { outcome, variables, responseHeaders } = explainIngress(gatewayObjects, {
        method,
        url: `http://${host}${path}`,
        headers: sent,
      }).trace
      const status = outcome.kind === 'answer' && `${outcome.status} ${outcome.location ?? ''}`.trim()
      expect(outcome.kind === 'proxy' ? `${variables['service_name']} ${outcome.path}` : status).toBe(answer)
      if (headers.upstream) expect(outcome).toMatchObject({ headers: headers.upstream })
      for (const [name, value] of Object.entries(headers.response ?? {}))
        expect(responseHeaders[name] ?? '').toBe(value)
    },
  )

  it('renders the same configuration with the option off, or without the kinds', () => {
    const ingresses = gatewayObjects.filter((one) => !gatewayKindOf(one))
    const before = renderRouted(modelOf(ingresses))
    expect(renderRouted(modelOf(gatewayObjects))).toEqual(before)
    expect(renderRouted(modelOf(ingresses, { gateway: offlineGatewayOptions }))).toEqual(before)
  })

  it('keeps header and path values out of the configuration', () => {
    const { tree, table } = renderRouted(modelOf(gatewayObjects, { gateway: offlineGatewayOptions }))
    expect(checkConfig(tree)).toEqual([])
    for (const text of ['${uri}', 'inner.test', '/public']) {
      expect(JSON.stringify(table)).toContain(text)
      expect(printConfig(tree)).not.toContain(text)
    }
  })

  it('runs scenarios for another GatewayClass', () => {
    const cluster = gatewayObjects.map((one) =>
      one.kind === 'Gateway' ? { ...one, spec: { ...one.spec, gatewayClassName: 'other' } } : one,
    )
    const requests = [{ host: 'match.test', path: '/v2', expect: { backend: 'shop/two' } }]
    const outcomeWith = (flags) => runIngressCase({ suite: '', data: { cluster, requests, flags } }).at(-1).outcome
    expect([outcomeWith([]), outcomeWith(['--gateway-class=other'])]).toEqual(['failed', 'passed'])
  })

  it('says why a scenario request fails or cannot be decided', () => {
    const configMap = {
      'enable-modsecurity': 'true',
      'modsecurity-snippet': 'SecRuleEngine On',
      'ssl-reject-handshake': 'true',
    }
    const requests = [
      { host: 'match.test', expect: { status: 200 } },
      { host: 'match.test', expect: { status: 403 } },
      { host: 'broken.test', path: '/empty', expect: { status: 200 } },
      { host: 'unknown.test', scheme: 'https', expect: { status: 404 } },
    ]
    expect(
      runIngressCase({ suite: '', data: { cluster: gatewayObjects, configMap, requests } }).slice(1),
    ).toMatchObject([
      { outcome: 'passed' },
      { outcome: 'skipped', detail: expect.stringContaining('ModSecurity') },
      { outcome: 'failed', detail: expect.stringContaining('has no endpoints') },
      { outcome: 'failed', detail: expect.stringContaining('found no response') },
    ])
  })

  it('recognizes a scenario that has requests only in its steps', () => {
    expect([{ requests: [] }, {}, null].map((step) => isIngressCase({ cluster: [], steps: [step] }))).toEqual([
      true,
      false,
      false,
    ])
  })

  it('runs scenarios, with every weighted backend', () => {
    const split = httpRoute('shop/split', [
      {
        backendRefs: [
          { name: 'one', port: 80, weight: 3 },
          { name: 'two', port: 80 },
        ],
      },
    ])
    const requests = [
      { host: 'match.test', path: '/v2', expect: { status: 200, backend: 'shop/two' } },
      { host: 'split.test', repeat: 100, expect: { distribution: { 'shop/one': [75, 75] } } },
      { host: 'split.test', expect: { backend: 'shop/one' } },
    ]
    const [_roundTrip, ...results] = runIngressCase({
      suite: '',
      data: { cluster: [...gatewayObjects, split], requests },
    })
    expect(results.map(({ outcome }) => outcome)).toEqual(['passed', 'passed', 'failed'])
  })
})
