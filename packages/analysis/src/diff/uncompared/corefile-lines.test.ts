import { expect, it } from 'vitest'
import { configMap } from '../../fixtures/objects.ts'
import { diff } from '../diff-all.ts'

const kubernetes = 'kubernetes cluster.local in-addr.arpa ip6.arpa {;pods insecure;fallthrough in-addr.arpa ip6.arpa;}'
const forward = 'forward . /etc/resolv.conf'
const lines = (text) => text.replaceAll(';', '\n')
const corefile = (inner = forward, rest = '', name = 'kube-system/coredns') =>
  configMap(name, { Corefile: lines(`.:53 {;${kubernetes};${inner};};${rest}`) })
const plus = (inner) => corefile(`${inner};${forward}`)
const stub = (zone, body = 'forward . 192.0.2.53') => corefile(forward, `${zone} {;${body};}`)
const custom = (key, text) => configMap('kube-system/coredns-custom', { [key]: lines(text) })
const hosts = (more = '') => `hosts {;192.0.2.1 a.test;${more};fallthrough;}`
const rewrites = ['rewrite name suffix a.test b.test', 'rewrite name suffix test example']
const reviewOf = (before, after) => diff([before].flat(), [after].flat()).uncomparedChanges ?? []

it.each([
  ['forward is removed', corefile(), corefile(''), 'forward'],
  ['forward gets another upstream', corefile(), corefile('forward . 192.0.2.35'), 'forward'],
  ['a first Corefile has no forward', [], corefile(''), 'forward'],
  ['a Corefile with its own upstream is removed', corefile('forward . 192.0.2.53'), [], 'forward'],
  ['a stub domain is removed', stub('corp.test:53'), corefile(), 'server block, forward'],
  ['a new server block takes cluster names', corefile(), stub('svc.cluster.local'), 'server block, forward'],
  ['a new server block takes a parent of the cluster domain', corefile(), stub('local'), 'server block, forward'],
  ['a new server block allows transfers', corefile(), stub('corp.test', 'transfer {;to *;}'), 'transfer'],
  ['a rewrite is removed', plus('rewrite name a.test b.test'), corefile(), 'rewrite'],
  ['a rewrite of every name is added', corefile(), plus('rewrite name regex .* b.test'), 'rewrite'],
  ['two rewrites change places', plus(rewrites.join(';')), plus(rewrites.toReversed().join(';')), 'rewrite'],
  ['hosts is added without fallthrough', corefile(), plus('hosts {;192.0.2.1 a.test;}'), 'hosts'],
  ['a line of hosts is removed', plus(hosts('192.0.2.2 b.test')), plus(hosts()), 'hosts'],
  ['an acl is removed', plus('acl corp.test {;block;}'), corefile(), 'acl'],
  ['health, which the probes need, is removed', plus('health'), corefile(), 'health'],
  ['an import is removed', plus('import custom/*.server'), corefile(), 'import'],
  [
    'forward follows a cache block that ends within a line',
    plus('cache {;prefetch 1 }'),
    corefile('cache {;prefetch 1 }'),
    'content',
  ],
  ['an imported file gains forward', [], custom('a.override', 'forward . 192.0.2.53'), 'forward'],
  [
    'the Corefile of a node cache loses forward',
    ...[forward, ''].map((one) => corefile(one, '', 'node-dns')),
    'forward',
  ],
])('needs review: %s', (_, before, after, plugins) => {
  expect(reviewOf(before, after).map((line) => /^Corefile lines that differ: 1 .*\[(.*)\]\)$/.exec(line)?.[1])).toEqual(
    [plugins],
  )
})

it.each([
  ['cache is tuned', plus('cache 30'), plus('cache 300 {;prefetch 10;}')],
  ['forward is tuned', corefile(), corefile(`${forward} {;max_concurrent 1000;}`)],
  ['log and a comment are added', corefile(), plus('log # for a day')],
  ['plugins change places', plus(rewrites[0]), corefile(`${forward};${rewrites[0]}`)],
  [
    'lines of hosts change places',
    plus(hosts('192.0.2.2 b.test')),
    plus('hosts {;192.0.2.2 b.test;192.0.2.1 a.test;fallthrough;}'),
  ],
  [
    "the first Corefile is kubeadm's",
    [],
    plus('errors;health {;lameduck 5s;};ready;prometheus :9153;cache 30;loop;reload'),
  ],
  ['a stub domain is added', corefile(), stub('corp.test:53')],
  ['a zone is spelt in another way', stub('corp.test:53'), stub('dns://corp.test.')],
  ['a stub domain is added to coredns-custom', [], custom('a.server', 'corp.test:53 {;forward . 192.0.2.53;}')],
  ['log is added to coredns-custom', [], custom('a.override', 'log')],
  ['a rewrite of one name is added', corefile(), plus('rewrite name a.test web.default.svc.cluster.local')],
  ['hosts is added with fallthrough', corefile(), plus(hosts())],
  ['a line of hosts is added', plus(hosts()), plus(hosts('2001:db8::1 b.test'))],
])('passes: %s', (_, before, after) => {
  expect(reviewOf(before, after)).toEqual([])
})
