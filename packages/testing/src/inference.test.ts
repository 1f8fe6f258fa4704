// The matchers infer and validate as the commands and the generators do.

import { inputProblemFindings } from '@kubewire/analysis/internal'
import { ingressOf } from '@kubewire/nginx-gen/testing'
import { expect, it } from 'vitest'
import { assertThat, loadCluster } from './index.ts'

const object = (kind, name, rest, labels = {}) => ({ apiVersion: 'v1', kind, metadata: { name, labels }, ...rest })

it.each([
  ['Secret', { data: { a: 'not encoded' } }, 1],
  ['Secret', { data: { a: 'not encoded', b: '${PASSWORD}' } }, 1],
  ['Secret', { data: { a: 'YWJj\nZGVm\n', b: '${PASSWORD}', c: 'ENC[AES256_GCM,data:YQ==,type:str]' } }, 0],
  ['Secret', { type: 'kubernetes.io/tls', stringData: { 'tls.crt': 'a b', 'tls.key': 'c d' } }, 0],
  ['Secret', { type: 'kubernetes.io/dockerconfigjson', stringData: { '.dockerconfigjson': '${CONFIG}' } }, 0],
  ['ConfigMap', { data: { '5432/TCP': 'a' } }, 1],
  ['ConfigMap', { data: { '${PORT}': 'a' } }, 0],
  ['IngressClass', { apiVersion: 'networking.k8s.io/v1', spec: { controller: 'nginx' } }, 1],
  ['IngressClass', { apiVersion: 'networking.k8s.io/v1', spec: { controller: 'k8s.io/ingress-nginx' } }, 0],
])('loads a %s with %j, with %i warnings that do not fail lint', (kind, rest, count) => {
  const { input } = loadCluster([object(kind, 'a', rest)])
  expect(input.problems.map(({ severity }) => severity)).toEqual(Array(count).fill('warning'))
  expect(inputProblemFindings(input.problems).map(({ severity }) => severity)).toEqual(Array(count).fill('note'))
})

it.each([
  ['PreferSameNode', ['a', 'b', 'c'], [1]],
  ['PreferSameZone', ['a', 'b', 'c'], [1, 2]],
  ['PreferClose', ['a', 'b', 'c'], [1, 2]],
  ['PreferSameZone', ['a', 'b', undefined], [1, 2, 3]],
  [undefined, ['a', 'b', 'c'], [1, 2, 3]],
])('with %s and Pods on %j, node a delivers to the Pods %j', (trafficDistribution, nodeNames, reached) => {
  const nodes = Object.entries({ a: 'east', b: 'east', c: 'west' }).map(([name, zone]) =>
    object('Node', name, {}, { 'topology.kubernetes.io/zone': zone }),
  )
  const pods = nodeNames.map((nodeName, at) => {
    const status = { phase: 'Running', podIP: `10.244.0.${at + 1}`, conditions: [{ type: 'Ready', status: 'True' }] }
    return object(
      'Pod',
      `web-${at}`,
      { spec: { nodeName, containers: [{ name: 'a', image: 'a' }] }, status },
      { app: 'web' },
    )
  })
  const service = object('Service', 'web', {
    spec: { trafficDistribution, selector: { app: 'web' }, ports: [{ port: 80 }] },
  })
  const cluster = loadCluster([nodes, pods, service], { node: 'a' })
  assertThat(cluster).toDeliver('node', 'svc/web:80', reached.map((number) => `10.244.0.${number}:80`).join(' '))
})

it("ingressOf applies the controller's ConfigMap among its objects, unless an option names another", () => {
  const objects = [object('ConfigMap', 'ingress-nginx-controller', { data: { 'block-cidrs': '127.0.0.1' } })]
  expect(ingressOf(objects).request('a.test/').outcome).toMatchObject({ status: 403 })
  expect(ingressOf(objects, { configMap: 'a/b' }).request('a.test/').outcome).toMatchObject({ kind: 'proxy' })
})

it('toServe names the directive that leaves the status undecided, under .not too', () => {
  const withSnippet = (text) =>
    assertThat(loadCluster([object('ConfigMap', 'ingress-nginx-controller', { data: { 'http-snippet': text } })]))
  expect(() => withSnippet('include a.conf;').toServe('a.test/', '404')).toThrow('include a.conf')
  expect(() => withSnippet('include a.conf;').not.toServe('a.test/', '403')).toThrow('include a.conf')
  withSnippet('expires 1h;').toServe('a.test/', '404')
})
