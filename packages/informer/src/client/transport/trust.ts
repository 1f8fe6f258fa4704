// Which authorities and which name apply to the API server and to a proxy before it.

import { isIP } from 'node:net'
import { type ConnectionOptions, createSecureContext } from 'node:tls'
import { checkName, systemAuthorities } from './go-trust.ts'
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
  const authorities = (): Authorities => (material.ca?.length ? [material.ca] : systemAuthorities(env))
  return trust(material.servername || host, authorities, material)
}

/** An HTTPS proxy may have a certificate from either. The API server is still verified inside the tunnel. */
export function proxyTrust(host: string, material: TlsMaterial, env: Environment): ConnectionOptions {
  return trust(host, () => [...(material.ca ? [material.ca] : []), ...systemAuthorities(env)], material)
}

type Authorities = (string | Buffer)[]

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
