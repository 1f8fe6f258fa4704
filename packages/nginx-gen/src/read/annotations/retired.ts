// Annotations of older ingress-nginx releases that no longer have any effect. Translation and the admission webhook
// warn about them.

/** The annotation names, without the prefix. */
export const retiredAnnotations: readonly string[] = [
  'enable-influxdb',
  'influxdb-measurement',
  'influxdb-port',
  'influxdb-host',
  'influxdb-server-name',
  'secure-verify-ca-secret',
  'global-rate-limit',
  'global-rate-limit-window',
  'global-rate-limit-key',
  'global-rate-limit-ignored-cidrs',
  'enable-opentracing',
  'opentracing-trust-incoming-span',
  'jaeger-collector-host',
  'add-base-url',
  'base-url-scheme',
  'session-cookie-hash',
  'secure-backends',
  'grpc-backend',
  'lua-resty-waf',
]
