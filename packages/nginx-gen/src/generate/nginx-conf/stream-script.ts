// Renders the directives that call the controller's njs (nginx JavaScript) script, which picks the endpoint for a TCP
// or UDP session. The script reads the endpoints from *table files* (stream-tables.ts), so they are not in nginx.conf.
//
// The controller runs two nginx instances. The TCP/UDP nginx uses the script for every session. The HTTP nginx uses it
// for TLS passthrough to headless Services, which have no cluster IP to connect to.

import { hashText } from '../../language/encoding/hash.ts'
import { block, type ConfigNode, directive, literal } from '../../language/syntax/node.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import { tracksOpenSessions } from '../../read/flags/form.ts'
import type { Model } from '../../read/model/model.ts'
import type { StreamBackend } from '../../read/model/stream.ts'
import type { ConfigPaths } from './paths.ts'
import { closingUpstream } from './stream-target.ts'

/** Returns the name of the table file that lists a backend's endpoints. */
export function backendTableName({ service, protocol, port }: StreamBackend): string {
  return hashText(JSON.stringify([service.namespace, service.name, protocol, port]))
}

/** Returns the headless Services that are targets of TLS passthrough on an HTTPS port. */
export function headlessPassthroughBackends({ servers, gateway }: Model): readonly StreamBackend[] {
  const targets = (gateway?.passthrough ?? []).flatMap(({ hosts }) => hosts).flatMap((host) => host.targets)
  return [
    ...servers.flatMap(({ passthroughBackend }) => passthroughBackend ?? []),
    ...targets.flatMap(({ backend }) => (backend?.isHeadless ? backend : [])),
  ]
}

/**
 * Renders the `stream` directives that load the script, and a small DNS server on loopback that the script implements.
 *
 * nginx fails over to another endpoint only if a DNS name resolves to several addresses. So the script picks a name
 * that encodes a group of endpoints, and this server decodes it (see stream-failover.ts).
 *
 * @param dnsPort - the UDP port of the DNS server; each of the two nginx processes needs its own
 */
export function renderNjsScriptSetup(
  { file, tables }: NonNullable<ConfigPaths['streamScript']>,
  dnsPort: number,
  options: ControllerOptions,
): readonly ConfigNode[] {
  const sessions = tracksOpenSessions(options) ? options.host?.sessionsDirectory : undefined
  return [
    directive('js_import', 'streams', 'from', literal(file)),
    directive('js_var', '$stream_tables', literal(tables)),
    // The directory in which the script records sessions, so that those that a later change denies can be closed. The
    // empty string disables this.
    directive('js_var', '$stream_sessions', literal(sessions ?? '')),
    // The table file of a headless Service (see `renderHeadlessProxyPass`). If it is empty, the script goes by the
    // port.
    directive('js_var', '$stream_backend'),
    directive('js_set', '$stream_endpoint', 'streams.target'),
    directive('js_var', '$stream_dns_response'),
    // An upstream without endpoints, which closes every connection that is passed to it.
    closingUpstream,
    block(
      'server',
      [],
      [
        directive('listen', `127.0.0.1:${dnsPort}`, 'udp'),
        // Overrides any `deny` that a stream snippet applies to all servers.
        directive('allow', 'all'),
        directive('access_log', 'off'),
        directive('js_preread', 'streams.readQuery'),
        directive('return', '$stream_dns_response'),
      ],
    ),
  ]
}

/**
 * Renders a `proxy_pass` to the endpoint that the script picks for the server's port.
 *
 * @param dnsPort - the UDP port of the script's DNS server; the default is the one in the TCP/UDP nginx
 */
export function renderNjsProxyPass(
  { streamPort, ipv6 }: ControllerOptions,
  dnsPort: number = streamPort,
): readonly ConfigNode[] {
  return [
    directive('resolver', `127.0.0.1:${dnsPort}`, ...(ipv6 ? [] : ['ipv6=off'])),
    directive('proxy_pass', '$stream_endpoint'),
  ]
}

/** Renders a `proxy_pass` to the endpoint that the script picks from a headless Service. */
export function renderHeadlessProxyPass(backend: StreamBackend, options: ControllerOptions): readonly ConfigNode[] {
  return [
    directive('set', '$stream_backend', backendTableName(backend)),
    // These directives go into the HTTP nginx. There, the script's DNS server listens on the UDP port that has the same
    // number as the default server's TCP port.
    ...renderNjsProxyPass(options, options.defaultServerPort),
  ]
}
