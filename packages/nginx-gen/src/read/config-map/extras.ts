// Defines the keys of the controller's ConfigMap for TCP and UDP services, the administrator's snippets, the status
// page, ModSecurity, GeoIP2 and OpenTelemetry. registry.ts merges them with the other keys.

import { coreRulesDifference } from '../../language/values/core-rules.ts'
import { readAsSingleQuoted } from '../../language/values/modsecurity-rules.ts'
import type { ValueParser } from '../../language/values/value-parser.ts'
import { cidrList, flag, integer, integerFrom, nginxTime, oneOf, textMatching } from '../../language/values/values.ts'
import {
  accessNeutral,
  defineModuleSetting,
  defineSetting,
  notSimulatedByDiff,
  protective,
  type SettingTable,
  simulatedByDiff,
} from './define.ts'
import { anyText, multilineText } from './values.ts'

export interface ExtraSettings {
  readonly 'proxy-stream-timeout': string
  readonly 'proxy-stream-next-upstream': boolean
  readonly 'proxy-stream-next-upstream-timeout': string
  readonly 'proxy-stream-next-upstream-tries': number
  readonly 'proxy-stream-responses': number
  readonly 'main-snippet': string
  readonly 'http-snippet': string
  readonly 'server-snippet': string
  readonly 'location-snippet': string
  readonly 'stream-snippet': string
  readonly 'nginx-status-ipv4-whitelist': readonly string[]
  readonly 'nginx-status-ipv6-whitelist': readonly string[]
  readonly 'enable-modsecurity': boolean
  readonly 'enable-owasp-modsecurity-crs': boolean
  readonly 'modsecurity-snippet': string
  readonly 'use-geoip2': boolean
  readonly 'geoip2-autoreload-in-minutes': number
  readonly 'enable-opentelemetry': boolean
  readonly 'opentelemetry-config': string
  readonly 'opentelemetry-operation-name': string
  readonly 'opentelemetry-trust-incoming-span': boolean
  readonly 'otlp-collector-host': string
  readonly 'otlp-collector-port': string
  readonly 'otel-service-name': string
  readonly 'otel-sampler': string
  readonly 'otel-sampler-ratio': string
  readonly 'otel-sampler-parent-based': boolean
  readonly 'otel-max-queuesize': number
  readonly 'otel-schedule-delay-millis': number
  readonly 'otel-max-export-batch-size': number
}

// ingress-nginx writes the rules into nginx.conf between single quotes, so an unescaped quote would end them early.
const modsecurityRules: ValueParser<string> = {
  expected: 'rules in which each single quote is escaped',
  multiline: true,
  parse: (text) => (readAsSingleQuoted(text) === null ? undefined : text),
}

const decimal = textMatching(/^[0-9]*\.?[0-9]+$/, 'a number')

/**
 * Most keys are written as `defineSetting(parser, default, description)`. `defineModuleSetting` first names the nginx
 * module that the key needs.
 *
 * The outer wrapper says whether changing the key can affect which requests are allowed: `accessNeutral` if not, and
 * otherwise `simulatedByDiff` or `notSimulatedByDiff`, depending on whether the command `kubewire diff` can show the
 * effect. `protective` marks a key that restricts access, so that an invalid value does not simply fall back to the
 * default.
 */
