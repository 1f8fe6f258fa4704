// Makes a parsed closed version (closed-version.ts) reject the requests for its paths, or for its hosts.

import { block, type ConfigNode, directive, literal } from '../../language/syntax/node.ts'
import { printConfig } from '../../language/syntax/print.ts'
import { clientCertificates } from '../annotations/client-certificates.ts'
import { rewrite } from '../annotations/rewrite.ts'
import { serverAnnotations } from '../annotations/server.ts'
import { snippets } from '../annotations/snippets.ts'
import { aliasPatterns } from '../claims/name-pattern.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import { featureOf } from '../model/annotation.ts'
import { defaultBackendName } from '../model/backend.ts'
import type { FeatureValues } from '../model/location.ts'
import { catchAllHost } from '../model/server.ts'
import type { HostProtection } from '../protections/declared.ts'
import { closesHostsFeature } from '../protections/extension-hosts.ts'
import { type ClosedMarker, pathKeyOf } from './closed-version.ts'
import type { ParsedIngress } from './drafts.ts'

const denialReason = 'the Ingress is rejected'

/**
 * The paths use the default backend, so the closed version affects no backend that other Ingresses use.
 *
 * @param plain - the features of an Ingress without annotations
 */
export function applyClosedVersion(
  parsed: ParsedIngress,
  { hostProtection, versions }: ClosedMarker,
  plain: FeatureValues,
  options: ControllerOptions,
): ParsedIngress {
  const denied = { ...parsed, denialReason, problems: [] }
  const aliases = featureOf(parsed.features, serverAnnotations).aliases.flatMap(aliasPatterns)
  const newHostFeatures = {
    ...plain,
    [rewrite.name]: { ...featureOf(parsed.features, rewrite), appRoot: undefined },
  }
  const newHostIngress = { ...parsed.ingress, spec: { ...parsed.ingress.spec, tls: versions?.currentTls ?? [] } }
  const settingsOf = (host: string): Pick<ParsedIngress, 'features' | 'ingress'> => {
    const isOld = versions?.lastGoodHosts.has(host) ?? true
    const isCurrent = versions?.currentHosts.has(host) ?? true
    const kept = isOld ? parsed.features : newHostFeatures
    // An alias of both versions follows the current one, if `currentAliases` has it.
    const names = aliases
      .map(({ name }) => name)
      .filter((name) => (versions?.currentAliases.has(name) ? isCurrent : isOld))
    const features = { ...kept, [serverAnnotations.name]: { ...featureOf(kept, serverAnnotations), aliases: names } }
    const closed = closeHost(features, isCurrent ? hostProtection : undefined, renderHealthException(host, options))
    return {
      features: isOld && versions?.closesLastGoodHosts ? closeHost(closed, 'extension', []) : closed,
      ingress: isOld ? parsed.ingress : newHostIngress,
    }
  }
  const byHost = new Map(parsed.hosts.map((host) => [host, { ...denied, ...settingsOf(host) }]))
  const paths = parsed.paths.map(({ host, location }) => ({
    host,
    location: {
      ...location,
      backend: defaultBackendName,
      denialReason,
      features: byHost.get(host)?.features ?? plain,
      ...(versions?.droppedPaths.has(pathKeyOf(host, location)) && { isDropped: true }),
    },
  }))
  return { ...denied, features: closeHost(parsed.features, hostProtection, []), paths, byHost }
}

/** Keeps the default server's health path open, for load balancers. It precedes the `return` that closes a host or path. */
export function renderHealthException(host: string, { healthCheckPath }: ControllerOptions): readonly ConfigNode[] {
  return host === catchAllHost ? [block('if', ['$uri', '=', literal(healthCheckPath)], [directive('return', 200)])] : []
}

/**
 * Returns a `server-snippet` that answers 503 before the host's own `snippet` runs. That one stays, because locations
 * may read its variables. A `return` with a text skips the snippet's `error_page`, which could lead to a backend.
 */
export function withClosedHost(snippet: string | undefined, host: string, options: ControllerOptions): string {
  const text = snippet === undefined ? [] : [literal('Service Unavailable')]
  const closing = printConfig([...renderHealthException(host, options), directive('return', 503, ...text)])
  return `${closing}${snippet ?? ''}`.trim()
}

/** Sets the feature with which the rejected Ingress protected its whole host to reject every request. */
function closeHost(
  features: FeatureValues,
  hostProtection: HostProtection | undefined,
  exceptions: readonly ConfigNode[],
): FeatureValues {
  if (hostProtection === undefined) return features
  if (hostProtection === 'extension') return { ...features, [closesHostsFeature]: true }
  if (hostProtection === 'client-certificates')
    return { ...features, [clientCertificates.name]: { kind: 'denied', reason: denialReason } }
  const server = printConfig([...exceptions, directive('return', 503)]).trim()
  return { ...features, [snippets.name]: { ...featureOf(features, snippets), server } }
}
