// The `k8s_external` plugin: resolves `SERVICE.NAMESPACE.ZONE` to a Service's external and load balancer addresses
// (CoreDNS plugin/k8s_external). It has no watches of its own, and reads the cluster's objects from the `index` of the
// kubernetes plugin in the same server block. COMPAT marks behaviour that exists only to match CoreDNS.

import type { Plugin } from '../chain/plugin.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import type { Ports } from '../chain/ports.ts'
import type { Directive } from '../corefile/directive.ts'
import type { ExternalLookupContext } from '../kube/external-entries.ts'
import { listExternalRecords } from '../kube/external-listing.ts'
import { externalServerAddresses } from '../kube/name-servers.ts'
import { foldName, isUnder, joinName, longestMatchingZone, type Name } from '../message/name.ts'
import { next } from '../message/outcome.ts'
import { addressRecord, nameRecord } from '../message/record.ts'
import { rrType } from '../message/record-types.ts'
import { answerApex, answerNameServer, answerService, type ExternalConfig, soaOf } from './k8s-external-answers.ts'
import { isKubernetes } from './kubernetes/kubernetes.ts'
import { readIntegerWithoutPosition } from './shared/number-arguments.ts'
import { fallthroughZones, zonesOrBlockDefault } from './shared/zone-arguments.ts'

export const k8sExternal: PluginDefinition<ExternalConfig> = definePlugin({
  name: 'k8s_external',
  summary: 'Resolves Services to their external and load balancer IPs in a separate zone.',
  syntax: '[ZONE...]',
  args: { min: 0, max: Number.POSITIVE_INFINITY },
  properties: {
    apex: { min: 1, max: 99, syntax: 'NAME', summary: 'Label of the name servers, default dns.' },
    ttl: { min: 1, max: 99, syntax: 'TTL', summary: 'TTL of address records in seconds, default 5.' },
    headless: {
      min: 0,
      max: 0,
      readsExtraArgumentAsProperty: true,
      syntax: '',
      summary: 'Also resolves headless Services.',
    },
    fallthrough: {
      min: 0,
      max: 99,
      syntax: '[ZONES...]',
      summary: 'Passes names that do not exist to the next plugin.',
    },
  },
  configure: configureK8sExternal,
  create: createK8sExternalPlugin,
})

/** Reads the settings. If the directive or an option is repeated, the last one wins, but `fallthrough` zones add up. */
function configureK8sExternal(input: ConfigureInput): ExternalConfig {
  const lines = input.directives.flatMap((directive) => directive.block ?? [])
  const last = (name: string): Directive | undefined => lines.filter((line) => line.name.text === name).pop()
  const ttl = last('ttl')
  const ttlSeconds = readIntegerWithoutPosition(input, ttl?.args[0]) ?? 5
  if (ttl !== undefined && (ttlSeconds < 0 || ttlSeconds > 3600)) {
    input.fail(`ttl must be in range [0, 3600]: ${ttlSeconds}`, ttl.end)
  }
  return {
    zones: zonesOrBlockDefault(input, input.directives[input.directives.length - 1]?.args ?? []),
    nameServerLabel: last('apex')?.args[0]?.text ?? 'dns',
    ttlSeconds,
    resolvesHeadless: last('headless') !== undefined,
    fallthrough: lines.filter((line) => line.name.text === 'fallthrough').flatMap((line) => fallthroughZones(line)),
  }
}

/** A running k8s_external plugin. The cache reads its zones to invalidate their entries. */
export interface K8sExternalPlugin extends Plugin {
  readonly externalZones: readonly Name[]
}

export function isK8sExternalPlugin(plugin: Plugin): plugin is K8sExternalPlugin {
  return 'externalZones' in plugin
}

function createK8sExternalPlugin(config: ExternalConfig, ports: Ports): K8sExternalPlugin {
  let cluster: ExternalLookupContext | undefined
  const localAddresses = ports.localAddresses()
  const serverAddresses = ({ index }: ExternalLookupContext): readonly string[] =>
    externalServerAddresses(index, config.resolvesHeadless, localAddresses)
  return {
    externalZones: config.zones,
    // `join` is called once all plugins of the server block have been created.
    join(plugins) {
      const kubernetes = plugins.map(({ plugin }) => plugin).find(isKubernetes)
      if (kubernetes === undefined) return
      const { resolvesHeadless, ttlSeconds: addressTtlSeconds } = config
      cluster = {
        index: kubernetes.index,
        kubernetesOptions: kubernetes.config.options,
        hasHeadlessOption: resolvesHeadless,
        addressTtlSeconds,
      }
    },
    // The server refuses to start if this returns a message.
    get startError() {
      return cluster === undefined ? 'kubernetes plugin not loaded' : undefined
    },
    handle(query, context) {
      const name = foldName(query.name)
      const zone = longestMatchingZone(config.zones, name)
      if (zone === undefined || cluster === undefined) return next
      const soa = soaOf(cluster, config, zone)
      if (config.zones.includes(name)) return answerApex(config, query, zone, soa, serverAddresses(cluster))
      if (isUnder(`${config.nameServerLabel}.${zone}`, name))
        return answerNameServer(config, query, name, zone, soa, serverAddresses(cluster))
      return answerService(cluster, config, query, name, zone, soa, context)
    },
    // COMPAT: in an incremental zone transfer (IXFR), a client with a newer serial than the zone's is up to date.
    takesLaterSerials: true,
    transfer(zone) {
      if (cluster === undefined || !config.zones.includes(zone)) return undefined
      const server = joinName(`ns1.${config.nameServerLabel}`, zone)
      return [
        soaOf(cluster, config, zone),
        nameRecord(zone, rrType.NS, config.ttlSeconds, server),
        ...serverAddresses(cluster).map((address) => addressRecord(server, config.ttlSeconds, address)),
        ...listExternalRecords(cluster, zone),
      ]
    },
  }
}
