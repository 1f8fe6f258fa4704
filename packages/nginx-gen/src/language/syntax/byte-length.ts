// Computes the length of a text in bytes, as nginx and Lua measure it. It needs no encoder and no Node global such as
// `Buffer`, because this package also runs in browsers.

/** Returns the number of bytes in the UTF-8 encoding of `text`. */
export function byteLength(text: string): number {
  let bytes = text.length
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    // `text.length` counted one byte for each UTF-16 unit. A character below U+0800 takes two bytes, and others three.
    // A surrogate pair takes four, so each of its halves counts as two.
    if (code > 0x7f) bytes += code < 0x800 || (code >= 0xd800 && code <= 0xdfff) ? 1 : 2
  }
  return bytes
}
