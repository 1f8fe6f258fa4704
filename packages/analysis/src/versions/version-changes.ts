// The table of upstream behaviour changes since ingress-nginx 1.8, CoreDNS 1.10 and kube-proxy 1.28. Kubewire replaces
// these programs and follows their newest behaviour, except in an entry without `until`. The `audit` and `compare`
// commands use the table to tell users how Kubewire differs from the version that they run.
// Source: the defaults, flags, templates, metrics and release notes at each project's release tags.

/** A program that Kubewire replaces. */
export type ReplacedProgram = 'ingress-nginx' | 'CoreDNS' | 'kube-proxy'

/** A behaviour in which a range of upstream versions differs from Kubewire. */
export interface VersionChange {
  /** The first version that differs. Absent if all older versions differ too. */
  readonly since?: string
  /** The first version that no longer differs. Absent if the newest version still differs. */
  readonly until?: string
  /** How those versions behave. */
  readonly was: string
  /** The ConfigMap key or `--flag`, with its value, that keeps the old behaviour. */
  readonly setting?: readonly [name: string, value: string]
  /** The security risk of using `setting`. */
  readonly risk?: string
  /** What to do if no setting keeps the old behaviour. */
  readonly fix?: string
  /**
   * Limits the change to configurations that match. It is tested against the Corefile, the proxy mode, or the
   * annotations and ConfigMap keys as `name: value` lines.
   */
  readonly appliesIf?: RegExp
  /**
   * A `compare` command names each difference that it finds between the upstream program and Kubewire, such as the
   * directive `ssl_ciphers` or the label `endpoint PTR`. This matches the names of those that the change explains.
   */
  readonly symptoms?: RegExp
}

