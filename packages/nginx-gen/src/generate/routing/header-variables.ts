// The variables that hold the request headers of a rule with filters.

import { headerVariable, type RequestHeader } from '../nginx-conf/request-headers.ts'

/** The variable through which a filter changes a header that nginx sets itself. */
export function managedVariable(header: string): string {
  return `gateway_${header.toLowerCase().replaceAll(/\W/g, '_')}_header`
}

/** The variables of these headers are maps: `set` would read the address before nginx has replaced it. */
export function hasClientAddress({ name }: RequestHeader): boolean {
  return /^x-(?:real-ip|forwarded-for)$/i.test(name)
}

/** The variable with a header's value. One that nginx sets for backends, such as X-Forwarded-For, has nginx's value and not the client's. */
export function valueVariable(header: string, managed: readonly RequestHeader[]): string {
  const own = managed.find(({ name }) => name.toLowerCase() === header.toLowerCase().replaceAll('_', '-'))
  return own === undefined ? headerVariable(header).slice(1) : managedVariable(own.name)
}

/** nginx needs the names of a subrequest's headers in advance. Every ExternalAuth subrequest has these, and omits the empty ones. */
export const usualAuthHeaders: readonly string[] = [
  ...['accept', 'cookie', 'origin', 'proxy-authorization', 'referer', 'user-agent', 'x-api-key', 'x-requested-with'],
  ...['x-forwarded-for', 'x-forwarded-host', 'x-forwarded-proto', 'x-real-ip', 'x-request-id'],
]

/** Whether a name in `allowedHeaders` is one of those. */
export function isUsualAuthHeader(header: string): boolean {
  return usualAuthHeaders.includes(header.toLowerCase())
}

/** The variable that Lua fills if the filter lists that header. */
export function sentVariable(header: string): string {
  return `gateway_sent_${header.toLowerCase().replaceAll('-', '_')}`
}
