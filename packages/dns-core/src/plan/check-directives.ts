// Validates directives against their plugin's definition, for `serverPlans`: unknown properties, argument counts and
// repeated use. The messages are those of CoreDNS, plus a suggestion for a likely typo.

import { nearestWord, type Problem } from '@kubewire/kube-model'
import type { AnyPluginDefinition, Arity } from '../chain/plugin-definition.ts'
import { pluginProblem } from '../corefile/corefile-problem.ts'
import type { Directive, DirectiveToken } from '../corefile/directive.ts'

/** Checks a plugin's directives against its arguments and properties, and returns the problems. */
export function checkDirectives(definition: AnyPluginDefinition, directives: readonly Directive[]): Problem[] {
  const { name, args, properties, isOnce, checksItself, unknownProperty } = definition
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
    if (properties === undefined || checksItself) continue
    const unknownPropertyProblem = (propertyToken: DirectiveToken): Problem => {
      const hint = nearestWord(propertyToken.text, Object.keys(properties))
      const text = (unknownProperty ?? "unknown property '%'").replace('%', () => propertyToken.text)
      return pluginProblem(name, `${text}${hintText(hint)}`, propertyToken)
    }
    for (const line of directive.block ?? []) {
      const spec = Object.hasOwn(properties, line.name.text) ? properties[line.name.text] : undefined
      if (spec === undefined) {
        problems.push(unknownPropertyProblem(line.name))
        continue
      }
      const extraArgument = spec.readsExtraArgumentAsProperty ? line.args[spec.max] : undefined
      if (extraArgument !== undefined) problems.push(unknownPropertyProblem(extraArgument))
      else problems.push(...argumentCountProblems(name, line, spec))
    }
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
