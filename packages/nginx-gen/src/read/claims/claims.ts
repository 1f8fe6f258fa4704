// Lists the host names that an Ingress claims, that is, wants to use: in rules, aliases, redirects and `spec.tls`.
// ownership.ts decides between claims of different namespaces. It reads the object without validating it, so an invalid
// Ingress has claims too.
//
// `prefix` is always the controller's annotation prefix, such as `nginx.ingress.kubernetes.io`.

import { creationTimeMs, type Ingress, type KubeObject, type ObjectRef, refOf } from '@kubewire/kube-model'
import { flag, splitList } from '../../language/values/values.ts'
import { isCanary } from '../annotations/canary.ts'
import { defaultControllerOptions } from '../flags/controller-options.ts'
import { aliasPatterns, ingressHostPattern, type ServerNamePattern } from './name-pattern.ts'

/**
 * A host name or pattern (`name`) that an object claims. `match` is `exact` for a plain host name, and `source` says
 * what the object uses the name for.
 */
export interface HostClaim extends ServerNamePattern {
  readonly source: 'rule' | 'canary' | 'alias' | 'redirect' | 'tls' | 'route' | 'listener'
  /** The path of the field that contains the name, such as `spec.rules[0].host`. */
  readonly fieldPath: string
  /** Whether the claiming object serves only ACME HTTP-01 challenges. */
  readonly isAcmeSolver?: boolean
  /** For the claim of a Gateway listener, the ID of that listener. */
  readonly listenerId?: string
}

/** An object that claims host names: an Ingress, route, Gateway or ListenerSet. */
export interface HostClaimant {
  readonly ref: ObjectRef
  readonly createdMs: number
  readonly claims: readonly HostClaim[]
  /** The other namespaces that may use the names that this object owns. `*` means all namespaces. */
  readonly guestNamespaces: readonly string[]
  /** For a route, the namespaces of its parent Gateways and ListenerSets, which already receive its traffic. */
  readonly parentNamespaces?: readonly string[]
}

/** Matches the path of an ACME HTTP-01 challenge (RFC 8555, section 8.3). */
export const acmeChallengePath: RegExp = /^\/\.well-known\/acme-challenge\/[\w-]+$/

/** The annotation with which the owner of a host lets other namespaces use it. */
export const shareHostsAnnotation = 'kubewire/share-hosts-with'

/** Returns the names that an Ingress serves, redirects from, attaches a canary to, or lists in `spec.tls`. */
export function listHostClaims(
  ingress: Ingress,
  prefix: string = defaultControllerOptions.annotationsPrefix,
): readonly HostClaim[] {
  const { metadata, spec } = ingress
  const annotationText = (name: string): string => metadata?.annotations?.[`${prefix}/${name}`]?.trim() ?? ''
  const annotationField = (name: string): string => `metadata.annotations["${prefix}/${name}"]`
  const isOfCanary = isCanary(ingress, prefix)
  const source = isOfCanary ? 'canary' : 'rule'
  const claims = (spec?.rules ?? []).map(
    ({ host }, index): HostClaim => ({ ...ingressHostPattern(host), source, fieldPath: `spec.rules[${index}].host` }),
  )
  const redirectsWww = !isOfCanary && flag.parse(annotationText('from-to-www-redirect'))
  if (redirectsWww)
    for (const { name } of claims.filter(({ match }) => match === 'exact'))
      claims.push({
        ...ingressHostPattern(otherWwwForm(name)),
        source: 'redirect',
        fieldPath: annotationField('from-to-www-redirect'),
      })
  // If the Ingress has no rules or is a canary, its default backend claims the catch-all host, as a rule without a host
  // does.
  if (spec?.defaultBackend !== undefined && (isOfCanary || claims.length === 0))
    claims.push({ ...ingressHostPattern(undefined), source, fieldPath: 'spec.defaultBackend' })
  const aliases = isOfCanary ? [] : splitList(annotationText('server-alias'))
  for (const pattern of aliases.flatMap(aliasPatterns))
    claims.push({ ...pattern, source: 'alias', fieldPath: annotationField('server-alias') })
  for (const [index, { hosts }] of (spec?.tls ?? []).entries())
    for (const host of hosts ?? [])
      if (host) claims.push({ ...ingressHostPattern(host), source: 'tls', fieldPath: `spec.tls[${index}].hosts` })
  return claims
}

/** Returns the name that `from-to-www-redirect` redirects to `host`: it adds or removes the prefix `www.`. */
export function otherWwwForm(host: string): string {
  return host.startsWith('www.') ? host.slice(4) : `www.${host}`
}

/**
 * Returns an Ingress with its claims. If nginx still serves an earlier version of it, pass that as `served`, so that
 * its names stay claimed too.
 */
export function buildIngressClaimant(latest: Ingress, prefix: string, served: Ingress = latest): HostClaimant {
  const versions = served === latest ? [latest] : [latest, served]
  const claims = versions.flatMap((version) => ownershipClaims(version, prefix))
  return buildClaimant(refOf(latest, 'Ingress'), latest, claims)
}

/** Returns the claims of one version of an Ingress in the form in which ownership.ts compares them. */
function ownershipClaims(ingress: Ingress, prefix: string): readonly HostClaim[] {
  const claims = listHostClaims(ingress, prefix)
  // An ACME solver's claim of an exact host is marked, so that it never makes the solver the owner of that host.
  if (isAcmeSolverIngress(ingress, prefix))
    return claims.map((claim) => ({ ...claim, isAcmeSolver: claim.match === 'exact' }))
  // Otherwise drop the wildcards of `spec.tls`, which only select the certificate for the Ingress's own hosts.
  return claims.filter(({ source, match }) => source !== 'tls' || match === 'exact')
}

/**
 * Reports whether an Ingress is an ACME solver like those of cert-manager: only challenge paths, and no annotations
 * under `prefix` except source ranges. Other annotations could affect the whole host.
 */
function isAcmeSolverIngress({ metadata, spec }: Ingress, prefix: string): boolean {
  for (const key of Object.keys(metadata?.annotations ?? {})) {
    if (key.startsWith(`${prefix}/`) && !key.endsWith('-source-range')) return false
  }
  if (spec?.defaultBackend !== undefined) return false
  for (const { http } of spec?.rules ?? []) {
    const paths = http?.paths ?? []
    if (paths.length === 0 || paths.some(({ path = '' }) => !acmeChallengePath.test(path))) return false
  }
  return true
}

/** Builds a `HostClaimant` from an object's metadata. An object without a creation time counts as the newest. */
export function buildClaimant(ref: ObjectRef, object: KubeObject, claims: readonly HostClaim[]): HostClaimant {
  const guestNamespaces = splitList(object.metadata?.annotations?.[shareHostsAnnotation] ?? '')
  return { ref, claims, guestNamespaces, createdMs: creationTimeMs(object) ?? Number.MAX_VALUE }
}
