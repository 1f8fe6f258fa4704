// Decides which servers get their own TLS context, and renders their certificate directives for server.ts.
//
// For each server block with a certificate, nginx reads the file and builds a context, which takes about a millisecond.
// Most servers therefore have none. Their connections keep the context of the listener's default server, in which Lua
// has already chosen the certificate by SNI name (nginx 1.22 ngx_http_ssl_module: merge, servername callback).
//
// Lua can choose the certificate in two hooks: the ClientHello hook, and the later certificate hook. With
// `--dynamic=false` there is no Lua, and a host with its own certificate needs a context.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { type ConfigNode, directive, literal } from '../../language/syntax/node.ts'
import { luaCertificateHook, luaClientHelloHook } from '../../read/annotations/lua-directives.ts'
import { hasLua } from '../../read/flags/form.ts'
import { selectsServerAtClientHello } from '../../read/flags/nginx-version.ts'
import type { Model } from '../../read/model/model.ts'
import { catchAllHost, type Server } from '../../read/model/server.ts'
import type { ConfigPaths } from './paths.ts'

interface ModelAndPaths {
  readonly model: Model
  readonly paths: ConfigPaths
}

/**
 * Renders a server's certificate and the Lua hook that replaces it. Returns nothing if the default server's context is
 * enough.
 */
export function renderTlsContext(server: Server, { model, paths }: ModelAndPaths): readonly ConfigNode[] {
  const isDefault = server.host === catchAllHost
  if (!isDefault && !needsOwnTlsContext(server, model)) return []
  // Without Lua, nginx reads the host's certificate from a file. With Lua, the default certificate is a placeholder
  // that the hook replaces.
  const hasFile = !hasLua(model.options) && hasOwnCertificate(server)
  const pair = renderCertificateAndKey(
    hasFile ? `${paths.filesDir}/pair-${server.certificate}.pem` : paths.defaultCertificate,
  )
  if (!hasLua(model.options)) return pair
  // If other servers share the default server's context, its ClientHello hook chooses their certificates, because it
  // runs before nginx selects a server. In all other cases, each context has a certificate hook.
  const usesClientHello = isDefault && !needsTlsContextPerServer(model)
  return [...pair, usesClientHello ? luaClientHelloHook() : luaCertificateHook(model.settings['enable-ocsp'])]
}

/**
 * Renders the certificate of a server that only redirects to or from `www.` (`from-to-www-redirect`). Returns nothing
 * if the default server's context is enough.
 */
export function renderWwwRedirectTlsContext(host: string, { model, paths }: ModelAndPaths): readonly ConfigNode[] {
  const certificate = model.tls.hosts[host]
  const hasFile = !hasLua(model.options) && hasOwnCertificate({ certificate })
  if (!hasFile && !needsTlsContextPerServer(model)) return []
  const pair = renderCertificateAndKey(hasFile ? `${paths.filesDir}/pair-${certificate}.pem` : paths.defaultCertificate)
  return hasLua(model.options) ? [...pair, luaCertificateHook(model.settings['enable-ocsp'])] : pair
}

/** Renders the directives for a PEM file that contains both a certificate and its key. */
function renderCertificateAndKey(path: string): readonly ConfigNode[] {
  const file = literal(path)
  return [directive('ssl_certificate', file), directive('ssl_certificate_key', file)]
}

function needsOwnTlsContext(server: Server, model: Model): boolean {
  return needsTlsContextPerServer(model) || hasTlsSettings(server, model)
}

/** Reports whether the server has settings that nginx reads from the TLS context, before there is a request. */
function hasTlsSettings(server: Server, { options }: Model): boolean {
  return (
    server.clientAuth?.kind === 'verify' ||
    server.ciphers !== undefined ||
    server.prefersServerCiphers !== undefined ||
    (server.snippet !== undefined && tlsDirective.test(server.snippet)) ||
    (!hasLua(options) && hasOwnCertificate(server))
  )
}

/**
 * Reports whether a tenant has changed the TLS settings of the default server, through an Ingress without a host. If
 * so, other servers must not share that context, or those settings would apply to them too.
 */
export const hasCustomCatchAllTls: (model: Model) => boolean = memoizeByIdentity((model: Model) =>
  model.servers.some((server) => server.host === catchAllHost && hasTlsSettings(server, model)),
)

/** Matches a snippet that contains any `ssl_*` directive or variable. */
const tlsDirective = /\bssl_/

/** Reports whether every server needs its own TLS context, instead of sharing that of the default server. */
function needsTlsContextPerServer(model: Model): boolean {
  const { settings, options } = model
  if (hasCustomCatchAllTls(model)) return true
  // From nginx 1.29.2, the server is selected by SNI before Lua gets the ClientHello. Each server then needs its own
  // hook, and only a server with its own context can have one.
  if (selectsServerAtClientHello(options) && hasLua(options)) return true
  // The ClientHello hook is too early for OCSP stapling. nginx takes the later certificate hook from the server that
  // matches the name, so each server needs that hook, and with it a context.
  if (settings['enable-ocsp'] && hasLua(options)) return true
  // The ConfigMap's snippets apply to all servers, so they may give each one TLS settings or a certificate.
  return tlsDirective.test(settings['server-snippet']) || /\bssl_certificate/.test(settings['http-snippet'])
}

/** `certificate` is the ID of a certificate. The ID `default` stands for the controller's default certificate. */
function hasOwnCertificate({ certificate }: Pick<Server, 'certificate'>): boolean {
  return certificate !== undefined && certificate !== 'default'
}
