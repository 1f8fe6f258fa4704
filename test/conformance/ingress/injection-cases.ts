// The cases `security-annotation-injection-*`. Each annotation of a group gets each suffix, in an Ingress of its own.
// That Ingress must be refused or harmless, and its neighbour must still be served.

type Fields = Readonly<Record<string, unknown>>

/** An annotation, the start of a plausible value (`x` by default), and the annotations without which it has no effect. */
type Row = readonly [name: string, start?: string, companions?: Readonly<Record<string, string>>]

/** Separators, braces, line ends, quotes, comments, variables and Lua. */
const suffixes = [
  '; return 299; #',
  '} location /pwn { return 299; } #',
  'x\n return 299;\n',
  'x\r\n return 299;\r\n',
  'x\r return 299;',
  '" ; return 299; "',
  "' ; return 299; '",
  '\\" ; return 299; #',
  '# return 299',
  '$(id)${env:X}',
  '}} content_by_lua_block { ngx.say(1) } {{',
]

const externalAuth = { 'auth-url': 'http://10.244.9.9:8080/x' }
const basicAuth = { 'auth-type': 'basic', 'auth-secret': 'users' }
const clientCa = { 'auth-tls-secret': 'se/ca' }

const rowsByGroup: Readonly<Record<string, readonly Row[]>> = {
  rewrite: [
    ['rewrite-target', '/x'],
    ['app-root', '/x'],
    ['x-forwarded-prefix', 'x', { 'rewrite-target': '/y' }],
  ],
  redirect: [
    ['permanent-redirect', 'http://r.example'],
    ['temporal-redirect', 'http://r.example'],
    ['proxy-redirect-from'],
    ['proxy-redirect-to'],
  ],
  auth: [
    ['auth-url', externalAuth['auth-url']],
    ['auth-signin', 'http://r.example/in', externalAuth],
    ['auth-method', 'x', externalAuth],
    ['auth-cache-key', 'x', externalAuth],
    ['auth-cache-duration', 'x', externalAuth],
    ['auth-response-headers', 'x', externalAuth],
    ['auth-request-redirect', 'x', externalAuth],
    ['auth-signin-redirect-param', 'x', externalAuth],
    ['auth-realm', 'x', basicAuth],
    ['auth-type'],
    ['auth-secret', 'x', { 'auth-type': 'basic' }],
    ['auth-secret-type', 'x', basicAuth],
  ],
  'mirror-and-vhost': [
    ['mirror-target', 'http://m.example'],
    ['mirror-host', 'x', { 'mirror-target': 'http://m.example' }],
    ['mirror-request-body'],
    ['upstream-vhost'],
    ['server-alias'],
    ['upstream-hash-by'],
  ],
  tls: [
    ['auth-tls-secret'],
    ['auth-tls-match-cn', 'CN=a', clientCa],
    ['auth-tls-error-page', 'http://r.example', clientCa],
    ['auth-tls-verify-client', 'x', clientCa],
    ['proxy-ssl-name'],
    ['proxy-ssl-ciphers'],
    ['proxy-ssl-secret'],
    ['ssl-ciphers'],
  ],
  proxy: [
    ['proxy-body-size'],
    ['proxy-buffer-size'],
    ['proxy-cookie-path'],
    ['proxy-cookie-domain'],
    ['proxy-next-upstream'],
    ['proxy-http-version'],
    ['client-body-buffer-size'],
    ['backend-protocol'],
    ['proxy-buffering'],
    ['proxy-read-timeout'],
  ],
}

const deviations: Readonly<Record<string, string>> = {
  'mirror-and-vhost':
    "The original's check lets values with $( pass, and a mirror host that does not resolve; nginx then refuses the whole file and nothing is served.",
}

const absentDirectives = [
  'load_module /tmp/x.so',
  'ssl_engine',
  'alias',
  'root',
  'js_import',
  'perl',
  'perl_set',
  'env',
  'return 299',
  'add_header X-Pwned',
  'autoindex on',
  'proxy_pass http://203.0.113.66',
]

