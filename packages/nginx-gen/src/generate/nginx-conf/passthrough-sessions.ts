// Renders the `stream` directives with which an njs (nginx JavaScript) script records each open SSL passthrough
// connection (a *session*), with the Ingress or route that accepted it. The controller uses the records to close
// connections that newer rules would deny. `tracksOpenSessions` reports whether this feature is enabled.

import { compareText } from '@kubewire/kube-model'
import { block, type ConfigNode, directive, interpolated, literal } from '../../language/syntax/node.ts'
import { tracksOpenSessions } from '../../read/flags/form.ts'
import { serviceRefOf } from '../../read/model/location.ts'
import type { Model } from '../../read/model/model.ts'
import { printOwnerAndServices } from '../../read/model/session.ts'
import { escapeMapKey } from './variables.ts'

/**
 * Returns a map from each HTTPS port to the SNI names that it passes through. Each name maps to its origin: one string,
 * from `printOwnerAndServices`, that names the Ingress or route and its Services.
 */
function passthroughOriginsByPort({
  servers,
  gateway,
  options,
}: Model): ReadonlyMap<number, ReadonlyMap<string, string>> {
  const byPort = new Map<number, Map<string, string>>()
  const add = (port: number, name: string, origin: string): void => {
    const origins = byPort.get(port) ?? new Map<string, string>()
    origins.set(name, origin)
    byPort.set(port, origins)
  }
  for (const { host, passthrough, locations } of options.sslPassthrough ? servers : []) {
    // Locations are sorted longest first, so the last is `/`, whose Service gets the connections.
    const root = locations.at(-1)?.route
    if (passthrough !== undefined && root?.ingress !== undefined)
      add(options.httpsPort, host, printOwnerAndServices(root.ingress, [serviceRefOf(root)]))
  }
  // `own` is set for a Gateway that has its own Service. Other Gateways use the same HTTPS port as Ingresses.
  for (const { own: ownPorts, hosts } of gateway?.passthrough ?? [])
    for (const { hostname, route, targets } of hosts) {
      // The `stream` server that reads the SNI name records the session before a later one picks the backend, so all
      // Services are listed.
      const services = targets.flatMap(({ backend }) => backend?.service ?? [])
      if (route !== undefined)
        add(ownPorts?.localPort ?? options.httpsPort, hostname, printOwnerAndServices(route, services))
    }
  return byPort
}

/**
 * Reports whether any HTTPS port has SSL passthrough connections that must be recorded. An njs (nginx JavaScript)
 * script records them.
 */
export function recordsPassthroughSessions(model: Model): boolean {
  return tracksOpenSessions(model.options) && passthroughOriginsByPort(model).size > 0
}

/** Renders the variables with which the njs script records SSL passthrough sessions, for the `stream` block. */
export function renderPassthroughRecording(model: Model): readonly ConfigNode[] {
  const byPort = passthroughOriginsByPort(model)
  const byName = [...byPort].map(([port, names]) => {
    const entries = [...names]
      .sort(([a], [b]) => compareText(a, b))
      .map(([name, origin]) => directive(name === '*' ? 'default' : escapeMapKey(name), literal(origin)))
    return block('map', ['$ssl_preread_server_name', `$stream_origin_${port}`], [directive('hostnames'), ...entries])
  })
  const ports = [...byPort.keys()].map((port) => directive(String(port), `$stream_origin_${port}`))
  return [
    ...byName,
    block('map', ['$server_port', '$stream_origin'], ports),
    directive('js_set', '$stream_note', 'streams.notePassthrough'),
  ]
}

/**
 * Renders the `proxy_pass` of the `stream` server that reads the SNI name, and the map that it needs. The njs script
 * records a connection when nginx evaluates `$stream_note`. The map omits that variable for connections that go to the
 * HTTPS server, so the script does not run for them.
 *
 * @param target - the nginx variable that contains the connection's destination
 * @param httpsServer - the value of `target` for the HTTPS server, which terminates TLS
 */
export function renderRecordingProxyPass(
  target: string,
  httpsServer: string,
  recordsSessions: boolean,
): { readonly pass: ConfigNode; readonly stream: readonly ConfigNode[] } {
  if (!recordsSessions) return { pass: directive('proxy_pass', target), stream: [] }
  const entries = [directive(httpsServer, target), directive('default', interpolated(`${target}$stream_note`))]
  return {
    pass: directive('proxy_pass', `${target}_noted`),
    stream: [block('map', [target, `${target}_noted`], entries)],
  }
}
