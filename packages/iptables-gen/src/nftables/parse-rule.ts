// Parses one rule from the output of `nft list`, so that the simulator can trace packets through a node's real table.
// It supports the rules of kube-proxy 1.29 to 1.37, and those of this project's `flat` layout, which keeps the
// endpoints of Services in shared maps instead of per-Service chains.

import { parseAddressRange } from './match-packet.ts'
import { listIfAllDefined, parseDnatTarget, parsePacketFields, parseVerdict, protocolName } from './parse-values.ts'
import type { ParsedNftRule, TraceableCondition, TraceableStatement, TraceableTable } from './traceable.ts'

/** The sets and maps that were parsed successfully. A rule that looks up any other is treated as unsupported. */
export type ParsedSetsAndMaps = Omit<TraceableTable, 'chains'>

/**
 * Parses a rule from left to right. At the first unsupported expression, the rule gets the action `unread` (not
 * understood). The conditions before that expression are kept. If a packet meets them, the simulator assumes that the
 * rule has no effect, and reports that assumption.
 */
export function parseNftRule(text: string, setsAndMaps: ParsedSetsAndMaps): ParsedNftRule {
  // Remove the comment and counters. The appended space lets every condition pattern end with one.
  let rest = `${text.replace(/ ?\bcomment ".*"$/, '')} `.replace(counterPattern, '')
  const when: TraceableCondition[] = []
  for (;;) {
    const action = parsePrefix(rest.trim(), statementSyntaxes, setsAndMaps)
    if (action !== undefined) return { when, action: action.value, text }
    const condition = parsePrefix(rest, conditionSyntaxes, setsAndMaps)
    if (condition === undefined) return { when, action: { kind: 'unread' }, text }
    when.push(condition.value)
    rest = rest.slice(condition.length)
  }
}

const counterPattern = /(?<=^| )counter (?:packets \d+ bytes \d+ |name \S+ )?/g

/** One supported syntax: a pattern, and a function that builds the value from its capture groups or rejects them. */
type Syntax<T> = readonly [
  pattern: RegExp,
  read: (groups: readonly string[], setsAndMaps: ParsedSetsAndMaps) => T | undefined,
]

/**
 * Parses the start of `text` with the first syntax that accepts it, and returns the value and the number of characters
 * consumed.
 */
function parsePrefix<T>(
  text: string,
  syntaxes: readonly Syntax<T>[],
  setsAndMaps: ParsedSetsAndMaps,
): { readonly value: T; readonly length: number } | undefined {
  for (const [pattern, read] of syntaxes) {
    const match = pattern.exec(text)
    const value = match && read(match.slice(1), setsAndMaps)
    if (match && value) return { value, length: match[0].length }
  }
  return undefined
}

// Regular expression source for one packet field, and for a lookup key such as `ip daddr . meta l4proto . th dport`.
const fieldPattern = '(?:ip6? [sd]addr|meta l4proto|th dport)'
const keyPattern = `(${fieldPattern}(?: \\. ${fieldPattern})*)`

// The conditions that can precede a rule's action. A comment above an entry shows an example of what it matches.
// The numeric alternatives, such as `0x8` for `new`, are what nft prints in its numeric output.
const conditionSyntaxes: readonly Syntax<TraceableCondition>[] = [
  [/^ct state (?:new|0x8) /, () => ({ kind: 'new-connection' })],
  [/^ct status (?:dnat|0x20) /, () => ({ kind: 'translated' })],
  // fib daddr type local
  [
    /^fib ([sd]addr) type (!= )?(?:local|2) /,
    ([name, notEquals]) => negatedIf(notEquals !== undefined, { kind: 'local-address', field: addressField(name) }),
  ],
  // iifname != "cni0"
  [
    /^iif(?:name)? (!= )?"([^"]+)" /,
    ([notEquals, name = '']) => ({ kind: 'in-interface', name, isNegated: notEquals !== undefined }),
  ],
  // meta mark & 0x00004000 != 0x00000000
  [
    /^meta mark & (0x[\da-f]+) (==|!=) 0x0+ /,
    ([mark, operator]) => negatedIf(operator === '==', { kind: 'marked', mark: Number(mark) }),
  ],
  // nft lists a test of the highest bit as a prefix: `0x00000000/1` means that the bit is clear, and `!=` that it is
  // set.
  [/^meta mark (!= )?0x0+\/1 /, ([notEquals]) => negatedIf(notEquals === undefined, { kind: 'marked', mark: 2 ** 31 })],
  // meta l4proto tcp. The lookbehind leaves `meta l4proto vmap @MAP` to `statementSyntaxes`.
  [/^meta l4proto (\w+) (?<!vmap )/, ([name = '']) => ({ kind: 'protocol', protocol: protocolName(name) })],
  // tcp dport 80
  [/^(tcp|udp|sctp) dport (\d+) /, ([protocol = '', port]) => ({ kind: 'port', protocol, port: Number(port) })],
  // ip daddr . tcp dport . ip saddr != @SET, the flat layout's check of source ranges
  [
    /^ip6? daddr \. (tcp|udp|sctp) dport \. ip6? saddr != @(\S+) /,
    ([protocol = '', set = ''], { sets }) => sets.get(set) && { kind: 'source-not-in', protocol, set },
  ],
  // ip daddr @cluster-ips. The set must have been parsed, and must not contain ranges (`flags interval`).
  [
    new RegExp(`^${keyPattern} (!= )?@(\\S+) `),
    ([fields = '', notEquals, set = ''], { sets }) =>
      sets.get(set)?.hasRanges === false
        ? negatedIf(notEquals !== undefined, { kind: 'in-set', fields: parsePacketFields(fields), set })
        : undefined,
  ],
  // ip saddr != { 10.0.0.0/8, 192.0.2.1 }, or a single address or range without braces
  [
    /^ip6? ([sd]addr) (!= )?(?:\{ ([^}]+) \}|(\S+)) /,
    ([name, notEquals, list, single = '']) => {
      const ranges = listIfAllDefined((list ?? single).split(', ').map(parseAddressRange))
      return ranges && negatedIf(notEquals !== undefined, { kind: 'in-ranges', field: addressField(name), ranges })
    },
  ],
]

