// The `view` plugin: restricts a Corefile server block to the queries that satisfy all of its `expr` lines, such as
// `expr incidr(client_ip(), '10.0.0.0/8')`.

import { anyArguments, oneArgument } from '../chain/arity.ts'
import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import type { Expression } from '../go/expression/parse-expression.ts'
import { compileExpression, evaluatesToTrue, queryFunctions } from './shared/query-functions.ts'

interface ViewConfig {
  readonly name: string
  readonly conditions: readonly Expression[]
}

export const view: PluginDefinition<ViewConfig> = definePlugin({
  name: 'view',
  summary: 'Restricts a server block to queries that match an expression.',
  syntax: 'NAME',
  args: oneArgument,
  properties: {
    expr: {
      ...anyArguments,
      syntax: 'EXPRESSION',
      summary: 'A condition on the query; all conditions must be true.',
    },
  },
  // A server block may contain only one `view` directive.
  isOnce: true,
  configure(input) {
    const conditions = (input.directives[0]?.block ?? []).flatMap((line) => {
      const compiled = compileExpression(line.args.map((arg) => arg.text).join(' '))
      if (!('error' in compiled)) return [compiled.expression]
      // Reports a configuration error without a file position.
      input.failPlain(compiled.error)
      return []
    })
    return { name: input.directives[0]?.args[0]?.text ?? '', conditions }
  },
  create: ({ name, conditions }) => ({
    // Offers the view's name to other plugins, such as `log`, as a metadata label. Labels are computed on demand.
    metadata: (_query, labels) => void labels.set('view/name', () => name),
    // The server calls this while it chooses a server block for a query, and skips this block if it returns false.
    admits: (query, labels) => {
      // Expressions have no variables. They read the query through functions such as `client_ip()`.
      const scope = { values: {}, functions: queryFunctions(query, labels) }
      return conditions.every((condition) => evaluatesToTrue(condition, scope))
    },
  }),
})
