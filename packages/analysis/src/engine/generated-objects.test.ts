// What operators and releases create is not in the files.
import { expect, it } from 'vitest'
import {
  app,
  deployment,
  gateway,
  manifestText,
  object,
  peer,
  policy,
  route,
  routeRuleTo,
} from '../fixtures/objects.ts'
import { outcomeOf, runningCluster } from '../fixtures/outcome.ts'
import { explain } from '../index.ts'

const base = [...app('web'), deployment('client')]
const inside = { from: 'deploy/default/client', to: 'http://web/' }
const template = (spec) => ({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', data: spec && { spec } })
const kyverno = (rule, type = 'ClusterPolicy', key = 'p') => object(`kyverno.io/v1 ${type}`, key, { rules: [rule] })
const denyIngress = { generate: template({ podSelector: {} }) }
const allowed = policy('in', 'web', { ingress: [{ from: [peer('client')] }] })

it.each([
  ['a rule that generates a policy', [kyverno(denyIngress)], 'unknown'],
  ['one for this namespace', [kyverno(denyIngress, 'Policy')], 'unknown'],
  ['one for another namespace', [kyverno(denyIngress, 'Policy', 'far/p')], 'reaches'],
  ['a policy that allows the client in any case', [kyverno(denyIngress), allowed], 'reaches'],
  [
    'a generated policy for egress',
    [kyverno({ generate: template({ podSelector: {}, egress: [] }) }), allowed],
    'unknown',
  ],
  ['a copy of another policy', [kyverno({ generate: template() }), allowed], 'unknown'],
  ['a denial that a generated policy may lift', [kyverno(denyIngress), policy('deny', '')], 'unknown'],
  ['a rule that validates policies', [kyverno({ match: { resources: { kinds: ['NetworkPolicy'] } } })], 'reaches'],
  ['a Tenant with policies', [object('capsule.clastix.io/v1beta2 Tenant', 't', { networkPolicies: {} })], 'unknown'],
  ['a Tenant without', [object('capsule.clastix.io/v1beta2 Tenant', 't', {})], 'reaches'],
  [
    'a project that forbids policies',
    [object('argoproj.io/v1alpha1 AppProject', 'p', { namespaceResourceBlacklist: [{ kind: 'NetworkPolicy' }] })],
    'reaches',
  ],
])('%s', async (_, objects, verdict) => {
  expect((await explain(manifestText([...base, ...objects]), inside)).verdict).toBe(verdict)
})

const wildcard = [gateway('edge'), route('all', [routeRuleTo('web')], { hostnames: ['*.shop.test'] })]
const exact = [gateway('edge'), route('one', [routeRuleTo('web')], { hostnames: ['a.shop.test'] })]
const release = (values) => object('helm.toolkit.fluxcd.io/v2 HelmRelease', 'r', { values })
const operated = object('x.test/v1 Dashboard', 'd', { hostnames: ['a.shop.test'] })
const outside = { to: 'http://a.shop.test/' }

it.each([
  ["an operator's resource", [...wildcard, operated], 'unknown Dashboard d'],
  ['a release', [...wildcard, release({ host: 'a.shop.test' })], 'unknown'],
  ['no route at all', [operated], 'unknown Dashboard d'],
  ['a release for another host', [...wildcard, release({ host: 'b.shop.test' })], 'reaches web'],
  ['a release that calls the host', [...wildcard, release({ url: 'https://a.shop.test/' })], 'reaches web'],
  ['a route for the very host', [...exact, operated], 'reaches web'],
])('a host and %s', async (_, objects, outcome) => {
  expect(outcomeOf(await explain(manifestText([...base, ...objects]), outside))).toBe(outcome)
})

it('a cluster has what was generated', async () => {
  const cluster = runningCluster([...base, ...wildcard])
  const input = { ...cluster, objects: [...cluster.objects, kyverno(denyIngress), operated] }
  for (const question of [inside, outside])
    expect(await explain(input, question)).toEqual(await explain(cluster, question))
})
