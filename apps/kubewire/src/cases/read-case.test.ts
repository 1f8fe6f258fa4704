import { describe, expect, it } from 'vitest'
import { parseCase } from './read-case.ts'

const read = (text: string): string => {
  const result = parseCase('a.yaml', text)
  return 'errors' in result ? result.errors.join('\n') : `${result.area.name} ${result.manifestPaths.join()}`.trim()
}

describe('a scenario file is', () => {
  it.each<[string, string, string | RegExp]>([
    ['of dns by its questions', 'queries: [{q: tea.shop A, expect: {aa: true}}]', 'dns'],
    ['of proxy by its node', 'config: {nodeName: a}\nflows: []', 'proxy'],
    ['of ingress by its requests', 'cluster: []\nrequests: [{host: a, expect: {status: 404}}]', 'ingress'],
    [
      'of ingress with manifests alone, too',
      'manifests: [../k8s]\nrequests: [{host: a, expect: {status: 404}}]',
      'ingress ../k8s',
    ],
    [
      'refused for a misspelt key, with its line and the keys that would do',
      'queries:\n  - q: tea.shop A\n    expect:\n      rcod: NOERROR\n',
      /^a\.yaml:4: queries\[0\]\.expect\.rcod: expected one of rcode, aa, .*, found "rcod"$/,
    ],
    [
      'refused once for each misspelt key',
      'quieries: 1\nqueries: [{q: a, expect: {aa: true}, exspect: 1}]',
      /a\.yaml:1: quieries.*\na\.yaml:2: queries\[0\]\.exspect/,
    ],
    [
      'refused when nobody knows it',
      'products: [tea]',
      /^a\.yaml:1: expected connections, queries \(dns\), .* found products$/,
    ],
    ['refused when it is no mapping', '- a', 'a.yaml:1: expected a mapping of keys'],
    ['refused when it is no YAML, with the line', 'a: [\n', /^a\.yaml:2: expected YAML: /],
    [
      'refused when its manifests are no list of paths',
      'manifests: x\nqueries: []',
      'a.yaml:1: manifests: expected a list of files and directories, found "x"',
    ],
  ])('%s', (_, text, wanted) => {
    if (typeof wanted === 'string') expect(read(text)).toBe(wanted)
    else expect(read(text)).toMatch(wanted)
  })
})

it.each([
  ['requests: [{expect: 403}]', /requests\[0\]\.expect: expected a mapping with status, .* found 403$/],
  ['requests: [{expect: [{status: 403}]}]', /expected a mapping .* found a list$/],
  ['requests: [{host: a}]', /expect: expected this key/],
  ['requests: [{expect: {status: null, absentHeaders: []}}]', /something to compare/],
  ['requests: [{expect: {status: 200, upstream: /a}}]', /upstream: expected a mapping/],
  ['queries: [{q: a, expect: NXDOMAIN}]', /expected a mapping with rcode/],
  ['queries: [{q: a, expect: {ordered: true}}]', /something to compare/],
  [
    'config: {}\nflows: [{from: {ip: a}, to: {ip: b, port: 1, protocol: TCP}, expect: drop}]',
    /^a\.yaml:2: .*a mapping with verdict/,
  ],
  ['config: {nodeName: a}\nabsent: [{table: nat}]', /something to compare/],
  ['config: {nodeName: a}\nabsent: [{table: NAT, chain: A}]', /"nat"/],
  ['isolated: [{form: a, to: b}]', /found "form"/],
  ['about: a\rqueries: []\r', /^dns$/],
  ['about:\u00a0a\nqueries: []', /no-break space/],
  ['```yaml\nqueries: []\n```', /Markdown/],
  [`queries: ${'['.repeat(5000)}${']'.repeat(5000)}`, /nested/],
])('names what is wrong with scenario %#', (text, wanted) => {
  expect(read(text)).toMatch(wanted)
})

const flow = (from, port) =>
  `config: {nodeName: a}\nflows: [{from: ${from}, to: {ip: b, port: ${port}, protocol: TCP}, expect: {}}]`

it.each([
  ["requests: [{repeat: '2', expect: {status: 404}}]", 'requests: [{repeat: 2, expect: {status: 404}}]'],
  [
    "requests: [{expect: {setCookie: [{name: 1, maxAge: '3600', secure: 'true'}]}}]",
    "requests: [{expect: {setCookie: [{name: '1', maxAge: 3600, secure: true}]}}]",
  ],
  [
    "requests: [{expect: {distribution: {a: ['1', '2']}, notSeen: b}}]",
    'requests: [{expect: {distribution: {a: [1, 2]}, notSeen: [b]}}]',
  ],
  [
    'configMap: []\nflags: {}\nrequests: [{method: [PUT], scheme: HTTP, headers: {A: [b, c]}, expect: {status: 404}}]',
    "configMap: {}\nflags: []\nrequests: [{method: PUT, scheme: http, headers: {A: 'b,c'}, expect: {status: 404}}]",
  ],
  [
    "queries: [{q: a, transport: TCP, edns: {udpSize: '512', do: 0}, expect: {aa: 1, ordered: null}}]",
    'queries: [{q: a, transport: tcp, edns: {udpSize: 512, do: false}, expect: {aa: true, ordered: false}}]',
  ],
  ...['outside', 'Internet', 'client', "''"].map((kind) => [flow(`{ip: a, kind: ${kind}}`, 80), flow('{ip: a}', 80)]),
  [
    'config: {nodeName: a}\nchains: [{table: nat, chain: A, saved: [b]}]',
    'config: {nodeName: a}\nchains: [{table: nat, chain: A, rules: [], saved: [b]}]',
  ],
  [flow('{ip: a, kind: Pod}', "'80'"), flow('{ip: a, kind: pod}', 80)],
])('reads the spelling of an earlier release: %s', (stored, usual) => {
  expect(parseCase('a.yaml', stored)).toEqual({ ...parseCase('a.yaml', usual), errors: undefined })
})

it.each([
  ['config: {nodeName: a}\nchains: [{table: nat, chain: A}]', /something to compare/],
  ['requests: [{repeat: x, expect: {status: 404}}]', /repeat: expected a number, found "x"/],
  ["requests: [{repeat: '1.5', expect: {status: 404}}]", /expected a whole number/],
  ['requests: [{method: [GET, PUT], expect: {status: 404}}]', /expected a string, found a list/],
  ['requests: [{rawPath: maybe, expect: {status: 404}}]', /expected true or false/],
  ['requests: [{expect: {absentHeaders: {}}}]', /something to compare/],
  ["requests: [{expect: {notSeen: ''}}]", /something to compare/],
])('guesses no meaning for %s', (text, wanted) => {
  expect(read(text)).toMatch(wanted)
})

it('keeps an unknown kind of client, which then fails its own flow', () => {
  expect(JSON.stringify(parseCase('a.yaml', flow('{ip: a, kind: host}', 80)))).toContain('"kind":"host"')
})
