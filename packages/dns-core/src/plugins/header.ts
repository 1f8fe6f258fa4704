// The `header` plugin: sets or clears the AA, RA and RD flags of queries and replies, as in `response set aa ra`.
//
// `input.fail` rejects the Corefile, and `input.failPlain` does so without a file position. Neither throws.

import { noArguments } from '../chain/arity.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import type { Directive } from '../corefile/directive.ts'
import { editReply, whenReady } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import type { Reply } from '../message/reply.ts'

type Flag = 'aa' | 'ra' | 'rd'

interface FlagRule {
  readonly appliesTo: 'query' | 'response'
  readonly flag: Flag
  readonly value: boolean
}

export const header: PluginDefinition<readonly FlagRule[]> = definePlugin({
  name: 'header',
  summary: 'Sets or clears the flags aa, ra and rd.',
  syntax: '',
  args: noArguments,
  properties: {
    query: { min: 2, max: 9, syntax: 'set|clear FLAG...', summary: 'Flags of the query.' },
    response: { min: 2, max: 9, syntax: 'set|clear FLAG...', summary: 'Flags of the reply.' },
  },
  // `configure` validates the lines of the block, with CoreDNS's messages. `properties` only documents them.
  checksItself: true,
  configure(input) {
    const lines = input.directives.flatMap(({ block = [] }) => block)
    if (lines.length > 0) return lines.flatMap((line) => rulesOfLine(input, line))
    // No `header` directive has a rule, which is an error.
    const last = input.directives[input.directives.length - 1]
    if (last !== undefined)
      input.fail(`Wrong argument count or unexpected line ending after '${last.end.text}'`, last.end)
    return []
  },
  create: (rules) => ({
    handle(query, context) {
      const queryRules = rules.filter((rule) => rule.appliesTo === 'query')
      const responseRules = rules.filter((rule) => rule.appliesTo === 'response')
      const modified = queryRules.reduce(applyToQuery, query)
      // The server normally copies RD from the client's query to the response. If a rule changed RD in the query, the
      // response must have the changed value instead.
      const rdOverride =
        modified.recursionDesired === query.recursionDesired ? {} : { recursionDesired: modified.recursionDesired }
      return whenReady(context.next(modified), (outcome) => {
        // A failure is an rcode without a reply; the server builds one later. `response` rules do not apply to it.
        if (outcome.kind === 'fail') return { ...outcome, ...rdOverride }
        return editReply(outcome, (reply) => responseRules.reduce(applyToReply, { ...reply, ...rdOverride }))
      })
    },
  }),
})

function rulesOfLine(input: ConfigureInput, { name, args }: Directive): FlagRule[] {
  const fail = (text: string): FlagRule[] => {
    input.failPlain(`setting up rule: ${text}`)
    return []
  }
  const appliesTo = name.text.toLowerCase()
  if (appliesTo !== 'query' && appliesTo !== 'response')
    return fail(`invalid selector=${appliesTo} should be query or response`)
  const [action, ...flags] = args
  if (action === undefined) return fail('no flag action provided')
  if (flags.length === 0) return fail('invalid length for flags, at least one should be provided')
  const verb = action.text.toLowerCase()
  if (verb !== 'set' && verb !== 'clear') return fail(`unknown flag action=${verb}, should be set or clear`)
  return flags.flatMap(({ text }): FlagRule[] => {
    const flag = text.toLowerCase()
    if (flag === 'aa' || flag === 'ra' || flag === 'rd') return [{ appliesTo, flag, value: verb === 'set' }]
    return fail(`unknown/unsupported flag=${flag}`)
  })
}

/** Applies a rule to a query. AA and RA have no meaning in a query, so only RD has an effect. */
function applyToQuery(query: Query, { flag, value }: FlagRule): Query {
  return flag === 'rd' ? { ...query, recursionDesired: value } : query
}

function applyToReply(reply: Reply, { flag, value }: FlagRule): Reply {
  switch (flag) {
    case 'aa':
      return { ...reply, authoritative: value }
    case 'ra':
      return { ...reply, recursionAvailable: value }
    case 'rd':
      return { ...reply, recursionDesired: value }
  }
}
