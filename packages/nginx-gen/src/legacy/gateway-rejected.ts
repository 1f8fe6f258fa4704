// Finds what only nginx can tell is invalid, such as a damaged CA bundle or a regex that is too large.

import type { ResolvedRoute } from '@kubewire/kube-model/gateway'
import type { Rejection } from '../control/quarantine/isolate.ts'
import { findGuilty } from '../control/quarantine/search.ts'
import type { PatternCompiler } from '../control/quarantine/state-options.ts'
import { type GatewayOptions, versionKey } from '../read/flags/gateway-options.ts'
import type { GatewayModel } from '../read/model/gateway.ts'
import { regexesOf } from '../read/model/gateway.ts'

type Rejected = NonNullable<GatewayOptions['rejected']>

/**
 * The entries to add to `GatewayOptions.rejected`; none if the cause lies elsewhere.
 *
 * @param test - runs nginx on a configuration without Ingresses, in which these objects count as invalid
 *
 * @deprecated Since 0.2.0. Use `findGuilty`.
 */
export async function findRejectedObjects(
  { loaded }: GatewayModel,
  test: (rejected: Rejected) => Promise<Rejection | undefined>,
): Promise<Rejected> {
  const suspects = loaded.map(versionKey)
  const rejection = suspects.length === 0 ? undefined : await test({})
  if (rejection === undefined) return {}
  const { guilty } = await findGuilty(suspects, rejection, (kept) =>
    test(Object.fromEntries(suspects.filter((key) => !kept.includes(key)).map((key) => [key, 'under test']))),
  )
  return Object.fromEntries(guilty.map(({ item, refusal }) => [item, `nginx rejects it: ${refusal.message}`]))
}

/**
 * Creates a check of the regexes of routes with nginx's own library. One that fails there would fail its whole host.
 *
 * @deprecated Since 0.2.0. There is no public successor.
 */
export function createRegexAudit(compiler: PatternCompiler): (model: GatewayModel) => Promise<Rejected> {
  const accepted = new WeakSet<ResolvedRoute['rules']>()
  return async ({ resolution }) => {
    const fresh = resolution.routes.map(({ rules }) => rules).filter((rules) => !accepted.has(rules))
    const patterns = fresh.flatMap(regexesOf)
    const refused = patterns.length === 0 ? [] : [...(await compiler.refusedPatterns([...new Set(patterns)]))]
    if (refused.length === 0) for (const rules of fresh) accepted.add(rules)
    return Object.fromEntries(
      refused.map(([pattern, message]) => [pattern, `nginx rejects the regular expression: ${message}`]),
    )
  }
}
