// Which sockets the plugins health, ready and prometheus need. CoreDNS opens one for each spelling of an address, with
// SO_REUSEPORT. Here each address has one, and a wildcard also serves the other addresses of its port.

import { lookup } from 'node:dns/promises'
import type { DnsServer, PrometheusConfig } from '@kubewire/dns-core'
import { joinHostPort, parseIp } from '@kubewire/kube-model'

/** The plugins that serve HTTP. */
export type HttpPlugin = 'health' | 'ready' | 'prometheus'

/** One listening socket. */
export interface HttpSite {
  /** In canonical form; empty for the wildcard. */
  readonly address: string
  readonly port: number
  /** The file of `prometheus { tls }`. */
  readonly tlsConfig: string | undefined
  /** Each plugin, with the address that it asked for. */
  readonly routes: { readonly plugin: HttpPlugin; readonly address: string }[]
}

/** The sites of a server, by a key that does not depend on spelling. Rejects if one would need both HTTP and HTTPS. */
export async function httpSitesOf({ blocks }: DnsServer): Promise<Map<string, HttpSite>> {
  const wanted = []
  for (const { definition, config } of blocks.flatMap(({ plan }) => plan.plugins)) {
    const plugin = definition.name
    if (plugin !== 'health' && plugin !== 'ready' && plugin !== 'prometheus') continue
    const { address: text, tlsConfig } = config as PrometheusConfig
    wanted.push({ plugin, tlsConfig, text, ...(await resolveAddress(text).catch(failAs([plugin]))) } as const)
  }
  const sites = new Map<string, HttpSite>()
  const seen = new Set<string>()
  for (const { plugin, tlsConfig, text, address, port } of wanted) {
    // COMPAT: of the blocks that spell an address alike, the first decides about TLS.
    if (seen.has(`${plugin} ${text}`)) continue
    seen.add(`${plugin} ${text}`)
    const bound = wanted.some((other) => other.port === port && other.address === '') ? '' : address
    const key = joinHostPort(bound, port)
    const site = sites.get(key) ?? { address: bound, port, tlsConfig, routes: [] }
    if (site.tlsConfig !== tlsConfig)
      throw new Error(`plugin/${plugin}: ${text} is already in use with other TLS settings`)
    site.routes.push({ plugin, address })
    sites.set(key, site)
  }
  return sites
}

/** Rethrows an error of an address with the plugins that asked for it. Its `code` and other fields stay. */
export function failAs(plugins: readonly HttpPlugin[]): (cause: Error) => never {
  return (cause) => {
    const names = [...new Set(plugins)].map((plugin) => `plugin/${plugin}`).join(', ')
    throw Object.assign(new Error(`${names}: ${cause.message}`, { cause }), cause)
  }
}

/** `:8080`, `localhost:9153`, `[::1]:8181`. */
async function resolveAddress(text: string): Promise<{ readonly address: string; readonly port: number }> {
  const colon = text.lastIndexOf(':')
  const host = text.slice(0, colon).replace(/^\[(.*)\]$/, '$1')
  const port = Number(text.slice(colon + 1))
  if (host === '') return { address: '', port }
  // As in Go, a name means its first IPv4 address, and either unspecified address means both families.
  const found = await lookup(host, { all: true })
  const address = canonicalAddress((found.find(({ family }) => family === 4) ?? found[0])?.address ?? host)
  return { address: address === '0.0.0.0' || address === '::' ? '' : address, port }
}

/** An IPv4-mapped address becomes an IPv4 address. */
export function canonicalAddress(text: string): string {
  const plain = text.replace(/^::ffff:(?=.*\.)/i, '')
  return parseIp(plain)?.text ?? plain
}
