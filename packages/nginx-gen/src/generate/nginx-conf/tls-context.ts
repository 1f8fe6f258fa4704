// Which servers have a TLS context of their own. A certificate in a server block makes nginx read it and build a context
// for that server, a millisecond each; without one the connection keeps the context of the listener's default server, in
// which Lua has chosen the certificate by name before (nginx 1.22 ngx_http_ssl_module: merge, servername callback).

import { type ConfigNode, directive, literal } from '../../language/syntax/node.ts'
import { luaCertificate, luaClientHello } from '../../read/annotations/lua-directives.ts'
import { hasLua } from '../../read/flags/form.ts'
import { choosesServerByHello } from '../../read/flags/nginx-version.ts'
import type { Model } from '../../read/model/model.ts'
import { oncePerObject } from '../../read/model/once-per-object.ts'
import { catchAllHost, type Server } from '../../read/model/server.ts'
import type { ConfigPaths } from './paths.ts'

interface Rendering {
  readonly model: Model
  readonly paths: ConfigPaths
}

/** The certificate of a server and who chooses it; nothing where the default server's context does. */
export function renderTlsContext(server: Server, { model, paths }: Rendering): readonly ConfigNode[] {
  const isDefault = server.host === catchAllHost
  if (!isDefault && !ownsTlsContext(server, model)) return []
  const hasFile = !hasLua(model.options) && hasOwnPair(server)
  const file = literal(hasFile ? `${paths.filesDir}/pair-${server.certificate}.pem` : paths.defaultCertificate)
  const pair = [directive('ssl_certificate', file), directive('ssl_certificate_key', file)]
  if (!hasLua(model.options)) return pair
  // The hello is read before the server is known, so that it serves all names; a server of its own context chooses again.
  const isByHello = isDefault && !needsEveryContext(model)
  return [...pair, isByHello ? luaClientHello() : luaCertificate(model.settings['enable-ocsp'])]
}

/** The certificate of a server that only redirects; nothing where the default server's context does. */
export function renderRedirectContext(host: string, { model, paths }: Rendering): readonly ConfigNode[] {
  const certificate = model.tls.hosts[host]
  const hasFile = !hasLua(model.options) && hasOwnPair({ certificate })
  if (!hasFile && !needsEveryContext(model)) return []
  const file = literal(hasFile ? `${paths.filesDir}/pair-${certificate}.pem` : paths.defaultCertificate)
  const pair = [directive('ssl_certificate', file), directive('ssl_certificate_key', file)]
  return hasLua(model.options) ? [...pair, luaCertificate(model.settings['enable-ocsp'])] : pair
}

function ownsTlsContext(server: Server, model: Model): boolean {
  return needsEveryContext(model) || hasTlsSettings(server, model)
}

/** Whether something of the server is read from the TLS context and not with the request. */
function hasTlsSettings(server: Server, { options }: Model): boolean {
  return (
    server.clientAuth?.kind === 'verify' ||
    server.ciphers !== undefined ||
    server.prefersServerCiphers !== undefined ||
    (server.snippet !== undefined && namesTls.test(server.snippet)) ||
    (!hasLua(options) && hasOwnPair(server))
  )
}

/** Whether an Ingress without a host has changed the context of the default server, which no other may then keep. */
export const hasTenantDefaultContext: (model: Model) => boolean = oncePerObject((model: Model) =>
  model.servers.some((server) => server.host === catchAllHost && hasTlsSettings(server, model)),
)

const namesTls = /\bssl_/

function needsEveryContext(model: Model): boolean {
  const { settings, options } = model
  if (hasTenantDefaultContext(model)) return true
  // Lua then looks for the hello's handler in the server of the name, and only a server with a context can have one.
  if (choosesServerByHello(options) && hasLua(options)) return true
  // The hello is too early to staple, and what runs after it is looked up in the server of the name.
  if (settings['enable-ocsp'] && hasLua(options)) return true
  return namesTls.test(settings['server-snippet']) || /\bssl_certificate/.test(settings['http-snippet'])
}

function hasOwnPair({ certificate }: Pick<Server, 'certificate'>): boolean {
  return certificate !== undefined && certificate !== 'default'
}
