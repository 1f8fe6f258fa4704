// The directives that call the daemon's njs script. It picks the targets of the nginx for streams, and in the other nginx the
// endpoints of headless Services that get passthrough.

import { hashText } from '../../language/encoding/hash.ts'
import { block, type ConfigNode, directive, literal } from '../../language/syntax/node.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import { watchesSessions } from '../../read/flags/form.ts'
import type { Model } from '../../read/model/model.ts'
import type { StreamBackend } from '../../read/model/stream.ts'
import type { ConfigPaths } from './paths.ts'
import { closingUpstream } from './stream-target.ts'

/** The file with the endpoints of a backend. */
export function tableName({ service, protocol, port }: StreamBackend): string {
  return hashText(JSON.stringify([service.namespace, service.name, protocol, port]))
}

/** The headless Services that get passthrough on an HTTPS port. */
export function headlessBackends({ servers, gateway }: Model): readonly StreamBackend[] {
  const targets = (gateway?.passthrough ?? []).flatMap(({ hosts }) => hosts).flatMap((host) => host.targets)
  return [
    ...servers.flatMap(({ passthroughBackend }) => passthroughBackend ?? []),
    ...targets.flatMap(({ backend }) => (backend?.isHeadless ? backend : [])),
  ]
}

/** For the `stream` block: the script, and its DNS server. Each nginx has one, on the UDP twin of a reserved port. */
export function renderScript(
  { file, tables }: NonNullable<ConfigPaths['streamScript']>,
  dnsPort: number,
  options: ControllerOptions,
): readonly ConfigNode[] {
  const sessions = watchesSessions(options) ? options.host?.sessionsDirectory : undefined
  return [
    directive('js_import', 'streams', 'from', literal(file)),
    directive('js_var', '$stream_tables', literal(tables)),
    directive('js_var', '$stream_sessions', literal(sessions ?? '')),
    directive('js_var', '$stream_backend'),
    directive('js_set', '$stream_endpoint', 'streams.target'),
    directive('js_var', '$stream_dns_response'),
    closingUpstream,
    block(
      'server',
      [],
      [
        directive('listen', `127.0.0.1:${dnsPort}`, 'udp'),
        // A snippet may restrict all servers.
        directive('allow', 'all'),
        directive('access_log', 'off'),
        directive('js_preread', 'streams.readQuery'),
        directive('return', '$stream_dns_response'),
      ],
    ),
  ]
}

/** Passes to what the script picks for the port. */
export function renderScriptedPass(
  { streamPort, ipv6 }: ControllerOptions,
  dnsPort: number = streamPort,
): readonly ConfigNode[] {
  return [
    directive('resolver', `127.0.0.1:${dnsPort}`, ...(ipv6 ? [] : ['ipv6=off'])),
    directive('proxy_pass', '$stream_endpoint'),
  ]
}

/** Passes to an endpoint of a headless Service. */
export function renderHeadlessPass(backend: StreamBackend, options: ControllerOptions): readonly ConfigNode[] {
  return [
    directive('set', '$stream_backend', tableName(backend)),
    ...renderScriptedPass(options, options.defaultServerPort),
  ]
}
