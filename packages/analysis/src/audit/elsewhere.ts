// Annotations in the words of Gateway API 1.x: the field that does the same, or nearly. What is not here needs a policy
// of the chosen implementation. Source: Gateway API reference (HTTPRoute, TLSRoute, BackendTLSPolicy, GEPs).

const rows: readonly (readonly [pattern: RegExp, place: string])[] = [
  [/^canary-by-header/, 'HTTPRoute: a separate rule with matches.headers'],
  [
    /^canary-by-cookie$/,
    'HTTPRoute: matches.headers on Cookie with RegularExpression, where the implementation supports it',
  ],
  [/^canary/, 'HTTPRoute: backendRefs with weight'],
  [
    /^rewrite-target$/,
    'HTTPRoute: URLRewrite filter with ReplaceFullPath or ReplacePrefixMatch; capture groups need an ExtensionRef of ingress-ts',
  ],
  [
    /^use-regex$/,
    'HTTPRoute: path match RegularExpression; the syntax is implementation-specific, and other rules are unaffected',
  ],
  [/^app-root$/, 'HTTPRoute: Exact / with a RequestRedirect filter'],
  [/^(?:permanent|temporal)-redirect/, 'HTTPRoute: RequestRedirect filter'],
  [/^(?:force-)?ssl-redirect$/, 'a separate HTTPRoute on the HTTP listener: RequestRedirect filter with scheme https'],
  [/^from-to-www-redirect$/, 'HTTPRoute for the other name: RequestRedirect filter with hostname'],
  [/^server-alias$/, 'HTTPRoute: additional hostnames'],
  [/^upstream-vhost$/, 'HTTPRoute: URLRewrite filter with hostname'],
  [/^custom-headers$/, 'HTTPRoute: ResponseHeaderModifier filter'],
  [/^(?:enable-cors|cors-)/, 'HTTPRoute: CORS filter'],
  [/^mirror-/, 'HTTPRoute: RequestMirror filter'],
  [
    /^proxy-(?:connect|read|send)-timeout$/,
    'HTTPRoute: timeouts.backendRequest, a deadline for the whole request and not an idle timeout',
  ],
  [/^proxy-next-upstream/, 'HTTPRoute: retry'],
  [/^backend-protocol$/, 'Service: appProtocol; BackendTLSPolicy for TLS; GRPCRoute for gRPC'],
  [/^proxy-ssl-/, 'BackendTLSPolicy; client certificates of the Gateway in spec.tls.backend'],
  [/^auth-tls-/, 'Gateway: spec.tls.frontend with validation'],
  [/^ssl-passthrough$/, 'TLSRoute on a listener with mode Passthrough'],
  [/^(?:affinity|session-cookie-)/, 'HTTPRoute: sessionPersistence (experimental; not in ingress-ts)'],
  [
    /^auth-(?:url|method|signin|response-headers|cache|request|proxy|always)/,
    'HTTPRoute: an ExtensionRef of ingress-ts, or the ExternalAuth filter (experimental) elsewhere',
  ],
  [
    /^(?:auth-(?:type|secret|realm)|\w+list-source-range|satisfy|limit-|proxy-body-size)/,
    'HTTPRoute: an ExtensionRef of ingress-ts',
  ],
  [/^default-backend$|^custom-http-errors$/, ''],
  [/snippet$/, 'no equivalent: replace it with a filter or policy'],
]

/** Where the annotation's effect is found in Gateway API; empty where only policies of implementations have it. */
export function elsewhereOf(annotation: string): string {
  return rows.find(([pattern]) => pattern.test(annotation))?.[1] ?? ''
}
