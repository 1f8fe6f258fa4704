// Parses and renders the OpenTelemetry annotations, which decide which locations create a span, and passes on the
// ConfigMap's sampling settings. lua/kubewire/tracing.lua creates the spans.

import { block, type ConfigNode, directive, interpolated, literal } from '../../language/syntax/node.ts'
import { flag, textMatching } from '../../language/values/values.ts'
import type { Settings } from '../config-map/registry.ts'
import { hasLua } from '../flags/form.ts'
import { defineAnnotation } from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { at, inServer } from '../model/placed-output.ts'

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it, or `refuse` the whole Ingress.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
const common = { group: 'other', scope: 'location', fallback: 'as in the ConfigMap' } as const

const enable = defineAnnotation({
  ...common,
  names: ['enable-opentelemetry'],
  access: 'harmless',
  risk: 'Low',
  value: flag,
  invalid: 'ignore',
  summary: 'creates an OpenTelemetry span for each request',
  tier: 2,
})

const trustIncomingSpan = defineAnnotation({
  ...common,
  names: ['opentelemetry-trust-incoming-span'],
  access: 'harmless',
  risk: 'Low',
  value: flag,
  invalid: 'ignore',
  summary: 'continues the trace of the request’s traceparent header; needs the annotation enable-opentelemetry',
  tier: 3,
})

const operationName = defineAnnotation({
  ...common,
  names: ['opentelemetry-operation-name'],
  access: 'harmless',
  risk: 'Medium',
  value: textMatching(/^[A-Za-z0-9_-]*$/, 'letters, digits, - and _'),
  invalid: 'refuse',
  summary: 'name of the span; needs the annotation enable-opentelemetry',
  tier: 3,
})

/**
 * The nginx variables that describe a span, for use in log formats and headers. They are empty if the request is not
 * traced.
 */
export const traceVariables: readonly string[] = [
  'trace_id',
  'span_id',
  'parent_id',
  'sampled',
  'span_name',
  'context_traceparent',
  'context_b3',
].map((name) => `opentelemetry_${name}`)

/**
 * Renders a location that no request reaches. It only declares the trace variables, because nginx rejects unknown ones.
 */
export function declareTraceVariables(): ConfigNode {
  return block(
    'location',
    ['@trace-variables'],
    traceVariables.map((name) => directive('set', `$${name}`, literal(''))),
  )
}

/**
 * The three annotations as one "family". `resolve` reads them from an Ingress, and returns `undefined` if requests are
 * not traced. `render` turns the result into directives. `gatewayApi` is empty because Gateway API has no equivalent.
 */
export const tracing: BuiltInFamily<{ readonly name: string; readonly trustsParent: boolean } | undefined> = {
  name: 'tracing',
  annotations: [enable, trustIncomingSpan, operationName],
  gatewayApi: '',
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read, context) => {
    const { settings, options } = context
    const enableAnnotation = read(enable)
    const trustAnnotation = read(trustIncomingSpan)
    const name = read(operationName)
    // Lua creates the spans, so a configuration for an nginx without Lua cannot trace.
    if (enableAnnotation && !hasLua(options)) context.unavailable(enable, 'requests are not traced')
    if (!hasLua(options) || !(enableAnnotation ?? settings['enable-opentelemetry'])) return undefined
    // COMPAT: the other two annotations apply only if the Ingress also sets `enable-opentelemetry` (ingress-nginx 1.15
    // annotations/opentelemetry). As an exception, `opentelemetry-trust-incoming-span: "false"` always applies.
    const annotatedName = enableAnnotation ? name : undefined
    const trustAnnotationApplies = enableAnnotation || trustAnnotation === false
    const annotatedTrust = trustAnnotationApplies ? trustAnnotation : undefined
    return {
      name: annotatedName || settings['opentelemetry-operation-name'] || '$location_path',
      trustsParent: annotatedTrust ?? settings['opentelemetry-trust-incoming-span'],
    }
  },
  render: (value, { settings }) => {
    if (value === undefined) return []
    // `set_by_lua` passes these on as `ngx.arg[1]` to `ngx.arg[3]`. The code returns the span's traceparent header.
    const samplerArguments = [samplingRatio(settings), settings['otel-sampler-parent-based'], value.trustsParent].map(
      String,
    )
    const startSpanCode = literal('return kubewire.trace(ngx.arg[1], ngx.arg[2], ngx.arg[3])')
    return [
      inServer(declareTraceVariables()),
      at(
        'variables',
        directive('set', '$opentelemetry_span_name', interpolated(value.name)),
        directive('set_by_lua', '$opentelemetry_context_traceparent', startSpanCode, ...samplerArguments.map(literal)),
      ),
    ]
  },
}

/** Returns the fraction of traces to sample: the configured ratio, or 1 for `AlwaysOn` and 0 for `AlwaysOff`. */
function samplingRatio(settings: Settings): number {
  const sampler = settings['otel-sampler']
  if (sampler === 'TraceIdRatioBased') return Number(settings['otel-sampler-ratio'])
  return sampler === 'AlwaysOn' ? 1 : 0
}
