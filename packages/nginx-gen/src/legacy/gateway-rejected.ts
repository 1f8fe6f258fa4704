// Finds Gateway API input that only nginx can detect as invalid, such as a damaged CA bundle or a regex that is too
// large. Deprecated, and kept for users of `@kubewire/nginx-gen/gateway`.

import type { ResolvedRoute } from '@kubewire/kube-model/gateway'
import type { Rejection } from '../control/quarantine/match-error.ts'
import { findGuilty } from '../control/quarantine/search.ts'
import type { PatternCompiler } from '../control/quarantine/state-options.ts'
import { type GatewayOptions, objectVersionKey } from '../read/flags/gateway-options.ts'
import type { GatewayModel } from '../read/model/gateway.ts'
import { anchoredRouteRegexes } from '../read/model/gateway-values.ts'

/**
 * Maps a regex, or the `objectVersionKey` (`namespace/name@resourceVersion`) of a Secret or ConfigMap, to the reason
 * why nginx rejects it.
 */
type RejectionReasons = NonNullable<GatewayOptions['rejected']>

/**
 * Finds the Secrets and ConfigMaps of Gateways that make nginx reject the configuration. Returns the entries to add to
 * `GatewayOptions.rejected`, which are empty if the cause lies elsewhere.
 *
 * @param test - runs `nginx -t` on a configuration without Ingresses and without the objects in its argument. It
 * returns nginx's error, or `undefined` if the test passes.
 *
 * @deprecated Since 0.2.0. Use `findGuilty`.
 */
export async function findRejectedObjects(
  { loaded }: GatewayModel,
  test: (rejected: RejectionReasons) => Promise<Rejection | undefined>,
): Promise<RejectionReasons> {
  // Each suspect is one version of a Secret or ConfigMap that a Gateway uses.
  const suspects = loaded.map(objectVersionKey)
  const rejection = suspects.length === 0 ? undefined : await test({})
  if (rejection === undefined) return {}
  // `findGuilty` bisects the suspects. To test only those in `kept`, mark all the others as rejected, with a
  // placeholder as the reason.
  const { guilty: culprits } = await findGuilty(suspects, rejection, (kept) =>
    test(Object.fromEntries(suspects.filter((key) => !kept.includes(key)).map((key) => [key, 'under test']))),
  )
  return Object.fromEntries(culprits.map(({ item, refusal }) => [item, `nginx rejects it: ${refusal.message}`]))
}

/**
 * Creates a function that compiles the regexes of routes with nginx's own regex library, and returns those that it
 * rejects. At run time, one invalid regex would fail all requests for its host.
 *
 * @deprecated Since 0.2.0. There is no public successor.
 */
export function createRegexAudit(compiler: PatternCompiler): (model: GatewayModel) => Promise<RejectionReasons> {
  // Remembers the rule lists of each call in which all regexes compiled, so that later calls skip unchanged routes.
  const validatedRuleLists = new WeakSet<ResolvedRoute['rules']>()
  return async ({ resolution }) => {
    const uncheckedRules = resolution.routes.map(({ rules }) => rules).filter((rules) => !validatedRuleLists.has(rules))
    const patterns = uncheckedRules.flatMap(anchoredRouteRegexes)
    const invalidPatterns = patterns.length === 0 ? [] : [...(await compiler.refusedPatterns([...new Set(patterns)]))]
    if (invalidPatterns.length === 0) for (const rules of uncheckedRules) validatedRuleLists.add(rules)
    return Object.fromEntries(
      invalidPatterns.map(([pattern, message]) => [pattern, `nginx rejects the regular expression: ${message}`]),
    )
  }
}
