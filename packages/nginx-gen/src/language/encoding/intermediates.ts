// Adds the intermediate CAs of a Secret's `tls.crt` to its `ca.crt`, so that a peer need not send them.
// Source: ingress-nginx 1.15 ssl.go ConfigureCACertWithCertAndKey, which adds the whole of `tls.crt`.
//
// Certificates are chained by name. That is enough: OpenSSL checks every signature, and accepts only a chain that ends
// in a self-signed certificate, of which none is added.

import { signedFieldsOf, tags } from './certificate.ts'
import { childrenOf, type DerElement, readOid, readText } from './der.ts'
import type { KeyMatcher } from './key-matcher.ts'
import { certificateLabel } from './key-material.ts'
import { type PemBlock, readPemFile } from './pem-file.ts'

interface ChainLink {
  readonly block: PemBlock
  readonly subject: string
  readonly issuer: string
  readonly isCa: boolean
}

/** Bounds the work for one Secret. Real chains have a few certificates. */
const maxChainLength = 100

/**
 * Returns `ca` followed by the CA certificates of `chain` that lead to it. A certificate with the subject of one in
 * `ca` is skipped: OpenSSL could prefer a cross-signed root to the root itself, and then reject valid peers.
 */
export function withIntermediates(ca: string, chain: string | undefined, matcher: KeyMatcher | undefined): string {
  // A TRUSTED CERTIFICATE can end a chain without being self-signed.
  let candidates = readLinks(chain ?? '', /^(?:X509 )?CERTIFICATE$/)
    .slice(0, maxChainLength)
    .filter(({ isCa, subject, issuer }) => isCa && subject !== issuer)
  if (candidates.length === 0) return ca
  const subjects = new Set(readLinks(ca, certificateLabel).map(({ subject }) => subject))
  candidates = candidates.filter(
    ({ subject, block }) => !subjects.has(subject) && matcher?.canParseCertificate?.(block.text) !== false,
  )
  const added = new Set<ChainLink>()
  // Iterating over a Set also visits what is added meanwhile.
  for (const name of subjects) {
    for (const link of candidates.filter(({ issuer }) => issuer === name)) {
      added.add(link)
      subjects.add(link.subject)
    }
  }
  if (added.size === 0) return ca
  return `${ca.trimEnd()}\n${[...added].map(({ block }) => block.text.trimStart()).join('')}`
}

/** Skips damaged certificates. */
function readLinks(pem: string, label: RegExp): readonly ChainLink[] {
  return readPemFile(pem).blocks.flatMap((block) => {
    if (!label.test(block.label) || block.hasHeader) return []
    try {
      const fields = signedFieldsOf(block.der)
      const [, , issuer, , subject] = fields
      return { block, subject: canonicalName(subject), issuer: canonicalName(issuer), isCa: isCa(fields) }
    } catch {
      return []
    }
  })
}

/** Like OpenSSL, ignores case, the string type and repeated spaces. */
function canonicalName(name: DerElement | undefined): string {
  const canonicalAttribute = (attribute: DerElement): string => {
    const [type, value] = childrenOf(attribute)
    return `${readOid(type)}=${readText(value).trim().replaceAll(/\s+/g, ' ').toLowerCase()}`
  }
  return JSON.stringify(childrenOf(name).map((set) => childrenOf(set).map(canonicalAttribute).sort()))
}

const basicConstraintsOid = '2.5.29.19'
const booleanTag = 0x01

function isCa(fields: readonly DerElement[]): boolean {
  const [extensions] = childrenOf(fields.find(({ tag }) => tag === tags.certificateExtensions))
  const constraints = childrenOf(extensions)
    .map(childrenOf)
    .find(([oid]) => readOid(oid) === basicConstraintsOid)
  const [flag] = childrenOf(childrenOf(constraints?.at(-1))[0])
  return flag?.tag === booleanTag && flag.content[0] !== 0
}
