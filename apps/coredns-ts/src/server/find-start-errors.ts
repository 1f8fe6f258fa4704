// Finds the errors that parsing a Corefile does not reveal, such as a missing certificate file. `startInstance` runs
// this check after it has created the plugins, at startup and on each reload.

import { existsSync } from 'node:fs'
import { isIP } from 'node:net'
import type { DnsServer } from '@kubewire/dns-core'
import type { ServerPlan } from '@kubewire/dns-core/corefile'
import type { TlsConfig } from '@kubewire/dns-core/internal'
import { interfaceAddresses } from '../sockets/machine-addresses.ts'

/**
 * Returns the errors that prevent startup. Reports only the first kind found: missing TLS files, invalid `bind`
 * arguments, or errors of the plugins.
 */
export function findStartErrors({ blocks }: DnsServer): string[] {
  const tlsErrors = blocks.flatMap(({ plan }) => plan.plugins).flatMap(missingTlsFileErrors)
  if (tlsErrors.length > 0) return tlsErrors
  const invalidBinds = blocks.flatMap(({ plan }) => plan.bind.filter((text) => !isAddressOrInterface(text)))
  if (invalidBinds.length > 0) return invalidBinds.map(invalidBindError)
  const plugins = blocks.flatMap((block) => block.plugins)
  return plugins.flatMap(({ name, plugin: { startError } }) =>
    startError === undefined ? [] : [`plugin/${name}: ${startError}`],
  )
}

/** Returns CoreDNS's error message if this is a `tls` plugin whose certificate, key or CA file does not exist. */
function missingTlsFileErrors({ definition, config }: ServerPlan['plugins'][number]): string[] {
  if (definition.name !== 'tls') return []
  const { cert, key, ca } = config as TlsConfig
  if (ca !== undefined && !existsSync(ca))
    return [`plugin/tls: error reading ${ca}: open ${ca}: no such file or directory`]
  const missing = [cert, key].find((file) => !existsSync(file))
  return missing === undefined
    ? []
    : [`plugin/tls: could not load TLS cert: open ${missing}: no such file or directory`]
}

function isAddressOrInterface(text: string): boolean {
  // Ignore an IPv6 zone, as in `fe80::1%eth0`.
  return isIP(text.replace(/%.*$/, '')) !== 0 || interfaceAddresses(text) !== undefined
}

function invalidBindError(text: string): string {
  return `plugin/bind: not a valid IP address or interface name: ${JSON.stringify(text)}`
}
