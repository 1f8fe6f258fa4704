// Matches an error of `nginx -t` to the Ingresses that may have caused it, for the search for invalid Ingresses. The
// usual cause is a snippet: raw nginx configuration in an annotation such as `configuration-snippet`.

import type { Ingress } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { flattenDirectives, snippetDirectives } from '../../language/syntax/snippet.ts'

/** The error that `nginx -t` reported. */
export interface Rejection {
  readonly message: string
  /** The text of the configuration line that the message refers to. */
  readonly statement?: string | undefined
}

/** Returns the texts of an Ingress's snippet annotations. */
export const snippetsOf: (ingress: Ingress) => readonly string[] = memoizeByIdentity(({ metadata }: Ingress) =>
  Object.entries(metadata?.annotations ?? {}).flatMap(([key, text]) =>
    /\/(?:configuration|server|auth|stream)-snippet$/.test(key) ? [text] : [],
  ),
)

const snippetDirectiveNames = memoizeByIdentity(
  (ingress: Ingress) =>
    new Set(flattenDirectives(snippetsOf(ingress).flatMap(snippetDirectives)).map(({ name }) => name)),
)

export function unknownVariableOf({ message }: Rejection): string | undefined {
  return /unknown "(\w+)" variable/.exec(message)?.[1]
}

/** Reports whether one of the Ingress's snippets contains the line that nginx rejected. */
function containsStatement(ingress: Ingress, { statement = '' }: Rejection): boolean {
  return (
    // The line must contain a directive, since a lone `}` could come from any snippet.
    /[;{]/.test(statement) &&
    snippetsOf(ingress).some((text) => text.split('\n').some((line) => line.trim() === statement))
  )
}

/** Reports whether the error refers to a line, variable or value in this Ingress's annotations. */
export function errorRefersTo(ingress: Ingress, rejection: Rejection): boolean {
  if (containsStatement(ingress, rejection)) return true
  const variable = unknownVariableOf(rejection)
  if (variable !== undefined)
    return snippetsOf(ingress).some((text) => new RegExp(`\\$\\{?${variable}\\b`, 'i').test(text))
  // For an error that shows no complete directive, look for the last value that the message quotes.
  const quoted = [...rejection.message.matchAll(/"([^"]+)"/g)].at(-1)?.[1]
  if (rejection.statement?.includes(';') || quoted === undefined) return false
  return Object.values(ingress.metadata?.annotations ?? {}).some((text) => text.includes(quoted))
}

/**
 * Reports whether the Ingress must fail with the same error, so that it needs no test of its own. That is true of
 * errors that do not depend on the directive's context, such as an unknown directive.
 */
export function hasSameError(ingress: Ingress, rejection: Rejection): boolean {
  const unknown = /unknown directive "([^"]+)"/.exec(rejection.message)?.[1]
  if (unknown !== undefined) return snippetDirectiveNames(ingress).has(unknown)
  return /invalid (?:number of arguments|value)/.test(rejection.message) && containsStatement(ingress, rejection)
}

/** Reports whether the error refers to exactly one Ingress, and the rejected line is in a snippet of that Ingress. */
export function identifiesOneIngress(rejection: Rejection, mentionedInError: readonly Ingress[]): boolean {
  const [ingress] = mentionedInError
  if (ingress === undefined || mentionedInError.length > 1) return false
  // For a duplicate, nginx reports the second occurrence, which may belong to a valid Ingress.
  return containsStatement(ingress, rejection) && !/duplicate|already/.test(rejection.message)
}
