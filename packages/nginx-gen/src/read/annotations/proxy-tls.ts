// Parses and renders the annotations `proxy-ssl-*`, which configure TLS to the backend: a client certificate, and a CA
// to verify the backend with. None of them has an effect without `proxy-ssl-secret`.
// Source: ingress-nginx 1.15 annotations/proxyssl.

import { decodeBase64 } from '../../language/encoding/base64.ts'
import { keyMatches } from '../../language/encoding/embedded-key.ts'
import { withIntermediates } from '../../language/encoding/intermediates.ts'
import { certificateLabel, checkKeyPair, whyBundleUnloadable } from '../../language/encoding/key-material.ts'
import { whyTooWeak } from '../../language/encoding/security-level.ts'
import { type ConfigNode, type Directive, directive, interpolated, literal } from '../../language/syntax/node.ts'
import {
  basicChars,
  hostWithVariables,
  integer,
  isNamespacedName,
  onOff,
  textMatching,
} from '../../language/values/values.ts'
import {
  type AnnotationFault,
  defineAnnotation,
  parseObjectReference,
  type ResolveContext,
} from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { at } from '../model/placed-output.ts'
import type { ProxyTls } from '../model/server.ts'
import { crossNamespaceError, missingObjectError, unresolvedVariableError } from './reference-errors.ts'
import { requireKnownVariables } from './variables.ts'

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it, `refuse` the whole Ingress, or `deny` its paths with 503.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `protective`: the annotation restricts access.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
const common = { group: 'proxy', scope: 'ingress', invalid: 'ignore' } as const

const proxySslSecret = defineAnnotation({
  ...common,
  names: ['proxy-ssl-secret'],
  access: 'not-simulated',
  protective: true,
  risk: 'Medium',
  value: basicChars,
  invalid: 'refuse',
  fallback: 'the other proxy-ssl annotations are ignored',
  summary: 'Secret with tls.crt, tls.key and ca.crt for https backends',
  tier: 2,
})

const proxySslCiphers = defineAnnotation({
  ...common,
  names: ['proxy-ssl-ciphers'],
  access: 'not-simulated',
  risk: 'Medium',
  value: textMatching(/^[A-Za-z0-9+:_\-!]+$/, 'an OpenSSL cipher list'),
  fallback: 'DEFAULT',
  summary: 'ciphers towards the backend',
  tier: 3,
})

const proxySslProtocols = defineAnnotation({
  ...common,
  names: ['proxy-ssl-protocols'],
  access: 'not-simulated',
  risk: 'Low',
  value: textMatching(/^TLSv1\.[23](?: TLSv1\.[23])*$/, 'TLSv1.2 and TLSv1.3'),
  fallback: 'TLSv1.2',
  summary: 'TLS versions towards the backend',
  tier: 3,
})

const proxySslName = defineAnnotation({
  ...common,
  names: ['proxy-ssl-name'],
  access: 'not-simulated',
  risk: 'High',
  value: hostWithVariables,
  fallback: 'the name of the backend',
  summary: 'name to verify and to send as SNI',
  tier: 2,
})

const proxySslServerName = defineAnnotation({
  ...common,
  names: ['proxy-ssl-server-name'],
  access: 'not-simulated',
  risk: 'Low',
  value: onOff,
  fallback: 'off',
  summary: 'sends SNI to the backend',
  tier: 2,
})

const proxySslVerify = defineAnnotation({
  ...common,
  names: ['proxy-ssl-verify'],
  access: 'simulated',
  protective: true,
  risk: 'Low',
  invalid: 'deny',
  value: { ...onOff, parse: (text) => (/^(?:false|off|no)$/i.test(text) ? 'off' : onOff.parse(text)) },
  fallback: 'off',
  summary: 'verifies the certificate of the backend',
  tier: 2,
  gatewayApi: 'on: BackendTLSPolicy; off: an ExtensionRef of ingress-ts, together with backend-protocol',
})

const proxySslVerifyDepth = defineAnnotation({
  ...common,
  names: ['proxy-ssl-verify-depth'],
  access: 'not-simulated',
  risk: 'Low',
  value: integer,
  fallback: '1',
  summary: 'maximum depth of the certificate chain',
  tier: 3,
})

/**
 * The family (group of related annotations) for TLS to the backend. `resolve` combines the annotations into one value,
 * which is `undefined` without a usable `proxy-ssl-secret`. `render` turns that value into a location's directives.
 */
