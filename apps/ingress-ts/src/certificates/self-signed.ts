// Creates self-signed X.509 server certificates, for nginx's default certificate and for the admission webhook. The
// structure and the object identifiers follow RFC 5280, section 4. The `der` functions encode ASN.1 values, and the
// first argument of `der.explicit` and `der.implicit` is the tag number that the RFC gives to that field.

import { generateKeyPair, randomBytes, sign, X509Certificate } from 'node:crypto'
import { promisify } from 'node:util'
import * as der from './der.ts'

/** The contents of the certificate. Times are in milliseconds since the Unix epoch. */
export interface SelfSignedOptions {
  readonly subject: readonly { readonly name: 'commonName' | 'organizationName'; readonly value: string }[]
  /** The DNS name for the subjectAltName extension. */
  readonly host: string
  readonly notBeforeMs: number
  readonly notAfterMs: number
}

const oids = {
  commonName: '2.5.4.3',
  organizationName: '2.5.4.10',
  keyUsage: '2.5.29.15',
  subjectAltName: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  extKeyUsage: '2.5.29.37',
  serverAuth: '1.3.6.1.5.5.7.3.1',
  // RFC 4055, section 5
  sha256WithRsa: '1.2.840.113549.1.1.11',
}

const oid = (name: keyof typeof oids): Buffer => der.objectIdentifier(oids[name])

/** Generates an RSA key and a certificate signed with it, and returns both in PEM format. */
export async function createSelfSigned(request: SelfSignedOptions): Promise<{ cert: string; key: string }> {
  const { publicKey, privateKey } = await promisify(generateKeyPair)('rsa', { modulusLength: 2048 })
  // Versions are numbered from zero, so 2 means X.509 v3.
  const version3 = der.explicit(0, der.integer(Buffer.of(2)))
  // The fixed first byte keeps the number positive and its encoding minimal.
  const serialNumber = der.integer(Buffer.concat([Buffer.of(1), randomBytes(15)]))
  const algorithm = der.sequence(oid('sha256WithRsa'), der.nullValue)
  const subject = der.sequence(
    ...request.subject.map(({ name, value }) => der.setOfOne(der.sequence(oid(name), der.utf8String(value)))),
  )
  const issuer = subject
  const toBeSigned = der.sequence(
    version3,
    serialNumber,
    algorithm,
    issuer,
    der.sequence(der.time(request.notBeforeMs), der.time(request.notAfterMs)),
    subject,
    publicKey.export({ type: 'spki', format: 'der' }),
    der.explicit(3, serverExtensions(request.host)),
  )
  const certificate = der.sequence(toBeSigned, algorithm, der.bitString(sign('sha256', toBeSigned, privateKey)))
  return {
    cert: new X509Certificate(certificate).toString(),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  }
}

function serverExtensions(host: string): Buffer {
  // Key usage bits count from the left: bit 0 is digitalSignature, and bit 2 is keyEncipherment. The last 5 are unused.
  const digitalSignatureAndKeyEncipherment = der.bitString(Buffer.of(0b1010_0000), 5)
  // The `cA` field of basicConstraints defaults to false, so the sequence is empty.
  const notCa = der.sequence()
  const dnsName = der.implicit(2, Buffer.from(host))
  const critical = der.booleanTrue
  return der.sequence(
    der.sequence(oid('keyUsage'), critical, der.octetString(digitalSignatureAndKeyEncipherment)),
    der.sequence(oid('extKeyUsage'), der.octetString(der.sequence(oid('serverAuth')))),
    der.sequence(oid('basicConstraints'), critical, der.octetString(notCa)),
    der.sequence(oid('subjectAltName'), der.octetString(der.sequence(dnsName))),
  )
}
