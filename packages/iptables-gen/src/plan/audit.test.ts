import { snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { buildRuleset } from '../proxy/build-ruleset.ts'
import { proxyOptions } from '../proxy/options.ts'
import { printSaveRule } from '../text/print-rule.ts'
import { type AuditedChain, auditChain, auditTurn } from './audit.ts'

const names = ['shop/a', 'shop/b', 'shop/c']
const objects = names.flatMap((name, i) => [
  service(name, { clusterIP: `10.96.4.${i + 1}` }),
  endpointSlice(name, [`10.244.1.${i + 1}`, `10.244.2.${i + 1}`]),
])
const { ruleset } = buildRuleset(snapshotOf(objects), proxyOptions({ family: 4, nodeName: 'node-a' }))
const nameOf = ({ table, chain }: AuditedChain): string => `${table} ${chain.name}`
const own = (due: readonly AuditedChain[]): readonly string[] =>
  due.map(nameOf).filter((name) => /KUBE-(?:SVC|SEP)-/.test(name))
const dispatch = auditTurn(ruleset, 0, 1).due.find(({ chain }) => chain.name.startsWith('KUBE-SVC-')) as AuditedChain
const input = auditTurn(ruleset, 0, 1).due.find(({ chain }) => chain.name === 'INPUT') as AuditedChain
const listed = ({ chain }: AuditedChain): readonly string[] =>
  chain.rules.map((rule) => `-A ${chain.name} ${printSaveRule(rule, 4)}`)
const listing = (rules: readonly string[]): string => `-N CHAIN\n${rules.join('\n')}\n`

describe('auditTurn', () => {
  it('continues with the next Services in each turn, and returns to 0 after the last', () => {
    const first = auditTurn(ruleset, 0, 6)
    const second = auditTurn(ruleset, first.next, 6)
    expect([first.next, own(first.due).length, second.next, own(second.due).length]).toEqual([2, 6, 0, 3])
    expect(own(first.due).filter((name) => own(second.due).includes(name))).toEqual([])
  })

  it('includes the shared chains in every turn in a small cluster', () => {
    const shared = auditTurn(ruleset, 1, 1).due.map(nameOf)
    expect(shared).toEqual(expect.arrayContaining(['nat KUBE-SERVICES', 'filter INPUT', 'nat KUBE-MARK-MASQ']))
  })
})

describe('auditChain', () => {
  const rules = listed(dispatch)
  it.each([
    ['accepts an unchanged chain', dispatch, listing(rules), undefined],
    ['reports a missing chain', dispatch, undefined, 'the chain is missing'],
    ['reports a missing rule', dispatch, listing(rules.slice(1)), 'a rule is missing'],
    [
      'reports a rule that another process added',
      dispatch,
      listing([...rules, `-A ${dispatch.chain.name} -j DROP`]),
      'unexpected rule',
    ],
    ['reports a duplicated rule', dispatch, listing([...rules, ...rules.slice(0, 1)]), 'a rule is duplicated'],
    ['reports reordered rules', dispatch, listing(rules.toReversed()), 'the rules are out of order'],
    [
      'accepts the rules of other programs in a built-in chain',
      input,
      listing([...listed(input), '-A INPUT -j ACCEPT']),
      undefined,
    ],
    ['reports a missing jump in a built-in chain', input, listing(listed(input).slice(1)), 'a rule is missing'],
  ])('%s', (_what, audited, text, wanted) => {
    const found = auditChain(audited, text, 4)
    expect(wanted === undefined ? found : (found ?? 'nothing').includes(wanted)).toBe(
      wanted === undefined ? undefined : true,
    )
  })
})

it("accepts the kubelet's rule in a KUBE-FIREWALL that the proxy does not fill", () => {
  const listing = '-N KUBE-FIREWALL\n-A KUBE-FIREWALL ! -s 127.0.0.0/8 -d 127.0.0.0/8 -j DROP\n'
  expect(auditChain({ table: 'filter', chain: { name: 'KUBE-FIREWALL', rules: [] } }, listing, 4)).toBeUndefined()
})

it.each([
  ['KUBE-FIREWALL', 'an added rule', (rules) => [...rules, '-A KUBE-FIREWALL -j DROP'], undefined],
  ['KUBE-FIREWALL', 'a flush', () => [], expect.stringContaining('a rule is missing')],
  ['KUBE-POSTROUTING', 'another order', (rules) => rules.toReversed(), 'the rules are out of order'],
  ['KUBE-SERVICES', 'another order', ([a, b, ...rest]) => [b, a, ...rest], undefined],
  ['KUBE-SERVICES', 'another spelling', (rules) => rules.map((rule) => rule.replace('/32', '')), undefined],
])('audits %s after %s', (name, _change, edit, expected) => {
  const audited = auditTurn(ruleset, 0, 0).due.findLast(({ chain }) => chain.name === name)
  expect(auditChain(audited, listing(edit(listed(audited))), 4)).toEqual(expected)
})

it('auditTurn returns the shared chains only in the first turn with 501 Services', () => {
  const services = Array.from({ length: 501 }, (_, i) =>
    service(`shop/s${i}`, { clusterIP: `10.97.${i >> 8}.${i & 255}` }),
  )
  const large = buildRuleset(snapshotOf(services), proxyOptions({ family: 4, nodeName: 'node-a' })).ruleset
  expect([0, 1].map((start) => auditTurn(large, start, 1).due.length > 0)).toEqual([true, false])
})
