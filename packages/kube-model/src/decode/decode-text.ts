// Decodes the bytes of a manifest file to text, as kubectl does.

/**
 * Decodes the bytes as UTF-8, or as UTF-16 if they start with a UTF-16 byte order mark, as files written by
 * PowerShell's `>` do. The mark is removed. With `fatal`, invalid bytes throw.
 */
export function decodeText(bytes: Uint8Array, options: { readonly fatal?: boolean } = {}): string {
  return new TextDecoder(encodingOf(bytes), options).decode(bytes)
}

function encodingOf(bytes: Uint8Array): string {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le'
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'utf-16be'
  return 'utf-8'
}
