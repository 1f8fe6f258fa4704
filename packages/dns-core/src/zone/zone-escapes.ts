// Converts between bytes and the text of a zone file, for the code that loads, parses and prints records. The text has
// two escapes (RFC 1035 §5.1): `\X` is the character X, and `\DDD` is the byte with that decimal value.

/**
 * Decodes the bytes of a zone file. If they are not valid UTF-8, each non-ASCII byte becomes a `\DDD` escape, which
 * preserves it.
 */
export function decodeZoneText(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes)
  } catch {
    const text = Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')
    // `text` has one character per byte, so a UTF-8 byte order mark is three characters.
    const withoutBom = text.replace(/^\xef\xbb\xbf/, '')
    // Leave an escaped backslash alone. A non-ASCII byte becomes `\DDD`, whether or not it was escaped.
    return withoutBom.replaceAll(/\\\\|\\?([\x80-\xff])/g, (whole, byte?: string) =>
      byte ? `\\${byte.charCodeAt(0)}` : whole,
    )
  }
}

/**
 * Resolves the escapes in a token, and encodes non-ASCII text as UTF-8. Each character of the result represents one
 * byte.
 */
export function unescapeText(text: string): string {
  const bytes = /[^\u0000-\u007f]/.test(text) ? toUtf8ByteString(text) : text
  return bytes.includes('\\') ? bytes.replaceAll(/\\([0-9]{3})|\\(.)/gs, unescapeOne) : bytes
}

function unescapeOne(_whole: string, digits: string | undefined, character: string | undefined): string {
  return digits === undefined ? (character ?? '') : String.fromCharCode(Number(digits) & 255)
}

/** Escapes quotes, backslashes and bytes outside printable ASCII. Each character of `bytes` represents one byte. */
export function escapeText(bytes: string): string {
  const escaped = bytes.replaceAll(/["\\]/g, (c) => `\\${c}`)
  return escaped.replaceAll(/[^ -~]/g, (c) => `\\${String(c.charCodeAt(0)).padStart(3, '0')}`)
}

function toUtf8ByteString(text: string): string {
  // `encodeURIComponent` writes each UTF-8 byte that is not a plain character as `%XX`.
  const decodeByte = (_whole: string, hex: string): string => String.fromCharCode(Number.parseInt(hex, 16))
  return encodeURIComponent(text).replaceAll(/%([0-9A-F]{2})/g, decodeByte)
}
