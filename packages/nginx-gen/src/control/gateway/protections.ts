// Summarizes the authentication, source ranges and limits that protect a rule (one host and path), in a form that can
// be compared between an Ingress and a Gateway API route.

import type { RuleTarget } from '@kubewire/kube-model/gateway'
import { builtInFamilies } from '../../read/annotations/registry.ts'
import { featureOf } from '../../read/model/annotation.ts'
import type { ProtectionContext, Protections } from '../../read/model/built-in-family.ts'
import type { FeatureValues } from '../../read/model/location.ts'
import type { Model } from '../../read/model/model.ts'

const unprotected: Protections = {
  basicAuth: undefined,
  authUrl: undefined,
  authHeaders: [],
  allowed: [],
  denied: [],
  satisfiesAny: false,
  limits: {},
}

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
  const rule: ProtectionContext = {
    settings,
    // Whether the path is exempt from authentication.
    isNoAuthLocation: settings['no-auth-locations'].some((prefix) => path.startsWith(prefix)),
    readFile: (name) => files.find((file) => file.name === name)?.content ?? '',
  }
  // A family is a group of related annotations, such as those for basic authentication. Each supplies some of the
  // fields.
  const parts = builtInFamilies.map((family) => family.protections(featureOf(features, family), rule))
  // Several families have limits. They are merged here, because `Object.assign` would keep only the last family's.
  const limits = Object.fromEntries(parts.flatMap((part) => Object.entries(part.limits ?? {})))
  return Object.assign({}, unprotected, ...parts, { limits }, externalAuthProtections(target))
}

/** Describes a route's ExternalAuth filter in the same fields as the `auth-url` annotation of an Ingress. */
function externalAuthProtections(target: RuleTarget | undefined): Partial<Protections> {
  if (target?.filters.externalAuth === undefined) return {}
  const { backend, pathPrefix, responseHeaders } = target.filters.externalAuth
  const { name, namespace } = backend.service.metadata ?? {}
  return {
    authUrl: `http${backend.tls ? 's' : ''}://${name}.${namespace}.svc:${backend.port.port}${pathPrefix}`,
    authHeaders: responseHeaders.map((header) => header.toLowerCase()),
  }
}
