// Names the nginx variables through which Gateway API filters change request headers or pass them to an ExternalAuth
// service, and classifies those headers. Lua writes the variables and directives in nginx.conf read them, so both sides
// take the names from here. A "managed" header is one that nginx sets itself when it proxies, such as `Host`.

import { headerVariable, type RequestHeader } from '../../nginx-conf/request-headers.ts'

/** Returns the variable through which a filter changes a managed header: `Host` gives `gateway_host_header`. */
export function managedHeaderVariable(header: string): string {
  return `gateway_${header.toLowerCase().replaceAll(/\W/g, '_')}_header`
}

/**
 * Reports whether a header contains the client's address. The variable of such a header must be defined by `map`,
 * because `set` would read the address before nginx's realip module has replaced the proxy's with the client's.
 */
export function hasClientAddress({ name }: RequestHeader): boolean {
  return /^x-(?:real-ip|forwarded-for)$/i.test(name)
}

/**
 * Returns the name, without `$`, of the variable that contains a header's value. For a managed header, such as
 * X-Forwarded-For, that is the value that nginx sends and not the client's. Any other header gives `http_<name>`.
 */
export function headerValueVariable(header: string, managedHeaders: readonly RequestHeader[]): string {
  const managedHeader = managedHeaders.find(
    ({ name }) => name.toLowerCase() === header.toLowerCase().replaceAll('_', '-'),
  )
  return managedHeader === undefined ? headerVariable(header).slice(1) : managedHeaderVariable(managedHeader.name)
}

/**
 * Common headers that nginx.conf declares for every request to an ExternalAuth service. A filter that lists only these
 * in `allowedHeaders` needs no new directive, and so no reload. The variables of the headers that it does not list stay
 * empty, and nginx does not send empty headers.
 */
export const predeclaredAuthHeaders: readonly string[] = [
  ...['accept', 'cookie', 'origin', 'proxy-authorization', 'referer', 'user-agent', 'x-api-key', 'x-requested-with'],
  ...['x-forwarded-for', 'x-forwarded-host', 'x-forwarded-proto', 'x-real-ip', 'x-request-id'],
]

/** Reports whether a name from `allowedHeaders` is in `predeclaredAuthHeaders`. */
export function isPredeclaredAuthHeader(header: string): boolean {
  return predeclaredAuthHeaders.includes(header.toLowerCase())
}

/** Returns the variable for one of the `predeclaredAuthHeaders`. Lua fills it only if the filter lists that header. */
export function authHeaderVariable(header: string): string {
  return `gateway_sent_${header.toLowerCase().replaceAll('-', '_')}`
}
