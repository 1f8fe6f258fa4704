// Receives OpenTelemetry spans from nginx's workers, passes them to the exporter (spans.ts), and counts them. The
// exporter is loaded when the first span arrives, and replaced when its ConfigMap settings change. `startReporting`
// creates the queue.

import type { Settings } from '@kubewire/nginx-gen'
import type { DaemonContext } from '../daemon-context.ts'
import type { BatchReader } from '../nginx/serve-batches.ts'
import type { SpanExport, SpanRow } from './spans.ts'

export interface SpanQueue extends BatchReader<SpanRow> {
  /** Exports the queued spans, and shuts the exporter down. */
  close(): Promise<void>
}

/** Creates the queue. `settingsOf` returns `undefined` before the first sync, and spans are dropped until then. */
export function createSpanQueue(
  { log, metrics, labels }: Pick<DaemonContext, 'log' | 'metrics' | 'labels'>,
  settingsOf: () => Settings | undefined,
): SpanQueue {
  const counter = metrics.counter({
    name: 'nginx_ingress_controller_spans_total',
    help: 'OpenTelemetry spans that were exported or dropped',
    labelNames: [...Object.keys(labels), 'result'],
  })
  const count = (result: 'exported' | 'dropped', spans: number): void => {
    if (spans > 0) counter.inc({ ...labels, result }, spans)
  }
  let current: { readonly key: string; readonly exporter: Promise<SpanExport | undefined> } | undefined
  const open = async (settings: Settings): Promise<SpanExport | undefined> => {
    try {
      return (await import('./spans.ts')).exportSpans(settings, { count, log })
    } catch (error) {
      log.error('spans are dropped until the OpenTelemetry settings change', { error: String(error) })
      return undefined
    }
  }
  const close = async (): Promise<void> => (await current?.exporter)?.close()
  return {
    take: (rows) => {
      const settings = settingsOf()
      if (settings === undefined) return count('dropped', rows.length)
      const tracingSettings = Object.entries(settings).filter(([name]) => /^(?:otel|otlp)-/.test(name))
      const key = JSON.stringify(tracingSettings)
      if (current?.key !== key) {
        void close()
        current = { key, exporter: open(settings) }
      }
      void current.exporter.then((exporter) => (exporter ? exporter.add(rows) : count('dropped', rows.length)))
    },
    dropped: (spans) => count('dropped', spans),
    close,
  }
}
