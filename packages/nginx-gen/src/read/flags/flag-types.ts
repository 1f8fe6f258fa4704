// The types of the ingress controller's command-line flags. flags.ts has the table of their defaults and help texts. A
// new flag must be added to that table, and here to the list for its kind of value, such as `BoolFlag`.

/** The type of `ingressFlags`. It maps each flag name to the kind of value that the flag takes. */
export type IngressFlagTable = Readonly<Record<StringFlag, Flag<'string'>>> &
  Readonly<Record<BoolFlag, Flag<'bool'>>> &
  Readonly<Record<IntFlag, Flag<'int'>>> &
  Readonly<Record<DurationFlag, Flag<'duration'>>> &
  Readonly<Record<FloatFlag, Flag<'float'>>> &
  Readonly<Record<ListFlag, Flag<'list'>>>

/** The parsed flags; durations are in milliseconds. */
export type IngressFlags = { readonly [N in keyof IngressFlagTable]: IngressFlagTable[N]['default'] }

interface FlagTypes {
  readonly string: string
  readonly bool: boolean
  readonly int: number
  readonly duration: number
  readonly float: number
  readonly list: readonly string[]
}

interface Flag<K extends keyof FlagTypes> {
  readonly kind: K
  readonly default: FlagTypes[K]
  readonly help: string
}

type StringFlag =
  | 'apiserver-host'
  | 'certificate-authority'
  | 'kubeconfig'
  | 'ingress-class'
  | 'controller-class'
  | 'watch-namespace'
  | 'watch-namespace-selector'
  | 'configmap'
  | 'tcp-services-configmap'
  | 'udp-services-configmap'
  | 'default-backend-service'
  | 'default-ssl-certificate'
  | 'annotations-prefix'
  | 'healthz-host'
  | 'health-check-path'
  | 'profiler-address'
  | 'validating-webhook'
  | 'validating-webhook-certificate'
  | 'validating-webhook-key'
  | 'election-id'
  | 'publish-service'
  | 'publish-status-address'
  | 'internal-logger-address'
  | 'maxmind-mirror'
  | 'maxmind-license-key'
  | 'maxmind-edition-ids'
  | 'stderrthreshold'
  | 'log_dir'
  | 'log_file'
  | 'vmodule'
  | 'log_backtrace_at'
  | 'run-directory'
  | 'temp-directory'
  | 'nginx-binary'
  | 'nginx-modules-directory'
  | 'nginx-user'
  | 'extension'
  | 'routes'
  | 'gateway-controller-name'
  | 'gateway-service-type'
  | 'gateway-endpoints-service'

type BoolFlag =
  | 'watch-ingress-without-class'
  | 'ingress-class-by-name'
  | 'disable-catch-all'
  | 'disable-svc-external-name'
  | 'enable-annotation-validation'
  | 'deep-inspect'
  | 'enable-ssl-passthrough'
  | 'enable-ssl-chain-completion'
  | 'profiling'
  | 'disable-full-test'
  | 'disable-sync-events'
  | 'disable-leader-election'
  | 'update-status'
  | 'update-status-on-shutdown'
  | 'report-node-internal-ip-address'
  | 'enable-topology-aware-routing'
  | 'enable-metrics'
  | 'metrics-per-host'
  | 'metrics-per-undefined-host'
  | 'report-status-classes'
  | 'version'
  | 'logtostderr'
  | 'alsologtostderr'
  | 'add_dir_header'
  | 'skip_headers'
  | 'skip_log_headers'
  | 'one_output'
  | 'dynamic'
  | 'enable-gateway-api'
  | 'host-ownership'
  | 'allow-unsafe-snippet-directives'

type IntFlag =
  | 'default-server-port'
  | 'ssl-passthrough-proxy-port'
  | 'http-port'
  | 'https-port'
  | 'healthz-port'
  | 'health-check-timeout'
  | 'status-port'
  | 'stream-port'
  | 'profiler-port'
  | 'dynamic-configuration-retries'
  | 'status-update-interval'
  | 'shutdown-grace-period'
  | 'post-shutdown-grace-period'
  | 'monitor-max-batch-size'
  | 'max-buckets'
  | 'max-server-blocks'
  | 'max-password-cost'
  | 'maxmind-retries-count'
  | 'v'
  | 'log_file_max_size'

type DurationFlag = 'reload-drain' | 'sync-period' | 'election-ttl' | 'maxmind-retries-timeout'

type FloatFlag = 'sync-rate-limit' | 'bucket-factor'

type ListFlag =
  | 'allow-local-ports'
  | 'exclude-socket-metrics'
  | 'time-buckets'
  | 'length-buckets'
  | 'size-buckets'
  | 'shared-gateways'
