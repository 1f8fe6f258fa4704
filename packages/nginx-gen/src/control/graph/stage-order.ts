// Lists, in running order, the stages in which the ingress controller turns Kubernetes objects into nginx's
// configuration. The work is split up so that a change recomputes only what it affects. A stage runs once for each of
// its keys, and later stages read the results. For example, `backends` runs once for each Service port in use. When a
// Pod becomes ready, it runs again only for the Service ports of that Pod.
//
// Below, a *route* is a Gateway API route, such as an HTTPRoute. The routing table can change without a reload.

/** The names of the stages. Each comment says what one run of that stage computes. */
export const stageOrder = [
  'settings', // the settings, from flags, the main ConfigMap, IngressClasses and the user's plugin, if any
  'gateway-scope', // the options and indexes that are needed to resolve routes
  'gateway-parents', // all listeners that routes may attach to
  'routes', // one route, resolved against its parents and backends
  'ingresses', // one Ingress: whether to serve its current version, its last valid one, or 503 on its paths
  'extension-errors', // whether a new version of the extension breaks so much that the previous one must stay
  'ownership', // which namespace owns each host name
  'block-budget', // one namespace: which of its Ingresses exceed the limit on server blocks
  'allowed-ingresses', // one Ingress, without the host names that it may not use
  'regroup', // the groups of Ingresses that can affect each other, for example by sharing a host
  'groups', // one group of Ingresses, translated into servers and backends
  'layout', // whether the routing table can be used, and the wildcard and regex names of the server blocks
  'placement', // one group, placed in nginx.conf or in the routing table
  'gateway-ports', // the ports and certificates of all Gateways
  'backend-policies', // the status of all BackendTLSPolicies
  'served-routes', // one route, with its status conditions and rendered rules
  'grpc-ties', // one GRPCRoute: whether an HTTPRoute takes precedence for some of its calls
  'equal-matches', // one match that several routes have: which of them gets its requests
  'duplicate-routes', // one route that loses such a match: whether it loses all of them
  'route-entries', // the routing table entry of one listener and hostname
  'route-parts', // one part of a large routing table entry, which is split so that a change rewrites less
  'stream-routes', // all TLS, TCP and UDP routes
  'flag-services', // the default backend, and the services in the tcp-services and udp-services ConfigMaps
  'backends', // one backend with its endpoints
  'base-config', // nginx.conf, except for the named locations that serve the paths in the routing table
  'stream-nginx', // the files of the separate nginx that proxies TCP and UDP
] as const

export type StageName = (typeof stageOrder)[number]
