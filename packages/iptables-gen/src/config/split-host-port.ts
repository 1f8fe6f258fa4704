// Parses the configuration's bind addresses, such as `metricsBindAddress`.

/** Splits `IP:port` or `[IPv6]:port`. The text must already have been validated. */
export function splitHostPort(text: string): { readonly address: string; readonly port: number } {
  const colon = text.lastIndexOf(':')
  return { address: text.slice(0, colon).replace(/^\[|\]$/g, ''), port: Number(text.slice(colon + 1)) }
}
