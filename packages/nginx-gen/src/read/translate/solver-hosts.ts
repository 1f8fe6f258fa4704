// Keeps a name served while its only rules are ACME challenge rules. nginx selects a server by name before it looks at
// the path, so the solver's server must also do the work of the name's *provider*: the server that has the name
// as an alias, under its wildcard or as its www redirect, or else the catch-all server.

import type { GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { compileNativePattern } from '../../language/values/native-pattern.ts'
import { affinity } from '../annotations/affinity.ts'
import { backendProtocolFamily } from '../annotations/backend-protocol.ts'
import { redirect } from '../annotations/redirect.ts'
import { aliasPatterns, gatewayHostnamePattern, mayOverlap, type ServerNamePattern } from '../claims/name-pattern.ts'
import { featureOf } from '../model/annotation.ts'
import { defaultBackendName } from '../model/backend.ts'
import type { Model } from '../model/model.ts'
import { catchAllHost, type WwwRedirect, wwwRedirectTarget } from '../model/server.ts'
import { hasHostSettings, isChallengeHost, maySkipServerChecks } from './challenge-rules.ts'
import type { ReadContext, ServerDraft } from './drafts.ts'
import type { FinishedServer } from './finish-server.ts'
import { mergeHostSettings } from './host-settings.ts'
import { buildOrderedLocations } from './order-paths.ts'
import type { LocationDraft } from './rule-parts.ts'
import { buildTlsModel, type HostCertificate } from './tls.ts'

export interface FinishedHosts {
  readonly servers: readonly FinishedServer[]
  readonly redirects: readonly { readonly redirect: WwwRedirect; readonly certificate: HostCertificate }[]
}

/** In `hosts`, a solver's name may still be an alias or a redirect too. In the result, each name occurs once. */
export function withSolverHosts(
  hosts: FinishedHosts,
  drafts: ReadonlyMap<string, ServerDraft>,
  baseModel: Model,
  context: ReadContext,
): FinishedHosts {
  const solvers = hosts.servers.filter(({ server }) => isChallengeHost(drafts.get(server.host) as ServerDraft))
  if (solvers.length === 0) return hosts
  const servers = new Map(hosts.servers.map((finished) => [finished.server.host, finished]))
  const redirects = new Map(hosts.redirects.map((finished) => [finished.redirect.from, finished]))
  const findProvider = createProviderLookup(hosts.servers, context)
  const providers = hosts.servers.filter((finished) => !solvers.includes(finished))
  const tls = buildTlsModel(providers, hosts.redirects, baseModel.tls.defaultCertificate)
  for (const solver of solvers) {
    const { host } = solver.server
    const ownDraft = drafts.get(host) as ServerDraft
    const ownPaths = ownDraft.locations.filter(({ isDefaultBackend }) => !isDefaultBackend)
    const redirectTarget = redirects.get(host)?.redirect.to
    const provider = servers.get(redirectTarget ?? findProvider(host) ?? '')
    if (provider === undefined) {
      // With an edited-in rule's host settings, the server would take the whole name from a route.
      if (ownDraft.ingresses.some(hasHostSettings) && mayHaveRoute(host, context))
        servers.set(
          host,
          withLocations(bareServer(solver, undefined), [...ownPaths, rootLocation(ownDraft, baseModel)]),
        )
      continue
    }
    const challenges = redirectTarget === undefined ? withExemptions(ownPaths, host, provider) : ownPaths
    const draft = drafts.get(provider.server.host) as ServerDraft
    const names = [draft.host, ...provider.server.aliases]
    const hasCertificate = (name: string): boolean => Object.hasOwn(tls.hosts, name)
    const isCovered = hasCertificate(host) || (names.includes(wildcardOf(host)) && hasCertificate(wildcardOf(host)))
    const certificate = isCovered ? provider.certificate : undefined
    if (redirectTarget !== undefined) {
      servers.set(
        host,
        withLocations(bareServer(solver, certificate), [...challenges, redirectLocation(draft, baseModel)]),
      )
      redirects.delete(host)
    } else if (dependsOnServerName(draft, provider, baseModel)) {
      // A copy would behave differently, so the provider answers the challenge itself, on all its names.
      draft.locations.push(...challenges)
      servers.set(draft.host, withLocations(provider, draft.locations))
      servers.delete(host)
    } else {
      servers.set(host, withLocations(copyFor(host, provider, certificate), [...challenges, ...draft.locations]))
      const aliases = provider.server.aliases.filter((alias) => alias !== host)
      servers.set(draft.host, { ...provider, server: { ...provider.server, aliases } })
    }
  }
  return { servers: [...servers.values()], redirects: [...redirects.values()] }
}

/** Exempts challenges from the checks that their provider makes before, or for, all its locations. */
function withExemptions(
  challenges: readonly LocationDraft[],
  host: string,
  { server: { snippet, clientAuth } }: FinishedServer,
): readonly LocationDraft[] {
  const checksSubject = clientAuth?.kind === 'verify' && clientAuth.matchCn !== undefined
  if (snippet === undefined && !checksSubject) return challenges
  return challenges.map((challenge) =>
    maySkipServerChecks(challenge) ? { ...challenge, exemptHost: host } : challenge,
  )
}

/** Returns the solver's server without the settings that its Ingresses make for a whole host. */
function bareServer({ server }: FinishedServer, certificate: HostCertificate): FinishedServer {
  const { passthroughBackend: _, ...terminating } = server
  const { wantsPassthrough: __, ...noSettings } = mergeHostSettings([])
  const certificateId = typeof certificate === 'object' ? certificate.id : certificate
  return { certificate, server: { ...terminating, ...noSettings, passthrough: undefined, certificate: certificateId } }
}

function wildcardOf(host: string): string {
  return host.replace(/^[^.]+/, '*')
}

/** Returns a function that gives the host of a name's provider, by nginx's order of precedence. */
function createProviderLookup(
  servers: readonly FinishedServer[],
  context: ReadContext,
): (name: string) => string | undefined {
  const hosts = new Map(servers.map(({ server }) => [server.host, server]))
  const aliases = servers.flatMap(({ server }) =>
    server.aliases.flatMap(aliasPatterns).map((pattern) => ({ ...pattern, host: server.host })),
  )
  const ofKind = (kind: string): typeof aliases => aliases.filter(({ match }) => match === kind)
  const exactAliases = new Map(ofKind('exact').map(({ name, host }) => [name, host]))
  const wildcards = ['subdomains', 'prefix'].flatMap((kind) =>
    ofKind(kind).sort((a, b) => b.name.length - a.name.length),
  )
  const patterns = [...wildcards, ...ofKind('regex')]
  const hasCatchAll = hosts.get(catchAllHost)?.locations.some(({ route }) => route.ingress !== undefined)
  return (name) => {
    const beforeRoutes = exactAliases.get(name) ?? hosts.get(wildcardOf(name))?.host
    if (beforeRoutes !== undefined) return beforeRoutes
    const alias = patterns.find((one) => matchesName(one, name) !== false)
    if (alias !== undefined && matchesName(alias, name) === undefined) return undefined
    const afterRoutes = alias?.host ?? (hasCatchAll ? catchAllHost : undefined)
    return afterRoutes === undefined || mayHaveRoute(name, context) ? undefined : afterRoutes
  }
}

/** A regex alias runs for each solver in each translation. */
const maxRegexSteps = 1e6

/** Returns `undefined` for a regex that is too costly to run, or that JavaScript cannot compile. */
function matchesName(pattern: ServerNamePattern, name: string): boolean | undefined {
  const mayMatch = pattern.match === 'unclaimed' || mayOverlap(pattern, { name, match: 'exact' })
  if (!mayMatch || pattern.match !== 'regex') return mayMatch
  const { regex, worstCaseSteps } = compileNativePattern(pattern.name.slice(1), /* ignoresCase */ true)
  return worstCaseSteps(name.length) <= maxRegexSteps ? regex?.test(name) : undefined
}

/** Routes are resolved after Ingresses, so this goes by their hostnames alone. */
function mayHaveRoute(name: string, { snapshot, options }: ReadContext): boolean {
  if (options.gateway === undefined) return false
  const { httpRoutes, grpcRoutes, tlsRoutes }: GatewaySnapshot = snapshot
  const routes = [httpRoutes, grpcRoutes, tlsRoutes].flatMap((ofKind) => [...(ofKind ?? [])])
  return routes.some(({ spec }) => {
    const hostnames = spec?.hostnames ?? []
    return hostnames.length === 0 || hostnames.some((one) => matchesName(gatewayHostnamePattern(one), name))
  })
}

/** Reports whether a server may read its own name or the captures of that name, or has a snippet with more names. */
function dependsOnServerName({ host, ingresses }: ServerDraft, { server }: FinishedServer, model: Model): boolean {
  const { settings, global } = model
  const features = ingresses.map((parsed) => parsed.features)
  const texts = [settings['http-snippet'], settings['server-snippet'], settings['location-snippet'], global, features]
  return (
    /\b(?:server_name|subdomain|default_server)\b/.test(JSON.stringify(texts).replaceAll(/\\[nt]/g, ' ')) ||
    server.aliases.some((alias) => alias.includes('(')) ||
    // FastCGI has the parameter SERVER_NAME, and the catch-all server's affinity is stored under its name.
    features.some((one) => featureOf(one, backendProtocolFamily).protocol === 'FCGI') ||
    (host === catchAllHost && features.some((one) => featureOf(one, affinity).isOn))
  )
}

function copyFor(host: string, { server }: FinishedServer, certificate: HostCertificate): FinishedServer {
  // SSL passthrough applies to the names under a wildcard host, but not to aliases.
  const { passthroughBackend: _, ...terminating } = { ...server, passthrough: undefined }
  const isUnderWildcard = server.host === wildcardOf(host) && !server.aliases.includes(host)
  return {
    certificate,
    server: { ...(isUnderWildcard ? server : terminating), host, aliases: [], redirectsFromWww: false },
  }
}

function withLocations({ server, certificate }: FinishedServer, drafts: readonly LocationDraft[]): FinishedServer {
  // The problems of these paths have been reported for their own servers.
  return { certificate, server: { ...server, ...buildOrderedLocations(server.host, drafts, /* problems */ []) } }
}

function redirectLocation(draft: ServerDraft, model: Model): LocationDraft {
  const code = model.settings['http-redirect-code']
  const toHost = { target: wwwRedirectTarget(draft.host), code, relative: false, isWwwRedirect: true }
  return {
    ...rootLocation(draft, model),
    isDefaultBackend: false,
    features: { ...model.plain, [redirect.name]: toHost },
  }
}

/** Returns a `/` location without annotations, served by the controller's default backend. */
function rootLocation({ ingresses }: ServerDraft, { plain }: Model): LocationDraft {
  return {
    path: '/',
    pathType: 'Prefix',
    backend: defaultBackendName,
    serviceName: '',
    servicePort: '',
    ingress: ingresses[0]?.ref,
    field: 'spec.rules',
    isDefaultBackend: true,
    denialReason: undefined,
    features: plain,
  }
}
