// The options shared by `connectCluster`, `connectKubeconfig` and `connectInCluster`.

/** The API client's rate limit, user agent and warning handler. */
export interface ClientOptions {
  /**
   * The maximum number of requests per second, like `--kube-api-qps`. Watches and leader elections are not counted.
   * Unlimited if omitted, zero or negative.
   */
  readonly qps?: number
  /** The number of requests that may be sent at once before `qps` applies. Defaults to 10. */
  readonly burst?: number
  /** Names your program in audit logs and `managedFields`, such as `my-operator/1.2`. Default `kubewire-informer`. */
  readonly userAgent?: string
  /** Called once for each distinct warning of the API server, such as a deprecation. Default: `process.emitWarning`. */
  readonly onWarning?: (text: string) => void
}
