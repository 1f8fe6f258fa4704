// The `view` plugin: restricts a server block to the queries that satisfy its expressions. The server calls `admits`
// when it chooses a block.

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
  args: { min: 1, max: 1 },
  properties: {
    expr: {
      min: 0,
      max: Number.POSITIVE_INFINITY,
      syntax: 'EXPRESSION',
      summary: 'A condition on the query; all conditions must be true.',
    },
  },
  isOnce: true,
  configure(input) {
    const conditions = (input.directives[0]?.block ?? []).flatMap((line) => {
      const compiled = compileExpression(line.args.map((arg) => arg.text).join(' '))
      if (!('error' in compiled)) return [compiled.expression]
      input.failPlain(compiled.error)
      return []
    })
    return { name: input.directives[0]?.args[0]?.text ?? '', conditions }
  },
  create: ({ name, conditions }) => ({
    metadata: (_query, labels) => void labels.set('view/name', () => name),
    admits: (query, labels) => {
      const scope = { values: {}, functions: queryFunctions(query, labels) }
      return conditions.every((condition) => evaluatesToTrue(condition, scope))
    },
  }),
})
