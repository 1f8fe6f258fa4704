// Cluster DNS without a network. Most programs need only `createResolver` or `queryDns`.

// Answer queries from objects

export type { ObjectSource, Problem } from '@kubewire/kube-model'
export type { ResolverProblemCode } from './problem-codes.ts'
export {
  createResolver,
  type WireResolver,
  type ResolverClient,
  type Resolver,
  type ResolverOptions,
  type ResponsePacket,
} from './server/create-resolver.ts'
export { type DnsResponse, type QueryDnsOptions, queryDns } from './server/query-dns.ts'

// Write a plugin

export {
  definePlugin,
  type PluginContext,
  type PluginHandler,
  type PluginPorts,
  type PluginSpec,
} from './extension/define-plugin.ts'
export type { PluginCluster } from './extension/plugin-cluster.ts'
export { type PluginKit, pluginKit } from './extension/plugin-kit.ts'
export type { PluginWatch } from './extension/watched-kinds.ts'
export { createPlugins } from './plan/create-plugins.ts'
export { type MetricDefinition, metricDefinitions, monitoredTypes } from './chain/metric-definitions.ts'
export type { ServerFacts } from './chain/plugin.ts'
export type { ConfigureInput, PluginDefinition } from './chain/plugin-definition.ts'
export type { ExchangeOptions, ExchangeResult, MetricsPort, Ports, Upstream } from './chain/ports.ts'

// Run the server blocks of a Corefile, and see which plugin answers

export type { Answer, DnsServer, Listener, RunningBlock } from './server/dns-server.ts'
export { createDnsServer } from './server/dns-server.ts'
export { createErrorBoundary, type ErrorBoundary } from './server/error-boundary.ts'
export { blockName, explainQuery, type QueryExplanation } from './server/explain.ts'
export { type ListedZone, listClusterZones, printZone } from './server/list-cluster-zones.ts'
export { type PlainWorld, plainPorts } from './server/plain-ports.ts'

// Names, records, queries and replies, and their text

export { foldName, isUnder, type Name } from './message/name.ts'
export type { Outcome } from './message/outcome.ts'
export type { PeerAddress, Query, Transport } from './message/query.ts'
export { queryOf } from './message/query.ts'
export type { DnsRecord, RecordData } from './message/record.ts'
export { rcode, rcodeName, rrType, typeName, typeNumber } from './message/record-types.ts'
export { type EncodedRecords, emptyReply, type Reply } from './message/reply.ts'
export { parseRecord } from './zone/parse-record.ts'
export { printRecord } from './zone/print-record.ts'

// The records of a cluster

export type { ClusterAccess, WatchedKind, WatchRequest, WatchScope } from './kube/cluster-view.ts'
export { programmingLatency } from './kube/programming-latency.ts'
export type { ZoneIndex } from './kube/zone-index.ts'
export { createZoneIndex } from './kube/zone-index.ts'
export type { ZoneOptions } from './kube/zone-options.ts'

// The built-in plugins and their configuration

export type { HealthConfig, PrometheusConfig, ReadyConfig, ReloadConfig } from './plugins/endpoints.ts'
export { type ForwardConfig, forwardHosts } from './plugins/forward/forward-config.ts'
export type { HttpsConfig } from './plugins/https.ts'
export { isKubernetes } from './plugins/kubernetes/kubernetes.ts'
export type { KubernetesConfig } from './plugins/kubernetes/kubernetes-config.ts'
export { pluginRegistry } from './plugins/registry.ts'
export type { TimeoutsConfig, TlsConfig } from './plugins/settings.ts'

// For daemons: the wire format, pre-encoded responses, upstream connections and memory limits

export { decodeMessage } from './wire/decode-message.ts'
export { type Arrival, decodeQuery } from './wire/decode-query.ts'
export { encodeQuery } from './wire/encode-query.ts'
export { borrowEncodedReply, encodeReply } from './wire/writer.ts'
export { HotAnswers, type HotArrival } from './hot/hot-answers.ts'
export type { HotGroup } from './hot/response-entry.ts'
export { ConnectionPool, type UpstreamEvents, type UpstreamSocket } from './upstream/connection-pool.ts'
export { readResponse } from './upstream/exchange-result.ts'
export type { Claim, FairHolder } from './limits/fair-holder.ts'
export { ByteBudget, divideMemory, type MemoryLimits } from './limits/memory-limits.ts'
