// Summarizes the authentication, source ranges and limits that protect a rule (one host and path), in a form that can
// be compared between an Ingress and a Gateway API route.

import type { RuleTarget } from '@kubewire/kube-model/gateway'
import type { Protections } from '../../read/model/built-in-family.ts'
import type { FeatureValues } from '../../read/model/location.ts'
import type { Model } from '../../read/model/model.ts'
import { readProtections } from '../../read/protections/path-protections.ts'

/**
 * Returns the protections of a rule with this path and these parsed annotation values (`features`). For a route, pass
 * `target` to include its ExternalAuth filter.
 */
export function protectionsOf(
  { settings, files }: Model,
  features: FeatureValues,
  path: string,
  target?: RuleTarget,
): Protections {
  return readProtections({ features, path, target }, settings, files).summary
}
