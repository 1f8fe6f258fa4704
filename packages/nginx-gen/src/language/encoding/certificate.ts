// Parses X.509 certificates (RFC 5280), and checks whether one covers a host and whether a private key belongs to it.
// Used when TLS Secrets are read. Signatures and chains are not verified: that is the client's job, and this code only
// decides which certificate to serve.

import { decodeBase64Bytes } from './base64.ts'
import { childrenOf, type DerElement, readElements, readOid, readText, readTime } from './der.ts'

/** Returns the DER contents of the PEM blocks whose label matches `label`, in order. */
export function pemBlocks(pem: string, label: RegExp): Uint8Array[] {
  const blocks = pem.matchAll(/-----BEGIN ([A-Z0-9 ]+)-----([A-Za-z0-9+/=\s]+?)-----END \1-----/g)
  return [...blocks]
    .filter(([, name = '']) => label.test(name))
    .map(([, , body = '']) => decodeBase64Bytes(body))
    .filter((bytes) => bytes !== undefined)
}

/**
 * Reports whether a PEM bundle has a block with this label, and all its certificates and CRLs are complete. OpenSSL
 * rejects the whole file if one block is damaged.
 */
export function isWholeBundle(pem: string, label: RegExp): boolean {
  const isComplete = (der: Uint8Array): boolean => {
    try {
      return readElements(der).length > 0
    } catch {
      return false
    }
  }
  const beginLines = pem.match(/^-----BEGIN (?:[A-Z0-9]+ )?(?:CERTIFICATE|CRL)-----/gm) ?? []
  const completeBlocks = pemBlocks(pem, /^(?:[A-Z0-9]+ )?(?:CERTIFICATE|CRL)$/).filter(isComplete)
  return pemBlocks(pem, label).length > 0 && completeBlocks.length >= Math.max(beginLines.length, 1)
}

/**
 * Returns the names, validity period and issuer of the first certificate in `pem`, or `undefined` if there is no
 * readable certificate.
 */
export function readCertificate(pem: string): CertificateFacts | undefined {
  try {
    return describeCertificate(tbsOf(pem))
  } catch {
    return undefined
  }
}

/**
 * Reports whether `keyPem` contains the private key of the first certificate in `certificatePem`. For a key that does
 * not include its public half (Ed25519 and some EC keys), only the algorithm is compared. `createKeyMatcher` can check
 * every key.
 */
export function keyMatches(certificatePem: string, keyPem: string): boolean {
  try {
    const [key] = pemBlocks(keyPem, /PRIVATE KEY$/)
    if (key === undefined || /ENCRYPTED/.test(keyPem)) return false
    // The public key is a BIT STRING, whose first byte only counts the unused bits.
    const publicBits = (childrenOf(publicKeyInfo(tbsOf(certificatePem)))[1]?.content ?? new Uint8Array()).subarray(1)
    const fields = childrenOf(readElements(key)[0])
    const algorithm = readOid(childrenOf(childrenOf(publicKeyInfo(tbsOf(certificatePem)))[0])[0])
    // A PKCS#8 key names its algorithm in a SEQUENCE (tag 0x30), which must be that of the certificate.
    if (fields[1]?.tag === 0x30 && readOid(childrenOf(fields[1])[0]) !== algorithm) return false
    return containsPublicKey(fields, publicBits)
  } catch {
    return false
  }
}

/** Reports whether the certificate is valid for `host`, by a subject alternative name or else by its common name. */
export function coversHost(facts: CertificateFacts, host: string): boolean {
  if (listsHost(facts, host)) return true
  return facts.commonName !== undefined && matchesName(facts.commonName.toLowerCase(), hostText(host))
}

/**
 * Reports whether a subject alternative name matches `host`. Go's verification ignores the common name in the same way.
 */
export function listsHost(facts: CertificateFacts, host: string): boolean {
  const name = hostText(host)
  return facts.ipAddresses.includes(name) || facts.dnsNames.some((pattern) => matchesName(pattern.toLowerCase(), name))
}

function hostText(host: string): string {
  return host.toLowerCase().replace(/\.$/, '')
}

/** Matches a host against a certificate name as Go implements RFC 6125: `*` matches exactly the whole first label. */
function matchesName(pattern: string, host: string): boolean {
  if (pattern === host) return true
  if (!pattern.startsWith('*.')) return false
  const dot = host.indexOf('.')
  return dot > 0 && host.slice(dot) === pattern.slice(1)
}

