import { describe, expect, it } from 'vitest'
import { summarizeChanges } from '../fixtures/changes.ts'
import {
  app,
  deployment,
  gateway,
  ingress,
  manifestText,
  object,
  peer,
  policy,
  route,
  routeRuleTo,
  service,
} from '../fixtures/objects.ts'
import { readManifests } from '../input/read-manifests.ts'
import { toInput } from '../input/to-input.ts'
import { diffProxy } from './diff.ts'
import { diff } from './diff-all.ts'
import { printDiff } from './report/print-diff.ts'

const base = [...app('web'), deployment('client')]
const compare = (before, after, options) => diff([...base, ...before], [...base, ...after], options)
/** The entries of the first four sections. */
const headlines = (result) =>
  ['exposed', 'lostProtections', 'cut', 'opened'].flatMap((section) =>
    result[section].map(({ subject, question }) => `${section}: ${subject} ${question}`.replaceAll('default/', '')),
  )
const site = (annotations, more) => [ingress('x', ['/ Prefix web'], annotations, more)]

describe('sections', () => {
  const only = (name) => [policy('p', 'web', { ingress: name && [{ from: [peer(name)] }] })]
  const sso = { 'auth-url': 'http://sso.test/' }
  const routed = [gateway('edge', { gatewayClassName: 'kubewire' }), route('x', [routeRuleTo('web')])]
  const balancer = (spec) => service('web', { type: 'LoadBalancer', ...spec })

  it('are empty for equal inputs', () => {
    const empty = { exposed: [], lostProtections: [], cut: [], opened: [], changes: [], notCompared: [], problems: [] }
    expect(compare(site(), site())).toEqual({ hasChanges: false, hasUncomparedChanges: false, ...empty })
  })

  it.each([
    ['a new host', [], site(), ['exposed: host shop.test /']],
    ['a deleted host', site(), [], ['cut: host shop.test /']],
    ['a client that is admitted', only(), only('client'), ['opened: Service web TCP 80 from Deployment client']],
    ['one that no longer is', only('client'), only(), ['cut: Service web TCP 80 from Deployment client']],
    [
      'lost isolation',
      [policy('p', 'client')],
      [],
      [
        'lostProtections: Deployment client ingress',
        'opened: Deployment client ingress: TCP 8080 from any Pod in any namespace',
      ],
    ],
    [
      'lost authentication',
      site(sso),
      site(),
      ['lostProtections: host shop.test /: nginx.ingress.kubernetes.io/auth-url'],
    ],
    [
      'authentication that is lost in a move to a route, once',
      site(sso),
      routed,
      ['lostProtections: lost protections external authentication on GET http://shop.test/'],
    ],
    [
      'ranges of a load balancer that are lost in the same move',
      [...site(), balancer({ loadBalancerSourceRanges: ['10.0.0.0/8'] })],
      [...routed, balancer()],
      ['lostProtections: Service web port 80/TCP on a load balancer: source ranges'],
    ],
    ['a timeout, in none of the first', site(), site({ 'proxy-read-timeout': '9' }), []],
    [
      'a host port, which no model has',
      [],
      [deployment('x', { pod: { hostNetwork: true } })],
      ['exposed: Deployment x every port, by hostNetwork'],
    ],
  ])('tell %s', (_, before, after, wanted) => {
    const result = compare(before, after)
    expect([result.hasChanges, headlines(result)]).toEqual([true, wanted])
    expect(result.changes.filter(({ verdict }) => verdict === 'lost-protection')).toEqual([])
  })

  it('end with the changes of Ingresses, Service rules and DNS records', () => {
    const subjects = compare([], [...site(), service('db')]).changes.map(({ subject }) => subject)
    expect(subjects).toEqual(
      expect.arrayContaining(['host shop.test', 'Service default/db', 'db.default.svc.cluster.local.']),
    )
  })

  it('follow the options of each area', () => {
    const corefile = { text: '. {\nkubernetes shop.local\n}', fileName: 'Corefile' }
    const options = { corefile, ingress: { ingressClass: 'edge' }, proxy: { clusterCidrs: ['10.244.0.0/16'] } }
    const result = compare(
      [],
      [...site({ 'server-alias': 'b.test' }, { ingressClassName: 'edge' }), service('db')],
      options,
    )
    expect(headlines(result)).toContain('exposed: host b.test /')
    expect(summarizeChanges(result.changes).join()).toMatch(
      /host shop\.test.*from a pod.*db\.default\.svc\.shop\.local/,
    )
  })
})

