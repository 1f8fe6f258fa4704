// Decides what protects a path, from its annotations, snippets, the main ConfigMap, a route's filters and an
// extension's annotations. For an Ingress whose annotations cannot be parsed, see declared.ts.

import type { RuleTarget } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { snippetDirectives } from '../../language/syntax/snippet.ts'
import { basicAuth } from '../annotations/basic-auth.ts'
import { externalAuth } from '../annotations/external-auth.ts'
import { builtInFamilies } from '../annotations/registry.ts'
import { snippets } from '../annotations/snippets.ts'
import { sourceRanges } from '../annotations/source-ranges.ts'
import type { Settings } from '../config-map/registry.ts'
import { featureOf } from '../model/annotation.ts'
import type { ProtectionContext, Protections } from '../model/built-in-family.ts'
import type { GatewayPort } from '../model/gateway.ts'
import { gatewayBackendName } from '../model/gateway-keys.ts'
import type { FeatureValues } from '../model/location.ts'
import type { ClientAuth } from '../model/server.ts'
import type { ConfigFile } from '../model/tls.ts'
import { type AccessCheckKind, protectingFamiliesOf, readSnippetRestrictions } from './sources.ts'

/** A kind of authentication. The kind stays the same when only the password file or the auth URL changes. */
export type AuthKind = 'basic' | 'external'

/** A path of an Ingress, or one backend of a route's rule. */
export interface ProtectedPath {
  readonly features: FeatureValues
  readonly path: string
  /** The settings of an Ingress's whole host. */
  readonly server?: { readonly snippet?: string | undefined; readonly clientAuth?: ClientAuth | undefined } | undefined
  /** The backend of a route, with its filters. */
  readonly target?: RuleTarget | undefined
  /** The client certificate check of a route's listener. It takes precedence over that of `server`. */
  readonly clientValidation?: GatewayPort['clientValidation']
}

/** What a client must pass to reach a path. */
export interface PathProtections {
  /** CIDRs and addresses. An empty list allows every client. */
  readonly allowed: readonly string[]
  readonly denied: readonly string[]
  /** The ranges of the ConfigMap key `block-cidrs`. */
  readonly blocked: readonly string[]
  /** The kinds of authentication that the path requires. */
  readonly logins: readonly AuthKind[]
  /** Whether passing one of `checks` is enough, as with nginx's `satisfy any`. */
  readonly satisfiesAny: boolean
  /** Whether the allow list contains `0.0.0.0/0`, which is the usual way to disable it. */
  readonly allowlistAdmitsAll: boolean
  /** The configuration of each check of the access phase. The values are only compared for equality. */
  readonly checks: { readonly [K in AccessCheckKind]?: unknown }
  /**
   * The same for the checks that no other check can replace, by name: `certificate`, a snippet's `return`, and
   * `extension NAME` for each protecting family of an extension.
   */
  readonly mandatoryChecks: { readonly [name: string]: unknown }
  /** The value of nginx's `ssl_verify_client`. */
  readonly certificateMode: 'on' | 'off' | 'optional' | 'optional_no_ca'
  /** Whether the `certificate` check covers only HTTPS, so that plain HTTP requests are served without one. */
  readonly exemptsHttpFromClientCert: boolean
  /** The released description, which also has the limits. */
  readonly summary: Protections
}

const noFiles: readonly ConfigFile[] = []

/** Returns the protections of a path. Without `files`, the password hashes of `summary` are those of an empty file. */
export function readProtections(
  { features, path, server, target, clientValidation }: ProtectedPath,
  settings: Settings,
  files: readonly ConfigFile[] = noFiles,
): PathProtections {
  const isNoAuthLocation = settings['no-auth-locations'].some((prefix) => path.startsWith(prefix))
  const cache = cacheOf(files)(settings)(features)
  // Ingresses share their `features`, so an entry for each server snippet would never be evicted.
  const isCacheable = server?.snippet === undefined
  let protections = isCacheable ? cache.get(isNoAuthLocation) : undefined
  if (protections === undefined) {
    const readFile = (name: string): string => files.find((file) => file.name === name)?.content ?? ''
    protections = readLocationProtections(features, server?.snippet, { settings, isNoAuthLocation, readFile })
    if (isCacheable) cache.set(isNoAuthLocation, protections)
  }
  return withClientCertificate(withAuthFilter(protections, target), server?.clientAuth, clientValidation)
}

const cacheOf = memoizeByIdentity((_files: readonly ConfigFile[]) =>
  memoizeByIdentity((_settings: Settings) =>
    memoizeByIdentity((_features: FeatureValues) => new Map<boolean, PathProtections>()),
  ),
)

