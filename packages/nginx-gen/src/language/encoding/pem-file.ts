// Splits a PEM file into blocks by OpenSSL's rules, so that it accepts the same files as nginx. OpenSSL skips any text
// outside a block, but rejects the whole file for one damaged block, whatever its label.
// test/ingress/key-material.kernel.ts compares this with nginx.

import { decodeBase64Bytes } from './base64.ts'

export interface PemBlock {
  readonly label: string
  /** The line of `-----BEGIN`, counted from 1. */
  readonly line: number
  /** The whole block. */
  readonly text: string
  readonly der: Uint8Array
  /** Whether a blank line divides the block. What precedes it counts as a header, which only encrypted keys have. */
  readonly hasHeader: boolean
}

export interface PemFile {
  /** The blocks before the first damaged one. */
  readonly blocks: readonly PemBlock[]
  /** Describes the first damaged block, without quoting it. */
  readonly error: string | undefined
}

/** OpenSSL reads 254 characters at a time, so it skips a block that is all on one line. */
const beginLine = /^(\uFEFF)?-----BEGIN (.{0,238})-----$/s

export function readPemFile(pem: string): PemFile {
  // A NUL ends a line early.
  const rawLines = pem.replaceAll(/\0[^\n]*/g, '').split('\n')
  const lines = rawLines.map(trimLine)
  const blocks: PemBlock[] = []
  // A byte order mark is allowed at the start, and directly after a block.
  let lineAfterBlock = 0
  for (let index = 0; index < lines.length; index++) {
    const [, byteOrderMark, label] = beginLine.exec(lines[index] ?? '') ?? []
    if (label === undefined || (byteOrderMark !== undefined && index !== lineAfterBlock)) continue
    let end = index + 1
    while (end < lines.length && !lines[end]?.startsWith('-----END ')) end += 1
    const block = readBlock(label, lines.slice(index + 1, end), lines[end])
    if (typeof block === 'string') return { blocks, error: `the PEM block at line ${index + 1} ${block}` }
    blocks.push({ ...block, line: index + 1, text: `${rawLines.slice(index, end + 1).join('\n')}\n` })
    index = end
    lineAfterBlock = end + 1
  }
  return { blocks, error: undefined }
}

/** Cuts a line after its last visible ASCII character. */
function trimLine(line: string): string {
  let end = line.length
  while (end > 0 && (line.charCodeAt(end - 1) <= 0x20 || line.charCodeAt(end - 1) > 0x7f)) end -= 1
  return line.slice(0, end)
}

const base64LineLength = 64

/** Returns the block, or what is wrong with it. */
function readBlock(
  label: string,
  body: readonly string[],
  endLine: string | undefined,
): Omit<PemBlock, 'line' | 'text'> | string {
  const expectedEnd = `-----END ${label}-----`
  if (endLine !== expectedEnd)
    return endLine?.startsWith(expectedEnd) ? 'has no newline after its END line' : 'has no matching END line'
  const blank = body.indexOf('')
  const data = body.slice(blank + 1)
  // After a blank line, OpenSSL insists on full lines.
  const isIrregular = (line: string, index: number): boolean =>
    line === '' || line.length > base64LineLength || (line.length < base64LineLength && index < data.length - 1)
  if (blank >= 0 && (data.length === 0 || data.some(isIrregular))) return 'contains a blank line'
  // OpenSSL's decoder stops at a hyphen, and requires padding.
  const [base64 = ''] = data
    .join('')
    .replaceAll(/[ \t\r]/g, '')
    .split('-')
  const hasUnfinishedHeader = blank < 0 && data.some((line) => line.includes(':'))
  const isBase64 = !hasUnfinishedHeader && base64.length % 4 === 0 && /^[A-Za-z0-9+/=]+$/.test(base64)
  const der = isBase64 ? decodeBase64Bytes(base64) : undefined
  if (der === undefined) return 'is not valid base64'
  return { label, der, hasHeader: blank > 0 }
}
