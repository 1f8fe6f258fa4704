// Determines which health check node ports are open and what they respond. External load balancers probe these ports
// for Services with `externalTrafficPolicy: Local`; the daemon serves them. Source: kube-proxy 1.36
// pkg/proxy/healthcheck/service_health.go.

import type { PortView } from './sections/section.ts'

/** A Service's health check node port and its number of local endpoints. */
export interface HealthCheck {
  readonly namespace: string
  readonly name: string
  readonly port: number
  /**
   * The number of distinct addresses of ready endpoints on this node. COMPAT: as in kube-proxy, an endpoint counts even
   * if its EndpointSlice has only ports that the Service does not have.
   */
  readonly localEndpoints: number
}

/** The HTTP response of a health check node port. */
export interface HealthCheckAnswer {
  readonly status: 200 | 503
  readonly headers: { readonly [name: string]: string }
  readonly body: string
}

/**
 * Returns the Services that have a health check node port, by `namespace/name`. Terminating endpoints are not counted.
 */
export function healthChecks(ports: readonly PortView[]): ReadonlyMap<string, HealthCheck> {
  const checks = new Map<string, HealthCheck>()
  // `localReady` is already the count for the whole Service, so all ports of a Service produce the same entry.
  for (const { facts: portInfo, localReady = 0 } of ports) {
    const { namespace, serviceName: name, healthCheckNodePort: port } = portInfo
    if (port !== undefined) checks.set(`${namespace}/${name}`, { namespace, name, port, localEndpoints: localReady })
  }
  return checks
}

/**
 * Builds the response to any request on a health check node port: 200 if the node has an endpoint and the proxy is
 * healthy, and otherwise 503.
 */
export function healthCheckAnswer(
  service: { readonly namespace: string; readonly name: string },
  localEndpoints: number,
  isProxyHealthy: boolean,
): HealthCheckAnswer {
  // The JSON is written by hand to match the layout of kube-proxy's response.
  const body = [
    '{',
    '\t"service": {',
    `\t\t"namespace": ${JSON.stringify(service.namespace)},`,
    `\t\t"name": ${JSON.stringify(service.name)}`,
    '\t},',
    `\t"localEndpoints": ${localEndpoints},`,
    `\t"serviceProxyHealthy": ${isProxyHealthy}`,
    '}',
  ].join('\n')
  const headers = {
    'Content-Type': 'application/json',
    'X-Content-Type-Options': 'nosniff',
    'X-Load-Balancing-Endpoint-Weight': String(localEndpoints),
  }
  return { status: localEndpoints > 0 && isProxyHealthy ? 200 : 503, headers, body }
}
