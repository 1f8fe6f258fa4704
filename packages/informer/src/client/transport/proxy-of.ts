// Selects the proxy for a server from `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. Source: Go's
// net/http.ProxyFromEnvironment, plus client-go's support for CIDRs in `NO_PROXY`.

import { contains, parseCidr, parseIp } from '@kubewire/kube-model'

/** Environment variables. */
export type EnvironmentVariables = { readonly [name: string]: string | undefined }

/** Returns the proxy's URL for the URL `server`, or `undefined` for a direct connection. Loopback is never proxied. */
export function proxyFromEnvironment(server: string, env: EnvironmentVariables): string | undefined {
  const readVariable = (name: string): string => env[name] || env[name.toLowerCase()] || ''
  const isTls = server.startsWith('https:')
  const proxy = readVariable(isTls ? 'HTTPS_PROXY' : 'HTTP_PROXY')
  if (proxy === '' || !URL.canParse(server)) return undefined
  const url = new URL(server)
  // Remove the brackets around an IPv6 address.
  const host = url.hostname.replace(/^\[|\]$/g, '')
  const port = url.port || (isTls ? '443' : '80')
  const noProxyEntries = ['127.0.0.0/8', '::1', ...readVariable('NO_PROXY').toLowerCase().split(',')]
  if (host === 'localhost' || noProxyEntries.some((entry) => matchesNoProxyEntry(entry.trim(), host, port)))
    return undefined
  return proxy.includes('://') ? proxy : `http://${proxy}`
}

/** Parses the URL of an HTTP, HTTPS or SOCKS proxy. Returns `undefined` for anything else. */
export function parseProxyUrl(text: string): URL | undefined {
  return /^(?:https?|socks(?:4a?|5h?)?):\/\//i.test(text) && URL.canParse(text) ? new URL(text) : undefined
}

/** Reports whether one `NO_PROXY` entry matches the host and port. */
function matchesNoProxyEntry(entry: string, host: string, port: string): boolean {
  if (entry === '') return false
  if (entry === '*') return true
  const ip = parseIp(host)
  const cidr = parseCidr(entry)
  if (cidr !== undefined) return ip !== undefined && contains(cidr, ip)
  // Split `[host]:port` or `host:port`. An entry without a port matches every port.
  const [, bracketedHost, bareHost, entryPort = port] = /^(?:\[(.*)\]|([^:]*)):(\d+)$/.exec(entry) ?? []
  // An entry without a port is used whole. `*.example.org` means the same as `.example.org`.
  const name = (bracketedHost ?? bareHost ?? entry).replace(/^\*\./, '.')
  if (entryPort !== port) return false
  // `text` is the canonical form, so different spellings of one IPv6 address are equal.
  if (ip !== undefined) return parseIp(name)?.text === ip.text
  // `.example.org` matches only subdomains, whereas `example.org` also matches the domain itself.
  return name.startsWith('.') ? host.endsWith(name) : host === name || host.endsWith(`.${name}`)
}
