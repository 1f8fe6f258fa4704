import { expect, it } from 'vitest'
import { app, deployment, ingress, object } from '../../fixtures/objects.ts'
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

it('spends its budget on the changed Ingress, and says what is left', () => {
  const side = (port) => toInput([...base, ingress('a', ['/a Prefix web']), site({}, `/x Prefix web ${port}`)])
  expect(brokenConnectionEntries([side(80), side(81)], {}, 1)).toMatchObject({
    entries: [{ section: 'cut' }],
    notCompared: [expect.stringContaining('1 more')],
  })
})

it('lets no text become a link or a mention in Markdown', () => {
  const result = { ...diff(base, base), notCompared: ['http://a.test/_ @team #12 `', '"http://b.test"'] }
  expect(printDiff({ ...result, hasUncomparedChanges: true }, 'markdown')).toContain('"`http://b.test`"')
  expect(printDiff({ ...result, hasUncomparedChanges: true }, 'markdown')).toContain(
    '`http://a.test/_` `@team` `#12` \\`',
  )
})
