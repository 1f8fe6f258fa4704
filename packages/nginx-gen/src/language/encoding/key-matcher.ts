// Checks that a private key belongs to a certificate, using a crypto library that the caller supplies. This package
// cannot import `node:crypto` itself, because it also runs in browsers.

/** Reports whether `keyPem` contains the private key of the first certificate in `certificatePem`. Never throws. */
export type KeyMatcher = ((certificatePem: string, keyPem: string) => boolean) & {
  /** Checks each further certificate of a chain. Without it, only their outer structure is checked. */
  readonly canParseCertificate?: (pem: string) => boolean
}

const maxCachedIssuers = 256

/** The part of `node:crypto` that `createKeyMatcher` uses. */
export interface KeyCrypto<Key> {
  readonly X509Certificate: new (pem: string) => { checkPrivateKey(key: Key): boolean; readonly publicKey?: unknown }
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
  const matches: KeyMatcher = (certificatePem, keyPem) => {
    try {
      return new crypto.X509Certificate(certificatePem).checkPrivateKey(crypto.createPrivateKey(keyPem))
    } catch {
      return false
    }
  }
  // Parsing is slow, and most chains share their issuers.
  const parsedIssuers = new Set<string>()
  const canParseCertificate = (pem: string): boolean => {
    if (parsedIssuers.has(pem)) return true
    try {
      // The getter throws for a corrupt key.
      void new crypto.X509Certificate(pem).publicKey
    } catch {
      return false
    }
    if (parsedIssuers.size === maxCachedIssuers) parsedIssuers.clear()
    parsedIssuers.add(pem)
    return true
  }
  return Object.assign(matches, { canParseCertificate })
}
