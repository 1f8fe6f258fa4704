// Replaces a TLS private key by a stub that contains only its public part, for redact-object.ts. The stub may be sent
// to the browser, which checks with it that the key matches the certificate.

import { createPublicKey } from 'node:crypto'

/**
 * Tags of DER, the binary ASN.1 encoding of keys. A DER element is a tag byte, a length and a value. A length below
 * 0x80 is one byte. Otherwise the first byte is 0x80 plus the number of length bytes that follow.
 */
const derTags = { integer: 0x02, bitString: 0x03, octetString: 0x04, sequence: 0x30, contextField1: 0xa1 }

/**
 * Returns a stub private key file in RSA (PKCS#1) or EC (SEC1) format that contains only public data. Returns
 * `undefined` if the key cannot be parsed. Every key other than RSA gets the EC format. Argument and result are
 * base64-encoded PEM.
 */
export function publicOnlyKey(base64: string): string | undefined {
  try {
    const publicKey = createPublicKey(Buffer.from(base64, 'base64').toString('latin1'))
    const bits = publicKeyBitsOf(publicKey.export({ type: 'spki', format: 'der' }))
    if (publicKey.asymmetricKeyType === 'rsa') return base64Pem('RSA PRIVATE KEY', rsaStub(bits))
    return base64Pem('EC PRIVATE KEY', ecStub(bits))
  } catch {
    return undefined
  }
}

/** Encodes SEQUENCE { version 0, modulus }. */
function rsaStub(publicKeyBits: Buffer): Buffer {
  return derSequence(derInteger(0), rsaModulusOf(publicKeyBits))
}

/** Encodes SEQUENCE { version 1, empty private key, [1] public key }. */
function ecStub(publicKeyBits: Buffer): Buffer {
  // A BIT STRING starts with its number of unused bits, which is 0 here.
  const publicKey = derElement(derTags.bitString, Buffer.concat([Buffer.of(0), publicKeyBits]))
  return derSequence(
    derInteger(1),
    derElement(derTags.octetString, Buffer.alloc(0)),
    derElement(derTags.contextField1, publicKey),
  )
}

function base64Pem(label: string, der: Buffer): string {
  const body = der.toString('base64').replaceAll(/(.{64})/g, '$1\n')
  return Buffer.from(`-----BEGIN ${label}-----\n${body}\n-----END ${label}-----\n`).toString('base64')
}

// Returns the key bits of a SubjectPublicKeyInfo, which is SEQUENCE { algorithm, BIT STRING }.
function publicKeyBitsOf(spki: Buffer): Buffer {
  const algorithmAndKey = derContentOf(spki)
  const algorithmLength = derElementLength(algorithmAndKey)
  // The first byte of a BIT STRING is its number of unused bits, which is 0 here.
  return derContentOf(algorithmAndKey.subarray(algorithmLength)).subarray(1)
}

// Returns the encoded modulus of an RSA public key, which is SEQUENCE { modulus, exponent }.
function rsaModulusOf(bits: Buffer): Buffer {
  const inner = derContentOf(bits)
  return inner.subarray(0, derElementLength(inner))
}

/** Returns the length in bytes of the first DER element, including its tag and length bytes. */
function derElementLength(der: Buffer): number {
  const first = der[1] ?? 0
  if (first < 0x80) return 2 + first
  const bytes = first & 0x7f
  return 2 + bytes + der.readUIntBE(2, bytes)
}

/** Returns the value of the first DER element, without its tag and length bytes. */
function derContentOf(der: Buffer): Buffer {
  const first = der[1] ?? 0
  return der.subarray(first < 0x80 ? 2 : 2 + (first & 0x7f), derElementLength(der))
}

function derSequence(...parts: readonly Buffer[]): Buffer {
  return derElement(derTags.sequence, Buffer.concat(parts))
}

function derInteger(value: number): Buffer {
  return derElement(derTags.integer, Buffer.of(value))
}

/** Encodes a DER element: tag, length, value. */
function derElement(tag: number, body: Buffer): Buffer {
  const { length } = body
  return Buffer.concat([Buffer.of(tag, ...encodeDerLength(length)), body])
}

/** Encodes a DER length of up to 65535 bytes. */
function encodeDerLength(length: number): readonly number[] {
  if (length < 0x80) return [length]
  return length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff]
}
