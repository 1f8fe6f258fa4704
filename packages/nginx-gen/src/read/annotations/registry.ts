// The list of all built-in annotation families. A family is a group of related annotations, such as all `cors-*` ones,
// with the code that parses them and renders their nginx directives.
//
// The order of the list matters. An nginx location is printed in fixed sections, such as `access` and `rewrite`. If
// several families add directives to one section, these appear in the order of the list.

import type { Annotation, Family } from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { affinity } from './affinity.ts'
import { backendProtocolFamily } from './backend-protocol.ts'
import { balancing } from './balancing.ts'
import { basicAuth } from './basic-auth.ts'
import { canary } from './canary.ts'
import { clientCertificates } from './client-certificates.ts'
import { cors } from './cors.ts'
import { customHeaders } from './custom-headers.ts'
import { errorHandling } from './default-backend.ts'
import { externalAuth } from './external-auth.ts'
import { logs } from './logs.ts'
import { mirror } from './mirror.ts'
import { modsecurity } from './modsecurity.ts'
import { proxy } from './proxy.ts'
import { proxyTls } from './proxy-tls.ts'
import { rateLimit } from './rate-limit.ts'
import { redirect } from './redirect.ts'
import { rewrite } from './rewrite.ts'
import { http2Push, serverAnnotations } from './server.ts'
import { snippets } from './snippets.ts'
import { sourceRanges } from './source-ranges.ts'
import { sslRedirect } from './ssl-redirect.ts'
import { tracing } from './tracing.ts'
import { wwwRedirect } from './www-redirect.ts'

/** All built-in families. Their type adds what only built-in ones must state, such as a Gateway API equivalent. */
export const builtInFamilies: readonly BuiltInFamily<unknown>[] = [
  canary,
  affinity,
  balancing,
  serverAnnotations,
  wwwRedirect,
  mirror,
  sslRedirect,
  logs,
  sourceRanges,
  cors,
  externalAuth,
  basicAuth,
  clientCertificates,
  rateLimit,
  proxy,
  customHeaders,
  snippets,
  errorHandling,
  redirect,
  rewrite,
  http2Push,
  backendProtocolFamily,
  proxyTls,
  modsecurity,
  tracing,
]

/** All built-in annotation families in rendering order, with the type that user-defined families also have. */
export const families: readonly Family<unknown>[] = [...builtInFamilies]

/** The definitions of all built-in annotations, for reference pages, linters and the admission webhook. */
export const annotations: readonly Annotation<unknown>[] = families.flatMap((family) => family.annotations)

/**
 * Describes the Gateway API equivalent of an annotation. Returns an empty string if there is none, or if the name is
 * unknown.
 */
export function gatewayEquivalentOf(name: string): string {
  for (const family of builtInFamilies) {
    const annotation = family.annotations.find(({ names }) => names.includes(name))
    if (annotation !== undefined) return annotation.gatewayApi ?? family.gatewayApi
  }
  return ''
}
