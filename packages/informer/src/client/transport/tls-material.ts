// The TLS options type of the client. It is not in trust.ts because public declarations import it, and the declarations
// of trust.ts would make users need @types/node 16.

/** TLS options of a connection, as `node:tls` names them. */
export interface TlsMaterial {
  readonly ca?: string | Buffer
  readonly cert?: string | Buffer
  readonly key?: string | Buffer
  readonly servername?: string
  readonly rejectUnauthorized?: boolean
}
