// Evaluates iptables matches that kube-proxy never writes but that firewalls and CNI plugins do, so that the simulator
// can trace a packet through a node's full ruleset. Only the first packet of a connection is modelled.
// Source: iptables-extensions(8).

import { contains, type Ip, parseCidr, parseIp } from '@kubewire/kube-model'
import { hasSourcePortIn, matchesConntrackState, type PacketState, resultIfPresumed } from '../packet.ts'
import { valueAfter } from '../words.ts'
import { hasAddressType } from './addr-type.ts'
import type { MatchEvaluation } from './define.ts'

/** Evaluates match arguments against a packet. Returns `undefined` if the result cannot be determined. */
type MatchEvaluator = (args: readonly string[], packet: PacketState) => boolean | undefined

/** Evaluators by option name. Each receives the arguments after its option. */
type OptionEvaluators = Readonly<Record<string, MatchEvaluator>>

/** The evaluators of options that are independent conditions, by module. */
const optionEvaluatorsByModule: ReadonlyMap<string, OptionEvaluators> = new Map(
  Object.entries<OptionEvaluators>({
    // `-f` needs no module. It matches only the second and later fragments, so never a first packet.
    '': { '-f': () => false },
    tcp: {
      '--syn': () => true,
      // The first packet of a TCP connection has only SYN set, so masking its flags gives SYN or nothing.
      '--tcp-flags': ([mask = '', set = '']) => set.toUpperCase() === (/SYN|ALL/i.test(mask) ? 'SYN' : 'NONE'),
      '--dport': ([range], packet) => isPortInRange(range, packet.destinationPort),
      '--sport': ([range], packet) => testPortRange(range, (first, last) => hasSourcePortIn(packet, first, last)),
    },
    iprange: {
      '--src-range': ([range], packet) => isAddressInRange(range, packet.source),
      '--dst-range': ([range], packet) =>
        packet.isDestinationUnknown ? undefined : isAddressInRange(range, packet.destination),
    },
    connmark: { '--mark': ([text = ''], packet) => matchesMark(text, packet.connectionMark ?? 0) },
    conntrack: {
      '--ctstate': ([states = ''], packet) => isInAnyState(packet, states),
      '--ctdir': ([direction = '']) => direction.toUpperCase() === 'ORIGINAL',
      '--ctorigdst': ([range], packet) => isAddressInRange(range, (packet.original ?? packet).destination),
      '--ctorigdstport': ([range], packet) => isPortInRange(range, (packet.original ?? packet).destinationPort),
    },
    pkttype: { '--pkt-type': ([type = ''], packet) => hasPacketType(packet, type) },
  }),
)

/**
 * The evaluators of modules whose options together form one condition. Each receives all arguments.
 *
 * Most depend on kernel state that the simulator lacks. `resultIfPresumed(packet, condition, result)` returns `result`
 * if the simulator was told to assume `condition`, and otherwise `undefined`. For example, `new-client` assumes that
 * the client is new and that no rate limit is reached.
 */
const moduleEvaluators: ReadonlyMap<string, MatchEvaluator> = new Map<string, MatchEvaluator>([
  ['limit', (_, packet) => resultIfPresumed(packet, 'new-client', true)],
  ['hashlimit', (args, packet) => evaluateLimit(args, packet, '--hashlimit-above')],
  ['connlimit', evaluateConnlimit],
  ['recent', evaluateRecent],
  ['rpfilter', (args, packet) => resultIfPresumed(packet, 'reverse-path', !args.includes('--invert'))],
  [
    'socket',
    (args, packet) => (args.includes('--transparent') ? resultIfPresumed(packet, 'no-socket', false) : undefined),
  ],
  ['policy', (args, packet) => resultIfPresumed(packet, 'no-ipsec', valueAfter(args, '--pol') === 'none')],
  ['addrtype', evaluateLocalToInterface],
  // These match IPv6 extension headers, which an ordinary packet does not have.
  ['rt', () => false],
  ['frag', () => false],
])

/** Evaluates all options of a match against the packet. Returns `unknown` if they are not modelled. */
export function evaluateForeignMatch(module: string, args: readonly string[], packet: PacketState): MatchEvaluation {
  if (packet.connection !== 'NEW') return 'unknown'
  const moduleEvaluator = moduleEvaluators.get(module)
  if (moduleEvaluator !== undefined) return moduleEvaluator(args, packet) ?? 'unknown'
  return evaluateEachOption(module, args, packet)
}