// The actions that can end a rule.
const statementSyntaxes: readonly Syntax<TraceableStatement>[] = [
  // No action, or one that does not affect the packet
  [/^(?:continue|meta nftrace set 1|log(?: prefix "[^"]*")?)?$/, () => ({ kind: 'continue' })],
  [/^return$/, () => ({ kind: 'return' })],
  [/^accept$/, () => ({ kind: 'accept' })],
  [/^reject(?: with .*)?$/, () => ({ kind: 'reject' })],
  // update @SET { ip saddr }, which adds the source address to a session affinity set
  [/^update @(\S+) \{ ip6? saddr \}$/, ([set = '']) => ({ kind: 'remember', set })],
  // meta mark set meta mark | 0x00004000, or with ^ to toggle the bits
  [
    /^meta mark set meta mark ([|^]) (0x[\da-f]+)$/,
    ([operator, mark]) => ({ kind: operator === '|' ? 'mark' : 'toggle-mark', mark: Number(mark) }),
  ],
  // meta mark set meta mark ^ 0x4000 masquerade fully-random, which first clears the masquerade mark
  [
    /^(?:meta mark set meta mark \^ (0x[\da-f]+) )?masquerade(?: (?:fully-)?random)?$/,
    ([mark = '0']) => ({ kind: 'masquerade', clears: Number(mark) }),
  ],
  // ip daddr . meta l4proto . th dport vmap @service-ips
  [
    new RegExp(`^${keyPattern} vmap @(\\S+)$`),
    ([fields = '', map = ''], { maps }) => maps.get(map) && { kind: 'vmap', fields: parsePacketFields(fields), map },
  ],
  // dnat ip to ip daddr . tcp dport . numgen random mod 4 map @MAP
  // The flat layout numbers a destination's endpoints in MAP. This rule picks one of 4 numbers ("slots") at random.
  [
    /^dnat ip6? (?:addr \. port )?to ((?:ip6? daddr \. )?(tcp|udp|sctp) dport) \. numgen random mod ([1-9]\d*) map @(\S+)$/,
    ([fields = '', protocol = '', slots, map = ''], { endpointMaps }) =>
      endpointMaps?.get(map) && {
        kind: 'draw',
        protocol,
        fields: parsePacketFields(fields),
        slots: Number(slots),
        map,
      },
  ],
  // dnat ip to numgen random mod 2 map { 0 : 10.0.0.1 . 80, 1 : 10.0.0.2 . 80 }, or dnat to 10.0.0.1:80
  [
    /^dnat (?:ip6? )?(?:addr \. port )?to (?:numgen random mod (\d+) map \{ (.+) \}|(\S+))$/,
    ([count = '1', list, single]) => {
      // A single target is read as a map with one entry.
      const to = parseRandomChoiceMap(list ?? `0 : ${single}`, Number(count), parseDnatTarget)
      return to && { kind: 'translate', to }
    },
  ],
  // numgen random mod 2 vmap { 0 : goto A, 1 : goto B }
  [
    /^numgen random mod (\d+) vmap \{ (.+) \}$/,
    ([count, list = '']) => {
      const chains = parseRandomChoiceMap(list, Number(count), (value) => /^goto "?([^\s"]+)"?$/.exec(value)?.[1])
      return chains && { kind: 'pick', chains }
    },
  ],
  // drop, jump CHAIN or goto CHAIN
  [
    /^(.+)$/,
    ([text = '']) => {
      const verdict = parseVerdict(text)
      return verdict && { kind: 'verdict', verdict }
    },
  ],
]

function addressField(name: string | undefined): 'saddr' | 'daddr' {
  return name === 'saddr' ? 'saddr' : 'daddr'
}

function negatedIf(isNegated: boolean, condition: TraceableCondition): TraceableCondition {
  return isNegated ? { kind: 'not', condition } : condition
}

/**
 * Parses the values of an anonymous map such as `0 : A, 1 : B`. Returns `undefined` unless it has `count` entries with
 * keys below `count`.
 */
function parseRandomChoiceMap<T>(
  list: string,
  count: number,
  read: (value: string) => T | undefined,
): readonly T[] | undefined {
  const items = list.split(', ').map((item) => item.split(' : '))
  if (items.length !== count) return undefined
  return listIfAllDefined(items.map(([number, value = '']) => (Number(number) < count ? read(value) : undefined)))
}
