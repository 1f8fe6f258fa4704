// Parses the annotations that apply to a whole host: `server-alias`, `ssl-ciphers`, `ssl-prefer-server-ciphers` and
// `ssl-passthrough`. If several Ingresses of a host set one, read/translate/ uses the oldest, except that any of them
// can turn on passthrough. This file also parses and renders `http2-push-preload`, which applies to a location.

import { quoteFound } from '@kubewire/kube-model'
import { directive } from '../../language/syntax/node.ts'
import { compileNativePattern } from '../../language/values/native-pattern.ts'
import { flag, listOf, serverName, textMatching } from '../../language/values/values.ts'
import { textOrRegex } from '../config-map/values.ts'
import { resourceLimits } from '../flags/budgets.ts'
import { hasHttp2Directive } from '../flags/nginx-version.ts'
import { defineAnnotation, type ResolveContext } from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { at } from '../model/placed-output.ts'

/** The settings that one Ingress requests for its hosts. */
export interface ServerAnnotations {
  readonly aliases: readonly string[]
  readonly ciphers: string | undefined
  readonly prefersServerCiphers: boolean | undefined
  readonly passthrough: boolean
}

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it, or `refuse` the whole Ingress.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `protective`: the annotation restricts access.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
const serverAlias = defineAnnotation({
  names: ['server-alias'],
  access: 'simulated',
  group: 'routing',
  scope: 'ingress',
  risk: 'High',
  // `unvalidated` is the parser for `--enable-annotation-validation=false`.
  value: { ...listOf(serverName), unvalidated: listOf(textOrRegex) },
  invalid: 'refuse',
  fallback: 'no further names',
  summary: 'further names of the host; ~ begins a regex',
  tier: 1,
  gatewayApi: 'HTTPRoute: additional hostnames',
})

const sslCiphers = defineAnnotation({
  names: ['ssl-ciphers'],
  access: 'not-simulated',
  protective: true,
  group: 'tls',
  scope: 'ingress',
  risk: 'Low',
  value: textMatching(/^(?:[A-Za-z0-9!:+\-_]|@STRENGTH|@SECLEVEL=[0-5])+$/, 'an OpenSSL cipher list'),
  invalid: 'refuse',
  fallback: 'the ConfigMap value',
  summary: 'ciphers of the host',
  tier: 3,
})

const sslPreferServerCiphers = defineAnnotation({
  names: ['ssl-prefer-server-ciphers'],
  access: 'harmless',
  group: 'tls',
  scope: 'ingress',
  risk: 'Low',
  value: flag,
  invalid: 'ignore',
  fallback: 'true',
  summary: 'lets the server choose among common ciphers',
  tier: 3,
})

const sslPassthrough = defineAnnotation({
  names: ['ssl-passthrough'],
  access: 'not-simulated',
  group: 'tls',
  scope: 'ingress',
  risk: 'Low',
  value: flag,
  invalid: 'refuse',
  fallback: 'false',
  summary: 'passes TLS through to the Service by SNI; needs --enable-ssl-passthrough',
  tier: 2,
  gatewayApi: 'TLSRoute on a listener with mode Passthrough, which may share its port with HTTPS',
})

/**
 * The family (group of annotations that are parsed together) for host-wide settings. It renders nothing in a location.
 * An empty `gatewayApi` means that the family as a whole has no Gateway API equivalent.
 */
export const serverAnnotations: BuiltInFamily<ServerAnnotations> = {
  name: 'server',
  annotations: [serverAlias, sslCiphers, sslPreferServerCiphers, sslPassthrough],
  gatewayApi: '',
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read, context) => ({
    aliases: checkRegexAliases(read(serverAlias) ?? [], context),
    ciphers: read(sslCiphers),
    prefersServerCiphers: read(sslPreferServerCiphers),
    passthrough: read(sslPassthrough) ?? false,
  }),
}

/**
 * Returns the aliases unchanged, or rejects the Ingress and returns none if it has too many regex aliases or a slow
 * one. nginx tries regex aliases on requests for any host without an exact server name, so they can slow down the hosts
 * of other namespaces too.
 */
function checkRegexAliases(aliases: readonly string[], context: ResolveContext): readonly string[] {
  const regexes = aliases.filter((alias) => alias.startsWith('~'))
  if (regexes.length > resourceLimits.maxRegexAliases) {
    context.refuse(serverAlias, `expected at most ${resourceLimits.maxRegexAliases} regexes, got ${regexes.length}`)
    return []
  }
  // Estimates the backtracking steps for a host name of 64 characters. `true` ignores case, as nginx does here.
  const slow = regexes.find(
    (alias) => compileNativePattern(alias.slice(1), true).worstCaseSteps(64) > resourceLimits.maxAliasBacktrackSteps,
  )
  if (slow === undefined) return aliases
  context.refuse(
    serverAlias,
    `the regex ${quoteFound(slow)} can backtrack too long; avoid nested or adjacent repetitions`,
  )
  return []
}

const http2PushPreload = defineAnnotation({
  names: ['http2-push-preload'],
  access: 'harmless',
  group: 'tls',
  scope: 'location',
  risk: 'Low',
  value: flag,
  invalid: 'refuse',
  fallback: 'false',
  summary: 'HTTP/2 server push for Link preload headers; ignored from nginx 1.25.1',
  tier: 3,
})

/**
 * The annotation family for `http2-push-preload`. It renders nothing for nginx 1.25.1 or later, which has no server
 * push.
 */
export const http2Push: BuiltInFamily<boolean> = {
  name: 'http2-push',
  annotations: [http2PushPreload],
  gatewayApi: '',
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read) => read(http2PushPreload) ?? false,
  render: (on, { options }) =>
    // nginx 1.25.1 both added the `http2` directive and removed server push. `response` is a section of the location.
    on && !hasHttp2Directive(options) ? [at('response', directive('http2_push_preload', 'on'))] : [],
}
