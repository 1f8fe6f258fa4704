// Which host names an object claims. It reads the object as written, so an invalid object has claims too.

import { creationTimeMs, type Ingress, type KubeObject, type ObjectRef, refOf } from '@kubewire/kube-model'
import { flag, splitList } from '../../language/values/values.ts'
import { defaultControllerOptions } from '../flags/controller-options.ts'
import { aliasPatterns, hostPattern, type NamePattern } from './name-pattern.ts'

/** A name, and how an object claims it. */
export interface NameClaim extends NamePattern {
  readonly source: 'rule' | 'canary' | 'alias' | 'redirect' | 'tls' | 'route' | 'listener'
  /** The field that has the name. */
  readonly path: string
  /** Its object answers only ACME challenges. */
  readonly isChallenge?: boolean
  /** For a listener: its `listenerId`. */
  readonly listener?: string
}

/** An object with its claims. */
export interface Claimant {
  readonly ref: ObjectRef
  readonly createdMs: number
  readonly claims: readonly NameClaim[]
  /** The namespaces that may also use the names that it owns, or `*`. */
  readonly sharesWith: readonly string[]
  /** For a route: the namespaces of its Gateways and ListenerSets, which have its traffic anyway. */
  readonly parents?: readonly string[]
}

/** The path of one HTTP-01 token (RFC 8555, section 8.3). */
export const challengePath: RegExp = /^\/\.well-known\/acme-challenge\/[\w-]+$/

/** The annotation with which an owner shares its hosts. */
export const shareAnnotation = 'kubewire/share-hosts-with'

/** The names that an Ingress serves, redirects from, attaches a canary to or has a certificate for. */
export function claimsOf(
  { metadata, spec }: Ingress,
  prefix: string = defaultControllerOptions.annotationsPrefix,
): readonly NameClaim[] {
  const textOf = (name: string): string => metadata?.annotations?.[`${prefix}/${name}`]?.trim() ?? ''
  const pathOf = (name: string): string => `metadata.annotations["${prefix}/${name}"]`
  const isCanary = flag.parse(textOf('canary')) === true
  const source = isCanary ? 'canary' : 'rule'
  const claims = (spec?.rules ?? []).map(
    ({ host }, at): NameClaim => ({ ...hostPattern(host), source, path: `spec.rules[${at}].host` }),
  )
  if (flag.parse(textOf('from-to-www-redirect')) && !isCanary)
    for (const { name } of claims.filter(({ match }) => match === 'exact'))
      claims.push({ ...hostPattern(otherWwwForm(name)), source: 'redirect', path: pathOf('from-to-www-redirect') })
  if (spec?.defaultBackend !== undefined && (isCanary || claims.length === 0))
    claims.push({ ...hostPattern(undefined), source, path: 'spec.defaultBackend' })
  for (const pattern of isCanary ? [] : splitList(textOf('server-alias')).flatMap(aliasPatterns))
    claims.push({ ...pattern, source: 'alias', path: pathOf('server-alias') })
  for (const [at, { hosts }] of (spec?.tls ?? []).entries())
    for (const host of hosts ?? [])
      if (host) claims.push({ ...hostPattern(host), source: 'tls', path: `spec.tls[${at}].hosts` })
  return claims
}

/** The name that `from-to-www-redirect` redirects to this host. */
export function otherWwwForm(host: string): string {
  return host.startsWith('www.') ? host.slice(4) : `www.${host}`
}

/** An Ingress as a claimant. While an earlier version is served, it keeps the names of that version too. */
export function ingressClaimant(wanted: Ingress, prefix: string, served: Ingress = wanted): Claimant {
  const claims = [...new Set([wanted, served])].flatMap((version) => {
    const all = claimsOf(version, prefix)
    if (isSolver(version, prefix)) return all.map((claim) => ({ ...claim, isChallenge: claim.match === 'exact' }))
    // A wildcard in `spec.tls` only chooses the certificate for the hosts of the Ingress itself.
    return all.filter(({ source, match }) => source !== 'tls' || match === 'exact')
  })
  return claimantOf(refOf(wanted, 'Ingress'), wanted, claims)
}

/** As cert-manager creates it. Other annotations could change the whole host. */
function isSolver({ metadata, spec }: Ingress, prefix: string): boolean {
  const paths = (spec?.rules ?? []).flatMap(({ http }) =>
    http?.paths?.length ? http.paths.map(({ path = '' }) => path) : '',
  )
  const isPlain = Object.keys(metadata?.annotations ?? {}).every(
    (key) => !key.startsWith(`${prefix}/`) || key.endsWith('-source-range'),
  )
  return isPlain && spec?.defaultBackend === undefined && paths.every((path) => challengePath.test(path))
}

/** An object with these claims. */
export function claimantOf(ref: ObjectRef, object: KubeObject, claims: readonly NameClaim[]): Claimant {
  const sharesWith = splitList(object.metadata?.annotations?.[shareAnnotation] ?? '')
  return { ref, claims, sharesWith, createdMs: creationTimeMs(object) ?? Number.MAX_VALUE }
}
