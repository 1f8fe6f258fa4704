// Checks that a private key belongs to a certificate without a crypto library, by comparing the certificate's public
// key with the copy that most private keys embed. Used when TLS Secrets are read.
//
// Keys are encoded in DER, as nested elements that each have a `tag` (the type) and `content` bytes.

import {
  algorithmOid,
  certificateFields,
  firstElementFields,
  firstPemBlock,
  hex,
  publicKeyInfo,
  tags,
} from './certificate.ts'
import { childrenOf, type DerElement } from './der.ts'

/**
 * Reports whether `keyPem` contains the private key of the first certificate in `certificatePem`. It compares the
 * public key that is embedded in the private key. If there is none (Ed25519 and some EC keys), at most the algorithm is
 * compared, so a wrong key can pass. An encrypted or unreadable key never matches. key-matcher.ts has a complete check.
 */
export function keyMatches(certificatePem: string, keyPem: string): boolean {
  try {
    const key = firstPemBlock(keyPem, /PRIVATE KEY$/)
    if (key === undefined || /ENCRYPTED/.test(keyPem)) return false
    const [certificateAlgorithm, publicKey] = childrenOf(publicKeyInfo(certificateFields(certificatePem)))
    const fields = firstElementFields(key)
    // A PKCS#8 key names its algorithm, which must be that of the certificate.
    const [, keyAlgorithm] = fields
    if (keyAlgorithm?.tag === tags.sequence && algorithmOid(keyAlgorithm) !== algorithmOid(certificateAlgorithm))
      return false
    return containsPublicKey(fields, bitStringBytes(publicKey?.content ?? new Uint8Array()))
  } catch {
    return false
  }
}

/**
 * Reports whether a private key contains the given public key, or contains none to compare. `fields` are the top-level
 * fields of a PKCS#8, PKCS#1 (RSA) or SEC1 (EC) key.
 */
function containsPublicKey(fields: readonly DerElement[], publicBits: Uint8Array): boolean {
  const [version, second, third] = fields
  if (version === undefined || second === undefined) return false
  // PKCS#8: version, algorithm, OCTET STRING with the actual key.
  if (second.tag === tags.sequence && third?.tag === tags.octetString) {
    const inner = third.content
    // For Ed25519 and similar keys, the actual key is an OCTET STRING without a public half.
    return inner[0] === tags.sequence ? containsPublicKey(firstElementFields(inner), publicBits) : true
  }
  if (second.tag === tags.integer) {
    // PKCS#1: version, modulus; the public key is SEQUENCE { modulus, exponent }.
    const [modulus] = firstElementFields(publicBits)
    return modulus !== undefined && hex(modulus.content) === hex(second.content)
  }
  // SEC1: version, OCTET STRING, [0] parameters, [1] BIT STRING with the public key.
  const publicKey = fields.find(({ tag }) => tag === tags.ecPublicKey)
  if (publicKey === undefined) return true
  const [bitString] = childrenOf(publicKey)
  return hex(bitStringBytes(bitString?.content ?? publicBits)) === hex(publicBits)
}

/** Returns the data of a BIT STRING, without the first byte, which only counts the unused bits. */
function bitStringBytes(content: Uint8Array): Uint8Array {
  return content.subarray(1)
}