it.each([
  [
    'its selector',
    { podSelector: { matchLabels: { a: 'b' } } },
    ['podSelector | {"matchLabels":{"app":"x"}} → {"matchLabels":{"a":"b"}}'],
  ],
  ['a rule', { ingress: [{ ports: [{ port: 1 }] }] }, ['ingress | none → [{"ports":[{"port":1}]}]']],
  ['its direction', { policyTypes: ['Egress'] }, ['egress | – → none', 'ingress | none → –']],
  ['nothing by stating its default type', { policyTypes: ['Ingress'], ingress: [] }, []],
])('a policy without Pods changes %s', (_, spec, lines) => {
  const { changes, notCompared } = diff([policy('p', 'x')], [policy('p', 'x', spec)])
  expect([summarizeChanges(changes), notCompared]).toEqual([lines.map((line) => `NetworkPolicy p | ${line}`), []])
})

describe('what cannot be compared', () => {
  const host = `web.$\{DOMAIN}`

  it('is a change if it differs, and is named once', () => {
    const cluster = (n) => [object('postgresql.cnpg.io/v1 Cluster', 'x', { n })]
    expect(compare(cluster(1), cluster(2))).toMatchObject({
      hasChanges: true,
      notCompared: [expect.stringContaining('Cluster default/x (changed)')],
    })
  })

  it('includes what does not parse', () => {
    expect(diff('a: [', '').problems).toMatchObject([{ code: 'MODEL_YAML' }])
  })

  const discovered = (root, text, name = 'x.yaml') =>
    readManifests([
      { name: 'a.yaml', text: manifestText(base) },
      { name: `${root}/${name}`, id: name, text, isDiscovered: true },
    ])

  it.each([
    [
      'a route with a variable',
      (n) => manifestText([route('x', [routeRuleTo('web')], { hostnames: [host], parentRefs: [{ name: `g${n}` }] })]),
      'x.yaml',
      true,
    ],
    [
      'a variable in lower case',
      (n) => manifestText([route('x', [routeRuleTo(`w${n}`)], { hostnames: [host.toLowerCase()] })]),
      'x.yaml',
      true,
    ],
    ['a template', (n) => `apiVersion: v1\nkind: Service\n{{ if .a${n} }}\nspec: {{ .b }}: :`, 'x.yaml', true],
    ['a values file', (n) => `a: ${n}`, 'values.yaml', true],
    ['settings of an ingress', (n) => `ingress:\n  enabled: ${n}`, 'x.yaml', true],
    ['a workflow', (n) => `jobs: ${n}`, 'x.yaml', false],
  ])('a change of %s', (_, of, name, counts) => {
    const [old, same, now] = [
      discovered('old', of(1), name),
      discovered('new', of(1), name),
      discovered('new', of(2), name),
    ]
    expect([diff(old, now).hasChanges, diffProxy(old, now).hasUncomparedChanges, diff(old, same).hasChanges]).toEqual([
      counts,
      counts,
      false,
    ])
  })

  it('a route with a variable in lower case is a template, not an error', () => {
    const input = discovered('a', manifestText([route('x', [routeRuleTo('web')], { hostnames: [host.toLowerCase()] })]))
    expect(input.skipped).toMatchObject([{ reason: 'template' }])
    expect(diff(input, input).problems).toEqual([])
  })

  const chart = { name: 'old/chart', id: 'chart', reason: 'chart', digest: '1' }

  it.each([
    ['a chart', [chart], [], '(chart)'],
    ['a release', [{ name: 'release', reason: 'release', digest: '1' }], [], '(release)'],
    ['a chart that the other side has too', [chart], [{ ...chart, name: 'new/chart' }], undefined],
    ['a chart without any effect', [{ ...chart, digest: undefined }], [], undefined],
    [
      'what holds no route',
      ['encrypted', 'not-manifest', 'field'].map((reason) => ({ ...chart, reason })),
      [],
      undefined,
    ],
  ])('a way in that one side lacks, which does not render %s', (_, skipped, ofOther, doubt) => {
    const [without, withIt] = [
      { ...toInput([]), skipped },
      { ...toInput([deployment('x', { pod: { hostNetwork: true } })]), skipped: ofOther },
    ]
    const wanted = doubt && expect.stringContaining(doubt)
    expect([
      diff(without, withIt).exposed[0].before,
      diff(withIt, without)[doubt ? 'changes' : 'cut'][0].after,
    ]).toEqual([wanted, wanted])
  })
})

