// A minimal DER reader, used to extract names, dates and keys from certificates and private keys.
// Source: ITU-T X.690 (DER).

/** One DER element: its tag byte, its content, and its complete encoding including the header (`bytes`). */
export interface DerElement {
  readonly tag: number
  readonly content: Uint8Array
  readonly bytes: Uint8Array
}

/** Parses consecutive DER elements. Throws a RangeError if one is truncated or has an unsupported length encoding. */
function readElements(bytes: Uint8Array): DerElement[] {
  const elements: DerElement[] = []
  for (let offset = 0; offset < bytes.length;) {
    const { start, end } = readHeader(bytes, offset)
    elements.push({ tag: bytes[offset] ?? 0, content: bytes.subarray(start, end), bytes: bytes.subarray(offset, end) })
    offset = end
  }
  return elements
}

/** Parses the element at the start of `bytes`. Like OpenSSL, it ignores what follows. */
export function readFirstElement(bytes: Uint8Array): DerElement | undefined {
  return readElements(bytes.subarray(0, readHeader(bytes, 0).end))[0]
}

/** Parses the elements inside a constructed element, such as a SEQUENCE. Returns an empty list for `undefined`. */
export function childrenOf(element: DerElement | undefined): DerElement[] {
  return element === undefined ? [] : readElements(element.content)
}

/** Decodes an object identifier into dotted form, such as `2.5.4.3`. */
export function readOid(element: DerElement | undefined): string {
  const bytes = element?.content ?? new Uint8Array()
  const parts: number[] = []
  let value = 0
  for (const byte of bytes) {
    // Each number is in base 128, and a set top bit means that more bytes follow.
    value = value * 128 + (byte & 0x7f)
    if (byte & 0x80) continue
    // The first number encodes two components, as 40 * first + second, where the first is 0, 1 or 2.
    if (parts.length === 0) {
      const first = Math.min(Math.floor(value / 40), 2)
      parts.push(first, value - 40 * first)
    } else parts.push(value)
    value = 0
  }
  return parts.join('.')
}

/** Decodes an ASN.1 string: a BMPString as UTF-16, and any other type as UTF-8. */
export function readText(element: DerElement | undefined): string {
  if (element === undefined) return ''
  const isBmpString = element.tag === 0x1e
  return new TextDecoder(isBmpString ? 'utf-16be' : 'utf-8').decode(element.content)
}

/** Decodes a UTCTime or GeneralizedTime into milliseconds since the epoch. Returns NaN for text in another format. */
export function readTime(element: DerElement | undefined): number {
  const text = readText(element)
  const match = /^([0-9]{2,4})([0-9]{2})([0-9]{2})([0-9]{2})([0-9]{2})([0-9]{2})Z$/.exec(text)
  if (match === null) return Number.NaN
  const [, year = '', month, day, hour, minute, second] = match
  // RFC 5280, 4.1.2.5.1: a two-digit year below 50 is in the 21st century.
  const century = Number(year) < 50 ? 2000 : 1900
  const fullYear = year.length === 4 ? Number(year) : century + Number(year)
  return Date.UTC(fullYear, Number(month) - 1, Number(day), Number(hour), Number(minute), Number(second))
}

/** The length byte of an element of indefinite length, which DER forbids. */
const indefiniteLength = 0x80

/** Returns the offsets of the content of the element that begins at `offset`. */
function readHeader(bytes: Uint8Array, offset: number): { readonly start: number; readonly end: number } {
  // The length follows the one-byte tag. A missing length byte is treated as indefinite, so that it is rejected below.
  const lengthByte = bytes[offset + 1] ?? indefiniteLength
  // If the top bit is set, the other bits count the length bytes that follow. Otherwise the byte is the length.
  const isLongForm = (lengthByte & 0x80) !== 0
  const lengthBytes = isLongForm ? lengthByte & 0x7f : 0
  let length = isLongForm ? 0 : lengthByte
  for (let i = 0; i < lengthBytes; i++) length = length * 256 + (bytes[offset + 2 + i] ?? 0)
  const start = offset + 2 + lengthBytes
  // Four length bytes describe up to 4 GiB, which is more than any certificate or key needs.
  const hasValidLength = lengthByte !== indefiniteLength && lengthBytes <= 4
  if (!hasValidLength || start + length > bytes.length) throw new RangeError('DER element is cut off')
  return { start, end: start + length }
}
