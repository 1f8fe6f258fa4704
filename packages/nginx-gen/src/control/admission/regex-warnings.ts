// Admission warnings about hosts whose paths are regexes. If one Ingress uses `use-regex` or `rewrite-target`, all
// paths of its host become regexes, and an Exact path no longer matches exactly. This is kept for compatibility with
// ingress-nginx, so the webhook warns about it.

import { type Ingress, keyOf, objectKey } from '@kubewire/kube-model'
import { forcesRegexPaths, rewrite } from '../../read/annotations/rewrite.ts'
import { featureOf } from '../../read/model/annotation.ts'
import type { Location } from '../../read/model/location.ts'
import type { Model } from '../../read/model/model.ts'
import type { Server } from '../../read/model/server.ts'

/** Returns the warnings about the paths of one Ingress, without duplicates. */
export function regexWarnings(model: Model, ingress: Ingress): readonly string[] {
  const ingressKey = keyOf(ingress)
  const warnings = model.servers.flatMap((server) => (server.usesRegex ? warningsOf(server, ingressKey) : []))
  return [...new Set(warnings)]
}

/**
 * Returns the warnings for one host whose paths are regexes. There is one for each path of the Ingress that did not ask
 * to be a regex, and one more if the Ingress turns the paths of other Ingresses into regexes.
 */
function warningsOf({ host, locations }: Server, ingressKey: string): readonly string[] {
  // Skip the `/` location that a server gets if no Ingress rule defines one, and ACME challenges, which are no regexes.
  const rules = locations.filter(({ isDefaultBackend, route }) => !isDefaultBackend && route.match === 'regex')
  const ownLocations = rules.filter((location) => ownerOf(location) === ingressKey)
  const otherIngresses = new Set(rules.map(ownerOf).filter((owner) => owner !== ingressKey))
  const plainLocations = ownLocations.filter((location) => !isRegexLocation(location))
  const warnings = plainLocations.map((location) => plainPathWarning(host, location))
  const affectsOtherIngresses = otherIngresses.size > 0 && ownLocations.some(isRegexLocation)
  if (!affectsOtherIngresses) return warnings
  const names = [...otherIngresses].join(', ')
  return [
    `host ${host}: rewrite-target or use-regex makes regexes of all its paths, also those of ${names}`,
    ...warnings,
  ]
}

function plainPathWarning(host: string, { route: { pathType, rulePath } }: Location): string {
  return `host ${host}: its paths are regexes, so ${pathType} ${rulePath} matches every path that begins with it, ignoring case`
}

/** Reports whether the location's own annotations make its path a regex. */
function isRegexLocation({ features, route }: Location): boolean {
  return forcesRegexPaths(featureOf(features, rewrite), route.rulePath)
}

/** Returns the `namespace/name` of the Ingress that defines a location. */
function ownerOf({ route: { ingress } }: Location): string {
  return objectKey(ingress?.namespace, ingress?.name ?? '')
}
