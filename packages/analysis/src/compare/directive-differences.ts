// Lists the nginx directives whose values differ between a running ingress-nginx and Kubewire, for the report of
// `kubewire ingress compare`. Each side is a map from a name, such as `proxy_set_header host`, to its value.

import type { DirectiveValues } from './directives.ts'

/** A directive or setting whose value differs between the running controller and Kubewire. */
export interface DirectiveDifference {
  readonly name: string
  readonly running: string
  readonly kubewire: string
}

/** The value that a report shows for a directive that one side lacks. */
export const notSet = 'not set'

/**
 * Returns the directives whose values differ. Values that may contain a secret token, such as headers sent to a backend
 * and the entries of a map, are hidden unless they consist only of nginx variables.
 */
export function differingDirectives(
  runningDirectives: DirectiveValues,
  kubewireDirectives: DirectiveValues,
): readonly DirectiveDifference[] {
  return [...new Set([...runningDirectives.keys(), ...kubewireDirectives.keys()])].flatMap((name) => {
    if (runningDirectives.get(name) === kubewireDirectives.get(name)) return []
    return {
      name,
      running: printValue(name, runningDirectives.get(name)),
      kubewire: printValue(name, kubewireDirectives.get(name)),
    }
  })
}

/** Matches the names of directives whose value may contain a secret. */
const sensitiveDirective =
  /(?:_set_header|_input_headers) (?!host$|connection$|x-forwarded-)|^map \$(?!block_)|^secure_link|_set_body/

function printValue(name: string, value: string | undefined): string {
  if (value === undefined) return notSet
  const hasOnlyVariables = /^(?:\$\w+)*$/.test(value)
  if (sensitiveDirective.test(name) && !hasOnlyVariables) return 'a value that is not shown'
  return value || '""'
}
