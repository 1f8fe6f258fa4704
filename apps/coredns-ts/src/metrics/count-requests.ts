// Records the `coredns_dns_*` request and response metrics of the `prometheus` plugin (CoreDNS plugin/metrics/vars
// Report). The listeners call this for every query, so each time series is looked up once and then cached.
//
// The cache has one entry for each label set: a combination of server block, plugin, response code and query type.
// dns-core calls such an entry a group (`HotGroup`). It contains the label values and the time series that have them.
//
// A query is recorded by one of two functions:
// - `countFinished`, if it ran through the plugin chain. This looks up its group.
// - `countInGroup`, if it got a pre-encoded response (the cached bytes of an earlier reply), which knows its group.

import type { Query, ServerFacts, Transport } from '@kubewire/dns-core'
import { type HotArrival, type HotGroup, monitoredTypes, rcodeName, typeName } from '@kubewire/dns-core/internal'
import { addObservation, type MetricStore, type TimeSeries } from './metric-store.ts'

/** A query that went through the plugin chain, and its result. */
export interface FinishedRequest {
  readonly query: Query
  /** The server block's `server`, `zone` and `view` labels. `isMeasured` is true if it has the `prometheus` plugin. */
  readonly serverBlock: ServerFacts
  readonly rcode: number
  /** The plugin that wrote the response, or an empty string if none did. */
  readonly plugin: string
  readonly replyBytes: number
  readonly seconds: number
}

/**
 * The transport and IP family over which a query arrived. `index` selects the cached time series for this combination.
 */
export interface QueryTransport extends HotArrival {
  readonly transport: Transport
  readonly index: 0 | 1 | 2 | 3
}

/** Records queries in the metrics. */
export interface RequestCounter {
  countFinished(request: FinishedRequest): void
  /**
   * Records a query whose label values are already known, as they are for a pre-encoded response. `group` holds those
   * values and their cached time series.
   */
  countInGroup(
    group: HotGroup,
    isDnssecOk: boolean,
    queryTransport: QueryTransport,
    requestBytes: number,
    replyBytes: number,
    durationMs: number,
  ): void
}

/** Returns the shared descriptor for a transport and IP family. TLS and HTTPS count as TCP. */
export function queryTransportOf(transport: Transport, family: 4 | 6): QueryTransport {
  if (transport === 'udp') return family === 4 ? udp4 : udp6
  return family === 4 ? tcp4 : tcp6
}

const udp4: QueryTransport = { transport: 'udp', isDatagram: true, family: 4, index: 0 }
const udp6: QueryTransport = { transport: 'udp', isDatagram: true, family: 6, index: 1 }
const tcp4: QueryTransport = { transport: 'tcp', isDatagram: false, family: 4, index: 2 }
const tcp6: QueryTransport = { transport: 'tcp', isDatagram: false, family: 6, index: 3 }

/** Creates a counter that writes to `store`. It skips queries to server blocks without the `prometheus` plugin. */
export function createRequestCounter(store: MetricStore): RequestCounter {
  const seriesOf = store.series
  const groups: GroupCache = new WeakMap()
  const countFinished: RequestCounter['countFinished'] = (request) => {
    const { query, serverBlock, replyBytes, seconds } = request
    if (!serverBlock.isMeasured) return
    const queryTransport = queryTransportOf(query.transport, query.client.address.includes(':') ? 6 : 4)
    // COMPAT: a dropped query is counted as a response of zero bytes.
    countInGroup(
      getOrCreateGroup(groups, request),
      query.edns?.dnssecOk === true,
      queryTransport,
      query.sizeBytes,
      replyBytes,
      seconds * 1000,
    )
  }
  const countInGroup: RequestCounter['countInGroup'] = (
    group,
    isDnssecOk,
    queryTransport,
    requestBytes,
    replyBytes,
    durationMs,
  ) => {
    const serverBlock = group.facts
    if (!serverBlock.isMeasured) return
    // `group.counters` is an untyped field reserved for this file. It holds the series by `QueryTransport.index`.
    group.counters ??= []
    const seriesByTransport = group.counters as GroupSeries[]
    const series = seriesByTransport[queryTransport.index] ?? createGroupSeries(group, queryTransport, seriesOf)
    seriesByTransport[queryTransport.index] = series
    series.requests.value++
    if (isDnssecOk) {
      const { server, zone, view } = serverBlock
      series.dnssecOk ??= seriesOf('coredns_dns_do_requests_total', [server, zone, view])
      series.dnssecOk.value++
    }
    series.responses.value++
    addObservation(series.durations, durationMs / 1000)
    addObservation(series.requestSizes, requestBytes)
    addObservation(series.responseSizes, replyBytes)
  }
  return { countFinished, countInGroup }
}

/**
 * The groups of the queries that ran the plugin chain: by server block, then by plugin, and then by a number that
 * combines the response code and the query type. A pre-encoded response has its own reference to its group.
 */
type GroupCache = WeakMap<ServerFacts, Map<string, Map<number, HotGroup>>>

/** Returns the group of a request, and creates it on first use. */
function getOrCreateGroup(groups: GroupCache, { query, serverBlock, rcode, plugin }: FinishedRequest): HotGroup {
  let byPlugin = groups.get(serverBlock)
  if (byPlugin === undefined) {
    byPlugin = new Map()
    groups.set(serverBlock, byPlugin)
  }
  // All query types with the label `other` share the group of type 0.
  const type = typeLabelOf(query.type) === 'other' ? 0 : query.type
  // A type has 16 bits, so the two numbers fit in one key.
  const key = (rcode << 16) | type
  let group = byPlugin.get(plugin)?.get(key)
  if (group === undefined) {
    group = { facts: serverBlock, rcode, type, plugin, counters: undefined }
    const byRcodeAndType = byPlugin.get(plugin) ?? new Map<number, HotGroup>()
    byRcodeAndType.set(key, group)
    byPlugin.set(plugin, byRcodeAndType)
  }
  return group
}

/** The cached time series for one `HotGroup`, transport and IP family. */
interface GroupSeries {
  readonly requests: TimeSeries
  dnssecOk: TimeSeries | undefined
  readonly durations: TimeSeries
  readonly requestSizes: TimeSeries
  readonly responseSizes: TimeSeries
  readonly responses: TimeSeries
}

function createGroupSeries(
  { facts: serverBlock, type, rcode, plugin }: HotGroup,
  { transport, family }: QueryTransport,
  seriesOf: (name: string, labels: readonly string[]) => TimeSeries,
): GroupSeries {
  const { server, zone, view } = serverBlock
  const protocol = transport === 'udp' ? 'udp' : 'tcp'
  // The `family` label is 1 for IPv4 and 2 for IPv6, as in CoreDNS.
  const labels = [server, zone, view, protocol, family === 4 ? '1' : '2', typeLabelOf(type)]
  return {
    requests: seriesOf('coredns_dns_requests_total', labels),
    dnssecOk: undefined,
    durations: seriesOf('coredns_dns_request_duration_seconds', [server, zone, view]),
    requestSizes: seriesOf('coredns_dns_request_size_bytes', [server, zone, view, protocol]),
    responseSizes: seriesOf('coredns_dns_response_size_bytes', [server, zone, view, protocol]),
    responses: seriesOf('coredns_dns_responses_total', [server, zone, view, rcodeName(rcode), plugin]),
  }
}

/** Returns the `type` label for a query type. Types that CoreDNS does not monitor become `other`. */
function typeLabelOf(type: number): string {
  const name = typeName(type)
  return monitoredTypes.has(name) ? name : 'other'
}
