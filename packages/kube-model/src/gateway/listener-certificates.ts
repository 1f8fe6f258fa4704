// Resolves the TLS certificates of a Gateway listener, for listeners.ts. One usable certificate is enough for the
// listener to serve traffic. Its status still reports the first unusable one.

import type { FrontendTls, Gateway, Listener } from '../objects/gateway.ts'
import type { ObjectRef } from '../objects/meta.ts'
import type { Secret } from '../objects/secret.ts'
import { type Fault, isFault } from './conditions.ts'
import { checkLatestVersion, type ReferenceContext, resolveCertificate } from './references.ts'

/** The result of resolving a listener's `tls.certificateRefs`. */
export interface ListenerCertificates {
  readonly usable: readonly Secret[]
  readonly canServe: boolean
  /**
   * The first error among the references. A Secret whose latest version is invalid counts as an error, even while an
   * earlier version of it is still served.
   */
  readonly fault: Fault | undefined
  /**
   * The error of the first missing Secret, if the option `assumesCertificates` is set. That option is for manifests,
   * which rarely include keys, and lets the listener serve without the Secret.
   */
  readonly missingSecretError: Fault | undefined
}

const reason = 'InvalidCertificateRef'

/** Resolves a listener's certificates. Only those of HTTPS listeners are read. */
export function resolveListenerCertificates(
  scope: ReferenceContext,
  owner: ObjectRef,
  { protocol, tls }: Listener,
): ListenerCertificates {
  const references = tls?.certificateRefs ?? []
  if (protocol !== 'HTTPS') return { usable: [], canServe: true, fault: undefined, missingSecretError: undefined }
  if (references.length === 0) {
    const fault = { reason, message: 'an HTTPS listener needs tls.certificateRefs' }
    return { usable: [], canServe: false, fault, missingSecretError: undefined }
  }
  const results = references.map((reference) => resolveCertificate(scope, owner, reference, reason))
  const usable = results.filter((result): result is Secret => !isFault(result))
  const errors = results
    .map((result) => (isFault(result) ? result : checkLatestVersion(scope, result, reason)))
    .filter(isFault)
  const isTolerated = ({ isMissing }: Fault): boolean =>
    isMissing === true && scope.options.assumesCertificates === true
  const missingSecretError = errors.find(isTolerated)
  return {
    usable,
    canServe: usable.length > 0 || missingSecretError !== undefined,
    fault: errors.find((error) => !isTolerated(error)),
    missingSecretError,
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
