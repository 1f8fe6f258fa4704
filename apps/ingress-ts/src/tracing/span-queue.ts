// Receives OpenTelemetry spans from nginx's workers, and passes them to the exporter (spans.ts), which queues and sends
// them. A metric counts the exported and dropped spans. The exporter is loaded when the first span arrives, and is
// replaced when spans arrive after the `otel-*` or `otlp-*` settings of the controller's ConfigMap have changed.

import type { Settings } from '@kubewire/nginx-gen'
import type { DaemonContext } from '../daemon-context.ts'
import type { BatchReader } from '../nginx/serve-batches.ts'
import type { SpanExport, SpanRow } from './spans.ts'

/** `take` receives a batch of spans, one per row. `dropped` receives the number of spans that a worker discarded. */
export interface SpanQueue extends BatchReader<SpanRow> {
  /** Exports the queued spans, and shuts the exporter down. */
  close(): Promise<void>
}

/**
 * Creates the queue. `settingsOf` returns the ConfigMap settings, or `undefined` before the controller has first read
 * them. Spans are dropped until then.
 */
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
  // The active exporter, which resolves to `undefined` if it failed to start. `key` is its tracing settings as JSON.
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
