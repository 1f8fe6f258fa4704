// Public declarations refer to this type, so it is kept apart from trust.ts, whose own need @types/node 16.

/** TLS options of a connection, as `node:tls` names them. */
export interface TlsMaterial {
  readonly ca?: string | Buffer
  readonly cert?: string | Buffer
  readonly key?: string | Buffer
  readonly servername?: string
  readonly rejectUnauthorized?: boolean
}
