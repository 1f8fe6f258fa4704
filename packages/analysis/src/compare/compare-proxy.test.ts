import { buildNftTable, buildRuleset, printSave } from '@kubewire/iptables-gen'
import { listNftTable } from '@kubewire/iptables-gen/internal'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { nftOptionsOf } from '../input/nft-input.ts'
import { toInput } from '../input/to-input.ts'
import { compareProxy } from './compare-proxy.ts'

const node = {
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'one' },
  spec: { podCIDRs: ['10.244.1.0/24'] },
  status: { addresses: [{ type: 'InternalIP', address: '192.0.2.11' }] },
}
const tea = (spec = {}) =>
  service(
    'shop/tea',
    {
      type: 'LoadBalancer',
      clusterIP: '10.96.4.4',
      ports: [{ name: 'http', port: 80, nodePort: 30080 }],
      loadBalancerSourceRanges: ['203.0.113.0/25'],
      ...spec,
    },
    { status: { loadBalancer: { ingress: [{ ip: '192.0.2.80' }] } } },
  )
const others = Array.from({ length: 40 }, (_, at) => [
  service(`other/app${at}`, { clusterIP: `10.96.5.${at + 1}` }),
  endpointSlice(`other/app${at}`, [`10.244.2.${at + 1}`]),
])
const cluster = { tea: tea(), pods: endpointSlice('shop/tea', ['10.244.1.11', '10.244.1.12', '10.244.1.13']) }
const inputOf = (changes = {}) => toInput([node, ...others.flat(), ...Object.values({ ...cluster, ...changes }).flat()])

function listing(table) {
  const { chains, sets, maps } = listNftTable(table)
  const block = (head, lines) => `\t${head} {\n${lines.map((line) => `${line}\n`).join('')}\t}\n`
  const containers = (kind, all) =>
    Object.entries(all).map(([name, { type, timeout, elements }]) =>
      block(`${kind} ${name}`, [
        type.startsWith('type') ? type : `type ${type}`,
        ...(timeout ? [`timeout ${timeout}`] : []),
        ...(elements.length > 0 ? [`elements = { ${elements.join(', ')} }`] : []),
      ]),
    )
  const ofChains = Object.entries(chains).map(([name, lines]) => block(`chain ${name}`, lines))
  return `table ip kube-proxy {\n${[...containers('set', sets), ...containers('map', maps), ...ofChains].join('')}}\n`
}

function saved(mode, changes = {}, settings = {}) {
  const input = inputOf(changes)
  const options = nftOptionsOf(input, { ...settings, ...(mode === 'nftables' && { nftablesLayout: 'kube-proxy' }) }, 4)
  const { ruleset, ports } = buildRuleset(input.snapshot, options)
  return mode === 'iptables' ? printSave(ruleset) : listing(buildNftTable(ports, options))
}

const compare = (text, input = inputOf(), options = {}) =>
  compareProxy(input, { node: 'one', savedRules: { text, fileName: 'rules.txt' }, ...options })
const causes = (groups) => groups.map(({ cause }) => cause)

describe.each(['iptables', 'nftables'])('%s', (mode) => {
  it('finds no difference in the same rules', () => {
    expect(compare(saved(mode)).counts).toEqual({ same: 218, different: 0, notCompared: 0 })
  })

  it.each([
    ['10.244.0.0/16', []],
    ['10.0.0.0/8', ['other masquerading; --config must be that of the node']],
    ['10.244.0.0/20', ['other masquerading; --config must be that of the node']],
  ])('compares the Pod network 10.244.0.0/16 with %s', (clusterCidr, expected) => {
    const rules = saved(mode, {}, { clusterCidrs: ['10.244.0.0/16'] })
    expect(causes(compare(rules, inputOf(), { clusterCidrs: [clusterCidr] }).different)).toEqual(expected)
  })

  it.each([
    ['a missing Service', { tea: [] }, 'only Kubewire has a rule'],
    [
      'a stale Service',
      { old: [service('shop/old', { clusterIP: '10.96.9.9' }), endpointSlice('shop/old', ['10.244.1.9'])] },
      'only the node has a rule',
    ],
    ['a missing endpoint', { pods: endpointSlice('shop/tea', ['10.244.1.11']) }, 'other endpoints'],
    ['no endpoints', { pods: endpointSlice('shop/tea', []) }, 'refused otherwise'],
    [
      'another node port',
      { tea: tea({ ports: [{ name: 'http', port: 80, nodePort: 30081 }] }) },
      'only the node has a rule',
    ],
    ['an external IP', { tea: tea({ externalIPs: ['192.0.2.81'] }) }, 'only the node has a rule'],
    ['a wider source range', { tea: tea({ loadBalancerSourceRanges: ['203.0.113.0/24'] }) }, 'refused otherwise'],
    [
      'one more source range',
      { tea: tea({ loadBalancerSourceRanges: ['203.0.113.0/25', '172.16.0.0/12'] }) },
      'refused otherwise',
    ],
    ['session affinity', { tea: tea({ sessionAffinity: 'ClientIP' }) }, 'other session affinity'],
    ['a local traffic policy', { tea: tea({ externalTrafficPolicy: 'Local' }) }, 'refused otherwise'],
  ])('finds %s', (_, changes, cause) => {
    expect(causes(compare(saved(mode, changes)).different)).toContain(cause)
  })

  it('tells affinity by its timeout', () => {
    const sticky = (timeoutSeconds) => ({
      tea: tea({ sessionAffinity: 'ClientIP', sessionAffinityConfig: { clientIP: { timeoutSeconds } } }),
    })
    expect(compare(saved(mode, sticky(3725)), inputOf(sticky(3725))).different).toEqual([])
    expect(causes(compare(saved(mode, sticky(3726)), inputOf(sticky(3725))).different)).toEqual([
      'other session affinity',
    ])
  })

  it('finds other masquerading, with a witness', () => {
    const [group] = compare(saved(mode, {}, { masqueradeAll: true })).different
    expect(group.cause).toMatch(/^other masquerading/)
    expect(group.witnesses).toContainEqual({
      subject: 'Service other/app0',
      question: 'tcp to 10.96.5.1:80 (Service other/app0) from a Pod',
      running: '10.244.2.1:8080 masqueraded',
      kubewire: '10.244.2.1:8080',
    })
  })

  it('expects rules for Services that were not selected', () => {
    expect(compare(saved(mode), inputOf({ tea: [] }), { hasPartialInput: true }).different).toEqual([])
  })

  it('does not compare a family that the file lacks, or a guessed address', () => {
    const input = inputOf({
      six: service('shop/six', { clusterIP: 'fd00::6' }),
      new: service('shop/new', { clusterIP: undefined }),
    })
    const { different, notCompared } = compare(saved(mode), input)
    expect([different, causes(notCompared).sort()]).toEqual([
      [],
      ['the file has no IPv6 rules', 'the input lacks the cluster IP or the EndpointSlices of the Service'],
    ])
  })

  it('rejects the file wherever it is cut', () => {
    const lines = saved(mode).trimEnd().split('\n')
    const ends = lines.flatMap((line, at) => (at % 20 === 0 || /^(COMMIT|\t\})$/.test(line) ? at + 1 : []))
    for (const end of ends.filter((one) => one < lines.length))
      expect(() => compare(lines.slice(0, end).join('\n'))).toThrow(/^rules.txt: /)
  })
})

