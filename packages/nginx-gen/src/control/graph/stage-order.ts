// The stages of the ingress pipeline, in the order in which they run. A stage runs once for each of its keys, and one
// such run is a *cell*. Cells put their results into *tables*, maps that later stages read. For example, the cell
// `shop-web-80` of the stage `backends` puts the endpoints of that Service port into the table `data.backends`. When
// one of its Pods becomes ready, only that cell runs again. graph.ts has the details.
//
// The *routing table* is something else: the data in nginx's shared memory from which Lua serves the hosts that have no
// server block in nginx.conf.

/** The names of the stages. Each comment says what one cell of that stage computes. */
export const stageOrder = [
  'settings', // the settings, from flags, the main ConfigMap, IngressClasses and the user's `--extension` module
  'gateway-scope', // the options and indexes that are needed to resolve routes
  'gateway-parents', // all listeners that routes may attach to
  'routes', // one route, resolved against its parents and backends
  'ingresses', // one Ingress: whether to serve its current version, its last good one, or 503 on its paths
  'ownership', // the owners of all host names
  'block-budget', // one namespace: which of its Ingresses exceed the limit on server blocks
  'allowed-ingresses', // one Ingress, without the host names that it may not use
  'regroup', // the groups of Ingresses that can affect each other
  'groups', // one group of Ingresses, translated into servers and backends
  'layout', // whether the routing table can be used, and the wildcard and regex names of the server blocks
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
  'base-config', // the base configuration: nginx.conf without the named locations that routes share
  'stream-nginx', // the configuration and the target files of the TCP/UDP nginx
] as const

export type StageName = (typeof stageOrder)[number]
