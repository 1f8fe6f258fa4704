// The Gateway parameter `use-forwarded-proto`: the scheme and port that a client used at a trusted proxy.

import { block, type ConfigNode, directive, interpolated, literal } from '../../language/syntax/node.ts'
import type { GatewayPort } from '../../read/model/gateway.ts'
import { type ClientSource, senderVariable } from '../nginx-conf/real-ip.ts'

/** The maps of `http`, and the directives that come before the router. */
export function renderForwardedOrigin(
  { parameters, localPort }: GatewayPort,
  source: ClientSource,
): Record<'http' | 'router', readonly ConfigNode[]> {
  if (!parameters?.usesForwardedProto) return { http: [], router: [] }
  const isTrusted = `$gateway_trusts_${localPort}`
  const scheme = `$gateway_scheme_${localPort}`
  const port = `$gateway_port_${localPort}`
  const ranges = [directive('default', 0), ...source.trusted.map((range) => directive(range, 1))]
  const schemes = [directive('default', '$scheme'), directive('1:http', 'http'), directive('1:https', 'https')]
  const ports = [
    directive('default', literal('')),
    directive('1::http', 80),
    directive('1::https', 443),
    directive('~^1:(?<forwarded_port>[1-9][0-9]{0,4}):', '$forwarded_port'),
  ]
  return {
    http: [
      block('geo', [senderVariable(source), isTrusted], ranges),
      block('map', [interpolated(`${isTrusted}:$http_x_forwarded_proto`), scheme], schemes),
      block('map', [interpolated(`${isTrusted}:$http_x_forwarded_port:$http_x_forwarded_proto`), port], ports),
    ],
    router: [
      directive('set', '$pass_access_scheme', scheme),
      directive('set', '$gateway_forwarded_scheme', scheme),
      directive('set', '$gateway_forwarded_port', port),
    ],
  }
}
