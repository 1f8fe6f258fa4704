// Generates the server's self-signed HTTPS certificate. The `selfsigned` package is loaded only when it is needed.

type Selfsigned = Pick<typeof import('selfsigned'), 'generate'>

/** A certificate and its key, both PEM. */
export interface ServerCertificate {
  readonly cert: string
  readonly key: string
}

/**
 * Creates a self-signed certificate that is valid for a year. This takes about a second.
 *
 * @param hosts - DNS names and IP addresses
 * @param commonName - the subject's Common Name
 */
export async function makeCertificate(
  hosts: readonly string[],
  commonName: string = 'mini-apiserver',
): Promise<ServerCertificate> {
  // A bundler exposes a CommonJS module only as `default`, whereas Node also provides named exports.
  const loaded: Selfsigned & { readonly default?: Selfsigned } = await import('selfsigned')
  const { generate } = loaded.default ?? loaded
  // The types are the GeneralName tags of RFC 5280: 7 is an IP address, and 2 is a DNS name. A host counts as an IP
  // address if it has only digits and dots (IPv4), or contains a colon (IPv6).
  const altNames = hosts.map((host) =>
    /^[0-9.]+$|:/.test(host) ? { type: 7 as const, ip: host } : { type: 2 as const, value: host },
  )
  const generated = await generate([{ name: 'commonName', value: commonName }], {
    keySize: 2048,
    algorithm: 'sha256',
    extensions: [
      // The certificate is its own CA: clients trust it through the kubeconfig's `certificate-authority-data`.
      { name: 'basicConstraints', cA: true, critical: true },
      { name: 'keyUsage', digitalSignature: true, keyEncipherment: true, keyCertSign: true, critical: true },
      { name: 'extKeyUsage', serverAuth: true },
      { name: 'subjectAltName', altNames },
    ],
  })
  return { cert: generated.cert, key: generated.private }
}