describe('overlays', () => {
  const repository = (root, overlays) =>
    readManifests(
      Object.entries(overlays).map(([name, objects]) => ({
        name: `${root}/${name}/all.yaml`,
        text: manifestText([deployment('web'), ...objects]),
      })),
    )
  const changed = (before, after) => diff(repository('old', before), repository('new', after))
  const guarded = [policy('deny', '')]

  it.each([
    ['the first one, there', { a: [], z: guarded }, 'Deployment web in new/a'],
    ['all, once', { a: [], z: [] }, 'Deployment web'],
  ])('tell a policy that is lost in %s', (_, after, subject) => {
    const result = changed({ a: guarded, z: guarded }, after)
    expect([result.hasChanges, headlines(result)[0]]).toEqual([true, `lostProtections: ${subject} ingress`])
    expect(result.lostProtections).toHaveLength(1)
  })

  it('are no change if they stay', () => {
    expect(changed({ a: [], z: guarded }, { a: [], z: guarded }).hasChanges).toBe(false)
  })

  it('name the objects of a new one', () => {
    const { hasChanges, notCompared } = changed({ b: [], z: [] }, { a: [], b: [], z: [] })
    expect([hasChanges, notCompared[0]]).toEqual([
      true,
      expect.stringContaining('1 (Deployment default/web (added) in new/a)'),
    ])
  })
})

describe('printDiff', () => {
  const nothing = {
    hasChanges: false,
    exposed: [],
    lostProtections: [],
    cut: [],
    opened: [],
    changes: [],
    notCompared: [],
    problems: [],
  }
  const one = (subject) => [{ subject, question: 'q', after: '1' }]
  const all = {
    ...nothing,
    hasChanges: true,
    exposed: one('a'),
    lostProtections: one('b'),
    cut: one('c'),
    opened: one('d'),
    changes: one('e'),
  }

  it.each([
    ['nothing', {}, /^No difference\.\n$/],
    [
      'a gap',
      { notCompared: ['a', 'b\n'] },
      /^No difference in what was compared\.\nnot compared: a\nnot compared: b.+\n$/,
    ],
    ['a gap that differs', { hasChanges: true, notCompared: ['a'] }, /^Something differs.*\nnot compared: a\n$/],
  ])('says what it knows of %s', (_, more, text) => {
    expect(printDiff({ ...nothing, ...more }, 'text')).toMatch(text)
  })

  it('puts exposure first, and each change under its title', () => {
    expect(printDiff(all, 'text').split('\n\n')).toEqual(
      [
        /^Newly reachable.*:\n {2}a\n {4}q\n {4}\+ 1$/,
        /^Protections lost:\n {2}b/,
        /cut:\n {2}c/,
        /opened:\n {2}d/,
        /^Other.*:\n {2}e.*1\n$/s,
      ].map((text) => expect.stringMatching(text)),
    )
  })

  it('prints the whole result as JSON', () => {
    expect(JSON.parse(printDiff(all, 'json'))).toEqual(all)
  })
})

describe('what a report offers', () => {
  const configMap = (name, text) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { sshd: text } })
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }]
  const web = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } }
  const site = (values) => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: {
      name: 'site',
      annotations: Object.fromEntries(
        Object.entries(values).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value]),
      ),
    },
    spec: { ingressClassName: 'nginx', rules: [{ host: 'a.test', http: { paths } }] },
  })
  const ranges = { 'whitelist-source-range': '10.0.0.0/8' }
  const snippet = { 'configuration-snippet': 'gzip on;' }
  const sized = (size) => ({ apiVersion: 'x.test/v1', kind: 'Pool', metadata: { name: 'p' }, spec: { size } })

  it("names an application's changed ConfigMap, and does not fail", () => {
    const result = diff([configMap('ssh-2b4c5d6f7g', 'a')], [configMap('ssh-8h9k2m4t5b', 'b')])
    expect(result.notCompared).toContain(
      'the effect of changed ConfigMaps on their applications: 1 (ConfigMap default/ssh)',
    )
    expect(result.hasUncomparedChanges).toBe(false)
  })

  it('proposes no setting of the controller as harmless, and nothing beside a lost protection', () => {
    expect(
      diff([web, site({ 'hidden-knob': '1' }), sized(1)], [web, site({ 'hidden-knob': '2' }), sized(2)])
        .uncomparedValues,
    ).toEqual(['spec.size'])
    expect(diff([web, site(ranges), sized(1)], [web, site({}), sized(2)]).uncomparedValues).toBeUndefined()
  })

  it.each([
    ['with its Service', [web], {}, true],
    ['without its Service', [], {}, false],
    ['with a snippet', [web], snippet, false],
  ])('gives an explain command only where that can answer: %s', (_, others, more, hasCommand) => {
    const [{ witness }] = diff([...others, site({ ...ranges, ...more })], [...others, site(more)]).lostProtections
    expect('command' in witness).toBe(hasCommand)
  })
})
