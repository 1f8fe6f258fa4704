// What the command line decides about the configuration, with the original's defaults (ingress-nginx 1.15.1, flags).

import type { KeyMatcher } from '../../language/encoding/key-matcher.ts'
import type { GatewayOptions } from './gateway-options.ts'
import { type InstalledModules, noOptionalModules } from './optional-modules.ts'

/** Flags that translate and render read; ports are numbers, references `namespace/name`. */
export interface ControllerOptions {
  readonly ingressClass: string
  readonly controllerClass: string
  readonly watchWithoutClass: boolean
  readonly classByName: boolean
  /** Whether IngressClass objects could be read; if not, `spec.ingressClassName` is ignored. */
  readonly hasIngressClasses: boolean
  readonly watchNamespace: string | undefined
  readonly watchNamespaceSelector: string | undefined
  readonly configMap: string | undefined
  readonly tcpServices: string | undefined
  readonly udpServices: string | undefined
  readonly defaultBackendService: string | undefined
  readonly defaultCertificate: string | undefined
  readonly disableCatchAll: boolean
  readonly disableExternalName: boolean
  readonly annotationsPrefix: string
  readonly validatesAnnotations: boolean
  readonly deepInspect: boolean
  readonly sslPassthrough: boolean
  readonly topologyAwareRouting: boolean
  /** Zone of the controller's node, for topology hints. */
  readonly zone: string | undefined
  readonly httpPort: number
  readonly httpsPort: number
  readonly passthroughProxyPort: number
  readonly defaultServerPort: number
  readonly statusPort: number
  readonly streamPort: number
  readonly healthzPort: number
  readonly profilerPort: number
  readonly healthCheckPath: string
  /** Whether nginx logs errors in all detail whatever `error-log-level` says (`-v 5`). */
  readonly debugLog: boolean
  readonly metrics: boolean
  /** CPUs that the control group grants, for `worker-processes: auto`; `undefined`: nginx counts them itself. */
  readonly cpus: number | undefined
  /** Files that a process may open, for `max-worker-connections: 0`; `undefined`: the default number of connections. */
  readonly openFiles: number | undefined
  /** Modules that are installed beside those that are always needed. */
  readonly modules: InstalledModules
  /** Whether the host has IPv6, so that listeners are made for it. */
  readonly ipv6: boolean
  /** `dynamic`: endpoints and certificates live in Lua; `static`: in the text, no Lua module is needed. */
  readonly balancing: 'dynamic' | 'static'
  /** Checks private keys (see `createKeyMatcher`). Without it, only the public key inside a private key is compared. */
  readonly keyMatches?: KeyMatcher
  /** Whether snippet annotations may use Lua, `include` and other directives that reach beyond their Ingress. */
  readonly allowsUnsafeSnippets?: boolean
  /** Version of the nginx that reads the configuration, such as `1.26.3`. Default: 1.22. */
  readonly nginxVersion?: string | undefined
  /** Listen backlog (`net.core.somaxconn`). Default: that of nginx. */
  readonly backlog?: number | undefined
  /** Ports on loopback, link-local and the controller's own addresses that tenants' objects may send traffic to. */
  readonly allowedLocalPorts?: readonly string[] | undefined
  /** Whether a host belongs to the namespace that claimed it first. */
  readonly hostOwnership?: boolean | undefined
  /** `namespace/name` of the ConfigMap that records those namespaces. */
  readonly hostOwnersConfigMap?: string | undefined
  /**
   * Whether timeouts, source ranges, CORS, auth URLs and the identity of a rate limit are in the routing table, as in
   * ingress-ts, and not in settings classes. Keys of the table that start with a capital letter are then not hosts.
   */
  readonly routeData?: boolean | undefined
  /** Hosts of one namespace that may have a server block. Default: 1,000. */
  readonly maxServerBlocks?: number | undefined
  /** The highest bcrypt cost of a basic authentication password. Default: 12. */
  readonly maxPasswordCost?: number | undefined
  /** What a running controller knows about its network. Offline tools omit it. */
  readonly host?:
    | {
        /** The addresses of its interfaces. */
        readonly addresses: readonly string[]
        readonly webhookPort: number | undefined
        /** Whether the controller answers nginx's DNS queries for the names that tenants choose. */
        readonly hasResolver: boolean
        /** Where the workers note their sessions, if the controller answers their questions about them. It needs Lua. */
        readonly sessionsDirectory?: string | undefined
      }
    | undefined
  /** Turns Gateway API on. Only `renderRouted` renders it. */
  readonly gateway?: GatewayOptions | undefined
}

/** The original's defaults. */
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
