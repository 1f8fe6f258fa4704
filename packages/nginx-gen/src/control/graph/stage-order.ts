// The stages of the ingress pipeline, in the order in which they run. A stage is computed in cells, one for each key,
// such as one Ingress. It reads only tables of results that earlier stages fill. graph.ts has the details.

/** The names of the stages. Each comment says what one cell of that stage computes. */
export const stageOrder = [
  'settings', // the settings, from flags, the main ConfigMap, IngressClasses and the extension
  'gateway-scope', // the options and indexes that are needed to resolve routes
  'gateway-parents', // all listeners that routes may attach to
  'routes', // one route, resolved against its parents and backends
  'ingresses', // one Ingress: whether to use its current version, its last good one, or a denial
  'ownership', // the owners of all host names
  'block-budget', // one namespace: which of its Ingresses exceed the limit on server blocks
  'allowed-ingresses', // one Ingress, without the host names that it may not use
  'regroup', // the groups of Ingresses that can affect each other
  'groups', // one group of Ingresses, translated into servers and backends
  'layout', // how the server blocks affect the hosts in the routing table
  'placement', // one group, placed in nginx.conf or in the routing table
  'gateway-ports', // the ports and certificates of all Gateways
  'backend-policies', // the status of all BackendTLSPolicies
  'served-routes', // one route, with its status conditions and rendered rules
  'grpc-ties', // one GRPCRoute: whether an HTTPRoute takes precedence for some of its calls
  'route-entries', // the routing table entry of one listener and hostname
  'route-parts', // one part of a large routing table entry
  'stream-routes', // all TLS, TCP and UDP routes
  'flag-services', // the default backend, and the TCP and UDP services of the ConfigMaps
  'backends', // one backend with its endpoints
  'frame', // the base configuration: nginx.conf without the named locations that routes share
  'stream-nginx', // the configuration and the target files of the TCP/UDP nginx
] as const

export type StageName = (typeof stageOrder)[number]
