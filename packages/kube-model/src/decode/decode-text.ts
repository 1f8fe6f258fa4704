// Decodes the bytes of a manifest file to text, as kubectl does.

/**
 * Decodes UTF-8, or UTF-16 if there is such a byte order mark, as PowerShell's `>` writes. The mark is removed. With
 * `fatal`, invalid bytes throw.
 */
export function decodeText(bytes: Uint8Array, options: { readonly fatal?: boolean } = {}): string {
  const mark = ((bytes[0] ?? 0) << 8) | (bytes[1] ?? 0)
  return new TextDecoder(mark === 0xfffe ? 'utf-16le' : mark === 0xfeff ? 'utf-16be' : 'utf-8', options).decode(bytes)
}