const unprotected: Protections = {
  basicAuth: undefined,
  authUrl: undefined,
  authHeaders: [],
  allowed: [],
  denied: [],
  satisfiesAny: false,
  limits: {},
}

function readLocationProtections(
  features: FeatureValues,
  serverSnippet: string | undefined,
  context: ProtectionContext,
): PathProtections {
  const { settings } = context
  const { allowed, denied, satisfy } = featureOf(features, sourceRanges)
  const locationSnippet = featureOf(features, snippets).location
  // As in nginx, the location's setting overrides that of the `server` and `http` blocks.
  const effectiveSatisfy =
    satisfy ??
    findSatisfyArgument([locationSnippet, settings['location-snippet']]) ??
    findSatisfyArgument([serverSnippet, settings['server-snippet'], settings['http-snippet']])
  const satisfiesAny = effectiveSatisfy === 'any'
  const parts = builtInFamilies.map((family) => family.protections(featureOf(features, family), context))
  // Several families have limits, of which `Object.assign` would keep only the last family's.
  const limits = Object.fromEntries(parts.flatMap((part) => Object.entries(part.limits ?? {})))
  const summary: Protections = Object.assign({}, unprotected, ...parts, { limits, satisfiesAny })
  const restrictions = readSnippetRestrictions([locationSnippet, serverSnippet])
  const checks = {
    allowlist: unlessEmpty(allowed),
    denylist: unlessEmpty(denied),
    basic: summary.basicAuth === undefined ? undefined : featureOf(features, basicAuth),
    external: summary.authUrl === undefined ? undefined : featureOf(features, externalAuth),
    snippet: unlessEmpty(restrictions.checks),
  }
  const ofExtension = protectingFamiliesOf(features).map((name) => [`extension ${name}`, { value: features[name] }])
  return {
    allowed,
    denied,
    blocked: settings['block-cidrs'],
    logins: (['basic', 'external'] as const).filter((kind) => checks[kind] !== undefined),
    satisfiesAny,
    allowlistAdmitsAll: allowed.includes('0.0.0.0/0'),
    checks,
    mandatoryChecks: {
      ...Object.fromEntries(ofExtension),
      ...(restrictions.returns.length > 0 && { return: restrictions.returns }),
    },
    certificateMode: 'off',
    exemptsHttpFromClientCert: true,
    summary,
  }
}

function unlessEmpty<T>(items: readonly T[]): readonly T[] | undefined {
  return items.length > 0 ? items : undefined
}

/** Returns the argument of the first `satisfy` directive in these snippets. */
function findSatisfyArgument(texts: readonly (string | undefined)[]): string | undefined {
  return texts.flatMap(snippetDirectives).find(({ name }) => name === 'satisfy')?.args[0]
}

/** Adds a route's ExternalAuth filter, in the same fields as the annotation `auth-url`. */
function withAuthFilter(protections: PathProtections, target: RuleTarget | undefined): PathProtections {
  const filter = target?.filters.externalAuth
  if (filter === undefined) return protections
  const { backend, pathPrefix, responseHeaders } = filter
  const { name, namespace } = backend.service.metadata ?? {}
  return {
    ...protections,
    logins: [...new Set<AuthKind>([...protections.logins, 'external'])],
    checks: { ...protections.checks, external: { ...filter, backend: gatewayBackendName(backend) } },
    summary: {
      ...protections.summary,
      authUrl: `http${backend.tls ? 's' : ''}://${name}.${namespace}.svc:${backend.port.port}${pathPrefix}`,
      authHeaders: responseHeaders.map((header) => header.toLowerCase()),
    },
  }
}

function withClientCertificate(
  protections: PathProtections,
  clientAuth: ClientAuth | undefined,
  validation: GatewayPort['clientValidation'],
): PathProtections {
  const requiring = (certificate: unknown): PathProtections => ({
    ...protections,
    mandatoryChecks: { ...protections.mandatoryChecks, certificate },
    exemptsHttpFromClientCert: false,
  })
  if (validation?.isOptional) return { ...protections, certificateMode: 'optional_no_ca' }
  if (validation !== undefined) return { ...requiring(validation), certificateMode: 'on' }
  if (clientAuth === undefined) return protections
  // Plain HTTP requests are rejected too if the settings are unusable, or if the subject must match a pattern.
  if (clientAuth.kind === 'denied') return requiring(clientAuth)
  const certificateMode = clientAuth.verifyClient
  if (clientAuth.matchCn !== undefined) return { ...requiring(clientAuth), certificateMode }
  if (certificateMode === 'on') return { ...requiring(clientAuth), certificateMode, exemptsHttpFromClientCert: true }
  return { ...protections, certificateMode }
}
