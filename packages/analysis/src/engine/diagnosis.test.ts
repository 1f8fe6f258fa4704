import { describe, expect, it } from 'vitest'
import { itAnswers } from '../fixtures/it-answers.ts'
import { app, deployment, manifestText, object, pod, policy, service } from '../fixtures/objects.ts'
import { outcomeOf } from '../fixtures/outcome.ts'
import { explain, readManifests } from '../index.ts'

const base = [deployment('client'), ...app('web')]
const question = { from: 'deploy/client', to: 'svc/web:80' }
const denied = 'fails at ingress: NetworkPolicy deny spec.ingress'
const skipping = (reason, more = {}) => ({ skipped: [{ name: 'overlay', reason, ...more }] })
const altering = (...alters) => skipping('field', { alters, why: 'it has a patch' })

itAnswers(base, question, [
  ['a plain connection has no notes', [], {}, 'reaches web', { notes: /^$/ }],
  ['a failure has no backends', [policy('deny', '')], {}, denied, { backends: [] }],
  [
    'replicas are one backend',
    [deployment('web', { spec: { replicas: 3 } })],
    {},
    'reaches web',
    { backends: ['Deployment web:8080'] },
  ],
  [
    'client Pods that differ are followed one by one',
    [
      ...['old', 'new'].map((app, at) =>
        pod(app, `10.1.0.${at + 1}`, { metadata: { ownerReferences: [{ kind: 'StatefulSet', name: 'both' }] } }),
      ),
      policy('out', 'new', { policyTypes: ['Egress'] }),
    ],
    { from: 'sts/both' },
    'partly at egress: NetworkPolicy out spec.egress',
    { says: /1 of 2 client Pods/ },
  ],
  [
    'a name without a namespace is in that of the question',
    [...app('shop/api'), ...app('far/api')],
    { from: '10.0.0.9', to: 'svc/api:81', namespace: 'shop' },
    'fails at service: Service shop/api spec.ports',
  ],
  ['or in the default one', app('far/web'), { from: '10.0.0.9' }, 'reaches web'],
  [
    'objects of a service mesh are noted',
    [
      object('networking.istio.io/v1 DestinationRule', 'rule', {}),
      object('linkerd.io/v1alpha2 ServiceProfile', 'profile', {}),
      object('traefik.io/v1alpha1 Middleware', 'other', {}),
    ],
    {},
    'reaches web',
    { notes: /^not evaluated: 2 .*DestinationRule default\/rule$/ },
  ],
  ['a chart that is not rendered is noted', [], skipping('chart'), 'reaches web', { notes: /^[^\n]*not rendered.*1$/ }],
  ['a file that is no manifest is not', [], skipping('not-manifest'), 'reaches web', { notes: /^$/ }],
  ['nor one that no kustomization lists', [], skipping('unlisted'), 'reaches web', { notes: /^$/ }],
  [
    'what alters a namespace of the path may decide',
    [],
    altering('shop', 'default'),
    'unknown at client',
    { says: /overlay.*it has a patch/, shows: /ok +service/ },
  ],
  ['it may also repair a failure', [policy('deny', '')], altering('default'), 'unknown at client'],
  ['what alters another namespace does not', [], altering('shop'), 'reaches web'],
])

describe('beside an object that cannot be read', () => {
  const broken = { kind: 'NetworkPolicy', namespace: 'default', name: 'broken' }

  it.each([
    ['CLI_OBJECT_SHAPE', [], 'unknown NetworkPolicy broken spec'],
    ['CLI_OBJECT_SHAPE', [policy('deny', '')], 'fails NetworkPolicy deny spec.ingress'],
    ['CLI_NOT_RENDERED', [policy('deny', '')], 'unknown NetworkPolicy broken spec'],
    ['CLI_DUPLICATE_OBJECT', [], 'reaches web'],
  ])('for %s, with %j: %s', async (code, more, wanted) => {
    const problems = [{ code, object: broken, path: 'spec', message: 'expected a list' }]
    const diagnosis = await explain({ ...readManifests(manifestText([...base, ...more])), problems }, question)
    expect(outcomeOf(diagnosis)).toBe(wanted)
    const doubts = diagnosis.hops.filter(({ stage, what, fix }) => stage === 'client' && /a list/.test(what) && fix)
    expect(doubts).toHaveLength(Number(wanted.startsWith('unknown')))
  })
})

it('the summary has the question and the hop that decides, or else the last', async () => {
  expect((await explain(base, question)).summary).toMatch(
    /^deploy\/client → svc\/web:80: Deployment default\/web.*8080$/,
  )
  expect((await explain(base, { ...question, to: 'svc/web:81' })).summary).toMatch(/web:81: .* no port 81/)
})

it('an answer that reaches has neither a cause nor a fix, and no hop has candidate fixes', async () => {
  const keys = async (objects) => {
    const { hops, ...rest } = await explain(objects, question)
    return [rest, ...hops].flatMap(Object.keys)
  }
  expect((await keys(base)).filter((key) => /cause|fix/.test(key))).toEqual([])
  expect(await keys([...base, service('web', { selector: { app: 'wev' } })])).not.toContain('candidateFixes')
})

it('a cause has the place of its field in the files', async () => {
  const input = readManifests([{ name: 'all.yaml', text: manifestText(base) }])
  const { cause } = await explain(input, { ...question, to: 'svc/web:81' })
  expect(cause).toMatchObject({ field: 'spec.ports', position: { file: 'all.yaml', line: 6 } })
})
