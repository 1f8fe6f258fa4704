// Resolves the server certificates of a Gateway listener, and selects its settings for validating client certificates.
// One usable server certificate is enough for the listener to serve traffic, even if others have errors. An error is a
// `Fault`: the reason and message of a status condition.

import type { FrontendTls, Gateway, Listener } from '../objects/gateway.ts'
import type { ObjectRef } from '../objects/meta.ts'
import type { Secret } from '../objects/secret.ts'
import { type Fault, isFault } from './conditions.ts'
import { checkCertificateRenewal, type GatewayResolverContext, resolveCertificate } from './references.ts'
import { isTerminatingTlsListener } from './route-kinds.ts'

/** The result of resolving a listener's `tls.certificateRefs`. */
export interface ListenerCertificates {
  readonly usableSecrets: readonly Secret[]
  readonly canServe: boolean
  /**
   * The first error among the references, except for missing Secrets that are assumed to exist (see below). If a Secret
   * was updated with an invalid certificate while its previous one is still served, it is both usable and an error.
   */
  readonly referenceError: Fault | undefined
  /**
   * The error of the first missing Secret that is assumed to exist, so that the listener can serve without it. Secrets
   * are assumed only with the option `assumesCertificates`, which is for manifests, as they rarely include keys.
   */
  readonly assumedSecretError: Fault | undefined
}

const reason = 'InvalidCertificateRef'

/** Resolves the certificates of a listener that terminates TLS. `owner` is its Gateway or ListenerSet. */
export function resolveListenerCertificates(
  context: GatewayResolverContext,
  owner: ObjectRef,
  listener: Listener,
): ListenerCertificates {
  const references = listener.tls?.certificateRefs ?? []
  const isTerminating = context.options.terminatesTls === true && isTerminatingTlsListener(listener)
  if (listener.protocol !== 'HTTPS' && !isTerminating)
    return { usableSecrets: [], canServe: true, referenceError: undefined, assumedSecretError: undefined }
  if (references.length === 0) {
    const subject = isTerminating ? 'a TLS listener in the mode Terminate' : 'an HTTPS listener'
    const referenceError = { reason, message: `${subject} needs tls.certificateRefs` }
    return { usableSecrets: [], canServe: false, referenceError, assumedSecretError: undefined }
  }
  const results = references.map((reference) => resolveCertificate(context, owner, reference, reason))
  const usableSecrets = results.filter((result): result is Secret => !isFault(result))
  const errors = results
    .map((result) => (isFault(result) ? result : checkCertificateRenewal(context, result, reason)))
    .filter(isFault)
  const isAssumedToExist = ({ isMissing }: Fault): boolean =>
    isMissing === true && context.options.assumesCertificates === true
  const assumedSecretError = errors.find(isAssumedToExist)
  return {
    usableSecrets,
    canServe: usableSecrets.length > 0 || assumedSecretError !== undefined,
    referenceError: errors.find((error) => !isAssumedToExist(error)),
    assumedSecretError,
  }
}

/**
 * Returns the client certificate validation for an HTTPS listener: the Gateway's setting for that port, or else its
 * default.
 */
export function frontendValidation({ spec }: Gateway, listener: Listener): FrontendTls['validation'] {
  const frontend = listener.protocol === 'HTTPS' ? spec?.tls?.frontend : undefined
  const portOverride = frontend?.perPort?.find(({ port }) => port === listener.port)
  return (portOverride?.tls ?? frontend?.default)?.validation
}
