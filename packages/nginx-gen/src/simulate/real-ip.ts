// Source: nginx ngx_http_realip_module, ngx_http_get_forwarded_addr.

import { parseIp } from '@kubewire/kube-model'
import { rangeContains } from './address.ts'
import type { FullRequest } from './request.ts'
import { effectiveDirectives, type SourceNode } from './source-tree.ts'

/** Returns the lower-case name of the header from which nginx takes the client's address. */
export function realIpHeaderOf(levels: readonly (readonly SourceNode[])[]): string {
  return effectiveDirectives(levels, 'real_ip_header')[0]?.args[0]?.toLowerCase() ?? 'x-real-ip'
}

/** Replaces the address of a trusted proxy by the one that it reports in a header. */
export function withRealIp(levels: readonly (readonly SourceNode[])[], request: FullRequest): FullRequest {
  const reported = request.headers.get(realIpHeaderOf(levels))
  if (reported === undefined || request.proxyAddress !== undefined) return request
  const trusted = effectiveDirectives(levels, 'set_real_ip_from')
  const isRecursive = effectiveDirectives(levels, 'real_ip_recursive')[0]?.args[0] === 'on'
  let { clientAddress } = request
  for (const text of reported.trim().split(/[, ]+/).reverse()) {
    const address = parseIp(text.replace(/^\[(.*)\]:\d+$|^([\d.]+):\d+$/, '$1$2'))
    if (address === undefined || !trusted.some(({ args }) => rangeContains(args[0] ?? '', clientAddress))) break
    clientAddress = address.text
    if (!isRecursive) break
  }
  return clientAddress === request.clientAddress
    ? request
    : { ...request, clientAddress, proxyAddress: request.clientAddress }
}
