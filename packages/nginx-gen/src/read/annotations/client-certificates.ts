// Parses and renders the annotations `auth-tls-*`, which verify client certificates (mutual TLS). They apply to whole
// hosts, and fail closed: if the CA Secret is missing or unusable, every request to those hosts gets 403.
// Source: ingress-nginx 1.15 annotations/authtls.

import { decodeBase64 } from '../../language/encoding/base64.ts'
import { withIntermediates } from '../../language/encoding/intermediates.ts'
import { certificateLabel, crlLabel, whyBundleUnloadable } from '../../language/encoding/key-material.ts'
import { word } from '../../language/syntax/node.ts'
import { isValidPcre } from '../../language/values/compiles.ts'
import {
  basicChars,
  flag,
  integer,
  isNamespacedName,
  nginxArgument,
  oneOf,
  validatedText,
} from '../../language/values/values.ts'
import {
  type AnnotationFault,
  defineAnnotation,
  parseObjectReference,
  type ResolveContext,
} from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { requestHeader } from '../model/placed-output.ts'
import type { ClientAuth } from '../model/server.ts'
import { crossNamespaceError, missingObjectError, unresolvedVariableError } from './reference-errors.ts'
import { requireKnownVariables } from './variables.ts'

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it, or `refuse` the whole Ingress.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `protective`: the annotation restricts access.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `scope`: ingress-nginx's classification. It is `location` here, although the effect is on the whole host.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
const authTlsSecret = defineAnnotation({
  names: ['auth-tls-secret'],
  access: 'not-simulated',
  protective: true,
  group: 'access',
  scope: 'location',
  risk: 'Medium',
  value: basicChars,
  invalid: 'refuse',
  fallback: 'no client certificates',
  summary: 'Secret (namespace/name) with the CA (ca.crt) that verifies client certificates',
  tier: 1,
})

const authTlsVerifyClient = defineAnnotation({
  names: ['auth-tls-verify-client'],
  access: 'simulated',
  protective: true,
  group: 'access',
  scope: 'location',
  risk: 'Medium',
  value: oneOf(['on', 'off', 'optional', 'optional_no_ca']),
  invalid: 'ignore',
  fallback: 'on',
  summary: 'whether a client certificate is required',
  tier: 1,
})

const authTlsVerifyDepth = defineAnnotation({
  names: ['auth-tls-verify-depth'],
  access: 'not-simulated',
  group: 'access',
  scope: 'location',
  risk: 'Low',
  value: integer,
  invalid: 'ignore',
  fallback: '1',
  summary: 'maximum depth of the certificate chain',
  tier: 2,
})

const authTlsErrorPage = defineAnnotation({
  names: ['auth-tls-error-page'],
  access: 'not-simulated',
  group: 'access',
  scope: 'location',
  risk: 'High',
  value: validatedText(
    /^(?=.)(?:@[A-Za-z0-9_-]+|(?:(?:https?:\/\/)?[A-Za-z0-9\-.]+(?::[0-9]{1,5})?)?(?:\/[A-Za-z0-9\-_.]+)*\/?)$/,
    'a URL, a path or @name',
    nginxArgument,
  ),
  invalid: 'refuse',
  fallback: 'status 400',
  summary: 'page for clients whose certificate is missing or bad',
  tier: 2,
})

const authTlsPassCertificate = defineAnnotation({
  names: ['auth-tls-pass-certificate-to-upstream'],
  access: 'not-simulated',
  group: 'access',
  scope: 'location',
  risk: 'Low',
  value: flag,
  invalid: 'refuse',
  fallback: 'false',
  summary: 'sends the certificate to the backend in ssl-client-cert',
  gatewayApi: 'Gateway: spec.tls.frontend with validation, and an ExtensionRef filter with this key',
  tier: 2,
})

const authTlsMatchCn = defineAnnotation({
  names: ['auth-tls-match-cn'],
  access: 'not-simulated',
  protective: true,
  group: 'access',
  scope: 'location',
  risk: 'High',
  value: {
    expected: 'CN= and a regular expression',
    parse: (text) => (text.startsWith('CN=') && text.length > 3 && isValidPcre(text.slice(3)) ? text : undefined),
  },
  invalid: 'refuse',
  fallback: 'any subject',
  summary: 'regex that the subject of the client certificate must match, else 403',
  tier: 3,
})