/** Evaluates a match whose options are independent conditions (`optionEvaluatorsByModule`). */
function evaluateEachOption(module: string, args: readonly string[], packet: PacketState): MatchEvaluation {
  // A packet has no conntrack entry if it is exempt from tracking, or is still in the raw table. `-m connmark` then
  // never matches. `-m conntrack` tests only `--ctstate`, and never matches if that option is absent.
  const lacksConntrackEntry =
    ['connmark', 'conntrack'].includes(module) && (packet.isUntracked || packet.isBeforeTracking)
  if (lacksConntrackEntry && !args.includes('--ctstate')) return false
  // All options must match. One that does not decides the result, even if others are unknown.
  const results: (boolean | undefined)[] = []
  for (const [i, arg] of args.entries()) {
    if (!arg.startsWith('-')) continue
    if (lacksConntrackEntry && arg !== '--ctstate') continue
    const result = optionEvaluatorsByModule.get(module)?.[arg]?.(args.slice(i + 1), packet)
    const isNegated = args[i - 1] === '!'
    results.push(isNegated && result !== undefined ? !result : result)
  }
  if (results.includes(false)) return false
  return results.length === 0 || results.includes(undefined) ? 'unknown' : true
}

/**
 * Evaluates a rate or connection limit for a client that is below it. Such a client matches, unless either the option
 * named by `aboveOption` or a `!` inverts the test.
 */
function evaluateLimit(args: readonly string[], packet: PacketState, aboveOption: string): boolean | undefined {
  const isInverted = args.includes(aboveOption) !== args.includes('!')
  return resultIfPresumed(packet, 'new-client', !isInverted)
}

function evaluateConnlimit(args: readonly string[], packet: PacketState): boolean | undefined {
  // A limit of 0 also affects a new client, so the assumption `new-client` does not decide the result.
  if (/--connlimit-(above|upto) 0\b/.test(args.join(' '))) return undefined
  return evaluateLimit(args, packet, '--connlimit-above')
}

/** Evaluates `-m recent`. `--set` always matches. The other actions match if the source is in the named list. */
function evaluateRecent(args: readonly string[], packet: PacketState): boolean | undefined {
  const isNegated = args.includes('!')
  if (args.includes('--set')) return !isNegated
  const isListed = packet.machine.recentLists?.has(valueAfter(args, '--name') ?? 'DEFAULT') === true
  // A new client has at most one hit in a list, so it cannot reach a higher `--hitcount`.
  const hasEnoughHits = isListed && Number(valueAfter(args, '--hitcount') ?? 1) <= 1
  return resultIfPresumed(packet, 'new-client', isNegated ? !hasEnoughHits : hasEnoughHits)
}

/**
 * Evaluates `--src-type LOCAL --limit-iface-out` and similar, which Calico writes. An address that is not local to the
 * node is not local to any interface either. For an address of the node, the result is unknown.
 */
function evaluateLocalToInterface(args: readonly string[], packet: PacketState): boolean | undefined {
  const [, negation, side] = /^(! )?--(src|dst)-type LOCAL --limit-iface-(?:in|out)$/.exec(args.join(' ')) ?? []
  if (side === undefined) return undefined
  const isLocalToNode = hasAddressType(packet, side === 'src' ? 'source' : 'destination', 'LOCAL')
  if (isLocalToNode) return undefined
  // The condition is false, so only a negated option matches.
  return negation !== undefined
}

function isInAnyState(packet: PacketState, commaSeparatedStates: string): boolean {
  const states = commaSeparatedStates.toUpperCase().split(',')
  return states.some((state) => matchesConntrackState(packet, state))
}

/** Evaluates `--pkt-type`. The result is known only if the destination is certainly a unicast address. */
function hasPacketType(packet: PacketState, type: string): boolean | undefined {
  if (hasAddressType(packet, 'destination', 'BROADCAST,MULTICAST') !== false) return undefined
  return /^(unicast|host)$/i.test(type)
}

/** Parses `PORT` or `FIRST:LAST`, and passes the range to `test`. Returns `undefined` for any other syntax. */
function testPortRange(
  range: string | undefined,
  test: (first: number, last: number) => boolean | undefined,
): boolean | undefined {
  const [, first, last = first] = /^(\d+)(?::(\d+))?$/.exec(range ?? '') ?? []
  return first === undefined ? undefined : test(Number(first), Number(last))
}

function isPortInRange(range: string | undefined, port: number | undefined): boolean | undefined {
  return port === undefined ? undefined : testPortRange(range, (first, last) => port >= first && port <= last)
}

/** Reports whether `ip` is in `range`, which is an address, a CIDR or `FIRST-LAST`. */
function isAddressInRange(range: string | undefined, ip: Ip): boolean | undefined {
  const prefix = parseCidr(range ?? '')
  if (prefix !== undefined) return contains(prefix, ip)
  const ends = (range ?? '').split('-').map((text) => parseIp(text))
  const [first, last] = [ends[0], ends.at(-1)]
  if (first === undefined || last === undefined) return undefined
  return ip.value >= first.value && ip.value <= last.value
}

/** Reports whether `mark` matches `VALUE[/MASK]`. `>>> 0` keeps the masked mark unsigned. */
function matchesMark(text: string, mark: number): boolean {
  const [value, mask = 0xffffffff] = text.split('/').map(Number)
  return (mark & mask) >>> 0 === value
}
