// The command-line flags of ingress-ts, Kubewire's replacement for the ingress-nginx controller. The flag parser,
// `--help` and the manual read this table. It has every flag of ingress-nginx 1.15.1 with the same default, followed by
// Kubewire's own flags, which are all optional.

import { resourceLimits } from './budgets.ts'
import type { IngressFlagTable } from './flag-types.ts'
import { defaultGatewayController } from './gateway-options.ts'

export type { IngressFlags, IngressFlagTable } from './flag-types.ts' // MOVED

/** The type, default and help text of every flag, by name. The default of a `duration` is in milliseconds. */
export const ingressFlags: IngressFlagTable = {
  'apiserver-host': {
    kind: 'string',
    default: '',
    help: 'Address of the API server; else the kubeconfig or the service account is used.',
  },
  'certificate-authority': { kind: 'string', default: '', help: 'File with the CA certificate for --apiserver-host.' },
  kubeconfig: { kind: 'string', default: '', help: 'Path of a kubeconfig.' },
  'ingress-class': {
    kind: 'string',
    default: 'nginx',
    help: 'Value of the kubernetes.io/ingress.class annotation that this controller handles.',
  },
  'controller-class': {
    kind: 'string',
    default: 'k8s.io/ingress-nginx',
    help: 'spec.controller of the IngressClasses that this controller handles.',
  },
  'watch-ingress-without-class': { kind: 'bool', default: false, help: 'Also serve Ingresses without any class.' },
  'ingress-class-by-name': {
    kind: 'bool',
    default: false,
    help: 'Also handle the IngressClass named by --ingress-class.',
  },
  'watch-namespace': { kind: 'string', default: '', help: 'Watch this namespace only.' },
  'watch-namespace-selector': { kind: 'string', default: '', help: 'Watch namespaces with these labels only.' },
  configmap: { kind: 'string', default: '', help: 'ConfigMap with the settings, as namespace/name.' },
  'tcp-services-configmap': { kind: 'string', default: '', help: 'ConfigMap with exposed TCP services.' },
  'udp-services-configmap': { kind: 'string', default: '', help: 'ConfigMap with exposed UDP services.' },
  'default-backend-service': {
    kind: 'string',
    default: '',
    help: 'Service (namespace/name) for requests that match no Ingress rule.',
  },
  'default-ssl-certificate': {
    kind: 'string',
    default: '',
    help: 'Secret (namespace/name) with the default TLS certificate.',
  },
  'default-server-port': { kind: 'int', default: 8181, help: 'Port of the built-in server that answers 404.' },
  'disable-catch-all': { kind: 'bool', default: false, help: 'Ignore Ingresses with a default backend.' },
  'disable-svc-external-name': { kind: 'bool', default: false, help: 'Ignore Services of type ExternalName.' },
  'annotations-prefix': { kind: 'string', default: 'nginx.ingress.kubernetes.io', help: 'Prefix of all annotations.' },
  'enable-annotation-validation': {
    kind: 'bool',
    default: true,
    help: 'Restrict annotation values to the characters that ingress-nginx allows. Values are escaped either way.',
  },
  'deep-inspect': {
    kind: 'bool',
    default: true,
    help: 'Reject Ingresses whose hosts or paths contain nginx directives or name sensitive files.',
  },
  'enable-ssl-passthrough': {
    kind: 'bool',
    default: false,
    help: 'Enable the ssl-passthrough annotation.',
  },
  'ssl-passthrough-proxy-port': { kind: 'int', default: 442, help: 'Port of nginx behind the passthrough listener.' },
  'enable-ssl-chain-completion': { kind: 'bool', default: false, help: 'Ignored: chains are not completed.' },
  'http-port': { kind: 'int', default: 80, help: 'Port for HTTP.' },
  'https-port': { kind: 'int', default: 443, help: 'Port for HTTPS.' },
  'healthz-port': { kind: 'int', default: 10254, help: 'Port of health checks and metrics.' },
  'healthz-host': { kind: 'string', default: '', help: 'Address of health checks and metrics.' },
  'health-check-path': { kind: 'string', default: '/healthz', help: 'Path of the health check.' },
  'health-check-timeout': { kind: 'int', default: 10, help: 'Ignored: health checks have a fixed timeout.' },
  'status-port': {
    kind: 'int',
    default: 10246,
    help: 'Port on the loopback: /nginx_status over TCP, and DNS for nginx over UDP.',
  },
  'stream-port': {
    kind: 'int',
    default: 10247,
    help: 'UDP port on loopback that the nginx for streams uses internally.',
  },
  profiling: { kind: 'bool', default: true, help: 'Ignored: there is no profiler endpoint.' },
  'profiler-port': {
    kind: 'int',
    default: 10245,
    help: 'Ignored: nothing listens on this port, but it must be free at startup.',
  },
  'profiler-address': { kind: 'string', default: '127.0.0.1', help: 'Ignored: there is no profiler endpoint.' },
  'sync-period': { kind: 'duration', default: 0, help: 'Interval between full resyncs; 0 disables them.' },
  'sync-rate-limit': { kind: 'float', default: 0.3, help: 'Maximum nginx reloads per second.' },
  'dynamic-configuration-retries': {
    kind: 'int',
    default: 15,
    help: 'Retries of a dynamic configuration update when nginx does not respond.',
  },
  'disable-full-test': { kind: 'bool', default: false, help: 'Ignored: the admission webhook never runs nginx -t.' },
  'disable-sync-events': { kind: 'bool', default: false, help: 'No "Sync" events on Ingresses.' },
  'validating-webhook': { kind: 'string', default: '', help: 'Address of the admission webhook.' },
  'validating-webhook-certificate': {
    kind: 'string',
    default: '',
    help: 'Certificate file of the admission webhook; reloaded when it changes.',
  },
  'validating-webhook-key': {
    kind: 'string',
    default: '',
    help: 'Private key file of the admission webhook; reloaded when it changes.',
  },
  'disable-leader-election': { kind: 'bool', default: false, help: 'Act as leader without an election.' },
  'election-id': {
    kind: 'string',
    default: 'ingress-controller-leader',
    help: 'Name of the Lease for leader election.',
  },
  'election-ttl': { kind: 'duration', default: 30_000, help: 'Duration of the lease.' },
  'update-status': { kind: 'bool', default: true, help: 'Write addresses into the status of Ingresses.' },
  'update-status-on-shutdown': {
    kind: 'bool',
    default: true,
    help: 'Clear the status of Ingresses when the last controller Pod shuts down.',
  },
  'status-update-interval': { kind: 'int', default: 60, help: 'Seconds between two status updates, at least 5.' },
  'publish-service': { kind: 'string', default: '', help: 'Service whose addresses are published.' },
  'publish-status-address': { kind: 'string', default: '', help: 'Addresses to publish, separated by commas.' },
  'report-node-internal-ip-address': { kind: 'bool', default: false, help: 'Publish internal addresses of nodes.' },
  'shutdown-grace-period': { kind: 'int', default: 0, help: 'Seconds to wait before shutting down.' },
  'post-shutdown-grace-period': { kind: 'int', default: 10, help: 'Seconds to wait after nginx has ended.' },
  'enable-topology-aware-routing': { kind: 'bool', default: false, help: 'Prefer endpoints of the same zone.' },
  'enable-metrics': { kind: 'bool', default: false, help: 'Export request metrics.' },
  'metrics-per-host': { kind: 'bool', default: true, help: 'Label request metrics with the host.' },
  'metrics-per-undefined-host': {
    kind: 'bool',
    default: false,
    help: 'Also export request metrics for hosts that no Ingress defines.',
  },
  'report-status-classes': { kind: 'bool', default: false, help: 'Label with 2xx instead of 200.' },
  'exclude-socket-metrics': { kind: 'list', default: [], help: 'Request metrics to omit.' },
  'monitor-max-batch-size': {
    kind: 'int',
    default: 10_000,
    help: 'Maximum requests per worker and second that request metrics record.',
  },
  'time-buckets': {
    kind: 'list',
    default: ['0.005', '0.01', '0.025', '0.05', '0.1', '0.25', '0.5', '1', '2.5', '5', '10'],
    help: 'Buckets of durations, in seconds.',
  },
  'length-buckets': {
    kind: 'list',
    default: ['10', '20', '30', '40', '50', '60', '70', '80', '90', '100'],
    help: 'Buckets of sizes, in bytes.',
  },
  'size-buckets': {
    kind: 'list',
    default: ['10', '100', '1000', '10000', '100000', '1e+06', '1e+07'],
    help: 'Buckets of bytes sent.',
  },
  'bucket-factor': { kind: 'float', default: 0, help: 'Ignored: native histograms are not offered.' },
  'max-buckets': { kind: 'int', default: 100, help: 'Ignored: native histograms are not offered.' },
  'internal-logger-address': {
    kind: 'string',
    default: '127.0.0.1:11514',
    help: 'Ignored: there is no chroot image.',
  },
  'maxmind-mirror': { kind: 'string', default: '', help: 'Ignored: databases are not downloaded.' },
  'maxmind-license-key': { kind: 'string', default: '', help: 'Ignored: databases are not downloaded.' },
  'maxmind-edition-ids': {
    kind: 'string',
    default: 'GeoLite2-City,GeoLite2-ASN',
    help: 'Databases that use-geoip2 needs, all of them in /etc/ingress-controller/geoip.',
  },
  'maxmind-retries-count': { kind: 'int', default: 1, help: 'Ignored: databases are not downloaded.' },
  'maxmind-retries-timeout': { kind: 'duration', default: 0, help: 'Ignored: databases are not downloaded.' },
  version: { kind: 'bool', default: false, help: 'Print the version and exit.' },

  // Flags of klog, the logging library of ingress-nginx
  v: { kind: 'int', default: 2, help: 'Verbosity: 3 enables debug messages, and 5 the debug log of nginx.' },
  logtostderr: { kind: 'bool', default: true, help: 'Ignored: logs go to standard error.' },
  alsologtostderr: { kind: 'bool', default: false, help: 'Ignored: logs go to standard error.' },
  stderrthreshold: { kind: 'string', default: '2', help: 'Ignored: logs go to standard error.' },
  log_dir: { kind: 'string', default: '', help: 'Ignored: logs go to standard error.' },
  log_file: { kind: 'string', default: '', help: 'Ignored: logs go to standard error.' },
  log_file_max_size: { kind: 'int', default: 1800, help: 'Ignored: logs go to standard error.' },
  vmodule: { kind: 'string', default: '', help: 'Ignored: verbosity is the same everywhere.' },
  add_dir_header: { kind: 'bool', default: false, help: 'Ignored: the log format is fixed.' },
  skip_headers: { kind: 'bool', default: false, help: 'Ignored: the log format is fixed.' },
  skip_log_headers: { kind: 'bool', default: false, help: 'Ignored: the log format is fixed.' },
  one_output: { kind: 'bool', default: false, help: 'Ignored: the log format is fixed.' },
  log_backtrace_at: { kind: 'string', default: '', help: 'Ignored: the log format is fixed.' },

  // Flags that ingress-nginx does not have
  'run-directory': {
    kind: 'string',
    default: '/run/ingress-ts',
    help: 'Directory for nginx.conf, sockets and key files; one per controller.',
  },
  'nginx-binary': { kind: 'string', default: 'nginx', help: 'Path of the nginx binary.' },
  'nginx-modules-directory': {
    kind: 'string',
    default: '/usr/lib/nginx/modules',
    help: 'Directory of the dynamic nginx modules.',
  },
  'nginx-user': { kind: 'string', default: 'www-data', help: 'User of the worker processes, when started by root.' },
  'allow-unsafe-snippet-directives': {
    kind: 'bool',
    default: false,
    help: 'Allow Lua, include, root, alias and similar directives in snippet annotations. Anyone who can write an Ingress can then read every Secret that the controller can.',
  },
  'allow-local-ports': {
    kind: 'list',
    default: [],
    help: "Ports on loopback, link-local and the controller's own addresses that auth-url, mirror-target, ExternalName Services and endpoints of every namespace may reach, such as that of an auth sidecar.",
  },
  'host-ownership': {
    kind: 'bool',
    default: false,
    help: 'A host belongs to the namespace whose Ingress or route claimed it first. Claims of other namespaces are rejected, unless the owner lists them in the annotation kubewire/share-hosts-with.',
  },
  'max-server-blocks': {
    kind: 'int',
    default: resourceLimits.serverBlocksPerNamespace,
    help: 'Most hosts of one namespace that need a server block, such as those with client certificates. Each one lengthens every reload.',
  },
  'max-password-cost': {
    kind: 'int',
    default: resourceLimits.maxPasswordCost,
    help: 'Highest bcrypt cost of a basic authentication password, or the same work in another hash. Users with a costlier hash cannot sign in. 31 removes the limit.',
  },
  'temp-directory': {
    kind: 'string',
    default: '',
    help: 'Directory for buffered request and response bodies. Default: /tmp/nginx, or temp/ in a --run-directory that you set.',
  },
  'reload-drain': {
    kind: 'duration',
    default: 300,
    help: 'How long before a reload HTTP/1 responses carry Connection: close; 0 disables it.',
  },
  extension: {
    kind: 'string',
    default: '',
    help: 'ES module that adds annotations or changes the configuration tree; watched.',
  },
  dynamic: {
    kind: 'bool',
    default: true,
    help: 'Change endpoints and certificates without a reload; needs the Lua module.',
  },
  routes: {
    kind: 'string',
    default: 'data',
    help: 'data: dynamic routing, hosts and paths change without a reload. static: a server block per host.',
  },
  'enable-gateway-api': { kind: 'bool', default: false, help: 'Also serve Gateway API, as soon as its CRDs exist.' },
  'gateway-controller-name': {
    kind: 'string',
    default: defaultGatewayController,
    help: 'spec.controllerName of the GatewayClasses that this controller handles.',
  },
  // A shared Gateway has no Service of its own. It uses the controller's address, on which Ingresses are served too.
  'shared-gateways': {
    kind: 'list',
    default: [],
    help: 'Gateways to serve on the address of the Ingresses: namespace/name, namespace/* or *. Default: none with --gateway-service-type, else all that do not ask for an address or infrastructure annotations.',
  },
  'gateway-service-type': {
    kind: 'string',
    default: '',
    help: 'Create a Service of this type (LoadBalancer, NodePort or ClusterIP) for each Gateway that is not shared.',
  },
  'gateway-endpoints-service': {
    kind: 'string',
    default: '',
    help: "Service (namespace/name) that selects the controller's Pods; the Services of Gateways get its endpoints. Default: --publish-service.",
  },
}
