// Builds the `/` location that every server starts with, for servers.ts. It serves the requests that match no path,
// from the Ingress's `spec.defaultBackend` or else from the controller's default backend.
//
// A location's `isDefaultBackend` means that an Ingress rule for `/` may still replace it. On the catch-all server
// (`_`), which receives the requests that match no host, it becomes false once an Ingress without rules takes `/`.
//
// `features` has an Ingress's parsed annotations by family (group of related annotations). `denialReason` is the reason
// why a location must answer 503, such as a missing auth Secret.
// Source: ingress-nginx 1.15 controller.go createServers.

import { sslRedirect, withoutSslRedirect } from '../annotations/ssl-redirect.ts'
import { featureOf } from '../model/annotation.ts'
import { defaultBackendName } from '../model/backend.ts'
import { catchAllHost } from '../model/server.ts'
import type { BackendDraft, ParsedIngress, ServerDraft } from './drafts.ts'
import { ingressBackendName, type LocationDraft, portText } from './rule-parts.ts'

/** Gives the catch-all server's `/` to the oldest Ingress that has a default backend and no rules. */
export function assignCatchAllBackend(
  nonCanaries: readonly ParsedIngress[],
  servers: ReadonlyMap<string, ServerDraft>,
): void {
  const catchAll = servers.get(catchAllHost)
  if (catchAll === undefined) return
  for (const parsed of nonCanaries) {
    if (parsed.hosts.length > 0) continue
    const root = catchAll.locations[0]
    const ownDefaultBackend = ingressBackendName(parsed, parsed.ingress.spec?.defaultBackend)
    if (root?.isDefaultBackend && ownDefaultBackend !== undefined)
      catchAll.locations[0] = catchAllRootLocation(parsed, root, ownDefaultBackend)
  }
}

/** Returns the catch-all server's `/` location, served by the default backend of `parsed`. */
function catchAllRootLocation(parsed: ParsedIngress, root: LocationDraft, backend: string): LocationDraft {
  // These two families keep the values of the built-in location, for the reason under COMPAT below.
  const { redirect, rewrite } = root.features
  const { defaultBackend } = parsed.ingress.spec ?? {}
  return {
    ...root,
    backend,
    isDefaultBackend: false,
    ingress: parsed.ref,
    field: 'spec.defaultBackend',
    serviceName: defaultBackend?.service?.name ?? '',
    servicePort: portText(defaultBackend),
    denialReason: parsed.denialReason,
    // COMPAT: the Ingress's rewrites and redirects, including that to HTTPS, do not apply here (controller.go
    // createServers).
    features: {
      ...parsed.features,
      redirect,
      rewrite,
      [sslRedirect.name]: withoutSslRedirect(featureOf(parsed.features, sslRedirect)),
    },
  }
}

/**
 * Returns the `/` location that a server has unless a rule defines one. `backend` names the Ingress's
 * `spec.defaultBackend`. If it is absent or not in `backends`, the controller's global default backend is used.
 */
export function defaultRootLocation(
  parsed: ParsedIngress,
  backend: string | undefined,
  backends: ReadonlyMap<string, BackendDraft>,
): LocationDraft {
  const backendExists = backend !== undefined && backends.has(backend)
  const defaultBackend = backendExists ? parsed.ingress.spec?.defaultBackend : undefined
  return {
    path: '/',
    pathType: 'Prefix',
    backend: backendExists ? backend : defaultBackendName,
    serviceName: defaultBackend?.service?.name ?? '',
    servicePort: portText(defaultBackend),
    // Only the placeholder Ingress that supplies the catch-all server's settings has no name.
    ingress: parsed.name === '' ? undefined : parsed.ref,
    field: defaultBackend === undefined ? 'spec.rules' : 'spec.defaultBackend',
    isDefaultBackend: true,
    denialReason: parsed.denialReason,
    features: parsed.features,
  }
}
