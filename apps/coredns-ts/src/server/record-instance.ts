// Sets the metrics that describe the running configuration: `coredns_build_info`, `coredns_reload_version_info` and
// `coredns_plugin_enabled`. They are set at startup and after each Corefile reload.

import type { MetricStore } from '../metrics/metric-store.ts'
import type { CorefileInstance } from './instance.ts'

/** Plugins that do not handle queries. CoreDNS omits them from `coredns_plugin_enabled`. */
const pluginsWithoutHandler: ReadonlySet<string> = new Set([
  'root',
  'https',
  'timeouts',
  'multisocket',
  'reload',
  'bind',
  'debug',
  'ready',
  'health',
  'tls',
])

/** Sets the metrics for a configuration, and removes the time series of the previous one. */
export function setInstanceMetrics(metrics: MetricStore, { server, corefileHash }: CorefileInstance): void {
  metrics.deleteSeries(['coredns_plugin_enabled', 'coredns_reload_version_info', 'coredns_build_info'])
  // The labels are `version` (the CoreDNS release that coredns-ts is compatible with), `revision` (unused) and
  // `goversion` (here the Node version).
  metrics.set('coredns_build_info', ['1.15.0', '', process.version], 1)
  // The labels are the hash algorithm and the hash of the parsed Corefile.
  metrics.set('coredns_reload_version_info', ['sha512', corefileHash], 1)
  for (const { blocks, scheme, port, bind } of server.listeners) {
    for (const { plan, view, plugins } of blocks) {
      // Only server blocks with the `prometheus` plugin are reported.
      if (!plugins.some(({ name }) => name === 'prometheus')) continue
      for (const zone of plan.facts.zones) {
        for (const { name } of plugins) {
          if (pluginsWithoutHandler.has(name)) continue
          // The first label, `server`, is `dns://:53`, for example. It has only the first `bind` address, if any.
          metrics.set('coredns_plugin_enabled', [`${scheme}://${bind[0] ?? ''}:${port}`, zone, view, name], 1)
        }
      }
    }
  }
}
