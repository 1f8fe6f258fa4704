// Defines `ControllerOptions`: the command-line flags and host properties that affect translation and rendering.
// from-flags.ts fills it from flags. The defaults are those of ingress-nginx 1.15.1.

import type { KeyMatcher } from '../../language/encoding/key-matcher.ts'
import type { GatewayOptions } from './gateway-options.ts'
import { type InstalledModules, noOptionalModules } from './optional-modules.ts'

/**
 * The options for translating Kubernetes objects into nginx.conf. Most correspond to a flag of ingress-nginx. Objects
 * are named as `namespace/name`. "Tenants" are the authors of Ingresses and routes, as opposed to the administrator.
 */
export interface ControllerOptions {
  /** The value of the `kubernetes.io/ingress.class` annotation to serve. Default: `nginx`. */
  readonly ingressClass: string
  /** The `spec.controller` of the IngressClasses to serve. Default: `k8s.io/ingress-nginx`. */
  readonly controllerClass: string
  /** Whether Ingresses without any class are served too. Default: false. */
  readonly watchWithoutClass: boolean
  /** Whether the IngressClass named `ingressClass` is served too, regardless of its controller. Default: false. */
  readonly classByName: boolean
  /** Whether IngressClass objects could be read. If not, `spec.ingressClassName` is ignored. */
  readonly hasIngressClasses: boolean
  /** The only namespace to serve. Default: all. */
  readonly watchNamespace: string | undefined
  /** A label selector for the namespaces to serve. Default: all. */
  readonly watchNamespaceSelector: string | undefined
  /** The main ConfigMap. Without one, the default settings apply. */
  readonly configMap: string | undefined
  /** The ConfigMap that lists the TCP ports to expose. */
  readonly tcpServices: string | undefined
  /** The ConfigMap that lists the UDP ports to expose. */
  readonly udpServices: string | undefined
  /** The Service for requests that match no rule. Default: a built-in server that returns 404. */
  readonly defaultBackendService: string | undefined
  /** The TLS Secret for hosts without a certificate of their own. */
  readonly defaultCertificate: string | undefined
  /** Whether Ingresses with `spec.defaultBackend` are rejected. */
  readonly disableCatchAll: boolean
  /** Whether Services of type ExternalName are refused as backends. */
  readonly disableExternalName: boolean
  /** The prefix of all annotations. Default: `nginx.ingress.kubernetes.io`. */
  readonly annotationsPrefix: string
  /** Whether annotation values are restricted to the characters that ingress-nginx allows. Default: true. */
  readonly validatesAnnotations: boolean
  /**
   * Whether Ingresses are rejected if their hosts or paths contain nginx directives or sensitive file names. Default:
   * true.
   */
  readonly deepInspect: boolean
  /** Whether the annotation `ssl-passthrough` takes effect. Default: false. */
  readonly sslPassthrough: boolean
  /** Whether the zone hints of endpoints are followed. Default: false. */
  readonly topologyAwareRouting: boolean
  /** The zone of the controller's node, for topology hints. */
  readonly zone: string | undefined
  /** The port on which nginx serves HTTP. Default: 80. */
  readonly httpPort: number
  /** The port on which nginx serves HTTPS. Default: 443. */
  readonly httpsPort: number
  /** With SSL passthrough, the port of the HTTPS server behind the passthrough listener. Default: 442. */
  readonly passthroughProxyPort: number
  /** The loopback port of the built-in default backend, which returns 404. Default: 8181. */
  readonly defaultServerPort: number
  /**
   * The loopback port for `/nginx_status` over TCP, and for nginx's DNS queries to the controller over UDP. Default:
   * 10246.
   */
  readonly statusPort: number
  /** The loopback UDP port for internal DNS in the second nginx process, which proxies TCP and UDP. Default: 10247. */
  readonly streamPort: number
  /** The controller's own port for health checks. The TCP and UDP ConfigMaps may not use it. Default: 10254. */
  readonly healthzPort: number
  /** The controller's own port for profiling. The TCP and UDP ConfigMaps may not use it. Default: 10245. */
  readonly profilerPort: number
  /** The path of the health check. Default: `/healthz`. */
  readonly healthCheckPath: string
  /** Whether nginx writes its debug log, regardless of `error-log-level` (`-v 5`). */
  readonly debugLog: boolean
  /** Whether nginx reports requests to the controller, for its metrics. */
  readonly metrics: boolean
  /**
   * The number of CPUs that the cgroup allows, for `worker-processes: auto`. If `undefined`, nginx counts them itself.
   */
  readonly cpus: number | undefined
  /**
   * The open file limit, for `max-worker-connections: 0`. If `undefined`, the default number of connections is used.
   */
  readonly openFiles: number | undefined
  /** The optional nginx modules that are installed. */
  readonly modules: InstalledModules
  /** Whether the host supports IPv6. If so, nginx also listens on IPv6. */
  readonly ipv6: boolean
  /**
   * With `dynamic`, Lua holds endpoints and certificates. With `static`, they are in nginx.conf and no Lua module is
   * needed.
   */
  readonly balancing: 'dynamic' | 'static'
  /**
   * Checks that a private key matches its certificate. Without it, the certificate is only compared with the public key
   * that is embedded in the private key.
   */
  readonly keyMatches?: KeyMatcher
  /** Whether snippet annotations may use Lua, `include` and other directives that reach beyond their Ingress. */
  readonly allowsUnsafeSnippets?: boolean
  /** The version of the nginx that reads the configuration, such as `1.26.3`. Default: 1.22. */
  readonly nginxVersion?: string | undefined
  /** The listen backlog (`net.core.somaxconn`). Default: that of nginx. */
  readonly backlog?: number | undefined
  /** Ports on loopback, link-local and the controller's own addresses that tenants' objects may send traffic to. */
  readonly allowedLocalPorts?: readonly string[] | undefined
  /** Whether a host belongs to the namespace that claimed it first. */
  readonly hostOwnership?: boolean | undefined
  /** The `namespace/name` of the ConfigMap that records which namespace owns each host. */
  readonly hostOwnersConfigMap?: string | undefined
  /**
   * Whether timeouts, source ranges, CORS, auth URLs and rate limit keys are stored in the routing table instead of
   * nginx.conf, so that changing them needs no reload. These extra entries have keys that start with a capital letter.
   * The controller (ingress-ts) sets this.
   */
  readonly routeData?: boolean | undefined
  /** The maximum number of hosts per namespace that may have a server block. Default: 1,000. */
  readonly maxServerBlocks?: number | undefined
  /** The highest bcrypt cost of a basic authentication password. Default: 12. */
  readonly maxPasswordCost?: number | undefined
  /** Information about the machine that only a running controller has. Offline tools omit it. */
  readonly host?:
    | {
        /** The addresses of the machine's network interfaces. */
        readonly addresses: readonly string[]
        readonly webhookPort: number | undefined
        /** Whether the controller answers nginx's DNS queries for the names that tenants choose. */
        readonly hasResolver: boolean
        /** OpenSSL's security level where no cipher list sets one. Without it, keys of any size are accepted. */
        readonly securityLevel?: number | undefined
        /** Whether that level also rejects a certificate that is signed with SHA-1 or MD5. */
        readonly rejectsWeakSignatures?: boolean | undefined
        /**
         * The directory in which nginx workers record their long-lived connections, so that the controller can check
         * that they are still allowed after a configuration change. Requires Lua.
         */
        readonly sessionsDirectory?: string | undefined
      }
    | undefined
  /**
   * Enables Gateway API. Its routes need the routing table, which `renderRouted` produces and `renderConfig` does not.
   */
  readonly gateway?: GatewayOptions | undefined
}

/** The default options, which match the flag defaults of ingress-nginx. */
export const defaultControllerOptions: ControllerOptions = {
  ingressClass: 'nginx',
  controllerClass: 'k8s.io/ingress-nginx',
  watchWithoutClass: false,
  classByName: false,
  hasIngressClasses: true,
  watchNamespace: undefined,
  watchNamespaceSelector: undefined,
  configMap: undefined,
  tcpServices: undefined,
  udpServices: undefined,
  defaultBackendService: undefined,
  defaultCertificate: undefined,
  disableCatchAll: false,
  disableExternalName: false,
  annotationsPrefix: 'nginx.ingress.kubernetes.io',
  validatesAnnotations: true,
  deepInspect: true,
  sslPassthrough: false,
  topologyAwareRouting: false,
  zone: undefined,
  httpPort: 80,
  httpsPort: 443,
  passthroughProxyPort: 442,
  defaultServerPort: 8181,
  statusPort: 10246,
  streamPort: 10247,
  healthzPort: 10254,
  profilerPort: 10245,
  healthCheckPath: '/healthz',
  debugLog: false,
  metrics: true,
  cpus: undefined,
  openFiles: undefined,
  modules: noOptionalModules,
  ipv6: false,
  balancing: 'dynamic',
}
