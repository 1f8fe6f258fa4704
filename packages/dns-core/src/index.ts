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
export type { ServerFacts } from './chain/plugin.ts'
export type { ConfigureInput, PluginDefinition } from './chain/plugin-definition.ts'
export type { ExchangeOptions, ExchangeResult, MetricsPort, Ports, Upstream } from './chain/ports.ts'

// Run the server blocks of a Corefile, and see which plugin answers

export type { Answer, DnsServer, Listener, RunningBlock } from './server/dns-server.ts'
export { createDnsServer } from './server/dns-server.ts'
export { explainQuery, type QueryExplanation } from './server/explain.ts'
export { type ListedZone, listClusterZones, printZone } from './server/list-cluster-zones.ts'
export { type PlainWorld, plainPorts } from './server/plain-ports.ts'

// Names, records, queries and replies

export type { Name } from './message/name.ts'
export type { Outcome } from './message/outcome.ts'
export type { PeerAddress, Query, Transport } from './message/query.ts'
export { queryOf } from './message/query.ts'
export type { DnsRecord, RecordData } from './message/record.ts'
export { rcode, rrType } from './message/record-types.ts'
export type { EncodedRecords, Reply } from './message/reply.ts'

// The records of a cluster

export type { ClusterAccess, WatchedKind, WatchRequest, WatchScope } from './kube/cluster-view.ts'
export type { ZoneIndex } from './kube/zone-index.ts'
export type { ZoneOptions } from './kube/zone-options.ts'

// The memory limits in `Ports`

export type { Claim, FairHolder } from './limits/fair-holder.ts'
export { ByteBudget } from './limits/memory-limits.ts'
