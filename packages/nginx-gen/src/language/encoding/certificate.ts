// Parses X.509 certificates (RFC 5280), and checks whether one covers a host.
// Used when TLS Secrets are read. Signatures and chains are not verified: that is the client's job, and this code only
// decides which certificate to serve.

import { decodeBase64Bytes } from './base64.ts'
import { childrenOf, type DerElement, readFirstElement, readOid, readText, readTime } from './der.ts'

/** The fields that `readCertificate` extracts from a certificate. No signature has been checked. */
export interface CertificateFacts {
  readonly commonName: string | undefined
  readonly dnsNames: readonly string[]
  readonly ipAddresses: readonly string[]
  readonly notBeforeMs: number
  readonly notAfterMs: number
  readonly serialNumber: string
  readonly issuerCommonName: string
  readonly issuerOrganization: string
  readonly publicKeyAlgorithm: 'RSA' | 'ECDSA' | 'Ed25519' | 'unknown'
}

// Certificates and keys are encoded in DER, as nested elements that each have a tag (the type) and content bytes.
export const tags = {
  integer: 0x02,
  octetString: 0x04,
  sequence: 0x30,
  // The remaining tags are context-specific: their meaning depends on the structure that contains them.
  certificateVersion: 0xa0,
  certificateExtensions: 0xa3,
  dnsName: 0x82,
  ipAddress: 0x87,
  ecPublicKey: 0xa1,
}

// The object identifiers (OIDs) of name attributes, an extension, and key algorithms.
const oids = {
  commonName: '2.5.4.3',
  organization: '2.5.4.10',
  subjectAltName: '2.5.29.17',
  rsa: '1.2.840.113549.1.1.1',
  ecdsa: '1.2.840.10045.2.1',
  ed25519: '1.3.101.112',
}

/** Returns the DER content of the first decodable PEM block whose label matches `label`. */
export function firstPemBlock(pem: string, label: RegExp): Uint8Array | undefined {
  const blocks = pem.matchAll(/-----BEGIN ([A-Z0-9 ]+)-----([A-Za-z0-9+/=\s]+?)-----END \1-----/g)
  for (const [, name = '', body] of blocks) {
    const der = label.test(name) ? decodeBase64Bytes(body) : undefined
    if (der !== undefined) return der
  }
  return undefined
}

/**
 * Returns the names, validity period and issuer of the first certificate in `pem`, or `undefined` if there is no
 * readable certificate.
 */
export function readCertificate(pem: string): CertificateFacts | undefined {
  try {
    return describeCertificate(certificateFields(pem))
  } catch {
    return undefined
  }
}

/** Reports whether the certificate is valid for `host`, by a subject alternative name or else by its common name. */
export function coversHost(certificate: CertificateFacts, host: string): boolean {
  if (matchesSubjectAltName(certificate, host)) return true
  return certificate.commonName !== undefined && matchesName(certificate.commonName.toLowerCase(), normalizeHost(host))
}

/**
 * Reports whether a subject alternative name matches `host`. Unlike `coversHost`, it ignores the common name, as Go's
 * certificate verification does.
 */
export function matchesSubjectAltName(certificate: CertificateFacts, host: string): boolean {
  const name = normalizeHost(host)
  return (
    certificate.ipAddresses.includes(name) ||
    certificate.dnsNames.some((pattern) => matchesName(pattern.toLowerCase(), name))
  )
}

function normalizeHost(host: string): string {
  return host.toLowerCase().replace(/\.$/, '')
}

/** Matches a host against a certificate name as Go implements RFC 6125. A `*` matches only as the whole first label. */
function matchesName(pattern: string, host: string): boolean {
  if (pattern === host) return true
  if (!pattern.startsWith('*.')) return false
  const dot = host.indexOf('.')
  return dot > 0 && host.slice(dot) === pattern.slice(1)
}

/** Returns the fields of the SEQUENCE at the start of `der`. */
export function firstElementFields(der: Uint8Array): DerElement[] {
  return childrenOf(readFirstElement(der))
}

