// Renders the TLS directives of a stream server that terminates TLS.
//
// The certificate's path has a variable, so nginx loads it for each handshake. A renewal then needs no reload, and a
// certificate that OpenSSL rejects fails only its own handshakes. The variable holds a file name from the model, never
// the client's server name.

import { type ConfigNode, directive, interpolated, list, literal } from '../../language/syntax/node.ts'
import type { GatewayStream } from '../../read/model/gateway.ts'
import type { Model } from '../../read/model/model.ts'
import { keyPairFileName } from '../../read/model/tls.ts'
import { renderServerNameMap, type StreamMode, type StreamServerPart } from './stream-target.ts'

/** No such file exists, so the handshake fails, with this name in the error log. */
const missingFile = 'no-certificate-for-this-server-name'

/** The njs script's functions that return the two files of `certificateFilesByName`. */
const certificateFunctions = ['firstCertificate', 'secondCertificate']

/** Maps each server name, including `*`, to two key pair files. They differ if it has two key types. */
export function certificateFilesByName({ termination }: GatewayStream): ReadonlyMap<string, readonly string[]> {
  return new Map(
    Object.entries<readonly string[]>({ '*': [], ...termination?.certificates }).map(([hostname, ids]) => {
      const [first = missingFile, second = first] = ids.map(keyPairFileName)
      return [hostname, [first, second]]
    }),
  )
}

export function renderStreamTls(
  stream: GatewayStream,
  { settings, global }: Model,
  filesDir: string,
  { usesNjsScript }: StreamMode,
): StreamServerPart {
  // TLS 1.3 sends tickets even if no session can be resumed. A client that closes without reading them resets the
  // connection, and loses its last data. In a `server` block, this would hide the `ssl_conf_command` of a snippet.
  const nodes: ConfigNode[] = [directive('ssl_conf_command', 'NumTickets', 0)]
  const server = [
    directive('ssl_protocols', ...settings['ssl-protocols'].split(/ +/).map(literal)),
    directive('ssl_ciphers', literal(settings['ssl-ciphers'])),
    directive('ssl_prefer_server_ciphers', 'on'),
    directive('ssl_ecdh_curve', literal(settings['ssl-ecdh-curve'])),
    // Listeners share this server, so a session could be resumed under the name of another one.
    directive('ssl_session_cache', 'off'),
    directive('ssl_session_tickets', 'off'),
  ]
  if (global.dhParamFile !== undefined)
    server.push(directive('ssl_dhparam', literal(`${filesDir}/${global.dhParamFile}`)))
  const functions = certificateFunctions.slice(0, stream.termination?.hasSeveralCertificates ? 2 : 1)
  for (const [index, name] of functions.entries()) {
    const variable = usesNjsScript ? `$stream_certificate_${index}` : `$certificate_${stream.localPort}_${index}`
    nodes.push(
      usesNjsScript ? directive('js_set', variable, `streams.${name}`) : renderCertificateMap(stream, variable, index),
    )
    const path = list('', literal(`${filesDir}/`), interpolated(variable))
    server.push(directive('ssl_certificate', path), directive('ssl_certificate_key', path))
  }
  return { nodes, server }
}

function renderCertificateMap(stream: GatewayStream, variable: string, index: number): ConfigNode {
  const entries = [...certificateFilesByName(stream)].map(
    ([hostname, files]) => [hostname, literal(files[index] ?? missingFile)] as const,
  )
  return renderServerNameMap('$ssl_server_name', variable, new Map(entries))
}
