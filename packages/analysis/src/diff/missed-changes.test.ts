// Whenever what a daemon would render differs, the diff is not empty.

import { listClusterZones, printZone } from '@kubewire/dns-core'
import { buildRuleset, printRestore } from '@kubewire/iptables-gen'
import { printConfig, renderConfig } from '@kubewire/nginx-gen'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { resolveCorefile } from '../cluster/corefile.ts'
import { createClusterDns } from '../cluster/dns-server.ts'
import { inferMainController } from '../fixtures/main-controller.ts'
import { proxyOptionsOf } from '../input/proxy-input.ts'
import { toInput } from '../input/to-input.ts'
import { diffDns, diffProxy } from './diff.ts'
import { diffIngress } from './diff-ingress.ts'

const choices = {
  backend: ['tea', 'milk', 'absent'],
  path: ['/', '/a', '/a/', '/v[0-9]+/x'],
  pathType: ['Prefix', 'Exact', 'ImplementationSpecific'],
  host: ['a.example.org', '*.example.org', undefined],
  guard: [
    {},
    { 'whitelist-source-range': '10.0.0.0/8' },
    { 'force-ssl-redirect': 'true' },
    { 'use-regex': 'true' },
    { 'permanent-redirect': 'https://example.net' },
    { 'auth-url': 'http://auth.example.org' },
  ],
  extra: [
    {},
    { 'upstream-hash-by': '$uri' },
    { affinity: 'cookie' },
    { 'default-backend': 'milk' },
    { 'service-upstream': 'true' },
    { 'server-alias': 'b.example.org' },
    { 'limit-rps': '5' },
    { 'stream-snippet': 'server { listen 9; return a; }' },
  ],
  settings: [{}, { 'proxy-body-size': '1k' }, { 'load-balance': 'ewma' }, { 'use-gzip': 'true' }],
  tls: [undefined, [{ hosts: ['a.example.org'] }]],
  service: [
    {},
    { clusterIP: 'None' },
    { type: 'NodePort' },
    { type: 'NodePort', externalTrafficPolicy: 'Local' },
    { internalTrafficPolicy: 'Local' },
    { sessionAffinity: 'ClientIP' },
    { externalIPs: ['203.0.113.1'] },
    { type: 'ExternalName', externalName: 'example.net' },
  ],
  targetPort: [80, 8080],
  address: ['10.244.1.5', '10.244.1.6'],
  conditions: [{ ready: true }, { ready: false }, { ready: false, serving: true, terminating: true }],
  nodeName: ['a', 'b', 'c'],
  hostname: [undefined, 'one'],
  zone: [undefined, 'b', 'c'],
  ttl: [5, 30],
}

function objectsOf(picks) {
  const c = Object.fromEntries(Object.entries(choices).map(([key, values]) => [key, values[picks[key] ?? 0]]))
  const annotations = Object.fromEntries(
    Object.entries({ ...c.guard, ...c.extra }).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value]),
  )
  const backend = { service: { name: c.backend, port: { number: 80 } } }
  const endpoints = [
    {
      addresses: [c.address],
      conditions: c.conditions,
      nodeName: c.nodeName,
      hostname: c.hostname,
      hints: c.zone && { forZones: [{ name: c.zone }] },
    },
    { addresses: ['10.244.9.9'], nodeName: 'a', hints: { forZones: [{ name: 'a' }] } },
  ]
  return JSON.parse(
    JSON.stringify([
      ...choices.nodeName.map((name) => ({
        kind: 'Node',
        metadata: { name, labels: { 'topology.kubernetes.io/zone': name } },
      })),
      ...['tea', 'milk'].flatMap((name) => [
        { kind: 'Service', metadata: { name }, spec: { ports: [{ port: 80 }], ...c.service } },
        {
          kind: 'EndpointSlice',
          metadata: { name, labels: { 'kubernetes.io/service-name': name } },
          addressType: 'IPv4',
          ports: [{ port: c.targetPort }],
          endpoints,
        },
      ]),
      {
        kind: 'Ingress',
        metadata: { name: 'front', annotations },
        spec: {
          ingressClassName: 'nginx',
          tls: c.tls,
          rules: [{ host: c.host, http: { paths: [{ path: c.path, pathType: c.pathType, backend }] } }],
        },
      },
      {
        kind: 'ConfigMap',
        metadata: { name: 'edge-ingress-nginx-controller' },
        data: { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical', ...c.settings },
      },
      {
        kind: 'ConfigMap',
        metadata: { name: 'coredns', namespace: 'kube-system' },
        data: { Corefile: `. {\nkubernetes cluster.local in-addr.arpa {\nttl ${c.ttl}\n}\n}` },
      },
    ]),
  )
}

const { seeds, numRuns } = process.env.KUBEWIRE_THOROUGH
  ? { seeds: [1, 2, 3, 4], numRuns: 150 }
  : { seeds: [1], numRuns: 60 }

const renderers = {
  dns: ({ snapshot }) =>
    listClusterZones(createClusterDns(snapshot, resolveCorefile(snapshot).corefile).server).map(printZone),
  proxy: ({ snapshot }) =>
    choices.nodeName.map((node) => printRestore(buildRuleset(snapshot, proxyOptionsOf(snapshot, { node }, 4)).ruleset)),
  ingress: (input) => {
    const model = inferMainController(input).translation.value
    const text = printConfig(renderConfig(model))
    // A backend that no location names has no effect.
    return [text, model.backends.filter(({ name }) => text.includes(name)), model.tls]
  },
}

const cases = seeds.flatMap((seed) => [
  ['dns', seed, diffDns],
  ['proxy', seed, diffProxy],
  ['ingress', seed, diffIngress],
])

it.each(cases)('the %s diff misses no change of one field, with seed %i', async (area, seed, diff) => {
  const picks = fc.record(
    Object.fromEntries(Object.entries(choices).map(([key, { length }]) => [key, fc.nat(length - 1)])),
  )
  let differing = 0
  const property = fc.property(picks, picks, fc.constantFrom(...Object.keys(choices)), (base, other, key) => {
    const [before, after] = [base, { ...base, [key]: other[key] }].map((one) => toInput(objectsOf(one)))
    if (base[key] === other[key]) expect(diff(before, after).changes).toEqual([])
    else if (JSON.stringify(renderers[area](before)) !== JSON.stringify(renderers[area](after))) {
      differing++
      expect(diff(before, after).changes).not.toEqual([])
    }
  })
  await fc.assert(property, { seed, numRuns })
  expect(differing).toBeGreaterThan(numRuns / 30)
})