/** The changes of each program, oldest first. */
// biome-ignore format: a table
export const versionChanges: { readonly [P in ReplacedProgram]: readonly VersionChange[] } = {
  'ingress-nginx': [
    { until: '1.9', was: 'snippet annotations are applied', setting: ['allow-snippet-annotations', 'true'],
      risk: 'whoever can write an Ingress can add nginx directives' },
    { until: '1.9', was: 'backend-protocol can be AJP', fix: "use the backend's HTTP port", appliesIf: /^backend-protocol: ajp/im },
    { until: '1.9', was: 'allowlist-source-range and limit-allowlist are ignored', fix: 'check the ranges, which now apply',
      appliesIf: /^(?:allowlist-source-range|limit-allowlist):/m },
    { until: '1.9.3', was: 'the $geoip_* variables exist', fix: 'set use-geoip2 and use its variables', appliesIf: /\$\{?geoip_/ },
    { until: '1.9.5', was: 'HSTS lasts 182 days, not a year', setting: ['hsts-max-age', '15724800'],
      risk: 'browsers return to plain HTTP sooner', symptoms: /^hsts-max-age$/ },
    { until: '1.9.5', was: 'OpenTracing and the zipkin-*, jaeger-* and datadog-* keys exist', fix: 'use enable-opentelemetry',
      appliesIf: /^enable-opentracing: true/m, symptoms: /^opentracing/ },
    { until: '1.10.2', was: 'proxy-ssl-secret also allows TLS 1.0 and 1.1', symptoms: /^proxy_ssl_protocols$/,
      fix: 'if a backend needs these weak versions, list them in proxy-ssl-protocols', appliesIf: /^proxy-ssl-secret:/m },
    { until: '1.11', was: 'custom-headers is ignored', fix: 'remove it, or list its headers in global-allowed-response-headers',
      appliesIf: /^custom-headers:/m },
    { until: '1.11', was: 'gRPC backends have timeouts of 60 s', fix: 'set the three proxy-*-timeout annotations to 60',
      appliesIf: /^backend-protocol: grpc/im, symptoms: /^grpc_\w+_timeout$/ },
    { until: '1.12', was: 'annotations of every risk are accepted', setting: ['annotations-risk-level', 'Critical'],
      risk: 'where snippets are allowed, whoever can write an Ingress can add nginx directives' },
    { until: '1.12', was: 'annotation values are not validated', setting: ['--enable-annotation-validation', 'false'],
      risk: 'values may hold nginx variables, and some invalid ones are ignored; they still cannot add directives' },
    { until: '1.12', was: 'annotations may name objects of other namespaces', setting: ['allow-cross-namespace-resources', 'true'],
      risk: "whoever can write an Ingress can use any namespace's passwords, client certificates and ConfigMaps" },
    { until: '1.12', was: 'the webhook admits any character in Exact and Prefix paths', setting: ['strict-validate-path-type', 'false'],
      risk: 'a policy that restricts ImplementationSpecific paths no longer covers every regular expression' },
    { until: '1.12', was: 'request metrics are exported', setting: ['--enable-metrics', 'true'],
      risk: 'whoever reaches the metrics port sees hosts and paths', symptoms: /^--enable-metrics$/ },
    { until: '1.12', was: 'nginx_ingress_controller_ingress_upstream_latency_seconds is exported',
      fix: 'query nginx_ingress_controller_connect_duration_seconds' },
    { until: '1.12', was: 'global-rate-limit counts in memcached', fix: 'use limit-rps, which counts in each Pod',
      appliesIf: /^global-rate-limit/m, symptoms: /^global-rate-limit$/ },
    { until: '1.12', was: 'Lua plugins are loaded', fix: 'rewrite them for --extension', appliesIf: /^plugins: ./m, symptoms: /^plugins$/ },
    { until: '1.12', was: 'from-to-www-redirect does not name the port on which nginx took the request',
      fix: 'if clients use another port, use permanent-redirect', appliesIf: /^from-to-www-redirect: true/m, symptoms: /^redirect port$/ },
    { until: '1.12', was: 'temporal-redirect-code is ignored', fix: 'remove it to keep 302', appliesIf: /^temporal-redirect-code:/m },
    { until: '1.13', was: 'relative-redirects and proxy-busy-buffers-size are ignored', fix: 'check their values, which now apply',
      appliesIf: /^(?:relative-redirects|proxy-busy-buffers-size):/m, symptoms: /^(?:absolute_redirect|proxy_busy_buffers_size)$/ },
    { until: '1.13', was: "backends do not get the client's X-Forwarded-Host as X-Original-Forwarded-Host",
      fix: 'nothing, unless a backend trusts that header' },
    { until: '1.13', was: "with use-proxy-protocol, use-forwarded-headers does not change the client's address",
      fix: 'list only your own proxies in proxy-real-ip-cidr, or clients can choose their address',
      appliesIf: /^(?=.*use-proxy-protocol: true)(?=.*use-forwarded-headers: true)/s, symptoms: /^real_ip_header$|-proxy-protocol$/ },
    { since: '1.13', until: '1.13.2', was: 'proxy-busy-buffers-size is 8k', fix: 'set that key to keep the size',
      appliesIf: /^proxy-buffer-size/m, symptoms: /^proxy_busy_buffers_size$/ },
    { until: '1.14', was: 'DHE prefers AES-128 to AES-256', fix: 'set ssl-ciphers to keep the order',
      appliesIf: /^ssl-dh-param/m, symptoms: /^ssl_ciphers$/ },
    { was: 'snippet annotations may use Lua, include, root and alias', setting: ['--allow-unsafe-snippet-directives', 'true'],
      risk: 'whoever can write an Ingress can read every Secret that the controller can' },
  ],
  CoreDNS: [
    { until: '1.11', was: 'bufsize without a number means 512, not 1232', fix: 'write bufsize 512', appliesIf: /^\s*bufsize\s*(?:#|$)/m },
    { until: '1.11', was: 'requests, responses, health check failures and cached connections are counted in coredns_forward_*',
      fix: 'query coredns_proxy_*; request_duration_seconds_count counts the requests', appliesIf: /^\s*prometheus\b/m },
    { until: '1.11', was: 'names below an ExternalName Service resolve too', fix: "use the Service's own name" },
    { since: '1.11.4', until: '1.12.1', was: 'only endpoints with a hostname have a PTR record',
      fix: 'check programs that look up the names of Pod addresses', symptoms: /^endpoint PTR$/ },
    { until: '1.12.3', was: 'the name of an endpoint whose address ends in :: lacks the last 0',
      fix: 'take such names from SRV records', symptoms: /^endpoint name$/ },
    { until: '1.12.4', was: 'header takes set and clear without a selector', fix: 'write response set or response clear',
      appliesIf: /\bheader\s*\{(?:[^}]*\n)?\s*(?:set|clear)\s/ },
    { until: '1.14.7', was: 'forward tries to connect until its deadline, not twice for each upstream',
      fix: 'to keep that, add max_connect_attempts 0 after the move', appliesIf: /^\s*forward\s/m },
    { until: '1.15', was: 'answers from the cache have the AA flag', fix: 'if a client needs it, set it with the header plugin',
      appliesIf: /^\s*cache\b/m },
  ],
  'kube-proxy': [
    { until: '1.30', was: '/healthz stays healthy while the autoscaler deletes the node', fix: 'point liveness probes at /livez' },
    { until: '1.31', was: '--proxy-port-range exists, without an effect', fix: 'nothing; kube-proxy-ts accepts it too' },
    { until: '1.31', was: 'nftables mode opens node ports on every address, not only the primary ones',
      fix: 'set nodePortAddresses to 0.0.0.0/0 and ::/0, which exposes them on every network', appliesIf: /nftables/ },
    { until: '1.31', was: "nftables mode counts its failures in iptables mode's metrics",
      fix: 'query kubeproxy_sync_proxy_rules_nftables_sync_failures_total', appliesIf: /nftables/ },
    { until: '1.33', was: 'the sync metrics have no ip_family label', fix: 'aggregate over that label' },
    { until: '1.34', was: 'nftables mode drops the cluster\'s own packets to a Local load balancer without local endpoints',
      fix: 'nothing; they now reach an endpoint on another node', appliesIf: /nftables/, symptoms: /^local drop$/ },
  ],
}