export const extraSettings: SettingTable<ExtraSettings> = {
  'proxy-stream-timeout': accessNeutral(defineSetting(nginxTime, '600s', 'how long a TCP or UDP session may idle')),
  'proxy-stream-next-upstream': accessNeutral(
    defineSetting(flag, true, 'tries another endpoint when a connection fails'),
  ),
  'proxy-stream-next-upstream-timeout': accessNeutral(
    defineSetting(nginxTime, '600s', 'time limit for trying further endpoints'),
  ),
  'proxy-stream-next-upstream-tries': accessNeutral(
    defineSetting(integerFrom(0), 3, 'maximum number of endpoints to try'),
  ),
  'proxy-stream-responses': accessNeutral(defineSetting(integerFrom(0), 1, 'UDP responses expected per datagram')),
  'main-snippet': notSimulatedByDiff(defineSetting(multilineText, '', 'raw configuration at the top of the file')),
  'http-snippet': notSimulatedByDiff(protective(defineSetting(multilineText, '', 'raw configuration in http'))),
  'server-snippet': notSimulatedByDiff(
    protective(defineSetting(multilineText, '', 'raw configuration in every server')),
  ),
  'location-snippet': notSimulatedByDiff(
    protective(defineSetting(multilineText, '', 'raw configuration in every location')),
  ),
  'stream-snippet': notSimulatedByDiff(defineSetting(multilineText, '', 'raw configuration in stream')),
  'nginx-status-ipv4-whitelist': notSimulatedByDiff(
    defineSetting(cidrList, ['127.0.0.1'], 'client CIDRs that may read /nginx_status'),
  ),
  'nginx-status-ipv6-whitelist': notSimulatedByDiff(
    defineSetting(cidrList, ['::1'], 'client CIDRs that may read /nginx_status'),
  ),
  'enable-modsecurity': simulatedByDiff(
    protective(
      defineModuleSetting('modsecurity', flag, false, 'inspects requests; needs libnginx-mod-http-modsecurity'),
    ),
  ),
  'enable-owasp-modsecurity-crs': notSimulatedByDiff(
    protective({
      ...defineModuleSetting('modsecurity', flag, false, 'adds the core rules; needs modsecurity-crs'),
      // The text with which `kubewire audit` reports how this key differs from ingress-nginx.
      difference: coreRulesDifference,
    }),
  ),
  'modsecurity-snippet': notSimulatedByDiff(
    protective(defineModuleSetting('modsecurity', modsecurityRules, '', 'rules instead of those that are installed')),
  ),
  'use-geoip2': notSimulatedByDiff(
    defineModuleSetting(
      'geoip2',
      flag,
      false,
      'enables GeoIP2 variables; needs libnginx-mod-http-geoip2 and the databases',
    ),
  ),
  'geoip2-autoreload-in-minutes': accessNeutral(
    defineModuleSetting('geoip2', integer, 0, 'minutes after which changed databases are read again, 0 never'),
  ),
  'enable-opentelemetry': accessNeutral(
    defineSetting(flag, false, 'creates an OpenTelemetry span for each request; needs Lua'),
  ),
  'opentelemetry-config': accessNeutral(
    defineModuleSetting(
      'opentelemetry',
      anyText,
      '/etc/ingress-controller/telemetry/opentelemetry.toml',
      'not available: no such file is read',
    ),
  ),
  'opentelemetry-operation-name': accessNeutral(
    defineSetting(anyText, '', 'name of the spans, with nginx variables; empty for the path'),
  ),
  'opentelemetry-trust-incoming-span': accessNeutral(
    defineSetting(flag, true, 'continues the trace of a request’s traceparent header'),
  ),
  'otlp-collector-host': accessNeutral(
    defineSetting(anyText, '', 'host of the OTLP gRPC collector; empty for OTEL_EXPORTER_OTLP_ENDPOINT'),
  ),
  'otlp-collector-port': accessNeutral(
    defineSetting(textMatching(/^[0-9]{1,5}$/, 'a port'), '4317', 'port of the collector'),
  ),
  'otel-service-name': accessNeutral(defineSetting(anyText, 'nginx', 'service.name of the spans')),
  'otel-sampler': accessNeutral(
    defineSetting(oneOf(['AlwaysOn', 'AlwaysOff', 'TraceIdRatioBased']), 'AlwaysOn', 'which traces are sampled'),
  ),
  'otel-sampler-ratio': accessNeutral(defineSetting(decimal, '0.01', 'the share that TraceIdRatioBased samples')),
  'otel-sampler-parent-based': accessNeutral(
    defineSetting(flag, true, 'follows the sampling decision of a trusted traceparent header'),
  ),
  'otel-max-queuesize': accessNeutral(
    defineSetting(integerFrom(1), 2048, 'spans that may wait for the collector; more are dropped'),
  ),
  'otel-schedule-delay-millis': accessNeutral(
    defineSetting(integerFrom(0), 5000, 'longest wait before spans are exported'),
  ),
  'otel-max-export-batch-size': accessNeutral(defineSetting(integerFrom(1), 512, 'most spans in one export')),
}