export const proxyTls: BuiltInFamily<ProxyTls | undefined> = {
  name: 'proxy-tls',
  annotations: [
    proxySslSecret,
    proxySslCiphers,
    proxySslProtocols,
    proxySslName,
    proxySslServerName,
    proxySslVerify,
    proxySslVerifyDepth,
  ],
  gatewayApi: 'BackendTLSPolicy; client certificates of the Gateway in spec.tls.backend',
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read, context) => {
    const name = read(proxySslSecret)
    if (name === undefined) {
      // Without a Secret, `proxy-ssl-verify` has no effect, so a malformed value is ignored instead of causing 503.
      if (!context.has(proxySslSecret) && read({ ...proxySslVerify, invalid: 'ignore' }) === 'on')
        context.warn(proxySslVerify, 'it needs proxy-ssl-secret', 'the certificate of the backend is not verified')
      return undefined
    }
    const files = readProxySslSecret(name, context)
    // Only an error has a `message`.
    if ('message' in files) {
      context.deny(proxySslSecret, files)
      return undefined
    }
    if (files.ca === undefined && read(proxySslVerify) === 'on')
      context.deny(proxySslSecret, 'proxy-ssl-verify needs ca.crt in the Secret')
    return {
      caFile: files.ca === undefined ? undefined : context.addFile('ca', files.ca),
      pairFile: files.pair === undefined ? undefined : context.addFile('pair', files.pair),
      ciphers: read(proxySslCiphers) ?? 'DEFAULT',
      protocols: (read(proxySslProtocols) ?? 'TLSv1.2').split(' ').sort().join(' '),
      verify: read(proxySslVerify) === 'on',
      // A missing, zero or negative depth becomes 1.
      verifyDepth: Math.max(read(proxySslVerifyDepth) || 1, 1),
      name: requireKnownVariables(proxySslName, read(proxySslName), context),
      serverName: read(proxySslServerName) === 'on',
    }
  },
  render: (value, { filePath, setHeader }) => {
    // `setHeader` is the directive with which the location sets request headers, so it reveals the backend's protocol.
    const isGrpc = setHeader === 'grpc_set_header'
    return value === undefined
      ? []
      : [at('pass', ...renderProxyTls(value, filePath, isGrpc ? 'grpc_ssl' : 'proxy_ssl'))]
  },
}

/**
 * Renders the backend TLS directives for a `server` block. COMPAT: as in the SERVER section of ingress-nginx's
 * template, `proxy_ssl_server_name` is omitted unless `proxy-ssl-name` is set.
 */
export function renderServerProxyTls(value: ProxyTls, filePath: (name: string) => string): ConfigNode[] {
  const nodes = renderProxyTls(value, filePath, 'proxy_ssl')
  return value.name === undefined ? nodes.filter(({ name }) => name !== 'proxy_ssl_server_name') : nodes
}

/** Renders the backend TLS directives, whose names start with `prefix`. */
function renderProxyTls(
  value: ProxyTls,
  filePath: (name: string) => string,
  prefix: 'grpc_ssl' | 'proxy_ssl',
): Directive[] {
  const nodes: Directive[] = []
  if (value.caFile !== undefined) {
    nodes.push(
      directive(`${prefix}_trusted_certificate`, literal(filePath(value.caFile))),
      directive(`${prefix}_ciphers`, literal(value.ciphers)),
      directive(`${prefix}_protocols`, ...value.protocols.split(' ').map(literal)),
      directive(`${prefix}_verify`, value.verify ? 'on' : 'off'),
      directive(`${prefix}_verify_depth`, value.verifyDepth),
    )
  }
  if (value.name !== undefined) nodes.push(directive(`${prefix}_name`, interpolated(value.name)))
  nodes.push(directive(`${prefix}_server_name`, value.serverName ? 'on' : 'off'))
  if (value.pairFile !== undefined) {
    const file = literal(filePath(value.pairFile))
    nodes.push(directive(`${prefix}_certificate`, file), directive(`${prefix}_certificate_key`, file))
  }
  return nodes
}

/**
 * Returns the CA bundle (`ca`) and the client certificate followed by its key (`pair`) from a Secret, or the reason why
 * the Secret cannot be used.
 */
function readProxySslSecret(
  name: string,
  context: ResolveContext,
): { ca: string | undefined; pair: string | undefined } | AnnotationFault {
  if (!isNamespacedName(name)) return { message: 'expected namespace/name' }
  const reference = parseObjectReference(name, context.namespace)
  if (reference.namespace !== context.namespace && !context.settings['allow-cross-namespace-resources']) {
    return crossNamespaceError('Secret', name)
  }
  const data = context.snapshot.secrets.get(reference.name, reference.namespace)?.data
  if (data === undefined) return missingObjectError('Secret', name, reference)
  const certificate = decodeBase64(data['tls.crt'])
  const key = decodeBase64(data['tls.key'])
  const roots = decodeBase64(data['ca.crt'])
  const caError = roots === undefined ? undefined : whyBundleUnloadable(roots, certificateLabel)
  if (caError !== undefined) return { message: `ca.crt of Secret ${name} is not a valid certificate: ${caError}` }
  const ca = roots && withIntermediates(roots, certificate, context.options.keyMatches)
  if (certificate === undefined || key === undefined) {
    return ca === undefined
      ? (unresolvedVariableError(name, data, ['ca.crt', 'tls.crt', 'tls.key']) ?? {
          message: `Secret ${name} has neither ca.crt nor tls.crt and tls.key`,
        })
      : { ca, pair: undefined }
  }
  const checked = checkKeyPair(certificate, key, context.options.keyMatches ?? keyMatches)
  const { securityLevel = 0, rejectsWeakSignatures } = context.options.host ?? {}
  const pairError = typeof checked === 'string' ? checked : whyTooWeak(checked, securityLevel, rejectsWeakSignatures)
  if (pairError !== undefined) return { message: `Secret ${name} cannot be used: ${pairError}` }
  return { ca, pair: `${certificate.trimEnd()}\n${key.trimEnd()}\n` }
}
