// Computes the length of a text in bytes, as nginx and Lua measure it. It needs no encoder and no Node global such as
// `Buffer`, because this package also runs in browsers.

/** Returns the number of bytes in the UTF-8 encoding of `text`. */
export function byteLength(text: string): number {
  let bytes = text.length
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    // Add the bytes beyond the first: one below U+0800, and otherwise two. Each half of a surrogate pair adds one,
    // which gives four bytes for the pair.
    if (code > 0x7f) bytes += code < 0x800 || (code >= 0xd800 && code <= 0xdfff) ? 1 : 2
  }
  return bytes
}
