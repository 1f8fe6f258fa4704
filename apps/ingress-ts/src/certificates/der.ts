// A minimal ASN.1 DER encoder (ITU-T X.690), with only the types that `createSelfSigned` needs for a certificate.

// Each encoded value is a tag, a length and the content. The first argument of `encode` is the tag, which identifies
// the type: 0x30 is SEQUENCE, 0x31 is SET, and so on.
export const sequence = (...items: readonly Buffer[]): Buffer => encode(0x30, ...items)
export const setOfOne = (item: Buffer): Buffer => encode(0x31, item)
export const booleanTrue: Buffer = encode(0x01, Buffer.of(0xff))
export const nullValue: Buffer = encode(0x05)
export const octetString = (bytes: Buffer): Buffer => encode(0x04, bytes)
export const utf8String = (text: string): Buffer => encode(0x0c, Buffer.from(text))
/** Wraps an encoded value in a context-specific tag, such as `[3] EXPLICIT`. */
export const explicit = (tag: number, value: Buffer): Buffer => encode(0xa0 | tag, value)
/** Encodes raw content under a context-specific tag, such as `[2] IMPLICIT`. */
export const implicit = (tag: number, bytes: Buffer): Buffer => encode(0x80 | tag, bytes)

/** Encodes an INTEGER from big-endian two's complement bytes, which must have no redundant first byte. */
export const integer = (bytes: Buffer): Buffer => encode(0x02, bytes)

/** Encodes a BIT STRING. `unusedBits` is the number of padding bits at the end of the last byte. */
export function bitString(bytes: Buffer, unusedBits = 0): Buffer {
  return encode(0x03, Buffer.of(unusedBits), bytes)
}

/** Encodes an OBJECT IDENTIFIER given in dotted form, such as `2.5.4.3`. */
export function objectIdentifier(dotted: string): Buffer {
  const [first = 0, second = 0, ...rest] = dotted.split('.').map(Number)
  // The first two numbers share one value. Each value is written in base 128, with the high bit set on all but the last
  // digit.
  const bytes = [40 * first + second, ...rest].flatMap((arc) =>
    digits(arc, 128).map((digit, index, all) => (index < all.length - 1 ? 0x80 | digit : digit)),
  )
  return encode(0x06, Buffer.from(bytes))
}

/** Encodes a time as UTCTime through 2049, and as GeneralizedTime from 2050 (RFC 5280, section 4.1.2.5). */
export function time(unixMs: number): Buffer {
  const date = new Date(unixMs)
  // The format is YYYYMMDDHHMMSSZ.
  const text = `${date.toISOString().replaceAll(/\D/g, '').slice(0, 14)}Z`
  if (date.getUTCFullYear() >= 2050) return encode(0x18, Buffer.from(text))
  // UTCTime has a two-digit year.
  return encode(0x17, Buffer.from(text.slice(2)))
}

/**
 * Encodes a tag, a length and the content. A length below 128 is one byte. A larger length is preceded by a byte that
 * has the high bit set and gives the number of length bytes.
 */
function encode(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts)
  const length = digits(content.length, 256)
  const header = content.length < 128 ? [tag, ...length] : [tag, 0x80 | length.length, ...length]
  return Buffer.concat([Buffer.from(header), content])
}

/** Returns the digits of `value` in the given base, most significant first. */
function digits(value: number, base: number): readonly number[] {
  return value < base ? [value] : [...digits(Math.floor(value / base), base), value % base]
}
