// Decides what to quarantine (leave out of the configuration) when the running nginx cannot compile a regex. For an
// Ingress path, that is the whole Ingress. For a Gateway API route, it is only the regex.

import type { Pipeline } from '../pipeline/pipeline.ts'
import type { ConfigCheck } from '../quarantine/confirm-suspects.ts'
import type { QuarantineEntry } from '../quarantine/quarantine.ts'
import type { PatternCompiler } from '../quarantine/state-options.ts'
import type { RetestableEntry } from './retries.ts'

/**
 * Returns the quarantine entries for the uses of invalid regexes. Each entry has a `retest` function, with which the
 * caller can later check whether nginx still rejects the regex.
 *
 * @param pipeline - the translation of the cluster's objects, which records where each regex is used
 * @param errors - nginx's error message for each invalid regex
 */
export function buildRegexQuarantineEntries(
  pipeline: Pipeline,
  compiler: PatternCompiler,
  errors: ReadonlyMap<string, string>,
): readonly RetestableEntry[] {
  const entriesOfIngress = pipeline.createQuarantineEntryBuilder()
  return [...errors].flatMap(([pattern, message]) => {
    const uses = pipeline.outputs.regexUses.getAll(pattern)
    const entries = uses.flatMap(({ ingress }): readonly QuarantineEntry[] => {
      // A use without an Ingress is in a Gateway API route. An entry of kind `content` quarantines only the regex.
      if (ingress === undefined)
        return [{ kind: 'content', key: pattern, reason: `nginx rejects the regular expression: ${message}` }]
      return entriesOfIngress(ingress.key, `${ingress.field}: the path is not a valid regex: ${message}`)
    })
    return entries.map((entry) => ({ ...entry, retest: createRegexRetest(compiler, pattern) }))
  })
}

/** Returns a check that compiles the regex again. It resolves to nginx's error, or to `undefined` on success. */
function createRegexRetest(compiler: PatternCompiler, pattern: string): ConfigCheck {
  return async () => {
    const errors = await compiler.refusedPatterns([pattern])
    const message = errors.get(pattern)
    return message === undefined ? undefined : { message }
  }
}
