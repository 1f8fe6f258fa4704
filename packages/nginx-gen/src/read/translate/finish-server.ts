// The last step in translating the Ingresses of one host into a `Server`, the description of its nginx server block.
// The input is a draft, which has collected the host's Ingresses and paths. This step orders the locations, chooses the
// certificate and adds the host-wide settings. If several Ingresses specify the same setting, the oldest Ingress wins.

import { type Problem, printRef } from '@kubewire/kube-model'
import { catchAllHost, type Server } from '../model/server.ts'
import { defaultCertificateId } from '../model/tls.ts'
import { closesHosts } from '../protections/extension-hosts.ts'
import { withClosedHost } from './apply-closed-version.ts'
import { cipherSettingsOf, createCertificateStore } from './certificate-store.ts'
import { hostOwnersOf } from './challenge-rules.ts'
import type { BackendDraft, ReadContext, ServerDraft } from './drafts.ts'
import { findServicePort } from './endpoints.ts'
import { mergeHostSettings } from './host-settings.ts'
import { buildOrderedLocations } from './order-paths.ts'
import { effectiveAliases, requestedAliases } from './servers.ts'
import { type HostCertificate, selectCertificate } from './tls.ts'

/** A finished server, and its certificate for `Model.tls`. */
export interface FinishedServer {
  readonly server: Server
  readonly certificate: HostCertificate
}

/** Converts `draft` to a server of the model. `drafts` contains all servers, to check aliases against. */
export function finishServer(
  draft: ServerDraft,
  drafts: ReadonlyMap<string, ServerDraft>,
  backends: ReadonlyMap<string, BackendDraft>,
  context: ReadContext,
  problems: Problem[],
): FinishedServer {
  const { host } = draft
  const owners = hostOwnersOf(draft)
  // Challenge rules bring their settings only to a name that nothing else serves.
  const ingresses = owners.length > 0 ? owners : draft.ingresses
  const hostSettings = mergeHostSettings(ingresses)
  const cipherLists = [...cipherSettingsOf(context.settings), hostSettings.ciphers, hostSettings.snippet]
  const certificate = selectCertificate(host, ingresses, createCertificateStore(context, cipherLists), problems)
  const isPassthrough = context.options.sslPassthrough && hostSettings.wantsPassthrough
  const { locations, usesRegex } = buildOrderedLocations(host, draft.locations, problems)
  problems.push(...ignoredAliasProblems(draft, drafts, context))
  // An Ingress without rules is no owner of the catch-all server, but has its `/` location.
  const catchAllRoot = host === catchAllHost ? draft.locations.slice(0, 1) : []
  const isClosed = [...owners, ...catchAllRoot].some(({ features }) => closesHosts(features))
  const server: Server = {
    host,
    aliases: effectiveAliases(draft, drafts),
    locations,
    usesRegex,
    // A host without its own certificate has the ID of the default certificate, or `undefined` if it has no TLS.
    certificate: typeof certificate === 'object' ? certificate.id : certificate,
    clientAuth: hostSettings.clientAuth,
    ciphers: hostSettings.ciphers,
    prefersServerCiphers: hostSettings.prefersServerCiphers,
    proxyTls: context.settings['proxy-ssl-location-only'] ? undefined : hostSettings.proxyTls,
    snippet: isClosed ? withClosedHost(hostSettings.snippet, host, context.options) : hostSettings.snippet,
    passthrough: undefined,
    ...(isPassthrough && passthroughTarget(draft, backends, context)),
    redirectsFromWww: draft.redirectsFromWww,
  }
  // The catch-all server has a certificate even if no Ingress gives it one.
  return { server, certificate: host === catchAllHost ? (certificate ?? defaultCertificateId) : certificate }
}

/** Returns a warning for each alias that is ignored because it is a host in another namespace. */
function ignoredAliasProblems(
  draft: ServerDraft,
  drafts: ReadonlyMap<string, ServerDraft>,
  { options }: ReadContext,
): readonly Problem[] {
  const { aliasOwner, names } = requestedAliases(draft)
  if (aliasOwner === undefined) return []
  return names.flatMap((alias): readonly Problem[] => {
    const aliasDraft = drafts.get(alias)
    const hostOwner = aliasDraft && hostOwnersOf(aliasDraft)[0]
    if (hostOwner === undefined || hostOwner.namespace === aliasOwner.namespace) return []
    const path = `metadata.annotations["${options.annotationsPrefix}/server-alias"]`
    const message = `${alias} is a host of ${printRef(hostOwner.ref)}`
    return [
      {
        code: 'NGX_HOST_OWNED',
        severity: 'warning',
        object: aliasOwner.ref,
        path,
        message,
        fallback: 'this name is ignored',
      },
    ]
  })
}

/**
 * Returns where SSL passthrough sends a host's connections: the cluster IP of the Service behind `/`, so that
 * kube-proxy balances them. Otherwise it is the first endpoint, except that a running controller uses all endpoints of
 * a headless Service. Returns `undefined` if no Service is behind `/`.
 */
function passthroughTarget(
  draft: ServerDraft,
  backends: ReadonlyMap<string, BackendDraft>,
  { snapshot, options }: ReadContext,
): Pick<Server, 'passthrough' | 'passthroughBackend'> | undefined {
  const root = draft.locations.find(({ path, isDefaultBackend }) => path === '/' && !isDefaultBackend)
  const backend = backends.get(root?.backend ?? '')
  if (backend?.service === undefined) return undefined
  const service = snapshot.services.get(backend.service.name, backend.service.namespace)
  const address = service?.spec?.clusterIP
  const port = service === undefined ? undefined : findServicePort(service, backend.port)?.port
  const hasClusterIp = address && address !== 'None'
  if (hasClusterIp && port !== undefined) return { passthrough: { address, port } }
  const { service: ref, endpoints } = backend
  // `options.host` is not the Ingress host. It is set only in a running controller, and not in offline tools.
  const isOffline = options.host === undefined
  const isExternalName = service?.spec?.type === 'ExternalName'
  if (isOffline || isExternalName || port === undefined) return { passthrough: endpoints[0] }
  // A running controller balances over all endpoints of a headless Service. `passthrough` then has only the Service's
  // DNS name, and `passthroughBackend` has the endpoints.
  return {
    passthrough: { address: `${ref.name}.${ref.namespace}.svc`, port },
    passthroughBackend: { service: ref, protocol: 'TCP', port, isHeadless: true, targetPorts: [], endpoints },
  }
}
