import { parseIp, snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { buildNftTable, buildRuleset, generateRules, printSave, proxyOptions } from './index.ts'
import { planNftLoad } from './nftables/plan-load.ts'

const addressed = { clusterIP: '10.96.4.4', clusterIPs: ['10.96.4.4'] }
const web = service('shop/web', addressed)
const slice = endpointSlice('shop/web', ['10.244.0.1'])
const options = proxyOptions({ family: 4, nodeName: 'a' })
const { kind: _, ...copy } = web

it('writes the jumps on the first load, and nothing once the rules are installed', () => {
  expect(generateRules([web, slice])).toMatchObject({
    text: expect.stringMatching(/^-I OUTPUT .* KUBE-SERVICES$/m),
    problems: [],
  })
  const installed = printSave(buildRuleset(snapshotOf([web, slice]), options).ruleset)
  expect(generateRules([web, slice], { installed }).text).toBe('')
})

it('masquerades traffic from outside clusterCidr', () => {
  expect(generateRules([web, slice], { clusterCidr: '10.244.0.0/16' }).text).toContain('! -s 10.244.0.0/16')
})

it.each([
  ['an object without a kind', [copy], 'MODEL_NOT_AN_OBJECT'],
  ['a Service without a cluster IP', [{ ...web, spec: { ports: [{ port: 80 }] } }], 'IPT_SERVICE_NO_ADDRESS'],
  ['a Service without EndpointSlices', [web], 'IPT_SERVICE_NO_ENDPOINTS'],
  [
    'a Local policy without nodeName',
    [service('shop/web', { ...addressed, internalTrafficPolicy: 'Local' }), slice],
    'IPT_SERVICE_NO_ENDPOINTS',
  ],
])('reports a problem for %s', (_, objects, code) => {
  expect(generateRules(objects).problems).toMatchObject([{ code, object: { name: 'web' } }])
})

it.each([
  [{ mode: 'nft' }, 'mode'],
  [{ family: 'IPv4' }, 'family'],
  [{ clusterCidr: 'fd00::/64' }, 'clusterCidr'],
  [{ installed: "# Table `nat' is incompatible, use 'nft' tool.\n" }, 'table nat'],
])('throws for the options %j', (given, text) => {
  expect(() => generateRules([], given)).toThrow(text)
})

it('buildRuleset reports an object without a kind, even from a copied snapshot', () => {
  expect(buildRuleset({ ...snapshotOf([copy]) }, options).problems).toMatchObject([{ code: 'MODEL_NOT_AN_OBJECT' }])
})

it('buildNftTable accepts the result of proxyOptions as its options', () => {
  expect(planNftLoad(undefined, buildNftTable([], options))).toContain('add table ip kube-proxy')
})

function balancer(loadBalancerSourceRanges, spec = addressed, ip = '203.0.113.5') {
  const status = { loadBalancer: { ingress: [{ ip }] } }
  return { ...service('shop/web', { ...spec, type: 'LoadBalancer', loadBalancerSourceRanges }), status }
}

it.each([
  [['192.0.2.9'], ['0.0.0.0/32'], ['IPT_SOURCE_RANGE']],
  [['192.0.2.9', 'fd00::/64'], ['0.0.0.0/32'], ['IPT_SOURCE_RANGE']],
  [['192.0.2.9', '10.1.0.0/16'], ['10.1.0.0/16'], ['IPT_SOURCE_RANGE']],
  [['fd00::/64', '10.1.0.0/16'], ['10.1.0.0/16'], []],
  [['fd00::/64'], [], ['IPT_SOURCE_RANGE']],
  [['fd00::/64', '0.0.0.0/0'], [], []],
  [undefined, [], ['IPT_SOURCE_RANGE']],
])('turns loadBalancerSourceRanges %j into rules that allow %j', (ranges, admitted, codes) => {
  const { text, problems } = generateRules([balancer(ranges), slice])
  expect([...text.matchAll(/^-A KUBE-FW-.* -s (\S+)/gm)].map(([, range]) => range)).toEqual(admitted)
  expect(problems.map(({ code }) => code)).toEqual(codes)
})

it('admits no client for an invalid IPv6 source range, and warns about IPv4-only ranges', () => {
  const spec = { clusterIP: 'fd00:96::4', clusterIPs: ['fd00:96::4'], ipFamilies: ['IPv6'] }
  const generate = (range) =>
    generateRules([balancer([range], spec, 'fd00:5::5'), endpointSlice('shop/web', ['fd00:244::1'])], { family: 6 })
  expect(generate('fd00::1')).toMatchObject({
    text: expect.stringContaining('-s ::/128'),
    command: ['ip6tables-restore', '--noflush', '--wait'],
  })
  expect(generate('10.0.0.0/8').problems).toMatchObject([
    { severity: 'warning', path: 'spec.loadBalancerSourceRanges' },
  ])
  expect(generate('::/0').problems).toEqual([])
})

it('does not warn about source ranges of a Service without a load balancer IP', () => {
  expect(generateRules([{ ...balancer(['fd00::/64']), status: {} }, slice]).problems).toEqual([])
})

it('deletes duplicate jumps left by earlier loads without `installed`', () => {
  const saved = printSave(buildRuleset(snapshotOf([web, slice]), options).ruleset)
  const installed = saved.replace(/^-A OUTPUT .* KUBE-SERVICES\n/m, '$&$&$&')
  expect(generateRules([web, slice], { installed }).text).toMatch(/^\*\w+\n(-D OUTPUT .* KUBE-SERVICES\n){2}COMMIT\n$/)
})

it('plans nothing for an installed Service that has only filter rules', () => {
  const local = [service('shop/web', { ...addressed, internalTrafficPolicy: 'Local' }), slice]
  const installed = printSave(buildRuleset(snapshotOf(local), options).ruleset)
  expect(generateRules(local, { installed, nodeName: 'a' })).toMatchObject({ text: '', problems: [] })
})

describe('in nftables mode', () => {
  const sticky = service('shop/web', { ...addressed, sessionAffinity: 'ClientIP' })
  const generate = (installed, objects = [sticky, slice]) => generateRules(objects, { mode: 'nftables', installed })
  const listing = (name, priority, flags = '') =>
    `table ${name} {\n${flags}\tchain nat-output {\n\t\ttype nat hook output priority ${priority}; policy accept;\n\t}\n}\n`

  it.each([
    [listing('ip kube-proxy', '-100'), false],
    [listing('ip other', '0') + listing('ip kube-proxy', 'dstnat'), false],
    [listing('ip kube-proxy', 'filter - 100'), false],
    [listing('ip kube-proxy', 'srcnat - 200'), false],
    [listing('ip kube-proxy', 'dstnat + 10'), true],
    [listing('ip kube-proxy', '-100', '\tflags dormant\n'), true],
    [listing('ip kube-proxy', '-100').replaceAll('\t', ''), true],
    [listing('ip6 kube-proxy', '-100'), true],
    ['\n', true],
    [undefined, true],
  ])('with the installed listing %j, replaces the table: %s', (installed, isReplaced) => {
    const { text, command, problems } = generate(installed)
    expect([text.includes('delete table'), command, problems]).toEqual([isReplaced, ['nft', '-f', '-'], []])
  })

  it('warns that affinity is lost if installed comes from iptables-save', () => {
    expect(generate('*nat\nCOMMIT\n').problems).toMatchObject([{ code: 'IPT_INSTALLED_FORMAT', severity: 'warning' }])
    expect(generate('*nat\nCOMMIT\n', [web, slice]).problems).toEqual([])
  })

  it('drops traffic to unallocated addresses of the ServiceCIDRs in its own family only', () => {
    const cidr = {
      kind: 'ServiceCIDR',
      metadata: { name: 'a' },
      spec: { cidrs: ['10.96.0.0/12', 'fd00:96::/112', 'x'] },
    }
    const { text } = generate('', [cidr, { kind: 'ServiceCIDR', metadata: { name: 'b' } }])
    expect([text.includes('10.96.0.0/12'), text.includes('fd00')]).toEqual([true, false])
  })
})

it('throws if iptables-save could not print the filter table, but not for the mangle table', () => {
  const unprinted = (table) => ({ installed: `# Table \`${table}' is incompatible, use 'nft' tool.\n` })
  expect(() => generateRules([], unprinted('filter'))).toThrow('table filter')
  expect(generateRules([], unprinted('mangle')).command[0]).toBe('iptables-restore')
})

it('gives no rules to a Service whose source ranges are outside its spec', () => {
  const { text, problems } = generateRules([{ ...web, loadBalancerSourceRanges: ['192.0.2.0/24'] }, slice])
  expect(text).not.toContain('10.96.4.4')
  expect(problems).toMatchObject([{ severity: 'error', path: 'loadBalancerSourceRanges' }])
})

it.each([
  [
    'withholds the rules of a Service whose source ranges are inside a port',
    { ports: [{ port: 80, loadBalancerSourceRanges: ['10.0.0.0/8'] }] },
    false,
  ],
  [
    'withholds the rules of a Service whose source ranges key is misspelt',
    { loadBalancerSourceRange: ['10.0.0.0/8'] },
    false,
  ],
  ['generates the rules of a Service whose misspelt source ranges are empty', { loadBalancerSourceRange: [] }, true],
])('%s', (_, spec, isServed) => {
  const open = balancer(undefined)
  expect(generateRules([{ ...open, spec: { ...open.spec, ...spec } }, slice]).text.includes('KUBE-SVC-')).toBe(isServed)
})

describe('installed in iptables mode', () => {
  it.each([
    ['iptables -S', '-P INPUT ACCEPT\n-N KUBE-FIREWALL\n'],
    ['nft list ruleset', '# Warning: table ip nat is managed by iptables-nft\ntable ip nat {\n}\n'],
    ['iptables -L', 'Chain INPUT (policy ACCEPT)\n'],
  ])('throws for the output of %s', (_, installed) => {
    expect(() => generateRules([web, slice], { installed })).toThrow('expected the output of iptables-save')
  })

  it.each([
    ' \r\n',
    '# Warning: iptables-legacy tables present, use iptables-legacy-save to see them\n',
    '\uFEFF# Generated by iptables-save\r\n*raw\r\n:PREROUTING ACCEPT [0:0]\r\nCOMMIT\r\n',
  ])('reads %j as no rules', (installed) => {
    expect(generateRules([web, slice], { installed }).text).toBe(generateRules([web, slice]).text)
  })
})

it('serves NodePorts only on nodeIp in nftables mode, unless nodePortAddresses says otherwise', () => {
  const withNodePort = service('shop/web', { ...addressed, type: 'NodePort', ports: [{ port: 80, nodePort: 30080 }] })
  const isRestricted = (more) => generateRules([withNodePort, slice], more).text.includes('192.0.2.10')
  const nodeIp = parseIp('192.0.2.10')
  expect(isRestricted({ mode: 'nftables', nodeIp })).toBe(true)
  expect(isRestricted({ mode: 'nftables', nodeIp, nodePortAddresses: { kind: 'all' } })).toBe(false)
  expect(isRestricted({ mode: 'iptables', nodeIp })).toBe(false)
})
