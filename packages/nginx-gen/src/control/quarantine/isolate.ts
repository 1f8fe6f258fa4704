// Finds the Ingresses that nginx rejects by running `nginx -t` on small batches, guided by its error message. The cost
// grows with the number of invalid Ingresses, not with the size of the cluster. ../sync/find-rejected.ts calls it.

import type { Ingress } from '@kubewire/kube-model'
import { nestedDirectives, snippetDirectives } from '../../language/syntax/snippet.ts'
import { snippetVariables } from '../../read/annotations/variables.ts'
import { oncePerObject } from '../../read/model/once-per-object.ts'

/** The error that `nginx -t` reported. */
export interface Rejection {
  readonly message: string
  /** The text of the configuration line that the message refers to. */
  readonly statement?: string | undefined
}

/** Tests a configuration that has only these Ingresses. Resolves to `undefined` if nginx accepts it. */
export type IngressTest<R extends Rejection> = (ingresses: readonly Ingress[]) => Promise<R | undefined>

const batchSize = 16

/**
 * Returns the Ingresses that are invalid by themselves, each with its error. It does not find conflicts between two
 * valid Ingresses; `findGuilty` does.
 *
 * @param parallel - the maximum number of concurrent tests
 */
export async function isolateInvalid<R extends Rejection>(
  suspects: readonly Ingress[],
  test: IngressTest<R>,
  parallel = 1,
): Promise<ReadonlyMap<Ingress, R>> {
  const invalid = new Map<Ingress, R>()
  let validCount = 0
  let failedCount = 0
  const withSnippets = suspects.filter((one) => snippetsOf(one).length > 0)
  // Ingresses without snippets rarely fail, so they all go into one batch.
  const batches = [suspects.filter((one) => snippetsOf(one).length === 0)]
  for (let at = 0; at < withSnippets.length; at += batchSize) batches.push(withSnippets.slice(at, at + batchSize))
  const examine = async (next: readonly Ingress[]): Promise<void> => {
    const batch = next.filter((one) => !invalid.has(one))
    const rejection = batch.length === 0 ? undefined : await test(batch)
    if (rejection === undefined) {
      validCount += batch.length
      return
    }
    const mentioned = batch.length === 1 ? batch : batch.filter((one) => errorRefersTo(one, rejection))
    const certainlyInvalid = withSnippets.filter((one) => hasSameError(one, rejection))
    // The culprit is known if it was tested alone, or if it is the only Ingress that the error refers to and has the
    // rejected line. The latter does not hold for a duplicate: nginx reports the second occurrence, which may belong to
    // a valid Ingress.
    if (
      batch.length === 1 ||
      (mentioned.length === 1 &&
        containsStatement(mentioned[0] ?? {}, rejection) &&
        !/duplicate|already/.test(rejection.message))
    )
      certainlyInvalid.push(...mentioned)
    for (const one of certainlyInvalid) invalid.set(one, rejection)
    // If failed tests outnumber the valid Ingresses found so far by more than two, most Ingresses are probably invalid.
    // Testing each one alone is then cheaper than bisecting.
    if (++failedCount > 2 + validCount && batch.length > 1 && batch.length <= batchSize)
      batches.push(...batch.map((one) => [one]))
    // Otherwise, in order of preference: retest the batch without the known invalid Ingresses; separate those that the
    // error refers to, and test each alone; bisect.
    else if (batch.some((one) => invalid.has(one))) batches.push(batch)
    else if (mentioned.length > 0)
      batches.push(
        batch.filter((one) => !mentioned.includes(one)),
        ...mentioned.map((one) => [one]),
      )
    else batches.push(batch.slice(0, batch.length >> 1), batch.slice(batch.length >> 1))
  }
  const running = new Set<Promise<void>>()
  while (batches.length + running.size > 0) {
    const next = running.size < parallel ? batches.pop() : undefined
    if (next === undefined) await Promise.race(running)
    else {
      const run: Promise<void> = examine(next).finally(() => running.delete(run))
      running.add(run)
    }
  }
  return invalid
}

/**
 * Wraps a test so that, if it fails on an unknown variable, it is repeated with an Ingress from `all` that defines the
 * variable. Variables are global in nginx, so one Ingress's snippet may rely on another's.
 */
export function withVariablesOf<R extends Rejection>(all: readonly Ingress[], test: IngressTest<R>): IngressTest<R> {
  return async (ingresses) => {
    const rejection = await test(ingresses)
    const name = rejection && unknownVariableOf(rejection)
    const providers =
      name === undefined ? [] : all.filter((one) => !ingresses.includes(one) && snippetVariables(one).has(name))
    const others = providers.length === 0 ? all : all.filter((one) => !providers.includes(one))
    for (const provider of providers)
      if ((await withVariablesOf(others, test)([...ingresses, provider])) === undefined) return undefined
    return rejection
  }
}

const snippetsOf = oncePerObject(({ metadata }: Ingress) =>
  Object.entries(metadata?.annotations ?? {}).flatMap(([key, text]) =>
    /\/(?:configuration|server|auth|stream)-snippet$/.test(key) ? [text] : [],
  ),
)

const directivesOf = oncePerObject(
  (ingress: Ingress) =>
    new Set(nestedDirectives(snippetsOf(ingress).flatMap(snippetDirectives)).map(({ name }) => name)),
)

function unknownVariableOf({ message }: Rejection): string | undefined {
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
  return (
    !rejection.statement?.includes(';') &&
    quoted !== undefined &&
    Object.values(ingress.metadata?.annotations ?? {}).some((text) => text.includes(quoted))
  )
}

/**
 * Reports whether the Ingress must fail with the same error, so that it needs no test of its own. That is true of
 * errors that do not depend on the directive's context, such as an unknown directive.
 */
function hasSameError(ingress: Ingress, rejection: Rejection): boolean {
  const unknown = /unknown directive "([^"]+)"/.exec(rejection.message)?.[1]
  if (unknown !== undefined) return directivesOf(ingress).has(unknown)
  return /invalid (?:number of arguments|value)/.test(rejection.message) && containsStatement(ingress, rejection)
}
