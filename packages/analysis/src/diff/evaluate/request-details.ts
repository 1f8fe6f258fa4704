// Lists the details of a simulated request: the headers and settings that do not affect access, but whose changes
// `diff` still reports.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Model, Trace } from '@kubewire/nginx-gen'
import { flattenValue } from '../report/flatten-value.ts'
import type { AccessAnswer } from './answer.ts'

/**
 * Returns a function that takes a location's settings (`features`) and lists those that differ from the defaults
 * (`plain`). It lists only settings whose effect a single request does not show, such as affinity and timeouts.
 */
export const nonDefaultSettings: (model: Model) => (features: Model['plain']) => Record<string, string> =
  memoizeByIdentity(({ plain }: Model) => {
    const defaults = flattenValue(plain)
    const isInvisibleInTrace = (leaf: string): boolean =>
      /^(affinity|balancing|mirror|error-handling|proxy|external-auth)\./.test(leaf) &&
      !/\.(bodySize|requestBuffering|url|host|responseHeaders)$/.test(leaf)
    return memoizeByIdentity((features: Model['plain']) =>
      Object.fromEntries(
        [...flattenValue(features)].filter(([leaf, value]) => isInvisibleInTrace(leaf) && defaults.get(leaf) !== value),
      ),
    )
  })

/**
 * Headers that are not compared as text, because they depend on the client or are compared by their effect in a
 * browser.
 */
const omittedHeader = /^(x-real-ip|x-forwarded-for|strict-transport-security|vary|access-control-.*)$/

/** Returns the request and response headers of a proxied request, and the protocol that nginx uses to the backend. */
export function proxyDetails({ outcome, responseHeaders }: Trace): AccessAnswer['details'] {
  if (outcome.kind !== 'proxy') return {}
  const details: Record<string, string> = {}
  for (const [label, headers] of Object.entries({ request: outcome.headers, response: responseHeaders }))
    for (const [name, value] of Object.entries(headers))
      if (!omittedHeader.test(name)) details[`${label} header ${name}`] = value
  details['protocol'] = { proxy_pass: 'HTTP/1.1', grpc_pass: 'HTTP/2' }[outcome.by] ?? 'FastCGI'
  return details
}
