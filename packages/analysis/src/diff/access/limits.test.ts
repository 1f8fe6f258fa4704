// `diff` does not pass because it reached a limit.

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { deployment, object, policy, service } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { diff } from '../diff-all.ts'
import { evaluatePoliciesAtBothEnds } from '../evaluate/policy-answers.ts'
import { resolveClientPeer } from '../samples/service-pairs.ts'
import { workloadIndexOf } from '../samples/workloads.ts'
import { servicePolicyEntries } from './connections.ts'

const workload = (key, labels, container = {}) => [
  deployment(key, { labels: { app: key.split('/')[1], ...labels }, container }),
  service(key),
]
const admitting = (key, app, matchLabels) =>
  policy(key, app, { ingress: [{ from: [{ namespaceSelector: {}, podSelector: { matchLabels } }] }] })
const shop = (labelsOf, policies = []) => [
  ...['shop', 'storage'].map((name) => object('v1 Namespace', name)),
  ...workload('storage/db', {}),
  admitting('storage/db', '', { db: 'yes' }),
  ...Array.from({ length: 120 }, (_, at) => workload(`shop/app-${at}`, labelsOf(at))).flat(),
  ...policies,
]

it('finds the workload that loses its database among 120 with a new version', () => {
  const before = shop((at) => ({ version: '1', ...(at === 7 && { db: 'yes' }) }))
  expect(
    diff(
      before,
      shop(() => ({ version: '2' })),
    ).cut,
  ).toMatchObject([{ subject: 'Service storage/db' }])
  const relabelled = shop((at) => ({ version: '2', ...(at === 7 && { db: 'yes' }) }))
  expect(diff(before, relabelled)).toMatchObject({ cut: [], hasUncomparedChanges: false })
})

it('fails as not compared if a selected label changes on too many distinct workloads', () => {
  const policies = Array.from({ length: 120 }, (_, at) => admitting(`shop/p-${at}`, `app-${at}`, { app: 'app-0' }))
  const { uncomparedChanges } = diff(
    shop(() => ({ db: 'no' }), policies),
    shop(() => ({}), policies),
  )
  expect(uncomparedChanges).toEqual([expect.stringContaining('connections beyond')])
})

it('reports the same clients for alike workloads as for each pair', () =>
  fc.assert(
    fc.property(fc.gen(), (generate) => {
      const chance = (probability) => generate(fc.nat, 99) < 100 * probability
      const pick = (values) => values[generate(fc.nat, values.length - 1)]
      const random = { chance, pick, some: (values, probability) => values.filter(() => chance(probability)) }
      const labels = () =>
        Object.fromEntries(random.some(['tier', 'db', 'v'], 0.5).map((key) => [key, random.pick(['a', 'b', 'c'])]))
      const selector = () =>
        random.pick([
          {},
          { matchLabels: { tier: 'a' } },
          { matchLabels: { app: 'w1' } },
          { matchExpressions: [{ key: 'db', operator: 'Exists' }] },
          { matchExpressions: [{ key: 'tier', operator: 'NotIn', values: ['b'] }] },
        ])
      const rule = (direction) => ({
        [direction]: [
          random.pick([
            { podSelector: selector() },
            { namespaceSelector: selector() },
            { ipBlock: { cidr: '10.0.0.0/8' } },
          ]),
        ],
        ports: random.pick([[], [{ port: 'http' }], [{ port: 9 }]]),
      })
      const keys = ['x/w0', 'x/w1', 'x/w2', 'y/w3', 'y/w4']
      const side = () =>
        toInput([
          ...['x', 'y'].flatMap((name) => [
            object('v1 Namespace', name, undefined, { labels: labels() }),
            policy(`${name}/p`, '', {
              podSelector: selector(),
              ingress: [rule('from')],
              ...(random.chance(0.4) && { egress: [rule('to')] }),
            }),
          ]),
          ...keys.flatMap((key) =>
            workload(
              key,
              random.chance(0.5) ? labels() : {},
              random.chance(0.2) ? { ports: [{ containerPort: 8080 }] } : {},
            ),
          ),
        ])
      const inputs = [side(), side()]
      const expected = keys.flatMap((callee) =>
        keys.flatMap((client) => {
          const [before, after] = inputs
            .map(workloadIndexOf)
            .map((index) =>
              evaluatePoliciesAtBothEnds(
                index,
                resolveClientPeer(index, `Deployment ${client}`),
                index.servicePortsByKey.get(`Service ${callee} TCP 80`),
              ),
            )
          const isSame = before.text === after.text && `${before.uncertainties}` === `${after.uncertainties}`
          return isSame || client === callee ? [] : `Service ${callee} ${client} ${before.text} ${after.text}`
        }),
      )
      const found = servicePolicyEntries(inputs).entries.flatMap(({ change: { subject, question, before, after } }) =>
        keys
          .filter((client) => subject.startsWith('Service') && question.includes(client))
          .map((client) => `${subject} ${client} ${before.split(';')[0]} ${after.split(';')[0]}`),
      )
      expect(found.sort()).toEqual(expected.sort())
    }),
  ))
