import { expect, it } from 'vitest'
import { explainProxy } from './explain-proxy.ts'

const table = (name, ...rules) => `*${name}\n${rules.map((rule) => `-A ${rule}\n`).join('')}COMMIT\n`
const allowing = (...matches) =>
  table('filter', ...matches.map((match) => `FORWARD ${match} -j ACCEPT`), 'FORWARD -j DROP')
const verdict = (text, details = {}) =>
  explainProxy([], {
    from: '10.244.1.9',
    to: '192.0.2.7:80',
    nodeAddresses: ['192.0.2.1'],
    rules: { text, fileName: 'rules' },
    ...details,
  }).explanation.what
const passes = 'continues untranslated with its own source'
const reaches = 'reaches 10.244.1.2:8080 with its own source'
const dnat = (match) => table('nat', `PREROUTING ${match} -j DNAT --to-destination 10.244.1.2:8080`)
const local = dnat('-m addrtype --dst-type LOCAL')
const inSet = allowing('-m set --match-set a dst,dst')

it.each([
  [
    'SNAT',
    table('nat', 'POSTROUTING -j SNAT --to-source 192.0.2.1 --random-fully'),
    {},
    'continues with source 192.0.2.1',
  ],
  [
    'REDIRECT',
    table('nat', 'PREROUTING -p tcp -j REDIRECT --to-ports 15006') + allowing(),
    {},
    'is redirected to port 15006 of this node with its own source',
  ],
  ['NOTRACK', table('raw', 'PREROUTING -j NOTRACK') + dnat('-p tcp'), {}, passes],
  [
    'CT --notrack',
    table('raw', 'PREROUTING -j CT --notrack') + allowing('-m conntrack --ctstate UNTRACKED'),
    {},
    passes,
  ],
  [
    'CONNMARK',
    table(
      'mangle',
      'PREROUTING -j CONNMARK --set-xmark 0x80/0x80',
      'PREROUTING -m connmark --mark 0x80 -j CONNMARK --restore-mark --nfmask 0x80 --ctmask 0x80',
    ) + allowing('-m mark --mark 0x80'),
    {},
    passes,
  ],
  ['TCP flags', allowing('-p tcp -m tcp --dport 80 ! --tcp-flags FIN,SYN,RST,ACK SYN'), {}, 'is dropped'],
  ['opposite interfaces', allowing('-i br0', '! -i br0'), {}, passes],
  ['an interface prefix', allowing('-i cali+', '! -i cali1'), {}, passes],
  ['pairs of interfaces', allowing('-i a -o b', '! -i a', '! -o b'), {}, passes],
  ['an unknown interface', allowing('-i br0'), {}, `is dropped; or ${passes}, assuming from interface br0`],
  ['a given interface', allowing('-i br0'), { inInterface: 'eth0' }, 'is dropped'],
  ['a given address', local, { nodeAddresses: ['192.0.2.7'] }, reaches],
  [
    'unknown addresses',
    local,
    { nodeAddresses: [] },
    `${passes}; or, if 192.0.2.7 is an address of this node (--node-address), ${reaches}`,
  ],
  ['a member of an ipset', inSet, { ipSets: 'create a hash:net,port\nadd a 192.0.2.0/24,tcp:80' }, passes],
  ['no member of an ipset', inSet, { ipSets: 'create a hash:ip,port\nadd a 192.0.2.7,udp:80' }, 'is dropped'],
  [
    'an unknown target',
    table('filter', 'FORWARD -j NFQUEUE'),
    {},
    `${passes}, assuming the unmodelled target NFQUEUE neither changes nor drops the packet`,
  ],
  [
    'a rate limit',
    allowing('-m limit --limit 5/min'),
    {},
    `${passes}; assuming the client is new and no rate limit is reached`,
  ],
  ['a rate limit on logging', table('filter', 'FORWARD -m limit --limit 5/min -j LOG'), {}, passes],
  [
    'the reverse path filter',
    table('raw', 'PREROUTING -m rpfilter --validmark --invert -j DROP'),
    {},
    `${passes}; assuming the source passes the reverse path check`,
  ],
  [
    'an unknown source port',
    allowing('-p tcp --sport 53'),
    {},
    'is dropped; assuming the source port is between 32768 and 60999',
  ],
  ['a given source port', allowing('-p tcp --sport 53'), { from: '10.244.1.9:53' }, passes],
  [
    'TPROXY after a socket match',
    table(
      'mangle',
      'PREROUTING -m socket --transparent -j ACCEPT',
      'PREROUTING -p tcp -j TPROXY --on-port 15006 --on-ip 0.0.0.0 --tproxy-mark 0x200/0xffffffff',
    ),
    {},
    'is intercepted by the proxy on port 15006 of this node, assuming a transparent proxy listens on port 15006 and a routing rule delivers the packet locally; assuming no transparent socket is bound to the destination',
  ],
  [
    'a list that the packet has just joined',
    table('filter', 'FORWARD -m recent --set', 'FORWARD -m recent --rcheck -j DROP'),
    {},
    'is dropped',
  ],
  ['a netmask and an old negation', allowing('-s ! 10.0.0.0/255.0.0.0'), {}, 'is dropped'],
  [
    'matches after the target',
    table('filter', 'FORWARD -p tcp -j DROP --dport 80 -m comment --comment web'),
    {},
    'is dropped',
  ],
  ['-N and -I', '*filter\n-N A\n-A A -j DROP\n-A FORWARD -j ACCEPT\n-I FORWARD 1 -j A\nCOMMIT\n', {}, 'is dropped'],
  [
    'a node with both backends',
    `${allowing()}# Warning: iptables-legacy tables present, use iptables-legacy-save to see them\n`,
    {},
    'is dropped; assuming that the iptables-legacy rules of this node do not apply',
  ],
  [
    'either of two interfaces',
    allowing('-i a', '-i b'),
    {},
    `is dropped; or ${passes}, assuming for example from interface a`,
  ],
  ['MASQUERADE', table('nat', 'POSTROUTING -j MASQUERADE'), {}, 'continues, masqueraded to an address of this node'],
  ['local delivery', allowing(), { to: '192.0.2.1:80' }, 'is delivered to this node with its own source'],
  [
    'iptables -S of the security table',
    '-P INPUT ACCEPT\n-P FORWARD ACCEPT\n-P OUTPUT ACCEPT\n-P INPUT ACCEPT\n-P FORWARD DROP\n-P OUTPUT ACCEPT\n',
    {},
    'is dropped; assuming no tables other than filter, security',
  ],
  ['CRLF', dnat('-p tcp').replaceAll('\n', '\r\n'), {}, reaches],
  [
    'iptables -S',
    '-P PREROUTING ACCEPT\n-P OUTPUT ACCEPT\n-P INPUT ACCEPT\n-P FORWARD ACCEPT\n-P OUTPUT ACCEPT\n-N A\n-A FORWARD -j A\n-A A -j DROP\n',
    {},
    'is dropped; assuming no tables other than raw, filter',
  ],
])('traces %s', (_, text, details, expected) => {
  expect(verdict(text, details)).toBe(expected)
})

it('gives no verdict on a dump that lacks a table', () => {
  expect(() => verdict(`${allowing()}# Table \`nat' is incompatible, use 'nft' tool.\n`)).toThrow(
    'table nat is missing',
  )
})
