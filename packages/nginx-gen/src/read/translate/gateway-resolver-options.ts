// The options for kube-model's `resolveGateways`, which validates Gateway API objects and follows their references. Its
// callbacks, defined here, tell it what nginx supports.
//
// An ExtensionRef filter of a rule names a ConfigMap whose keys are annotation names, and `features` are such
// annotations after parsing. A `Fault` is an error, with the reason and message for a status condition.

import { type ConfigMap, quoteFound, type Secret } from '@kubewire/kube-model'
import {
  type Fault,
  type Gateway,
  type GatewayClass,
  type GatewayReference,
  isFault,
  type ResolveOptions,
} from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { readCertificate } from '../../language/encoding/certificate.ts'
import { certificateLabel, whyBundleUnloadable } from '../../language/encoding/key-material.ts'
import { isValidPcre } from '../../language/values/compiles.ts'
import { rewrite } from '../annotations/rewrite.ts'
import { type GatewayOptions, objectVersionKey, sharesAddress } from '../flags/gateway-options.ts'
import { featureOf } from '../model/annotation.ts'
import { extensionRefKey } from '../model/gateway-keys.ts'
import { anchorRegex, retryableStatusCodes } from '../model/gateway-values.ts'
import { type CertificateOrError, createCertificateStore } from './certificate-store.ts'
import type { ReadContext } from './drafts.ts'
import { settingsBytes, whyRouteTooLarge } from './expanded-size.ts'
import {
  type ExtensionRefCache,
  type ExtensionRefSettings,
  nginxRejectionOf,
  readExtensionRefs,
} from './gateway-extensions.ts'
import { readGatewayParameters } from './gateway-parameters.ts'
import { readGatewayPolicy } from './gateway-policy.ts'
import { listenerSocketOrError, rejectedListenerSocket } from './gateway-sockets.ts'
import { streamListenerError } from './gateway-streams.ts'
import type { IngressReader } from './read-ingress.ts'
import { createNamespaceFilter } from './select.ts'

/**
 * Returns the resolver's options, which describe what nginx supports. Its callbacks add the ExtensionRef filters that
 * they read to `extensionRefCache`.
 */
