// Validates Corefile directives against their plugin's definition: unknown properties, argument counts, unexpected
// blocks and repeated use. In `forward . 8.8.8.8 { max_fails 3 }`, the directive has two arguments, and its block has
// the property `max_fails`. The messages are those of CoreDNS, plus a suggestion for a likely typo.

import { nearestWord, type Problem } from '@kubewire/kube-model'
import type { AnyPluginDefinition, Arity } from '../chain/plugin-definition.ts'
import { pluginProblem } from '../corefile/corefile-problem.ts'
import type { Directive, DirectiveToken } from '../corefile/directive.ts'

/** Checks all directives of one plugin in one server block, and returns the problems. */
export function checkDirectives(definition: AnyPluginDefinition, directives: readonly Directive[]): Problem[] {
  const { name, args, isOnce } = definition
  if (isOnce && directives.length > 1) {
    return [pluginProblem(name, 'this plugin can only be used once per Server Block')]
  }
  const problems: Problem[] = []
  for (const directive of directives) {
    problems.push(...argumentCountProblems(name, directive, args))
    if (definition.takesNoBlock && directive.block !== undefined) {
      problems.push(pluginProblem(name, "Unexpected token '{', expecting argument", directive.name))
      continue
    }
    problems.push(...propertyProblems(definition, directive))
  }
  return problems
}

function propertyProblems(
  { name, properties, checksItself, unknownProperty }: AnyPluginDefinition,
  directive: Directive,
): Problem[] {
  // Skip a block whose lines are not properties, as in `hosts`, or which the plugin validates with its own messages.
  if (properties === undefined || checksItself) return []
  const problems: Problem[] = []
  const unknownPropertyProblem = (propertyToken: DirectiveToken): Problem => {
    const hint = nearestWord(propertyToken.text, Object.keys(properties))
    // A plugin may have its own message, with `%` for the name. A replacer function keeps `$` in the name literal.
    const text = (unknownProperty ?? "unknown property '%'").replace('%', () => propertyToken.text)
    return pluginProblem(name, `${text}${hintText(hint)}`, propertyToken)
  }
  for (const line of directive.block ?? []) {
    const spec = Object.hasOwn(properties, line.name.text) ? properties[line.name.text] : undefined
    if (spec === undefined) {
      problems.push(unknownPropertyProblem(line.name))
      continue
    }
    // For some properties, CoreDNS reads a surplus argument as the name of the next property, and reports it unknown.
    const extraArgument = spec.readsExtraArgumentAsProperty ? line.args[spec.max] : undefined
    if (extraArgument !== undefined) problems.push(unknownPropertyProblem(extraArgument))
    else problems.push(...argumentCountProblems(name, line, spec))
  }
  return problems
}

/** Formats a suggestion such as `, did you mean 'kubernetes'?`. Returns an empty string if there is none. */
export function hintText(hint: string | undefined): string {
  return hint === undefined ? '' : `, did you mean '${hint}'?`
}

function argumentCountProblems(plugin: string, { name, args }: Directive, arity: Arity): Problem[] {
  const hasWrongCount = args.length < arity.min || args.length > arity.max
  if (!hasWrongCount) return []
  // COMPAT: CoreDNS reads the whole line before counting, so its error names the last token.
  const lastToken = args.at(-1) ?? name
  return [pluginProblem(plugin, `Wrong argument count or unexpected line ending after '${lastToken.text}'`, lastToken)]
}
