// Exempts Gateway API rules that only answer ACME HTTP-01 challenges from allow lists and from their Gateway's
// authentication. `features` are a rule's settings, in the form of parsed Ingress annotations.

import type { ResolvedRule, RuleTarget } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { basicAuth } from '../../../read/annotations/basic-auth.ts'
import { externalAuth } from '../../../read/annotations/external-auth.ts'
import { sourceRanges } from '../../../read/annotations/source-ranges.ts'
import { acmeChallengePath } from '../../../read/claims/claims.ts'
import type { Settings } from '../../../read/config-map/registry.ts'
import { featureOf } from '../../../read/model/annotation.ts'
import type { FeatureValues } from '../../../read/model/location.ts'
import { explicitlyDeniedRanges } from '../gateway-conf/gateway-snippets.ts'

/**
 * Reports whether a rule is a *solver*, which only forwards ACME HTTP-01 challenge paths. cert-manager exempts its
 * solver Ingress from source ranges by an annotation, but cannot do that for a route. A solver rule is therefore
 * recognized by its exact challenge paths, and by having no filter that changes or copies the request.
 */
export function isAcmeSolverRule({ matches }: ResolvedRule, { filters }: RuleTarget): boolean {
  const { extensions, requestHeaders, mirrors, rewrite, externalAuth: filter } = filters
  if (extensions.length + requestHeaders.length + mirrors.length > 0) return false
  if (rewrite !== undefined || filter !== undefined) return false
  return matches.every(({ pathType, path }) => pathType === 'Exact' && acmeChallengePath.test(path))
}

/**
 * Returns a function that removes allow lists and the Gateway's authentication from a solver's settings. Whether the
 * ConfigMap's authentication applies is left to `no-auth-locations`.
 */
export const withAcmeExemptions: (settings: Settings) => (features: FeatureValues) => FeatureValues = memoizeByIdentity(
  (settings: Settings) => {
    // If these snippets have `deny all`, the other ranges that they deny; otherwise `undefined`.
    const snippetDenials = explicitlyDeniedRanges([
      settings['http-snippet'],
      settings['server-snippet'],
      settings['location-snippet'],
    ])
    return memoizeByIdentity((features: FeatureValues): FeatureValues => {
      const { allowed, denied } = featureOf(features, sourceRanges)
      // Authentication that comes from the Gateway is marked with `isMandatory`.
      const mandatoryAuthFamilies = [externalAuth, basicAuth].filter(
        (family) => featureOf<{ readonly isMandatory?: boolean } | undefined>(features, family)?.isMandatory,
      )
      if (allowed.length + mandatoryAuthFamilies.length === 0 && snippetDenials === undefined) return features
      // Only an explicit allow list overrides the `deny all` of a snippet.
      const ranges =
        snippetDenials === undefined
          ? { allowed: [], denied }
          : { allowed: ['0.0.0.0/0', '::/0'], denied: [...denied, ...snippetDenials] }
      return {
        ...features,
        ...Object.fromEntries(mandatoryAuthFamilies.map(({ name }) => [name, undefined])),
        [sourceRanges.name]: { ...ranges, satisfy: undefined },
      }
    })
  },
)
