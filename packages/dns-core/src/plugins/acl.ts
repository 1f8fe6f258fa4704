// The `acl` plugin: allows, blocks, filters or drops queries by type and client address. The first matching policy
// decides, and a query that matches none is allowed. Each `acl` directive is a rule, and each line in it a policy:
//
//   acl example.org {
//     block type AAAA net 10.0.0.0/8
//   }

import { type Cidr, contains, parseCidr, parseIp } from '@kubewire/kube-model'
import { anyArguments } from '../chain/arity.ts'
import type { ServerFacts } from '../chain/plugin.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import type { Ports } from '../chain/ports.ts'
import type { Directive, DirectiveToken } from '../corefile/directive.ts'
import { foldName, longestZone, type Name } from '../message/name.ts'
import { drop, next, type Outcome, replied } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import { rcode } from '../message/record-types.ts'
import { emptyReply, extendedError, type Reply } from '../message/reply.ts'
import { parseTypeMnemonic } from './shared/mnemonics.ts'
import { zonesOrBlock } from './shared/zone-arguments.ts'

/** `block` answers REFUSED, `filter` answers NOERROR without records, and `drop` sends no response. */
type Action = 'allow' | 'block' | 'filter' | 'drop'

interface Policy {
  readonly action: Action
  /** The query types to match. An empty list matches every type. */
  readonly types: readonly number[]
  /** The client networks to match. An empty list matches every client. */
  readonly nets: readonly Cidr[]
}

interface AclRule {
  readonly zones: readonly Name[]
  readonly policies: readonly Policy[]
}

/** Extended DNS errors (RFC 8914 §4.16, §4.18). */
const blockedError = 15
const filteredError = 17

export const acl: PluginDefinition<readonly AclRule[]> = definePlugin({
  name: 'acl',
  summary: 'Allows, blocks, filters or drops queries by type and client.',
  syntax: '[ZONES...]',
  args: anyArguments,
  // `undefined` turns off the generic check of `NAME ARGS` lines. The lines are policies, which `policyOf` checks.
  properties: undefined,
  configure: (input) =>
    input.directives.map((directive) => ({
      zones: zonesOrBlock(input, directive.args),
      policies: (directive.block ?? []).map((line) => policyOf(input, line)),
    })),
  create: (rules, ports) => ({
    handle: (query, context) => decide(rules, query, context.server, ports),
    // The server may answer a repeated query from stored bytes without calling the plugins that are transparent. This
    // one must see every query, because its result depends on the client.
    isTransparent: false,
  }),
})

/** Parses a line of the form `ACTION [type TYPES...] [net CIDRS...]`. */
function policyOf(input: ConfigureInput, line: Directive): Policy {
  const action = line.name.text.toLowerCase()
  if (action !== 'allow' && action !== 'block' && action !== 'filter' && action !== 'drop') {
    input.fail(
      `unexpected token ${JSON.stringify(line.name.text)}; expect 'allow', 'block', 'filter' or 'drop'`,
      line.name,
    )
    // `fail` rejects the Corefile but does not throw, so a placeholder is needed.
    return { action: 'block', types: [], nets: [] }
  }
  const { types, nets } = splitSections(input, line)
  return {
    action,
    types: types.some(({ text }) => text === '*') ? [] : types.flatMap((token) => typeOf(input, token)),
    nets: nets.some(({ text }) => text === '*') ? [] : nets.flatMap((token) => netOf(input, token)),
  }
}

/** Collects the values after the `type` and `net` keywords of a line, and reports misplaced or missing values. */
function splitSections(input: ConfigureInput, line: Directive): { types: DirectiveToken[]; nets: DirectiveToken[] } {
  const types: DirectiveToken[] = []
  const nets: DirectiveToken[] = []
  // The list that receives the arguments, as selected by the latest `type` or `net` keyword.
  let section: DirectiveToken[] | undefined
  for (const token of line.args) {
    const keyword = token.text.toLowerCase()
    if (keyword === 'type') section = types
    else if (keyword === 'net') section = nets
    else if (section === undefined)
      input.fail(`unexpected token ${JSON.stringify(token.text)}; expect 'type | net'`, token)
    else section.push(token)
  }
  // Each `type` or `net` keyword needs at least one value after it.
  for (const [i, { text }] of line.args.entries()) {
    const following = line.args[i + 1]?.text
    const isEmpty = isSectionKeyword(text) && (following === undefined || isSectionKeyword(following))
    if (isEmpty) input.fail(`no token specified in ${JSON.stringify(text.toLowerCase())} section`, line.end)
  }
  return { types, nets }
}

function isSectionKeyword(text: string): boolean {
  return /^(?:type|net)$/i.test(text)
}

/** Parses a query type such as `AAAA`. If it is invalid, reports the error and returns an empty list. */
function typeOf(input: ConfigureInput, token: DirectiveToken): number[] {
  const type = parseTypeMnemonic(token.text)
  if (type === undefined) input.fail(`unexpected token ${JSON.stringify(token.text)}; expect legal QTYPE`, token)
  return type === undefined ? [] : [type]
}

/** Parses a CIDR or a single address. If it is invalid, reports the error and returns an empty list. */
function netOf(input: ConfigureInput, token: DirectiveToken): Cidr[] {
  const { text } = token
  const prefix = text.includes('/') ? text : `${text}/${text.includes(':') ? 128 : 32}`
  const cidr = parseCidr(prefix)
  if (cidr === undefined) input.fail(`illegal CIDR notation ${JSON.stringify(prefix)}`, token)
  return cidr === undefined ? [] : [cidr]
}

function decide(rules: readonly AclRule[], query: Query, server: ServerFacts, ports: Ports): Outcome {
  const name = foldName(query.name)
  const ip = parseIp(query.client.address)
  for (const rule of rules) {
    const zone = longestZone(rule.zones, name)
    if (zone === undefined) continue
    // A client whose address is invalid is blocked, as in CoreDNS (matchWithPolicies in plugin/acl/acl.go).
    const policy =
      ip === undefined
        ? { action: 'block' as const }
        : rule.policies.find(({ types, nets }) => {
            const matchesClient = nets.length === 0 || nets.some((net) => contains(net, ip))
            return matchesClient && (types.length === 0 || types.includes(query.type))
          })
    if (policy === undefined) continue
    const labels = [server.server, zone, server.view]
    switch (policy.action) {
      case 'drop':
        ports.metrics.add('coredns_acl_dropped_requests_total', labels)
        return drop
      case 'block':
        ports.metrics.add('coredns_acl_blocked_requests_total', labels)
        return replied({ ...emptyReply, rcode: rcode.REFUSED, ...errorFor(query, blockedError) })
      case 'filter':
        ports.metrics.add('coredns_acl_filtered_requests_total', labels)
        return replied({ ...emptyReply, ...errorFor(query, filteredError) })
      case 'allow':
        ports.metrics.add('coredns_acl_allowed_requests_total', [server.server, server.view])
        return next
    }
  }
  ports.metrics.add('coredns_acl_allowed_requests_total', [server.server, server.view])
  return next
}

/** Only a query with EDNS may get an OPT record (RFC 6891 §7), which copies its DO bit (RFC 3225 §3). */
function errorFor({ edns }: Query, infoCode: number): Partial<Reply> {
  return edns === undefined ? {} : { ...extendedError(infoCode), saysDnssecOk: edns.dnssecOk }
}
