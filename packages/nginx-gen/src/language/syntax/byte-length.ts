// Computes the length of a text in bytes, as nginx and Lua measure it. It needs no encoder and no Node global such as
// `Buffer`, because this package also runs in browsers.

/** Returns the number of bytes in the UTF-8 encoding of `text`. */
export function byteLength(text: string): number {
  let bytes = 0
  for (let index = 0; index < text.length; index++) {
    const code = text.charCodeAt(index)
    if (code < 0x80) bytes += 1
    else if (code < 0x800) bytes += 2
    // A surrogate pair takes four bytes, so each of its halves counts as two.
    else if (code >= 0xd800 && code <= 0xdfff) bytes += 2
    else bytes += 3
  }
  return bytes
}
