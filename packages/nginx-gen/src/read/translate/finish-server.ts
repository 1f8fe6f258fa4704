// A server of the model from its draft: settings of a whole host, of which the first Ingress that sets one wins.

import { type Problem, printRef } from '@kubewire/kube-model'
import { catchAllHost, type Server } from '../model/server.ts'
import type { Certificate } from '../model/tls.ts'
import type { BackendDraft, ReadContext, ServerDraft } from './drafts.ts'
import { findServicePort } from './endpoints.ts'
import { joinedWishes } from './host-wishes.ts'
import { orderPaths } from './order-paths.ts'
import { aliasesOf, wantedAliases } from './servers.ts'
import { certificateOf, createCertificateStore } from './tls.ts'

/** A server with what it needs in `tls`. */
export interface FinishedServer {
  readonly server: Server
  readonly certificate: Certificate | string | undefined
}

/** Finishes one of `drafts`. */
export function finishServer(
  draft: ServerDraft,
  drafts: ReadonlyMap<string, ServerDraft>,
  backends: ReadonlyMap<string, BackendDraft>,
  context: ReadContext,
  problems: Problem[],
): FinishedServer {
  const { host, ingresses } = draft
  const wishes = joinedWishes(ingresses)
  const certificate = certificateOf(host, ingresses, createCertificateStore(context), problems)
  const isPassthrough = context.options.sslPassthrough && wishes.wantsPassthrough
  const { locations, usesRegex } = orderPaths(host, draft.locations, problems)
  problems.push(...lostAliases(draft, drafts, context))
  const server: Server = {
    host,
    aliases: aliasesOf(draft, drafts),
    locations,
    usesRegex,
    certificate: certificate === undefined || typeof certificate === 'string' ? certificate : certificate.id,
    clientAuth: wishes.clientAuth,
    ciphers: wishes.ciphers,
    prefersServerCiphers: wishes.prefersServerCiphers,
    proxyTls: context.settings['proxy-ssl-location-only'] ? undefined : wishes.proxyTls,
    snippet: wishes.snippet,
    passthrough: undefined,
    ...(isPassthrough && passthroughTarget(draft, backends, context)),
    redirectsFromWww: draft.redirectsFromWww,
  }
  return { server, certificate: host === catchAllHost ? (certificate ?? 'default') : certificate }
}

/** A problem for each alias that is a host of another namespace. */
function lostAliases(
  draft: ServerDraft,
  drafts: ReadonlyMap<string, ServerDraft>,
  { options }: ReadContext,
): readonly Problem[] {
  const { by, names } = wantedAliases(draft)
  return names.flatMap((alias): readonly Problem[] => {
    const owner = drafts.get(alias)?.ingresses[0]
    if (by === undefined || owner === undefined || owner.namespace === by.namespace) return []
    const path = `metadata.annotations["${options.annotationsPrefix}/server-alias"]`
    const message = `${alias} is a host of ${printRef(owner.ref)}`
    return [
      { code: 'NGX_HOST_OWNED', severity: 'warning', object: by.ref, path, message, fallback: 'this name is ignored' },
    ]
  })
}

/** The cluster IP behind the `/` of a host, so that kube-proxy balances; the endpoints where the Service has none. */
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
  const hasAddress = address !== undefined && address !== '' && address !== 'None' && port !== undefined
  if (hasAddress) return { passthrough: { address, port } }
  const { service: ref, endpoints } = backend
  if (options.host === undefined || port === undefined || service?.spec?.type === 'ExternalName')
    return { passthrough: endpoints[0] }
  return {
    passthrough: { address: `${ref.name}.${ref.namespace}.svc`, port },
    passthroughBackend: { service: ref, protocol: 'TCP', port, isHeadless: true, targetPorts: [], endpoints },
  }
}
