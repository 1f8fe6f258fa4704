// Determines the listening sockets that the `health`, `ready` and `prometheus` plugins need. CoreDNS would open two
// sockets with SO_REUSEPORT for `localhost:8080` and `127.0.0.1:8080`. coredns-ts opens one per resolved address, and a
// wildcard socket such as `:8080` also serves the specific addresses on its port.

import { lookup } from 'node:dns/promises'
import type { DnsServer } from '@kubewire/dns-core'
import type { PrometheusConfig } from '@kubewire/dns-core/internal'
import { joinHostPort, parseIp } from '@kubewire/kube-model'

/** The plugins that serve HTTP. */
export type HttpPlugin = 'health' | 'ready' | 'prometheus'

/** One listening socket, and the plugins that are served on it. */
export interface HttpSocketSpec {
  /** The IP address in canonical form, or an empty string for the wildcard. */
  readonly address: string
  readonly port: number
  /** The web configuration file of `prometheus { tls FILE }`. */
  readonly webConfigPath: string | undefined
  /** The plugins on this socket, each with its own resolved address. That may be specific on a wildcard socket. */
  readonly servedPlugins: { readonly plugin: HttpPlugin; readonly address: string }[]
}

/** Where one server block has one plugin listen. */
interface PluginAddress {
  readonly plugin: HttpPlugin
  readonly webConfigPath: string | undefined
  /** The address as the Corefile has it, such as `localhost:9153`. `address` and `port` are what it resolves to. */
  readonly addressText: string
  readonly address: string
  readonly port: number
}

/**
 * Returns the sockets that a server needs, keyed by canonical `address:port`. Rejects if one socket would need
 * different TLS settings, such as both HTTP and HTTPS.
 */
export async function resolveHttpSocketSpecs({ blocks }: DnsServer): Promise<Map<string, HttpSocketSpec>> {
  const pluginAddresses = await resolvePluginAddresses(blocks)
  const specs = new Map<string, HttpSocketSpec>()
  const seenPluginAddresses = new Set<string>()
  for (const { plugin, webConfigPath, addressText, address, port } of pluginAddresses) {
    // COMPAT: if several server blocks give a plugin the same address string, the first block's TLS setting applies.
    if (seenPluginAddresses.has(`${plugin} ${addressText}`)) continue
    seenPluginAddresses.add(`${plugin} ${addressText}`)
    // If any plugin listens on the wildcard of this port, that socket serves this plugin too.
    const hasWildcard = pluginAddresses.some((other) => other.port === port && other.address === '')
    const socketAddress = hasWildcard ? '' : address
    const key = joinHostPort(socketAddress, port)
    const spec = specs.get(key) ?? { address: socketAddress, port, webConfigPath, servedPlugins: [] }
    if (spec.webConfigPath !== webConfigPath)
      throw new Error(`plugin/${plugin}: ${addressText} is already in use with other TLS settings`)
    spec.servedPlugins.push({ plugin, address })
    specs.set(key, spec)
  }
  return specs
}

async function resolvePluginAddresses(blocks: DnsServer['blocks']): Promise<readonly PluginAddress[]> {
  const resolved: PluginAddress[] = []
  for (const { definition, config } of blocks.flatMap(({ plan }) => plan.plugins)) {
    const plugin = definition.name
    if (plugin !== 'health' && plugin !== 'ready' && plugin !== 'prometheus') continue
    // All three plugins have `address`. Only `prometheus` has `tlsConfig`.
    const { address: addressText, tlsConfig: webConfigPath } = config as PrometheusConfig
    const { address, port } = await resolveAddress(addressText).catch(rethrowWithPluginNames([plugin]))
    resolved.push({ plugin, webConfigPath, addressText, address, port })
  }
  return resolved
}

/**
 * Returns a rejection handler that prefixes an error's message with the plugin names, and keeps its `code` and other
 * fields.
 */
export function rethrowWithPluginNames(plugins: readonly HttpPlugin[]): (cause: Error) => never {
  return (cause) => {
    const names = [...new Set(plugins)].map((plugin) => `plugin/${plugin}`).join(', ')
    throw Object.assign(new Error(`${names}: ${cause.message}`, { cause }), cause)
  }
}

/** Resolves a listen address such as `:8080`, `localhost:9153` or `[::1]:8181`. The wildcard gives an empty address. */
async function resolveAddress(text: string): Promise<{ readonly address: string; readonly port: number }> {
  const colon = text.lastIndexOf(':')
  const host = text.slice(0, colon).replace(/^\[(.*)\]$/, '$1')
  const port = Number(text.slice(colon + 1))
  if (host === '') return { address: '', port }
  // As in CoreDNS, a hostname resolves to its first IPv4 address if it has one, and `0.0.0.0` and `::` each listen on
  // both IP families.
  const lookupResults = await lookup(host, { all: true })
  const preferred = lookupResults.find(({ family }) => family === 4) ?? lookupResults[0]
  const address = canonicalAddress(preferred?.address ?? host)
  return { address: address === '0.0.0.0' || address === '::' ? '' : address, port }
}

/** Returns the canonical text of an IP address. An IPv4-mapped IPv6 address becomes plain IPv4. */
export function canonicalAddress(text: string): string {
  const plain = text.replace(/^::ffff:(?=.*\.)/i, '')
  return parseIp(plain)?.text ?? plain
}