/** Returns the fields of the first certificate's TBSCertificate, starting at the serial number. */
function tbsOf(pem: string): DerElement[] {
  const [certificate] = pemBlocks(pem, /^(?:X509 |TRUSTED )?CERTIFICATE$/)
  if (certificate === undefined) throw new RangeError('no certificate')
  const fields = childrenOf(childrenOf(readElements(certificate)[0])[0])
  // The version field is optional and has the tag [0]. Skipping it gives the other fields fixed positions.
  return fields[0]?.tag === 0xa0 ? fields.slice(1) : fields
}

function describeCertificate(fields: readonly DerElement[]): CertificateFacts {
  const [serial, , issuer, validity, subject] = fields
  const [notBefore, notAfter] = childrenOf(validity)
  const names = alternativeNames(fields)
  const facts: CertificateFacts = {
    commonName: attribute(subject, '2.5.4.3'),
    ...names,
    notBeforeMs: readTime(notBefore),
    notAfterMs: readTime(notAfter),
    serialNumber: BigInt(`0x${hex(serial?.content ?? new Uint8Array()) || '0'}`).toString(),
    issuerCommonName: attribute(issuer, '2.5.4.3') ?? '',
    issuerOrganization: attribute(issuer, '2.5.4.10') ?? '',
    publicKeyAlgorithm: algorithmOf(publicKeyInfo(fields)),
  }
  if (Number.isNaN(facts.notAfterMs)) throw new RangeError('no validity')
  return facts
}

function publicKeyInfo(fields: readonly DerElement[]): DerElement | undefined {
  return fields[5]
}

function algorithmOf(info: DerElement | undefined): CertificateFacts['publicKeyAlgorithm'] {
  const oid = readOid(childrenOf(childrenOf(info)[0])[0])
  if (oid === '1.2.840.113549.1.1.1') return 'RSA'
  if (oid === '1.2.840.10045.2.1') return 'ECDSA'
  return oid === '1.3.101.112' ? 'Ed25519' : 'unknown'
}

/** Returns an attribute of a distinguished name. OID 2.5.4.3 is the common name, and 2.5.4.10 the organization. */
function attribute(name: DerElement | undefined, oid: string): string | undefined {
  for (const set of childrenOf(name)) {
    for (const pair of childrenOf(set)) {
      const [type, value] = childrenOf(pair)
      if (readOid(type) === oid) return readText(value)
    }
  }
  return undefined
}

/**
 * Reads the extension subjectAltName (OID 2.5.29.17). Tag 0xa3 marks the list of extensions, 0x82 a DNS name, and 0x87
 * an IP address. Only IPv4 addresses are returned.
 */
function alternativeNames(fields: readonly DerElement[]): Pick<CertificateFacts, 'dnsNames' | 'ipAddresses'> {
  const extensions = childrenOf(childrenOf(fields.find(({ tag }) => tag === 0xa3))[0])
  for (const extension of extensions) {
    const parts = childrenOf(extension)
    if (readOid(parts[0]) !== '2.5.29.17') continue
    const names = childrenOf(childrenOf(parts.at(-1))[0])
    return {
      dnsNames: names.filter(({ tag }) => tag === 0x82).map(readText),
      ipAddresses: names
        .filter(({ tag, content }) => tag === 0x87 && content.length === 4)
        .map((n) => n.content.join('.')),
    }
  }
  return { dnsNames: [], ipAddresses: [] }
}

/**
 * Reports whether a private key contains the given public key, or contains none to compare. `fields` are the top-level
 * fields of a PKCS#8, PKCS#1 (RSA) or SEC1 (EC) key.
 */
function containsPublicKey(fields: readonly DerElement[], publicBits: Uint8Array): boolean {
  const [version, second, third] = fields
  if (version === undefined || second === undefined) return false
  // PKCS#8: version, algorithm, OCTET STRING with the actual key.
  if (second.tag === 0x30 && third?.tag === 0x04) {
    const inner = third.content
    // For Ed25519 and similar keys, the actual key is an OCTET STRING without a public half.
    return inner[0] === 0x30 ? containsPublicKey(childrenOf(readElements(inner)[0]), publicBits) : true
  }
  if (second.tag === 0x02) {
    // PKCS#1: version, modulus; the public key is SEQUENCE { modulus, exponent }.
    const modulus = childrenOf(readElements(publicBits)[0])[0]
    return modulus !== undefined && hex(modulus.content) === hex(second.content)
  }
  // SEC1: version, OCTET STRING, [0] parameters, [1] BIT STRING with the public key.
  const publicKey = fields.find(({ tag }) => tag === 0xa1)
  return (
    publicKey === undefined || hex((childrenOf(publicKey)[0]?.content ?? publicBits).subarray(1)) === hex(publicBits)
  )
}

function hex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
}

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
