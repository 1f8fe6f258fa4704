// The types that describe an nginx server (one host name with its locations and host-wide settings) and host name
// patterns. Servers are part of `Model`, which read/translate/ builds from Kubernetes objects and generate/ renders as
// nginx configuration.

import type { BackendEndpoint } from './backend.ts'
import { exemptHostOf, type Location } from './location.ts'
import type { StreamBackend } from './stream.ts'

/** The name of the catch-all server, which answers for hosts that no rule names. */
export const catchAllHost = '_'

/** One host with its locations and host-wide settings. `Model.servers` is sorted by host. */
export interface Server {
  /** A host name, a wildcard such as `*.example.org`, or `_` for the catch-all server. */
  readonly host: string
  readonly aliases: readonly string[]
  /**
   * The locations in the order of nginx.conf: longest path first, and paths of equal length in reverse alphabetical
   * order.
   */
  readonly locations: readonly Location[]
  /** Whether all paths of the host are matched as regexes, because one of its locations requires that. */
  readonly usesRegex: boolean
  /**
   * The id of the certificate in `Model.tls`, or `default` for the default one. `undefined` if no `tls` section covers
   * the host.
   */
  readonly certificate: string | undefined
  readonly clientAuth: ClientAuth | undefined
  readonly ciphers: string | undefined
  readonly prefersServerCiphers: boolean | undefined
  readonly proxyTls: ProxyTls | undefined
  readonly snippet: string | undefined
  /** For SSL passthrough, the address to which TLS connections with this server name are forwarded. */
  readonly passthrough: BackendEndpoint | undefined
  /**
   * The endpoints of a headless passthrough Service. `passthrough` then has the Service's DNS name as its address. Only
   * a running controller sets this; offline tools use the first endpoint as `passthrough`.
   */
  readonly passthroughBackend?: StreamBackend
  /** Whether the same name with or without `www.` redirects to this host (`from-to-www-redirect`). */
  readonly redirectsFromWww: boolean
}

/**
 * The client certificate verification of a server. `denied` means that its Secret is unusable, so every request gets
 * 403.
 */
export type ClientAuth =
  | { readonly kind: 'denied'; readonly reason: string }
  | {
      readonly kind: 'verify'
      /** The name of the CA bundle in `Model.files`. */
      readonly caFile: string
      readonly crlFile: string | undefined
      readonly verifyClient: 'on' | 'off' | 'optional' | 'optional_no_ca'
      readonly depth: number
      readonly errorPage: string | undefined
      /** Whether the client's certificate is sent to the backend. */
      readonly passCertificate: boolean
      /** A regex that the certificate's subject must match. */
      readonly matchCn: string | undefined
    }

/** The access settings of a whole server. */
export type ServerChecks = Pick<Server, 'snippet' | 'clientAuth'>

/** Returns the access settings of a server that apply to one of its locations. */
export function serverChecksFor(location: Location | undefined, server: ServerChecks): ServerChecks {
  if (location === undefined || exemptHostOf(location) === undefined) return server
  const { clientAuth } = server
  return {
    snippet: undefined,
    clientAuth: clientAuth?.kind === 'verify' ? { ...clientAuth, matchCn: undefined } : clientAuth,
  }
}

/** The settings for TLS to the backend (`proxy-ssl-*`). The file names refer to `Model.files`. */
export interface ProxyTls {
  readonly caFile: string | undefined
  /** The file with the client certificate and its private key. */
  readonly pairFile: string | undefined
  readonly ciphers: string
  readonly protocols: string
  readonly verify: boolean
  readonly verifyDepth: number
  /** The name to verify in the backend's certificate (`proxy_ssl_name`). */
  readonly name: string | undefined
  /** Whether that name is sent with SNI (`proxy_ssl_server_name`). */
  readonly serverName: boolean
}

/** A host that only redirects to the same name with or without `www.`. */
export interface WwwRedirect {
  readonly from: string
  readonly to: string
  readonly certificate: string | undefined
}

/** Returns the URL of a www redirect to `host`, with nginx variables. */
export function wwwRedirectTarget(host: string): string {
  return `$pass_access_scheme://${host}:$pass_server_port$slashless_uri`
}

/** A host name, or a pattern that matches several. */
export interface ServerNamePattern {
  /**
   * `one-label` is the `*.example.org` of an Ingress rule. `subdomains` is that wildcard in an alias or HTTPRoute,
   * where `*` also matches several labels. `prefix` is an alias such as `shop.*`. `unclaimed` is the catch-all, for
   * requests that match no other name.
   */
  readonly match: 'exact' | 'one-label' | 'subdomains' | 'prefix' | 'regex' | 'unclaimed'
  /** The name as written, in lower case unless it is a regex. It is `_` for `unclaimed`. */
  readonly name: string
}
