// Converts values of Gateway API objects to the form that nginx needs: CA bundles and regexes. It also lists the status
// codes that nginx can retry. Translation checks these values, and rendering writes them.

import type { ConfigMap } from '@kubewire/kube-model'
import type { ResolvedRoute } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { hashText } from '../../language/encoding/hash.ts'
import type { ConfigFile } from './tls.ts'

/** Returns a file that concatenates the `ca.crt` of these ConfigMaps. */
export const caBundleFile: (bundles: readonly ConfigMap[]) => ConfigFile = memoizeByIdentity(
  (bundles: readonly ConfigMap[]) => {
    const content = bundles.map(({ data }) => `${data?.['ca.crt']?.trim()}\n`).join('')
    return { name: `ca-${hashText(content)}.pem`, content, isSecret: false }
  },
)

/** The CAs of a BackendTLSPolicy with `wellKnownCACertificates: System`. */
export const systemCaFile = '/etc/ssl/certs/ca-certificates.crt'

/** Anchors a route's regex for PCRE, so that it must match the whole value. */
export function anchorRegex(pattern: string): string {
  // Move a leading `(?i)` (ignore case) before the anchor, once. The migration tool ingress2gateway repeats it for a
  // host with a canary.
  const body = pattern.replace(/^(?:\(\?i\))+/, '')
  const flags = pattern.startsWith('(?i)') ? '(?i)' : ''
  return `${flags}^(?:${body})$`
}

/** The status codes on which `proxy_next_upstream` can retry. */
export const retryableStatusCodes: readonly number[] = [403, 404, 429, 500, 502, 503, 504]

/** Returns the path, header and query regexes of a route's rules, anchored as nginx receives them. */
export function anchoredRouteRegexes(rules: ResolvedRoute['rules']): readonly string[] {
  return rules
    .flatMap(({ matches }) => matches)
    .flatMap(({ pathType, path, headers, queryParams }) => [
      { type: pathType, value: path },
      ...headers,
      ...queryParams,
    ])
    .filter(({ type }) => type === 'RegularExpression')
    .map(({ value }) => anchorRegex(value))
}
