// Tests every target from one table: its iptables-restore form, its iptables-save form, and its effect on a sample
// packet.

import { type Ip, parseIp } from '@kubewire/kube-model'
import { describe, expect, it } from 'vitest'
import { initialPacketState } from '../packet.ts'
import type { Rule } from '../ruleset/rule.ts'
import { parseRuleArguments } from '../text/parse-rule.ts'
import { printRestoreRule, printSaveRule } from '../text/print-rule.ts'
import { splitWords } from '../words.ts'
import { type Target, targetDefinition, targetDefinitions } from './registry.ts'

const packet = initialPacketState(
  {
    entry: 'local',
    protocol: 'tcp',
    source: parseIp('192.0.2.11') as Ip,
    destination: parseIp('10.96.0.10') as Ip,
    destinationPort: 80,
    mark: 0x8000,
  },
  { localAddresses: [] },
)

/** The target's source file, restore form, save form, and expected effect on the packet above. */
const rows: readonly (readonly [string, string, string, object])[] = [
  ['jump', '-j KUBE-SVC-A', '-j KUBE-SVC-A', { kind: 'jump', chain: 'KUBE-SVC-A', returnsToCaller: true }],
  ['jump', '-g KUBE-SVC-A', '-g KUBE-SVC-A', { kind: 'jump', chain: 'KUBE-SVC-A', returnsToCaller: false }],
  ['verdict', '-j ACCEPT', '-j ACCEPT', { kind: 'accept' }],
  ['verdict', '-j DROP', '-j DROP', { kind: 'drop' }],
  ['verdict', '-j RETURN', '-j RETURN', { kind: 'return' }],
  [
    'reject',
    '-j REJECT',
    '-j REJECT --reject-with icmp-port-unreachable',
    { kind: 'reject', rejectType: 'icmp-port-unreachable' },
  ],
  [
    'reject',
    '-j REJECT --reject-with tcp-reset',
    '-j REJECT --reject-with tcp-reset',
    { kind: 'reject', rejectType: 'tcp-reset' },
  ],
  [
    'dnat',
    '-j DNAT --to-destination 10.244.1.5:8080',
    '-j DNAT --to-destination 10.244.1.5:8080',
    { kind: 'accept', packet: { isDnat: true, destinationPort: 8080 } },
  ],
  [
    'dnat',
    '-j DNAT --to-destination 10.244.1.5',
    '-j DNAT --to-destination 10.244.1.5',
    { kind: 'accept', packet: { isDnat: true, destinationPort: 80 } },
  ],
  [
    'masquerade',
    '-j MASQUERADE --random-fully',
    '-j MASQUERADE --random-fully',
    { kind: 'accept', packet: { isSnat: true } },
  ],
  [
    'mark',
    '-j MARK --or-mark 0x00004000',
    '-j MARK --set-xmark 0x4000/0x4000',
    { kind: 'continue', packet: { mark: 0xc000 } },
  ],
  [
    'mark',
    '-j MARK --xor-mark 0x00008000',
    '-j MARK --set-xmark 0x8000/0x0',
    { kind: 'continue', packet: { mark: 0 } },
  ],
  ['mark', '-j MARK --set-mark 0x1', '-j MARK --set-xmark 0x1/0xffffffff', { kind: 'continue', packet: { mark: 1 } }],
  ['opaque', '-j LOG --log-prefix dropped', '-j LOG --log-prefix dropped', { kind: 'continue' }],
  ['opaque', '-j NFQUEUE --queue-num 1', '-j NFQUEUE --queue-num 1', { kind: 'unknown' }],
]

const read = (text: string): Rule => parseRuleArguments(splitWords(text), (name) => name.startsWith('KUBE-'))

describe('every target', () => {
  it.each(rows)('%s: parses, prints and simulates `%s`', (_file, restore, save, effect) => {
    const rule = read(restore)
    expect(printSaveRule(rule, 4)).toBe(save)
    expect(printSaveRule(read(save), 4)).toBe(save)
    expect(printSaveRule(read(printRestoreRule(rule, 4)), 4)).toBe(save)
    const target = rule.target as Target
    expect(targetDefinition(target).simulate(target, packet)).toMatchObject(effect)
    expect(targetDefinition(target).describe(target)).not.toBe('')
  })

  it('has a row in the table of this test', () => {
    const seen = new Set(rows.map(([, text]) => read(text).target?.kind))
    expect(targetDefinitions.map(({ kind }) => kind).filter((kind) => !seen.has(kind))).toEqual([])
  })

  it('parses and prints a DNAT to a bracketed IPv6 address', () => {
    const rule = read('-j DNAT --to-destination [2001:db8::5]:8080')
    expect(rule.target).toEqual({ kind: 'dnat', address: '2001:db8::5', port: 8080 })
    expect(printSaveRule(rule, 6)).toBe('-j DNAT --to-destination [2001:db8::5]:8080')
  })
})
