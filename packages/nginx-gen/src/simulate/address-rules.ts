// Describes how nginx learns the address of a request's client, including what snippets change about that.

import { gatewayAddressSource, ingressAddressSource } from '../generate/nginx-conf/real-ip.ts'
import type { GatewayPort } from '../read/model/gateway.ts'
import type { Model } from '../read/model/model.ts'
import { simulatedConfigOf } from './running-config.ts'
import { effectiveDirectives } from './source-tree.ts'
import type { Trace } from './trace.ts'

export interface AddressRules {
  readonly usesProxyProtocol: boolean
  /** The request header from which nginx takes the address, if the peer is one of `trustedProxies`. */
  readonly header: string | undefined
  readonly trustedProxies: readonly string[]
  /** The arguments of the `allow` and `deny` directives around the request's location. */
  readonly ranges: readonly string[]
}

/**
 * @param port - the port of the Gateway that receives the request, if one does
 * @param trace - the request's trace, which shows the snippets that apply
 */
export function addressRulesOf(
  model: Model,
  port: Pick<GatewayPort, 'parameters' | 'localPort'> | undefined,
  trace?: Trace,
): AddressRules {
  const source = port?.localPort === undefined ? ingressAddressSource(model) : gatewayAddressSource(port, model)
  const http = simulatedConfigOf(model).nodes.find(({ name }) => name === 'http')
  const levels = trace ? [http, trace.server, ...trace.location].map((block) => block?.children ?? []) : []
  const trusted = effectiveDirectives(levels, 'set_real_ip_from')
  const hasSnippetProxies = trusted.some(({ isSnippet }) => isSnippet)
  const headers = effectiveDirectives(levels, 'real_ip_header')
  const snippetHeader = headers.find(({ isSnippet }) => isSnippet)?.args[0]
  // X-Real-IP is nginx's default.
  const defaultHeader = hasSnippetProxies && headers.length === 0 ? 'X-Real-IP' : undefined
  // With the PROXY protocol, `source.header` is an internal header that nginx fills from the forwarding header.
  const ownHeader = source.header && (source.usesProxyProtocol ? model.settings['forwarded-for-header'] : source.header)
  const header = snippetHeader ?? ownHeader ?? defaultHeader
  return {
    usesProxyProtocol: source.usesProxyProtocol,
    header: header === 'proxy_protocol' ? undefined : header,
    trustedProxies: hasSnippetProxies ? trusted.flatMap(({ args }) => args) : source.trustedProxies,
    ranges: levels.flat().flatMap(({ name, args }) => (name === 'allow' || name === 'deny' ? args : [])),
  }
}
