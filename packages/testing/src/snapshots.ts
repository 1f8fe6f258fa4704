// Prints the generated iptables rules, DNS zones and nginx configuration for the snapshot methods of `loadCluster`. The
// text is the same on every run. Manifests usually lack Pod and Service addresses, so the simulation assumes some;
// these are printed as the names of their objects.

import { ArgumentError, type Input } from '@kubewire/analysis'
import { forwardZones, isReadKind, proxyOptionsOf, startClusterDns } from '@kubewire/analysis/internal'
import { printZone } from '@kubewire/dns-core'
import { buildRuleset, printRestore } from '@kubewire/iptables-gen'
import { type IpFamily, keyOf } from '@kubewire/kube-model'
import { appliedObjects, assumedPods } from '@kubewire/kube-model/infer'
import { type Model, printConfig, renderConfig } from '@kubewire/nginx-gen'

/** Returns the node's rules in the format of iptables-restore. */
export function printRules(input: Input, node: string, family: IpFamily): string {
  const { ruleset } = buildRuleset(input.snapshot, proxyOptionsOf(input.snapshot, { node }, family))
  return replaceAssumedAddresses(printRestore(ruleset), input)
}

/**
 * Returns the cluster's zone files, without the reverse zones. The SOA serial number is a timestamp, so it is replaced
 * by `<serial>`.
 */
export function printZones(input: Input, corefile: string): string {
  const { snapshot } = input
  const { server } = startClusterDns(snapshot, { text: corefile, fileName: 'Corefile' })
  try {
    const text = forwardZones(server).map(printZone).join('\n')
    return replaceAssumedAddresses(text.replaceAll(/(\sSOA\s+\S+\s+\S+\s+)\d+/g, '$1<serial>'), input)
  } finally {
    server.close()
  }
}

/**
 * Returns the `server` blocks of nginx.conf for one host, or for all hosts if `host` is `undefined`. Throws
 * `ArgumentError` for an unknown host.
 */
export function printNginx(model: Model, host: string | undefined): string {
  const hosts = model.servers.map((server) => server.host)
  if (host !== undefined && !hosts.includes(host))
    throw new ArgumentError(
      `expected a host among ${hosts.join(', ')}, found ${host}; routes() shows Gateway API routes and other classes`,
    )
  const wanted = host === undefined ? hosts : [host]
  const servers = renderConfig(model)
    .flatMap((node) => (node.kind === 'block' && node.name === 'http' ? node.children : []))
    .filter((node) => {
      if (node.kind !== 'block' || node.name !== 'server') return false
      const names = printConfig(
        node.children.filter((child) => child.kind === 'directive' && child.name === 'server_name'),
      )
      return names.split(/[\s;"]+/).some((name) => wanted.includes(name))
    })
  return printConfig(servers)
}

/**
 * Replaces each assumed Pod or Service address with a name such as `<svc/shop/api>`. Addresses from the manifests are
 * kept.
 */
function replaceAssumedAddresses(text: string, { objects, snapshot, problems }: Input): string {
  const names = new Map<string | undefined, string>()
  const pods = assumedPods(appliedObjects(objects.filter(isReadKind)))
  for (const pod of pods.filter(({ isAddressAssumed }) => isAddressAssumed))
    for (const ip of [pod.ipv4, pod.ipv6]) names.set(ip, `pod/${pod.namespace}/${pod.name}`)
  for (const { object } of problems.filter(({ code }) => code === 'CLI_ASSUMED_ADDRESS')) {
    const service = snapshot.services.get(object.name, object.namespace) ?? {}
    for (const ip of service.spec?.clusterIPs ?? []) names.set(ip, `svc/${keyOf(service)}`)
  }
  // Assumed IPv6 addresses all start with `fd00:10:`.
  return text.replaceAll(/\b(?:\d+\.){3}\d+\b|\bfd00:10:[\da-f:]+/g, (ip) =>
    names.has(ip) ? `<${names.get(ip)}>` : ip,
  )
}