/**
 * The annotation family for client certificates. `resolve` returns `undefined` if `auth-tls-secret` is not set.
 * `render` adds only the headers for the backend; the verification itself is part of the server block.
 */
export const clientCertificates: BuiltInFamily<ClientAuth | undefined> = {
  name: 'client-certificates',
  annotations: [
    authTlsSecret,
    authTlsVerifyClient,
    authTlsVerifyDepth,
    authTlsErrorPage,
    authTlsPassCertificate,
    authTlsMatchCn,
  ],
  gatewayApi: 'Gateway: spec.tls.frontend with validation',
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read, context): ClientAuth | undefined => {
    const name = read(authTlsSecret)
    if (name === undefined) {
      // `has` is also true for a malformed `auth-tls-secret`, which rejects the Ingress and so needs no warning.
      if (!context.has(authTlsSecret) && read(authTlsVerifyClient) === 'on')
        context.warn(authTlsVerifyClient, 'it needs auth-tls-secret', 'client certificates are not verified')
      return undefined
    }
    if (!isNamespacedName(name)) {
      const reason = 'expected namespace/name'
      context.deny(authTlsSecret, reason, 'the hosts of the Ingress answer 403')
      return { kind: 'denied', reason }
    }
    const verification = {
      verifyClient: read(authTlsVerifyClient) ?? 'on',
      // A depth that is absent, 0 or negative counts as 1.
      depth: Math.max(read(authTlsVerifyDepth) || 1, 1),
      errorPage: requireKnownVariables(authTlsErrorPage, read(authTlsErrorPage), context),
      passCertificate: read(authTlsPassCertificate) ?? false,
      matchCn: read(authTlsMatchCn),
    } as const
    const secret = readCaSecret(name, context)
    // Only an error has a `message`.
    if ('message' in secret) {
      context.deny(authTlsSecret, secret, 'the hosts of the Ingress answer 403')
      return { kind: 'denied', reason: secret.message }
    }
    const crlFile = secret.crl === undefined ? undefined : context.addFile('crl', secret.crl)
    return { kind: 'verify', caFile: context.addFile('ca', secret.ca), crlFile, ...verification }
  },
  render: (_, { server }) => {
    const auth = server.clientAuth
    if (auth?.kind !== 'verify') return []
    return [
      ...(auth.passCertificate ? [requestHeader('ssl-client-cert', word('$ssl_client_escaped_cert'))] : []),
      requestHeader('ssl-client-verify', word('$ssl_client_verify')),
      requestHeader('ssl-client-subject-dn', word('$ssl_client_s_dn')),
      requestHeader('ssl-client-issuer-dn', word('$ssl_client_i_dn')),
    ]
  },
}

/**
 * Returns the CA bundle and the optional revocation list from a Secret, or the reason why the Secret cannot be used.
 */
function readCaSecret(
  name: string,
  context: ResolveContext,
): { ca: string; crl: string | undefined } | AnnotationFault {
  const reference = parseObjectReference(name, context.namespace)
  if (reference.namespace !== context.namespace && !context.settings['allow-cross-namespace-resources']) {
    return crossNamespaceError('Secret', name)
  }
  const data = context.snapshot.secrets.get(reference.name, reference.namespace)?.data
  if (data === undefined) return missingObjectError('Secret', name, reference)
  const unresolved = unresolvedVariableError(name, data, ['ca.crt'])
  if (unresolved !== undefined) return unresolved
  const ca = decodeBase64(data['ca.crt'])
  if (ca === undefined || !ca.includes('CERTIFICATE-----')) return { message: `Secret ${name} has no ca.crt` }
  const caError = whyBundleUnloadable(ca, certificateLabel)
  if (caError !== undefined) return { message: `ca.crt of Secret ${name} has a damaged certificate: ${caError}` }
  const crl = decodeBase64(data['ca.crl'])
  const crlError = crl === undefined ? undefined : whyBundleUnloadable(crl, crlLabel)
  if (crlError !== undefined) return { message: `ca.crl of Secret ${name} is not a valid revocation list: ${crlError}` }
  return { ca: withIntermediates(ca, decodeBase64(data['tls.crt']), context.options.keyMatches), crl }
}
