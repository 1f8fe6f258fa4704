// Checks that a private key belongs to a certificate, using a crypto library that the caller supplies. This package
// cannot import `node:crypto` itself, because it also runs in browsers.

/** Reports whether `keyPem` contains the private key of the first certificate in `certificatePem`. Never throws. */
export type KeyMatcher = (certificatePem: string, keyPem: string) => boolean

/** The part of `node:crypto` that `createKeyMatcher` uses. */
export interface KeyCrypto<Key> {
  readonly X509Certificate: new (pem: string) => { checkPrivateKey(key: Key): boolean }
  readonly createPrivateKey: (pem: string) => Key
}

/**
 * Creates a value for the `keyMatches` option of `translateIngresses`, which then checks TLS private keys of every
 * type. Without that option, the certificate is only compared with the public key embedded in the private key.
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
