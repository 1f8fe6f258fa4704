// V8 compiles a function at its first call. Under a small CPU limit that would stall the first clients, so a throwaway
// server answers a few queries first. It has no sockets, and its cluster, upstream, cache and metrics are its own.

import {
  createDnsServer,
  createErrorBoundary,
  emptyReply,
  encodeQuery,
  encodeReply,
  HotAnswers,
  metricDefinitions,
  type Ports,
  plainPorts,
  pluginKit,
  queryOf,
  readResponse,
  rrType,
} from '@kubewire/dns-core'
import { type Answering, answerBytes } from './answer-bytes.ts'
import { answerHot } from './answer-hot.ts'
import { InFlight } from './in-flight.ts'
import { planCorefile } from './instance.ts'
import { createRequestCounter, wayOf } from './metrics/count-requests.ts'
import { createMetricStore } from './metrics/metric-store.ts'

const text = '. {\nerrors\nprometheus\nkubernetes cluster.local\nforward . 192.0.2.53\ncache\nloadbalance\n}'
const names = ['web.shop.svc.cluster.local.', 'www.example.svc.cluster.local.', 'www.example.']
/** A miss, two hits in the cache, and then the pre-encoded response. */
const rounds = 4

/** Runs the code of the usual queries and of a scrape. Resolves to the throwaway server's metrics. */
export async function warmUp(): Promise<string> {
  const metrics = createMetricStore(metricDefinitions)
  const ports: Ports = { ...plainPorts(), metrics, watchCluster, exchange }
  const server = createDnsServer(planCorefile({ text, fileName: 'Corefile' }, 53).value, ports)
  for (const listener of server.listeners) {
    const answering: Answering = {
      listener,
      hot: new HotAnswers({ onlyRepeated: true }),
      count: createRequestCounter(metrics),
      boundary: createErrorBoundary(ports),
      inFlight: new InFlight(0, () => {}),
    }
    for (const name of names) {
      await ask(answering, name, rrType.AAAA)
      for (let round = 0; round < rounds; round++) await ask(answering, name, rrType.A)
    }
  }
  server.close()
  return metrics.text()
}

async function ask(answering: Answering, name: string, type: number): Promise<void> {
  const query = queryOf(name, type)
  const { transport, client, local } = query
  const bytes = Buffer.from(encodeQuery(query))
  const sender = { client: () => client }
  if (answerHot(answering, bytes, bytes.length, wayOf(transport, 4), Buffer.alloc(512), false, sender) > 0) return
  await new Promise<void>((done) => answerBytes(answering, bytes, { transport, client, local }, { send() {}, done }))
}

const watchCluster: Ports['watchCluster'] = (_request, index) => {
  const metadata = { namespace: 'shop', name: 'web' }
  const service = { metadata, spec: { clusterIP: '192.0.2.1', ports: [{ port: 80 }] } }
  index.apply({ kind: 'Namespace', namespace: '', name: 'shop', object: {} }, 0)
  index.apply({ kind: 'Service', ...metadata, object: service }, 0)
  index.markSynced()
  return { close() {} }
}

const exchange: Ports['exchange'] = async (_upstream, query, { acceptsEncoded }) => {
  const prefix = query.type === rrType.A ? '192.0.2.' : '2001:db8::'
  const answer = [
    pluginKit.nameRecord(query.name, rrType.CNAME, 30, 'edge.example.'),
    ...[1, 2].map((last) => pluginKit.addressRecord('edge.example.', 30, `${prefix}${last}`)),
  ]
  return readResponse(Buffer.from(encodeReply(query, { ...emptyReply, answer }, 'compressed')), true, acceptsEncoded)
}