it('reads a masquerade bit of 31 as nft lists it', () => {
  const text = saved('nftables').replaceAll('0x00004000', '0x80000000')
  const listed = text.replace('meta mark & 0x80000000 != 0x00000000', 'meta mark != 0x00000000/1')
  expect([listed === text, compare(listed).counts]).toEqual([false, { same: 218, different: 0, notCompared: 0 }])
})

it('finds other shares', () => {
  const text = saved('iptables').replace(/--probability 0\.33\d+/, '--probability 0.30000000000')
  expect(causes(compare(text).different)).toEqual(['other shares of the endpoints'])
})

it('ignores the rules of other programs, and does not judge an unknown rule among those of the proxy', () => {
  const text = saved('iptables')
    .replace(':FORWARD ACCEPT', ':FORWARD DROP')
    .replace('COMMIT', '-I OUTPUT -j DROP\nCOMMIT')
  expect(compare(text).counts).toMatchObject({ different: 0, notCompared: 0 })
  const odd = saved('iptables').replace(/^-A KUBE-SEP-\S+ /m, '$&-m time --weekdays Mon -j DROP\n$&')
  const oddNft = saved('nftables').replace(/chain service-\S+ \{\n/, '$&meta day "Monday" drop\n')
  for (const one of [odd, oddNft])
    expect(causes(compare(one).notCompared)).toEqual(['the packet meets a rule that is not understood'])
})

it.each([
  ['', 'expected iptables-save output'],
  ['<html>', 'expected iptables-save output'],
  ['*nat\n:PREROUTING ACCEPT [0:0]\nCOMMIT\n', 'no rules of kube-proxy'],
  ['table ip other {\n}\n', 'no rules of kube-proxy'],
  ['*nat\n:PREROUTING ACCEPT [0:0]\nnonsense\nCOMMIT\n', 'expected a chain or a rule'],
  ['*nat\n:OUTPUT ACCEPT [0:0]\n-A OUTPUT -m set --match-set KUBE-CLUSTER-IP dst,dst -j ACCEPT\nCOMMIT\n', 'IPVS mode'],
  ['table ip kube-proxy {\n}\n', 'cannot be compared without assuming'],
])('rejects %j', (text, message) => {
  expect(() => compare(text)).toThrow(message)
})

it('needs the Node', () => {
  expect(() => compare(saved('iptables'), toInput([tea()]))).toThrow('expected --node with the name of a Node')
})

it.each([
  ['1.33.4', true],
  ['1.34.1', false],
])('knows whether nftables mode of %s drops before it translates', (runningVersion, isKnown) => {
  const local = { tea: tea({ externalTrafficPolicy: 'Local', loadBalancerSourceRanges: [] }) }
  const early =
    '\tchain early {\n\t\ttype filter hook output priority -110; policy accept;\n\t\tct state new jump service-endpoints-check\n\t}\n}\n'
  const { different } = compare(saved('nftables', local).replace(/\}\n$/, early), inputOf(local), { runningVersion })
  expect(different.map(({ known }) => known !== undefined)).toEqual([isKnown])
})
