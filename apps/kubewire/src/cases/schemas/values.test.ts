import { describe, expect, it } from 'vitest'
import { parseCase } from '../read-case.ts'

const request = (keys: string): string => `requests: [{expect: {status: 404}, ${keys}}]`
const response = (keys: string): string => `requests: [{expect: {backend: a, ${keys}}}]`
const ingress = (keys: string): string => `${request('')}\n${keys}`
const query = (keys: string): string => `queries: [{q: a, expect: {aa: true}, ${keys}}]`
const reply = (keys: string): string => `queries: [{q: a, expect: {aa: true, ${keys}}}]`
const dns = (keys: string): string => `${query('')}\n${keys}`
const proxy = (keys: string): string => `config: {nodeName: a}\n${keys}`
const step = (keys: string): string => proxy(`steps: [{${keys}}]`)
const flow = (keys: string): string => proxy(`flows: [{from: {ip: a}, to: {ip: b, port: 1, protocol: TCP}, ${keys}}]`)
const tracked = (keys: string): string =>
  step(`conntrackTable: [{id: 1, protocol: UDP, origDst: a, origPort: 1, replySrc: b, replyPort: 1, ${keys}}]`)
const connection = (keys: string): string => `connections: [{to: a, expect: {verdict: fails}, ${keys}}]`

const empties = ["''", '[]', '{}']
const blanks = [...empties, 'false', '0']

/** Keys in which `_` stands for each of the spellings, and the scenario around them. */
type Spellings = [keys: string, spellings: string[], scenario: (keys: string) => string]

describe.each<[...Spellings, usual: string]>([
  ['scheme: _', blanks, request, ''],
  ['scheme: _', ["'http '", 'HTTP'], request, 'scheme: http'],
  ['repeat: _', blanks, request, ''],
  ['repeat: _', ["'1e1'"], request, 'repeat: 10'],
  ['body: _', ['0'], request, "body: '0'"],
  ['headers: {A: _}', ['null'], request, 'headers: {}'],
  ['headers: _', ["''", 'false'], connection, ''],
  ['upstream: _', [...empties, 'null', 'true'], response, 'upstream: {}'],
  ['status: [200, 204, _]', [...blanks, 'null'], response, 'status: [200, 204]'],
  ['distribution: {a: [_, 5]}', [...blanks, 'null'], response, 'distribution: {a: [0, 5]}'],
  ['distribution: {a: _}', ['[5]'], response, `distribution: {a: [5, ${Number.MAX_SAFE_INTEGER}]}`],
  ['flags: [_]', ['null', '[]', '{}'], ingress, 'flags: []'],
  ['cluster: [_]', blanks, ingress, 'cluster: []'],
  ['steps: [_]', blanks, ingress, 'steps: [{}]'],
  ['steps: [{configMap: _}]', blanks, ingress, 'steps: [{configMap: {}}]'],
  ['client: _', empties, request, "client: ''"],
  ['transport: _', blanks, query, 'transport: tcp'],
  ['transport: _', ['null'], query, ''],
  ['edns: _', [...blanks, 'true'], query, 'edns: {}'],
  ['edns: {udpSize: _}', blanks, query, 'edns: {udpSize: 0}'],
  ['ordered: _', blanks, reply, 'ordered: false'],
  ['serial: _', [...blanks, 'true', 'INCREASED'], reply, 'serial: increased'],
  ['noApiServer: _', ['[]', '{}'], dns, 'noApiServer: true'],
  ['noApiServer: _', ["''"], dns, 'noApiServer: false'],
  ['expect: _', empties, flow, 'expect: {}'],
  ['expect: {verdict: _}', ['null'], flow, 'expect: {verdict: accept}'],
  [
    'rules: [{table: nat, rule: a, family: _}]',
    [...blanks, 'ipv4'],
    proxy,
    'rules: [{table: nat, rule: a, family: IPv4}]',
  ],
  ['saved: {IPv4: {raw: _}}', blanks, proxy, 'saved: {IPv4: {raw: {}}}'],
  ['note: _', ['{}'], step, "note: '{}'"],
  ['conntrack: [{id: 1, op: _}]', blanks, step, 'conntrack: [{id: 1}]'],
  ['origSrcPort: _', blanks, tracked, ''],
])('a stored scenario with %s', (keys, spellings, scenario, usual) => {
  it.each(spellings)(`reads %s as ${usual || 'absent'}`, (spelling) => {
    const stored = parseCase('a.yaml', scenario(keys.replace('_', spelling)))
    expect(stored).not.toHaveProperty('errors')
    expect(stored).toEqual(parseCase('a.yaml', scenario(usual)))
  })
})

describe.each<Spellings>([
  // These compare nothing.
  ['requests: [{expect: _}]', blanks, String],
  ['responseHeaders: _', ["''", 'null', 'false'], response],
  ['config: _', blanks, ingress],
  ['admission: _', blanks.filter((blank) => blank !== '[]'), ingress],
  ['steps: [{requests: _}]', ["''", 'false'], ingress],
  ['steps: [{queries: _}]', ["''", 'false'], dns],
  ['ruleset: _', ["''", 'false'], proxy],
  ['openPorts: _', ['false'], step],
  ['sync: {rulesTotal: _}', ["''"], step],
  ['conntrack: [_]', ['{}', "{op: delete, id: ''}"], step],
  // These would ask another question than the one that is written.
  ['upstream: _', ['false'], response],
  ['scheme: _', ['htps', 'true'], request],
  ['transport: _', ['upd', 'true'], query],
  ['cluster: [_]', ['shop.yaml'], dns],
])('a scenario with %s', (keys, spellings, scenario) => {
  it.each(spellings)('is refused for %s', (spelling) => {
    const read = parseCase('a.yaml', scenario(keys.replace('_', spelling)))
    expect(read).toHaveProperty('errors.0', expect.stringContaining(keys.replace(/:.*/, '')))
  })
})