export function buildResolverOptions(
  context: ReadContext,
  ingressReader: IngressReader,
  extensionRefCache: ExtensionRefCache,
): ResolveOptions {
  const gatewayOptions = context.options.gateway as GatewayOptions
  const { controllerName, assumedClasses, assumesCertificates } = gatewayOptions
  const readCachedExtensionRefs = (
    namespace: string,
    references: readonly GatewayReference[],
  ): ExtensionRefSettings | Fault => {
    const key = extensionRefKey(namespace, references)
    // The cache key contains only names, so a reference to another kind must not share the entry of a ConfigMap.
    const isCacheable = references.every(({ group, kind }) => !group && kind === 'ConfigMap')
    if (!isCacheable) return readExtensionRefs(context, ingressReader, namespace, references)
    const refSettings = extensionRefCache.get(key) ?? readExtensionRefs(context, ingressReader, namespace, references)
    extensionRefCache.set(key, refSettings)
    return refSettings
  }
  return {
    controllerName,
    assumedClasses,
    assumesCertificates,
    retryCodes: retryableStatusCodes,
    // nginx supports TLS, TCP and UDP listeners, TLS and HTTPS listeners on one port, and the ExternalAuth filter.
    servesStreams: true,
    terminatesTls: true,
    terminatedRouteKinds: ['TLSRoute'],
    mixesTlsAndHttps: true,
    mixesTerminatedTlsAndHttps: false,
    asksExternalAuth: true,
    checkParameters: (gatewayClass, gateway) => parametersError(context, ingressReader, gatewayClass, gateway),
    // `copies` is the number of listener and hostname pairs to which the route attaches.
    checkSize: ({ namespace }, rules, copies) =>
      whyRouteTooLarge(rules, copies, (filters) =>
        rewriteBytes(extensionRefCache.get(extensionRefKey(namespace, filters.extensions))),
      ),
    checkExtensions: (namespace, references) => {
      const refSettings = readCachedExtensionRefs(namespace, references)
      return isFault(refSettings) ? refSettings : undefined
    },
    skipsVerification: (namespace, references) => {
      const refSettings = readCachedExtensionRefs(namespace, references)
      return !isFault(refSettings) && refSettings.skipsTlsVerification
    },
    watches: createNamespaceFilter(context.snapshot, context.options),
    // A "socket" names the port that serves a listener, such as `https` or `shop/edge:443`. For a rejected listener,
    // `reachedSocketOf` gives the port at which its clients would arrive.
    socketOf: (gateway, listener) =>
      streamListenerError({ context, ingressReader }, gateway, listener) ??
      listenerSocketOrError(context.options, gatewayOptions, gateway, listener),
    reachedSocketOf: (gateway, listener) => rejectedListenerSocket(context.options, gatewayOptions, gateway, listener),
    // If an earlier certificate of a Secret is still served, this gives the error in the Secret's latest version.
    checkRenewal: (secret) => context.renewalErrorOf?.(secret),
    // These three checks return an error message. Input that looks valid still fails if nginx has rejected it in an
    // earlier configuration (`nginxRejectionOf`).
    checkCertificate: (secret) => {
      const certificateOrError = readTlsSecret(context, secret)
      return typeof certificateOrError === 'string'
        ? certificateOrError
        : nginxRejectionOf(context, objectVersionKey(secret))
    },
    checkCaBundle: (configMap) =>
      whyCaBundleInvalid(configMap) ?? nginxRejectionOf(context, objectVersionKey(configMap)),
    // nginx receives the pattern anchored by `anchorRegex`, so that form must compile too.
    checkRegex: (pattern) =>
      isValidPcre(pattern) && isValidPcre(anchorRegex(pattern))
        ? nginxRejectionOf(context, anchorRegex(pattern))
        : `${quoteFound(pattern)} is not a valid regular expression`,
  }
}

/**
 * Returns the bytes that ExtensionRef filters add for each match of a rule. With `rewrite-target`, each match gets its
 * own copy of their settings. Otherwise the result is 0.
 */
function rewriteBytes(refSettings: ExtensionRefSettings | Fault | undefined): number {
  if (refSettings === undefined || isFault(refSettings)) return 0
  return featureOf(refSettings.features, rewrite).target === undefined ? 0 : settingsBytes(refSettings.features)
}

/** Returns the first error in the `parametersRef` of a GatewayClass, or of `gateway` if it is given. */
function parametersError(
  context: ReadContext,
  reader: IngressReader,
  gatewayClass: GatewayClass | undefined,
  gateway: Gateway | undefined,
): Fault | undefined {
  const gatewayOptions = context.options.gateway as GatewayOptions
  const parameters = readGatewayParameters(context.snapshot, gatewayOptions, gatewayClass, gateway)
  if (isFault(parameters)) return parameters
  const policy = gateway && readGatewayPolicy(context, reader, gateway)
  if (isFault(policy)) return policy
  const sharesIngressAddress = gateway !== undefined && sharesAddress(gatewayOptions, gateway)
  const hasParameters = Object.values(parameters).some(Boolean)
  const message = 'parameters need a Service for the Gateway; see --gateway-service-type'
  return sharesIngressAddress && hasParameters ? { reason: 'InvalidParameters', path: 'spec', message } : undefined
}

const whyCaBundleInvalid = memoizeByIdentity(({ data }: ConfigMap): string | undefined => {
  // `caBundleFile` trims it too.
  const pem = data?.['ca.crt']?.trim() ?? ''
  if (readCertificate(pem) === undefined) return 'ca.crt is not a valid PEM certificate'
  const error = whyBundleUnloadable(pem, certificateLabel)
  return error && `ca.crt is not a valid PEM certificate: ${error}`
})

/** Returns the certificate in a Secret, or an error message. */
export function readTlsSecret(context: ReadContext, { metadata }: Secret): CertificateOrError {
  return createCertificateStore(context).read(metadata?.namespace ?? '', metadata?.name ?? '')
}
