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
  /** The error of the first reference that is unusable, or whose Secret's latest version is invalid. */
  readonly fault: Fault | undefined
  /**
   * The error of the first missing Secret, if the option `assumesCertificates` is set. That option is for manifests,
   * which rarely include keys, and lets the listener serve without the Secret.
   */
  readonly assumed: Fault | undefined
}

const reason = 'InvalidCertificateRef'

/** Resolves a listener's certificates. Only those of HTTPS listeners are read. */
export function readCertificates(
  scope: ReferenceContext,
  owner: ObjectRef,
  { protocol, tls }: Listener,
): ListenerCertificates {
  const references = tls?.certificateRefs ?? []
  if (protocol !== 'HTTPS') return { usable: [], canServe: true, fault: undefined, assumed: undefined }
  if (references.length === 0) {
    const fault = { reason, message: 'an HTTPS listener needs tls.certificateRefs' }
    return { usable: [], canServe: false, fault, assumed: undefined }
  }
  const results = references.map((reference) => resolveCertificate(scope, owner, reference, reason))
  const usable = results.filter((one): one is Secret => !isFault(one))
  const faults = results.flatMap((one) => (isFault(one) ? one : (checkLatestVersion(scope, one, reason) ?? [])))
  const isAssumed = ({ isMissing }: Fault): boolean => isMissing === true && scope.options.assumesCertificates === true
  const assumed = faults.find(isAssumed)
  return {
    usable,
    canServe: usable.length > 0 || assumed !== undefined,
    fault: faults.find((one) => !isAssumed(one)),
    assumed,
  }
}

/**
 * Returns the client certificate validation for an HTTPS listener: the Gateway's setting for that port, or else its
 * default.
 */
export function frontendValidation({ spec }: Gateway, listener: Listener): FrontendTls['validation'] {
  const frontend = listener.protocol === 'HTTPS' ? spec?.tls?.frontend : undefined
  return (frontend?.perPort?.find(({ port }) => port === listener.port)?.tls ?? frontend?.default)?.validation
}
