// Exports one span with the default settings, and prints the result. Vitest cannot load the OpenTelemetry packages.

import { createLog } from '@kubewire/daemon-kit'
import { parseSettings } from '@kubewire/nginx-gen/internal'
import { createSpanExporter } from '../../apps/ingress-ts/src/tracing/spans.ts'

const exporter = createSpanExporter(parseSettings({}).value, {
  countSpans: (result, spans) => console.log(result, spans),
  log: createLog({ format: 'klog' }),
})
const ids = { traceId: '1'.repeat(32), spanId: '2'.repeat(16), parentId: '', traceState: '' }
exporter.add([{ ...ids, name: 'GET', startMs: 1, endMs: 2, attributes: {} }])
await exporter.close()
