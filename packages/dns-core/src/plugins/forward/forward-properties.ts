// The properties that the block of a `forward` directive accepts. forward.ts puts this table in the plugin's
// definition, from which Corefiles are validated and the reference is generated. forward-config.ts parses the values.

import type { PropertySpec } from '../../chain/plugin-definition.ts'

const unlimited = Number.POSITIVE_INFINITY

/**
 * The properties of a `forward` block, with their minimum and maximum number of arguments. With
 * `readsExtraArgumentAsProperty`, an extra argument is reported as an unknown property, as in CoreDNS.
 */
export const forwardProperties: { readonly [name: string]: PropertySpec } = {
  except: { min: 1, max: unlimited, syntax: 'ZONES...', summary: 'Names that are not forwarded.' },
  force_tcp: { min: 0, max: 0, syntax: '', summary: 'Always uses TCP to the upstream.' },
  prefer_udp: { min: 0, max: 0, syntax: '', summary: 'Tries UDP first, even for queries received over TCP.' },
  expire: { min: 1, max: 1, syntax: 'DURATION', summary: 'Idle time after which a connection is closed, default 10s.' },
  max_age: { min: 1, max: 1, syntax: 'DURATION', summary: 'Age after which a connection is no longer reused.' },
  max_fails: {
    min: 1,
    max: 1,
    readsExtraArgumentAsProperty: true,
    syntax: 'N',
    summary: 'Failed health checks in a row before an upstream is unhealthy, default 2.',
  },
  max_connect_attempts: {
    min: 1,
    max: 1,
    readsExtraArgumentAsProperty: true,
    syntax: 'N',
    summary: 'Attempts for one query, default two per upstream.',
  },
  max_idle_conns: {
    min: 1,
    max: 1,
    readsExtraArgumentAsProperty: true,
    syntax: 'N',
    summary: 'Idle connections kept, 0 without limit.',
  },
  read_timeout: {
    min: 1,
    max: 1,
    readsExtraArgumentAsProperty: true,
    syntax: 'DURATION',
    summary: 'Timeout for one upstream response, default 2s.',
  },
  tls: { min: 0, max: 3, syntax: '[CERT KEY [CA]]', summary: 'TLS to upstreams with tls://.' },
  tls_servername: {
    min: 1,
    max: 1,
    readsExtraArgumentAsProperty: true,
    syntax: 'NAME',
    summary: 'Name in the certificate of the upstream.',
  },
  policy: { min: 1, max: 1, syntax: 'random|round_robin|sequential', summary: 'Order of upstreams.' },
  health_check: {
    min: 1,
    max: 4,
    syntax: 'DURATION [no_rec] [domain NAME]',
    summary: 'Interval of health checks, default 0.5s.',
  },
  max_concurrent: {
    min: 1,
    max: 1,
    readsExtraArgumentAsProperty: true,
    syntax: 'N',
    summary: 'Maximum concurrent queries; further ones get REFUSED.',
  },
  next: {
    min: 1,
    max: unlimited,
    syntax: 'RCODE...',
    summary: 'Response codes that pass the query to the next forward directive.',
  },
  next_on_nodata: { min: 0, max: 0, syntax: '', summary: 'NODATA passes the query to the next forward directive.' },
  failfast_all_unhealthy_upstreams: {
    min: 0,
    max: 0,
    syntax: '',
    summary: 'Answers SERVFAIL immediately when all upstreams are unhealthy.',
  },
  failover: {
    min: 1,
    max: unlimited,
    syntax: 'RCODE...',
    summary: 'Response codes after which the next upstream is tried.',
  },
  resolver: { min: 1, max: unlimited, syntax: 'IP...', summary: 'Servers that resolve host names of upstreams.' },
  source_address: {
    min: 1,
    max: 1,
    readsExtraArgumentAsProperty: true,
    syntax: 'IP',
    summary: 'Address queries are sent from.',
  },
  doh_method: { min: 1, max: 1, syntax: 'GET|POST', summary: 'HTTP method for https:// upstreams.' },
}