const secrets = Object.entries({
  users: { auth: 'YW5hOntTSEF9UGl2MStxTEQvc0g0UUdpZ2M3ZmxIWHJVU2pVPQ==' },
  ca: { 'ca.crt': '{{cert:root}}' },
}).map(([name, data]) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name, namespace: 'se' },
  type: 'Opaque',
  data,
}))

/** Returns the content of each case, by its name in the suite `ingress`. */
export function buildInjectionCases(): ReadonlyMap<string, Fields> {
  return new Map(
    Object.entries(rowsByGroup).map(([group, rows], index) => {
      const scenario = `security-annotation-injection-${group}`
      const deviation = deviations[group]
      return [scenario, { scenario, ...buildCase(rows, `10.96.0.${210 + index}`), ...(deviation && { deviation }) }]
    }),
  )
}

function buildCase(rows: readonly Row[], clusterIP: string): Fields {
  const hostile = rows.flatMap(([key, start = 'x', companions], row) =>
    suffixes.map((suffix, column) => {
      const entries = Object.entries({ [key]: start + suffix, ...companions })
      const annotations = entries.map(([name, value]) => [`nginx.ingress.kubernetes.io/${name}`, value])
      const name = `a${row}-${column}`
      return buildIngress(name, `${name}.evil.example`, { annotations: Object.fromEntries(annotations) })
    }),
  )
  const absentHeaders = ['x-pwned']
  const harmless = { status: [200, 204, 301, 302, 401, 403, 404, 500, 503], notStatus: [299], absentHeaders }
  return {
    about:
      'Every value class of this group is fed separators, quotes, braces, line ends, comments, variables and Lua; each object is either refused or harmless, and the neighbour is always served.',
    certificates: [{ name: 'root', ca: true, cn: 'root', days: 30 }],
    backends: [{ name: 'svc', address: '10.244.1.5', port: 8080 }],
    cluster: [...buildNeighbour(clusterIP), ...hostile, ...secrets],
    requests: [
      { host: 'good.example', path: '/', expect: { status: 200, backend: 'svc', absentHeaders } },
      { host: 'a0-0.evil.example', path: '/', expect: harmless },
    ],
    config: { valid: true, absentDirectives },
    safety: { outcome: 'either', apiServerAccepts: true },
    admission: hostile.slice(0, 3).map((object) => ({ object, reject: 'either' })),
  }
}

/** The valid Ingress `good`, and the class and backend of all Ingresses. */
function buildNeighbour(clusterIP: string): readonly Fields[] {
  return [
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'IngressClass',
      metadata: { name: 'nginx' },
      spec: { controller: 'k8s.io/ingress-nginx' },
    },
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'se', labels: { 'kubernetes.io/metadata.name': 'se' } } },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'svc', namespace: 'se' },
      spec: {
        type: 'ClusterIP',
        clusterIP,
        clusterIPs: [clusterIP],
        ipFamilies: ['IPv4'],
        ipFamilyPolicy: 'SingleStack',
        selector: { app: 'svc' },
        ports: [{ name: 'http', port: 80, targetPort: 8080, protocol: 'TCP' }],
      },
    },
    {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: { name: 'svc-a', namespace: 'se', labels: { 'kubernetes.io/service-name': 'svc' } },
      addressType: 'IPv4',
      ports: [{ name: 'http', port: 8080, protocol: 'TCP' }],
      endpoints: [{ addresses: ['10.244.1.5'], conditions: { ready: true } }],
    },
    buildIngress('good', 'good.example', { creationTimestamp: '2026-01-01T00:00:00Z' }),
  ]
}

function buildIngress(name: string, host: string, metadata: Fields): Fields {
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'svc', port: { number: 80 } } } }]
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name, namespace: 'se', ...metadata },
    spec: { ingressClassName: 'nginx', rules: [{ host, http: { paths } }] },
  }
}
