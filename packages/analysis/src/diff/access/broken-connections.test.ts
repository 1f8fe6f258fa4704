import { describe, expect, it } from 'vitest'
import { app, deployment, ingress, object, policy, withMetadata } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { diff } from '../diff-all.ts'
import { printDiff } from '../report/print-diff.ts'
import { brokenConnectionEntries } from './broken-connections.ts'

const base = [...app('web'), deployment('c')]
const site = (annotations, ...paths) => ingress('x', paths.length > 0 ? paths : ['/ Prefix web'], annotations)
const guarded = { 'auth-url': 'http://auth.test/' }

it.each([
  ['a container port moves', [], [deployment('web', { container: { ports: [{ containerPort: 81 }] } })], [], true],
  [
    'a client leaves the cluster DNS',
    [],
    [deployment('c', { pod: { dnsPolicy: 'Default' } })],
    ['Deployment default/c'],
    false,
  ],
  [
    'a client gets another ndots',
    [],
    [deployment('c', { pod: { dnsConfig: { options: [{ name: 'ndots', value: '1' }] } } })],
    [],
    false,
  ],
  [
    'a host moves to Traefik',
    [site()],
    [object('traefik.io/v1alpha1 IngressRoute', 'r', { match: 'Host(`shop.test`)' })],
    [],
    true,
  ],
  ['a host is removed', [site()], [], ['host shop.test'], false],
  ['a path falls to another rule', [site({}, '/ Prefix web', '/a Prefix web')], [site()], [], false],
  ['a guarded path gets a wrong port', [site(guarded)], [site(guarded, '/ Prefix web 81')], ['host shop.test'], false],
  ['a guarded path names an absent Service', [site(guarded)], [site(guarded, '/ Prefix gone')], [], true],
  ['an absent Service gets another port', [site({}, '/ Prefix gone')], [site({}, '/ Prefix gone 81')], [], true],
  [
    'an absent Service keeps its port',
    [site({}, '/ Prefix gone')],
    [site({ 'limit-rps': '1' }, '/ Prefix gone')],
    [],
    false,
  ],
  ['an annotation breaks', [site()], [site({ 'denylist-source-range': 'office' })], ['host shop.test'], true],
  ['a protection is added', [site()], [site(guarded)], ['host shop.test'], false],
])('%s', (_, before, after, cut, hasUncomparedChanges) => {
  const result = diff([...base, ...before], [...base, ...after])
  expect({ ...result, cut: result.cut.map(({ subject }) => subject) }).toMatchObject({
    hasChanges: true,
    cut,
    hasUncomparedChanges,
  })
})

describe('with too many URLs', () => {
  const names = ['a', 'b', 'c']
  const sites = (change = (one) => one, portOf = () => 80) =>
    toInput(
      names
        .flatMap((name) => [
          ...app(name),
          ingress(name, [`/ Prefix ${name} ${portOf(name)}`], {}, { host: `${name}.test` }),
        ])
        .map(change),
    )
  const labelled = (labels) => (one) => {
    const { template } = one.spec
    const metadata = template && { labels: { ...template.metadata.labels, ...labels } }
    return withMetadata(
      { ...one, spec: { ...one.spec, ...(template && { template: { ...template, metadata } }) } },
      { labels },
    )
  }
  const within = (after, before = sites()) => brokenConnectionEntries([before, after], {}, 1)

  it('follows the URL with a wrong port, although every object has a new label', () => {
    const after = sites(labelled({ release: '2' }), (name) => (name === 'c' ? 81 : 80))
    expect(within(after)).toMatchObject({ entries: [{ section: 'cut' }], notCompared: [] })
  })

  it.each([
    ['a label that nothing selects', labelled({ release: '2', 'helm.sh/chart': 'shop-2' })],
    ['an image', (one) => JSON.parse(JSON.stringify(one).replace('"image":"main"', '"image":"next"'))],
    [
      'a timeout',
      (one) =>
        withMetadata(
          one,
          one.kind === 'Ingress' ? { annotations: { 'nginx.ingress.kubernetes.io/proxy-read-timeout': '90' } } : {},
        ),
    ],
  ])('omits nothing for %s', (_, change) => {
    expect(within(sites(change))).toEqual({ entries: [], notCompared: [] })
  })

  it.each([
    ['the ports of the rules', sites(undefined, () => 81)],
    [
      'the ports of the Pods',
      sites((one) => JSON.parse(JSON.stringify(one).replace('"containerPort":8080', '"containerPort":81'))),
    ],
    ['a label that a Service selects', sites(labelled({ app: 'other' }))],
    ['a NetworkPolicy', toInput([...sites().objects, policy('deny', '')])],
  ])('says how many it omits after a change of %s', (_, after) => {
    expect(within(after).notCompared).toEqual([expect.stringContaining('2 more')])
  })

  it('names each broken host of one backend before it follows unchanged URLs', () => {
    const side = (port) =>
      toInput([
        ...sites().objects,
        ...['x', 'y'].map((name) => ingress(name, [`/ Prefix a ${port}`], {}, { host: `${name}.test` })),
      ])
    const { entries } = brokenConnectionEntries([side(80), side(81)], {}, 2)
    expect(entries.map(({ change }) => change.subject)).toEqual(['host x.test', 'host y.test'])
  })

  it.each([
    [{ annotations: { owner: 'shop' } }, []],
    [{ labels: { 'pod-security.kubernetes.io/enforce': 'x' } }, [expect.stringContaining('2 more')]],
  ])('treats a Namespace that gains %j as omitting %j', (metadata, notCompared) => {
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: app('a')[0].metadata.namespace } }
    const [before, after] = [namespace, withMetadata(namespace, metadata)].map((one) =>
      toInput([...sites().objects, one]),
    )
    expect(within(after, before).notCompared).toEqual(notCompared)
  })

  it('follows one of the URLs with the same backend', () => {
    const side = (port) => toInput([...app('a'), ingress('a', [`/x Prefix a ${port}`, `/y Prefix a ${port}`])])
    expect(within(side(81), side(80))).toMatchObject({ entries: [{ section: 'cut' }], notCompared: [] })
  })
})

it('lets no text become a link or a mention in Markdown', () => {
  const result = { ...diff(base, base), notCompared: ['http://a.test/_ @team #12 `', '"http://b.test"'] }
  expect(printDiff({ ...result, hasUncomparedChanges: true }, 'markdown')).toContain('"`http://b.test`"')
  expect(printDiff({ ...result, hasUncomparedChanges: true }, 'markdown')).toContain(
    '`http://a.test/_` `@team` `#12` \\`',
  )
})
