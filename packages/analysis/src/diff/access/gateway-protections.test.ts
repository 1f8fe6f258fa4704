// What the offline tools say about ExternalAuth, a Gateway's parameters and unverified backends.

import { printExplanation, snapshotOf } from '@kubewire/kube-model'
import {
  endpointSlice,
  extensionRef,
  gateway,
  gatewayObject,
  httpRoute,
  ruleTo,
  service,
} from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { lint } from '../../lint/lint.ts'
import { printRoutes } from '../../snapshots/print-routes.ts'
import { explainIngress } from '../../trace/explain-ingress.ts'
import { diffIngress } from '../diff-ingress.ts'

const configMap = (name, data) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'shop', name }, data })
const asks = (http = {}, protocol = 'HTTP') => ({
  type: 'ExternalAuth',
  externalAuth: { protocol, backendRef: { name: 'sso', port: 80 }, http },
})
const unverified = { 'backend-protocol': 'HTTPS', 'proxy-ssl-verify': 'off' }
const sso = { 'auth-url': 'http://sso.test/' }
const verified = gatewayObject('BackendTLSPolicy', 'shop/tea', {
  targetRefs: [{ group: '', kind: 'Service', name: 'tea' }],
  validation: { hostname: 'tea.test', wellKnownCACertificates: 'System' },
})

function cluster({ parameters = {}, own, filters = [], more = [] }) {
  return [
    ...['shop/tea', 'shop/sso'].flatMap((key) => [service(key), endpointSlice(key, ['10.0.0.1'])]),
    gateway('shop/edge', [{}], { infrastructure: { parametersRef: { group: '', kind: 'ConfigMap', name: 'edge' } } }),
    httpRoute('shop/web', [ruleTo('tea', {}, ...filters, ...(own ? [extensionRef('own')] : []))]),
    configMap('edge', parameters),
    configMap('own', own ?? {}),
    ...more,
  ]
}

it.each([
  ['external authentication', { filters: [asks()] }, {}],
  ['external authentication', { parameters: sso }, {}],
  ['source ranges', { parameters: { 'allowlist-source-range': '10.0.0.0/8' } }, {}],
  ['TLS to the backend', { own: unverified }, {}],
  ["verification of the backend's certificate", { more: [verified] }, { own: unverified }],
])('diff reports the loss of %s: %j', (name, before, after) => {
  const lost = (one, other) =>
    diffIngress(cluster(one), cluster(other))
      .changes.filter(({ verdict }) => verdict === 'lost-protection')
      .map(({ question }) => question.split(' on ')[0])
  expect([lost(before, after), lost(after, before)]).toEqual([[name], []])
})

it.each([
  [{ parameters: { 'use-gzip': 'true' } }, {}],
  [{ filters: [asks({ allowedHeaders: ['Cookie'] })] }, { filters: [asks()] }],
  [{ filters: [asks({ path: '/admins' })] }, { filters: [asks()] }],
  [{ own: unverified }, { own: { 'limit-rps': '1' } }],
])('diff and routes() tell %j from %j', (...sides) => {
  const [before, after] = sides.map(cluster)
  expect(diffIngress(before, after).changes).not.toEqual([])
  expect(printRoutes({ objects: before, snapshot: snapshotOf(before) })).not.toBe(
    printRoutes({ objects: after, snapshot: snapshotOf(after) }),
  )
})

it.each([
  [{ filters: [asks({ path: '/check' })] }, 'ExternalAuth asks shop/sso:80 for /check/', []],
  [{ parameters: sso }, 'parametersRef applies ConfigMap shop/edge: auth-url', []],
  [{ own: unverified }, 'the certificate of the backend is not verified', []],
  [{ filters: [asks({}, 'GRPC')] }, 'is not supported: use HTTP', ['route-invalid']],
  [{ parameters: sso, filters: [asks()] }, 'cannot have another external authentication', ['route-invalid']],
])('explain and lint know %j', (world, text, rules) => {
  const objects = cluster(world)
  expect(printExplanation(explainIngress(objects, { url: 'http://web.test/' }).explanation)).toContain(text)
  expect(
    lint(objects)
      .findings.filter(({ severity }) => severity === 'error')
      .map(({ rule }) => rule),
  ).toEqual(rules)
})
