import { snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { buildNftTable, buildRuleset, generateRules, planNftLoad, printSave, proxyOptions } from './index.ts'

const addressed = { clusterIP: '10.96.4.4', clusterIPs: ['10.96.4.4'] }
const web = service('shop/web', addressed)
const slice = endpointSlice('shop/web', ['10.244.0.1'])
const options = proxyOptions({ family: 4, nodeName: 'a' })
const { kind: _, ...copy } = web

it('has the jumps at first, and nothing once the rules are installed', () => {
  expect(generateRules([web, slice])).toMatchObject({
    text: expect.stringMatching(/^-I OUTPUT .* KUBE-SERVICES$/m),
    problems: [],
  })
  const installed = printSave(buildRuleset(snapshotOf([web, slice]), options).ruleset)
  expect(generateRules([web, slice], { installed }).text).toBe('')
})

it('masquerades what comes from outside the Pod network', () => {
  expect(generateRules([web, slice], { clusterCidr: '10.244.0.0/16' }).text).toContain('! -s 10.244.0.0/16')
})

it.each([
  ['a copied list item', [copy], 'MODEL_NOT_AN_OBJECT'],
  ['a manifest without a cluster IP', [{ ...web, spec: { ports: [{ port: 80 }] } }], 'IPT_SERVICE_NO_ADDRESS'],
  ['forgotten EndpointSlices', [web], 'IPT_SERVICE_NO_ENDPOINTS'],
  [
    'a Local policy without nodeName',
    [service('shop/web', { ...addressed, internalTrafficPolicy: 'Local' }), slice],
    'IPT_SERVICE_NO_ENDPOINTS',
  ],
])('names %s', (_, objects, code) => {
  expect(generateRules(objects).problems).toMatchObject([{ code, object: { name: 'web' } }])
})

it.each([
  [{ mode: 'nft' }, 'mode'],
  [{ family: 'IPv4' }, 'family'],
  [{ clusterCidr: 'fd00::/64' }, 'clusterCidr'],
  [{ installed: "# Table `nat' is incompatible, use 'nft' tool.\n" }, 'table nat'],
])('rejects %j', (given, text) => {
  expect(() => generateRules([], given)).toThrow(text)
})

it('buildRuleset names an object without a kind, also from a copied snapshot', () => {
  expect(buildRuleset({ ...snapshotOf([copy]) }, options).problems).toMatchObject([{ code: 'MODEL_NOT_AN_OBJECT' }])
})

it('buildNftTable takes the options of proxyOptions', () => {
  expect(planNftLoad(undefined, buildNftTable([], options))).toContain('add table ip kube-proxy')
})
