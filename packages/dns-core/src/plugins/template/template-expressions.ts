// Compiles and evaluates the `var` and `expr` lines of the `template` plugin (new in CoreDNS 1.15). `var` computes a
// value from the query, and `expr` is a condition that the query must meet.

import type { MetadataLabels } from '../../chain/plugin.ts'
import type { ConfigureInput } from '../../chain/plugin-definition.ts'
import type { Directive } from '../../corefile/directive.ts'
import { builtins, type ExpressionValue } from '../../go/expression/builtins.ts'
import { evaluate } from '../../go/expression/evaluate.ts'
import type { Expression } from '../../go/expression/parse-expression.ts'
import type { ValueType } from '../../go/expression/type-of-expression.ts'
import type { TemplateObject } from '../../go/template/go-template-values.ts'
import type { Query } from '../../message/query.ts'
import { compileExpression, queryFunctionNames, queryFunctions } from '../shared/query-functions.ts'

/** The compiled `var` and `expr` lines of a directive. All variables are evaluated before the conditions. */
export interface TemplateConditions {
  readonly variables: readonly { readonly name: string; readonly expression: Expression }[]
  readonly conditions: readonly Expression[]
}

/** The keywords of the expression language, which cannot be variable names. */
const keywords: readonly string[] = [
  'true',
  'false',
  'nil',
  'not',
  'and',
  'or',
  'in',
  'matches',
  'contains',
  'let',
  'if',
  'else',
]

/** Compiles the `var` and `expr` lines of a directive. An expression may use the variables of earlier lines. */
export function conditionsOf(input: ConfigureInput, lines: readonly Directive[]): TemplateConditions {
  // The names that this plugin adds to the expression language, with their types. Each `var` line adds its variable.
  // `group(name)` is a function that returns a capture group of the directive's `match` regular expression.
  const names = new Map<string, ValueType>([['group', 'any']])
  const variables: { name: string; expression: Expression }[] = []
  const conditions: Expression[] = []
  for (const line of lines) {
    const [first, ...others] = line.args.map(({ text }) => text)
    // The lines have the forms `var NAME EXPRESSION` and `expr EXPRESSION`.
    if (line.name.text === 'var' && first !== undefined) {
      const problem = nameProblem(first)
      const compiled = compileExpression(others.join(' '), names)
      if (problem !== undefined) input.fail(problem, line.end)
      else if ('error' in compiled) input.fail(`could not compile expression: ${first}, ${compiled.error}`, line.end)
      else variables.push({ name: first, expression: compiled.expression })
      // `input.fail` does not throw. The name is declared even after an error, so that later lines can still use it.
      names.set(first, 'type' in compiled ? compiled.type : 'any')
    }
    if (line.name.text === 'expr') {
      const compiled = compileExpression(line.args.map(({ text }) => text).join(' '), names)
      if ('error' in compiled) input.fail(`could not compile expression: ${compiled.error}`, line.end)
      else conditions.push(compiled.expression)
    }
  }
  return { variables, conditions }
}

function nameProblem(name: string): string | undefined {
  if (!/^[a-zA-Z_][a-zA-Z0-9_]*$/.test(name)) return `invalid variable name ${JSON.stringify(name)}`
  const isReserved =
    name === 'group' || queryFunctionNames.has(name) || Object.hasOwn(builtins, name) || keywords.includes(name)
  return isReserved ? `variable name ${JSON.stringify(name)} is reserved` : undefined
}

/**
 * Evaluates the variables for a query and returns their values. Returns `'unmet'` if a condition is not met, and
 * `'failed'` if an expression throws. `data` is the input of the directive's Go templates. Only its `Group` field is
 * read, which holds the capture groups of `match` by number and by name.
 */
export function variablesOf(
  { variables, conditions }: TemplateConditions,
  query: Query,
  metadata: MetadataLabels,
  data: TemplateObject,
): TemplateObject | 'unmet' | 'failed' {
  const groups = data['Group'] as { readonly [name: string]: string }
  const group = (name: ExpressionValue = ''): string => groups[String(name)] ?? ''
  const values: { [name: string]: ExpressionValue } = {}
  const scope = { values, functions: { ...queryFunctions(query, metadata), group } }
  try {
    for (const { name, expression } of variables) values[name] = evaluate(expression, scope)
    if (!conditions.every((condition) => evaluate(condition, scope) === true)) return 'unmet'
  } catch {
    // As in CoreDNS, an evaluation error results in SERVFAIL, even with `fallthrough`.
    return 'failed'
  }
  // The values go to Go templates, which represent nil as `undefined`, whereas expressions use `null`.
  return Object.fromEntries(
    Object.entries(values).map(([name, value]) => [name, value === null ? undefined : value]),
  ) as TemplateObject
}
