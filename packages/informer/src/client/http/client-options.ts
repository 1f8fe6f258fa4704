// The options that every way to connect takes.

/** How a client presents itself and limits its requests. */
export interface ClientOptions {
  /** Requests a second, as `--kube-api-qps` sets them; absent, zero or negative means no limit. */
  readonly qps?: number
  /** Default 10. */
  readonly burst?: number
  /** Names your program in audit logs and `managedFields`, such as `my-operator/1.2`. Default `kubewire-informer`. */
  readonly userAgent?: string
  /** Called once for each distinct warning of the API server, such as a deprecation. Default: `process.emitWarning`. */
  readonly onWarning?: (text: string) => void
}
