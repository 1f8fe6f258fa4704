// Checks a private key against a certificate with a crypto library that the caller supplies.

/** Whether `keyPem` holds the private key of the first certificate in `certificatePem`. Never throws. */
export type KeyMatcher = (certificatePem: string, keyPem: string) => boolean

/** The part of `node:crypto` that key matching uses. */
export interface KeyCrypto<Key> {
  readonly X509Certificate: new (pem: string) => { checkPrivateKey(key: Key): boolean }
  readonly createPrivateKey: (pem: string) => Key
}

/**
 * Creates the `keyMatches` option.
 *
 * @example
 * translateIngresses(snapshot, { keyMatches: createKeyMatcher(await import('node:crypto')) })
 */
export function createKeyMatcher<Key>(crypto: KeyCrypto<Key>): KeyMatcher {
  return (certificatePem, keyPem) => {
    try {
      return new crypto.X509Certificate(certificatePem).checkPrivateKey(crypto.createPrivateKey(keyPem))
    } catch {
      return false
    }
  }
}
