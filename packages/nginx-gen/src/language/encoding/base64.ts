// Base64 of Secret data, without any platform's own buffers.

/** The UTF-8 text of base64 `data`; `undefined` when absent or no base64. */
export function decodeBase64(data: string | undefined): string | undefined {
  const bytes = decodeBase64Bytes(data)
  return bytes === undefined ? undefined : new TextDecoder().decode(bytes)
}

/** The bytes of base64 `data`; `undefined` when absent or no base64. */
export function decodeBase64Bytes(data: string | undefined): Uint8Array | undefined {
  if (data === undefined) return undefined
  try {
    const text = atob(data.replaceAll(/\s/g, ''))
    const bytes = new Uint8Array(text.length)
    for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at)
    return bytes
  } catch {
    return undefined
  }
}
