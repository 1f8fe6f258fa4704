// Which authorities and which name apply to the API server and to a proxy before it.

import { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { type ConnectionOptions, createSecureContext } from 'node:tls'
import { certificatesIn, checkName, systemAuthorities } from './go-trust.ts'
import type { Environment } from './proxy-of.ts'

/** TLS options of a connection, as `node:tls` names them. */
export interface TlsMaterial {
  readonly ca?: string | Buffer
  readonly cert?: string | Buffer
  readonly key?: string | Buffer
  readonly servername?: string
  readonly rejectUnauthorized?: boolean
}

/** The API server is verified with the cluster's CA alone, or else with the system's. */
export function serverTrust(host: string, material: TlsMaterial, env: Environment): ConnectionOptions {
  const authorities = (): Authorities => (material.ca?.length ? listedIn(material) : systemAuthorities(env))
  return trust(material.servername || host, authorities, material)
}

/** An HTTPS proxy may have a certificate from either. The API server is still verified inside the tunnel. */
export function proxyTrust(host: string, material: TlsMaterial, env: Environment): ConnectionOptions {
  return trust(host, () => [...listedIn(material), ...systemAuthorities(env)], material)
}

const [anyUsage, serverAuth] = ['2.5.29.37.0', '1.3.6.1.5.5.7.3.1']
/** OpenSSL's X509_CERT_AUX that trusts a certificate for serverAuth. */
const trustedForServers = Buffer.from('300c300a06082b06010505070301', 'hex')

/**
 * Go takes anyExtendedKeyUsage for serverAuth, and OpenSSL does not. If that is why it refused a server whose certificate
 * the cluster's CA has signed, these are the options for another handshake, which trusts that certificate alone.
 *
 * OpenSSL reports its last error. It checks dates and name constraints after the usage, but the issuer before it.
 */
export function anyUsageTrust(
  host: string,
  material: TlsMaterial,
  peer: X509Certificate,
): ConnectionOptions | undefined {
  const isIssuer = (pem: string): boolean => {
    try {
      const issuer = new X509Certificate(pem)
      const usages = [peer, issuer].map(({ keyUsage = [serverAuth] }) => keyUsage)
      const isAllowed = usages.every((usage) => usage.includes(anyUsage) || usage.includes(serverAuth))
      const hasSigned = issuer.ca && peer.checkIssued(issuer) && peer.verify(issuer.publicKey)
      return isAllowed && usages.flat().includes(anyUsage) && (hasSigned || issuer.raw.equals(peer.raw))
    } catch {
      return false
    }
  }
  if (!certificatesIn(String(material.ca)).some(isIssuer)) return undefined
  const lines = Buffer.concat([peer.raw, trustedForServers])
    .toString('base64')
    .replace(/.{1,64}/g, '$&\n')
  const anchor = `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----`
  return trust(material.servername || host, () => [anchor], material)
}

type Authorities = (string | Buffer)[]

/** The whole text stays in the list, for the other forms of PEM that OpenSSL reads. */
function listedIn({ ca }: TlsMaterial): Authorities {
  return ca ? [ca, ...certificatesIn(String(ca))] : []
}

function trust(host: string, authorities: () => Authorities, material: TlsMaterial): ConnectionOptions {
  const { cert, key } = material
  const name = host.replace(/\.$/, '')
  const isVerified = material.rejectUnauthorized !== false
  return {
    // In Go every listed certificate is a trust anchor, also an intermediate CA or the server's own.
    secureContext: createSecureContext({
      ca: isVerified ? authorities() : [],
      allowPartialTrustChain: true,
      cert,
      key,
    }),
    rejectUnauthorized: isVerified,
    // RFC 6066 §3: neither an address nor a final dot in SNI.
    ...(isIP(name) ? {} : { servername: name }),
    checkServerIdentity: (_host, peer) => checkName(name, peer.raw),
  }
}