/** Returns the OID of an AlgorithmIdentifier, in dotted form. */
export function algorithmOid(algorithmIdentifier: DerElement | undefined): string {
  return readOid(childrenOf(algorithmIdentifier)[0])
}

/** Returns the `signedFieldsOf` the first certificate. */
export function certificateFields(pem: string): DerElement[] {
  const certificate = firstPemBlock(pem, /^(?:X509 |TRUSTED )?CERTIFICATE$/)
  if (certificate === undefined) throw new RangeError('no certificate')
  return signedFieldsOf(certificate)
}

/**
 * Returns the fields of a certificate's signed part (TBSCertificate): serial number, signature algorithm, issuer,
 * validity, subject, public key info, and then the optional ones.
 */
export function signedFieldsOf(certificate: Uint8Array): DerElement[] {
  const [signedPart] = firstElementFields(certificate)
  const fields = childrenOf(signedPart)
  // The version field is optional. Skipping it gives the other fields fixed positions.
  return fields[0]?.tag === tags.certificateVersion ? fields.slice(1) : fields
}

function describeCertificate(fields: readonly DerElement[]): CertificateFacts {
  const [serial, , issuer, validity, subject] = fields
  const [notBefore, notAfter] = childrenOf(validity)
  const names = alternativeNames(fields)
  const certificate: CertificateFacts = {
    commonName: readNameAttribute(subject, oids.commonName),
    ...names,
    notBeforeMs: readTime(notBefore),
    notAfterMs: readTime(notAfter),
    serialNumber: BigInt(`0x${hex(serial?.content ?? new Uint8Array()) || '0'}`).toString(),
    issuerCommonName: readNameAttribute(issuer, oids.commonName) ?? '',
    issuerOrganization: readNameAttribute(issuer, oids.organization) ?? '',
    publicKeyAlgorithm: algorithmOf(publicKeyInfo(fields)),
  }
  if (Number.isNaN(certificate.notAfterMs)) throw new RangeError('no validity')
  return certificate
}

/** Returns the public key info, which is the sixth of the `certificateFields`. It has the algorithm and the key. */
export function publicKeyInfo(fields: readonly DerElement[]): DerElement | undefined {
  return fields[5]
}

function algorithmOf(keyInfo: DerElement | undefined): CertificateFacts['publicKeyAlgorithm'] {
  const oid = algorithmOid(childrenOf(keyInfo)[0])
  if (oid === oids.rsa) return 'RSA'
  if (oid === oids.ecdsa) return 'ECDSA'
  return oid === oids.ed25519 ? 'Ed25519' : 'unknown'
}

/** Returns an attribute of a subject or issuer name, which is a sequence of sets of (OID, value) pairs. */
function readNameAttribute(name: DerElement | undefined, oid: string): string | undefined {
  for (const set of childrenOf(name)) {
    for (const pair of childrenOf(set)) {
      const [type, value] = childrenOf(pair)
      if (readOid(type) === oid) return readText(value)
    }
  }
  return undefined
}

/** Reads the extension subjectAltName. Of its IP addresses, only IPv4 ones are returned. */
function alternativeNames(fields: readonly DerElement[]): Pick<CertificateFacts, 'dnsNames' | 'ipAddresses'> {
  const [extensionList] = childrenOf(fields.find(({ tag }) => tag === tags.certificateExtensions))
  for (const extension of childrenOf(extensionList)) {
    const parts = childrenOf(extension)
    if (readOid(parts[0]) !== oids.subjectAltName) continue
    // An extension consists of its OID, an optional `critical` flag, and its value.
    const [nameList] = childrenOf(parts.at(-1))
    const names = childrenOf(nameList)
    return {
      dnsNames: names.filter(({ tag }) => tag === tags.dnsName).map(readText),
      ipAddresses: names
        .filter(({ tag, content }) => tag === tags.ipAddress && content.length === 4)
        .map(({ content }) => content.join('.')),
    }
  }
  return { dnsNames: [], ipAddresses: [] }
}

/** Returns two lower-case hex digits for each byte. */
export function hex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
}
