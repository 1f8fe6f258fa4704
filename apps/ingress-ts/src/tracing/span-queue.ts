// Receives OpenTelemetry spans from nginx's workers, and passes them to the exporter (spans.ts), which queues and sends
// them. A metric counts the exported and dropped spans. The exporter is loaded when the first span arrives, and is
// replaced when spans arrive after the `otel-*` or `otlp-*` settings of the controller's ConfigMap have changed.

import type { Settings } from '@kubewire/nginx-gen'
import type { DaemonContext } from '../daemon-context.ts'
import type { BatchConsumer } from '../nginx/serve-batches.ts'
import type { BatchingSpanExporter, SpanRow } from './spans.ts'

/**
 * `consumeBatch` receives a batch of spans, one per row. `countDropped` receives the number of spans that a worker
 * discarded.
 */
export interface SpanQueue extends BatchConsumer<SpanRow> {
  /** Exports the queued spans, and shuts the exporter down. */
  close(): Promise<void>
}

/**
 * Creates the queue. `currentSettings` returns the ConfigMap settings, or `undefined` before the controller has first
 * read them. Spans are dropped until then.
 */
export function createSpanQueue(
  { log, metrics, labels }: Pick<DaemonContext, 'log' | 'metrics' | 'labels'>,
  currentSettings: () => Settings | undefined,
): SpanQueue {
  const counter = metrics.counter({
    name: 'nginx_ingress_controller_spans_total',
    help: 'OpenTelemetry spans that were exported or dropped',
    labelNames: [...Object.keys(labels), 'result'],
  })
  const countSpans = (result: 'exported' | 'dropped', spans: number): void => {
    if (spans > 0) counter.inc({ ...labels, result }, spans)
  }
  // The active exporter, which resolves to `undefined` if it failed to start. `settingsKey` is its tracing settings as
  // JSON.
  let activeExporter:
    | { readonly settingsKey: string; readonly exporter: Promise<BatchingSpanExporter | undefined> }
    | undefined
  const startExporter = async (settings: Settings): Promise<BatchingSpanExporter | undefined> => {
    try {
      return (await import('./spans.ts')).createSpanExporter(settings, { countSpans, log })
    } catch (error) {
      log.error('spans are dropped until the OpenTelemetry settings change', { error: String(error) })
      return undefined
    }
  }
  const close = async (): Promise<void> => (await activeExporter?.exporter)?.close()
  return {
    consumeBatch: (rows) => {
      const settings = currentSettings()
      if (settings === undefined) return countSpans('dropped', rows.length)
      const tracingSettings = Object.entries(settings).filter(([name]) => /^(?:otel|otlp)-/.test(name))
      const settingsKey = JSON.stringify(tracingSettings)
      if (activeExporter?.settingsKey !== settingsKey) {
        void close()
        activeExporter = { settingsKey, exporter: startExporter(settings) }
      }
      void activeExporter.exporter.then((exporter) =>
        exporter ? exporter.add(rows) : countSpans('dropped', rows.length),
      )
    },
    countDropped: (spans) => countSpans('dropped', spans),
    close,
  }
}
