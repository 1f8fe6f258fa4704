// Defines the `ssl-client-*` request headers for a Gateway API route with client certificate validation. They are
// stored with the route in nginx's shared memory, and lua/kubewire/request_headers.lua writes them into the request.
// Backends, mirrors and authentication services therefore all get the same values.

import { isSetExplicitly, passCertificateKey } from '../../../read/model/gateway-keys.ts'
import type { FeatureValues } from '../../../read/model/location.ts'

/**
 * Maps each header name to the nginx variable that holds its value, such as `ssl_client_verify`. The header is removed
 * from the request if it maps to an empty string, or if the variable is empty.
 */
export type IdentityHeaders = Readonly<Record<string, string>>

/**
 * Returns the identity headers of a route for one of its listeners.
 *
 * @param isValidated - whether this listener validates client certificates. If it does not, the connection may have
 * been verified against another host's CA, so the headers are removed.
 * @param features - the route's settings. The certificate itself is sent only if they explicitly enable
 * `auth-tls-pass-certificate-to-upstream`.
 */
export function identityHeaders(isValidated: boolean, features: FeatureValues): IdentityHeaders {
  const ifValidated = (variable: string): string => (isValidated ? variable : '')
  return {
    'ssl-client-verify': ifValidated('ssl_client_verify'),
    'ssl-client-subject-dn': ifValidated('ssl_client_s_dn'),
    'ssl-client-issuer-dn': ifValidated('ssl_client_i_dn'),
    'ssl-client-cert': isSetExplicitly(features, passCertificateKey) ? ifValidated('ssl_client_escaped_cert') : '',
  }
}
