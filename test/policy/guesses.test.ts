// Each guess of docs/reference/assumptions.md, beside the nearest input that decides the answer.

import { diff } from '@kubewire/analysis'
import { loadCluster } from '@kubewire/testing'
import { describe, expect, it } from 'vitest'
import { matcherAnswer, scenarioAnswers, writeFiles, yamlOf } from './shapes/entry-points.ts'
import {
  admitting,
  app,
  configMap,
  controller,
  corefile,
  headerSnippet,
  hostsBlock,
  importedCorefile,
  ingress,
  luaSnippet,
  namespace,
  node,
  object,
  service,
  snippetsAllowed,
  workload,
} from './shapes/objects.ts'

const undecided = undefined
const [host, url, web, name] = ['shop.test', 'http://shop.test/', 'deploy/shop/web', 'api.shop.svc.cluster.local.']
const api = app('shop/api')
const front = (annotations, spec) => ingress('shop/api', host, annotations, spec)
const balanced = (spec) => app('shop/api', { type: 'LoadBalancer', ...spec })

const matcher =
  (...args) =>
  (objects, options) =>
    matcherAnswer(loadCluster(objects, options), ...args)
const scenario =
  (keys) =>
  async (objects, { files, ...more } = {}) => {
    const root = writeFiles({ 'k8s/all.yaml': yamlOf(objects), ...files })
    return (await scenarioAnswers(root, { manifests: ['k8s'], ...keys, ...more })).at(-1)
  }
const request = (expected, path = '/') => scenario({ requests: [{ host, path, expect: expected }] })
const query = (expected) => scenario({ queries: [{ q: `${name} A`, expect: expected }] })

/** A row has a title, the objects, the answer of every check, and their options. */
function itGives(checks, rows) {
  it.each(rows)('%s', async (_, objects, answer, options = {}) => {
    for (const [index, check] of checks.entries())
      expect(await check([workload('shop/web'), objects], options), `check ${index}`).toBe(answer)
  })
}

const isServed = [
  matcher('toServe', url, 'svc/shop/api'),
  request({ backend: 'shop/api' }),
  matcher('toReach', '198.51.100.7', url),
]

describe('the controller of a site', () => {
  const second = controller('second', { config: { 'whitelist-source-range': '10.0.0.0/8' } })
  const watching = (flag, env) => [api, front(), controller('nginx', { args: [flag], env })]
  const byLabel = watching('--watch-namespace-selector=team=shop')
  itGives(isServed, [
    ['is chosen by its IngressClass', [api, front(), second, controller('nginx')], true],
    ["does not borrow another's ConfigMap", [api, front(), second], true],
    ['may be the only one, of another class', [api, front({}, { ingressClassName: 'second' }), second], false],
    ['has a ConfigMap that no workload names', [api, front(), second[1]], false],
    ['may watch a namespace whose labels are unknown', byLabel, undecided],
    ['watches a Namespace with the label', [byLabel, namespace('shop', { team: 'shop' })], true],
    [
      'watches a namespace by its name label',
      watching('--watch-namespace-selector=kubernetes.io/metadata.name=shop'),
      true,
    ],
    ['may watch the namespace of an unknown variable', watching('--watch-namespace=$(TEAM)'), undecided],
    [
      'watches that of a declared variable',
      watching('--watch-namespace=$(TEAM)', [{ name: 'TEAM', value: 'shop' }]),
      true,
    ],
  ])
  const staff = ingress('shop/staff', 'staff.test', {}, { to: 'api', ingressClassName: 'second' })
  itGives(isServed.slice(1), [
    ['is the default one beside a site of the only installed one', [api, front(), second, staff], true],
  ])
  itGives(
    [request({ status: 404 })],
    [['may be of another class', [api, front({}, { ingressClassName: 'nginx-public' })], undecided]],
  )
})

describe('an Ingress with a snippet', () => {
  const [withHeader, withLua] = [headerSnippet, luaSnippet].map((snippet) => [api, front(snippet)])
  const allowing = controller('nginx', { config: snippetsAllowed })
  itGives(isServed, [
    ['is undecided without the settings', withHeader, undecided],
    ['is undecided if the named ConfigMap is missing', [withHeader, allowing[0]], undecided],
    [
      'is undecided if ingress-nginx 1.11 lacks it',
      [withHeader, controller('nginx', { version: '1.11.3' })[0]],
      undecided,
    ],
    ['is rejected by known settings', [withHeader, controller('nginx')], false],
    [
      'is served by ingress-nginx 1.11',
      [withHeader, controller('nginx', { version: '1.11.3', config: { 'allow-snippet-annotations': 'true' } })],
      true,
    ],
    [
      'is served by a mirrored image of 1.3',
      [withHeader, controller('nginx', { image: 'mirror.test/ingress-nginx_controller:v1.3.1' })],
      true,
    ],
    ['may have Lua in ingress-nginx', [withLua, allowing], true],
    [
      'may not have Lua in ingress-ts',
      [withLua, controller('nginx', { config: snippetsAllowed, image: 'ingress-ts:0.6.0' })],
      false,
    ],
    ['is undecided with Lua if the program is unknown', [withLua, allowing[1]], undecided],
    [
      'may configure ModSecurity',
      [api, allowing, front({ 'enable-modsecurity': 'true', 'modsecurity-snippet': 'SecRuleEngine On' })],
      true,
    ],
    ['leaves other paths decided', [api, front(), ingress('shop/open', host, headerSnippet, { path: '/admin' })], true],
    ['leaves other hosts decided', [api, front(), ingress('shop/open', '*.test', headerSnippet)], true],
  ])
  itGives([request({ status: 404 })], [["is rejected by the scenario's settings", withHeader, true, { configMap: {} }]])
  const login = front({ 'auth-url': 'https://sso.example.org/' })
  itGives(
    [matcher('toRequireLogin', `${url}admin`)],
    [['may bypass a login', [api, login, ingress('shop/open', host, headerSnippet, { path: '/admin' })], undecided]],
  )
})

describe('an Ingress that may never reach nginx', () => {
  const allowing = (config) => controller('nginx', { config: { ...snippetsAllowed, ...config } })
  const elsewhere = (lines) => ({ 'server-snippet': `location /private { ${lines} }` })
  const withSnippet = (lines, config) => [api, front(elsewhere(lines)), allowing(config)]
  itGives(isServed, [
    ['is undecided with a misspelt directive in another location', withSnippet('denny all;'), undecided],
    ['is undecided with a missing semicolon there', withSnippet('auth_basic off deny all;'), undecided],
    ['is undecided with a directive in the wrong context', withSnippet('server_name a.test;'), undecided],
    ['is served with a valid snippet', withSnippet('deny all;'), true],
    ['is served with a tracing directive', withSnippet('opentracing_tag id $opentracing_context_id;'), true],
    ['is served if a module may define it', withSnippet('echo a;', { 'main-snippet': 'load_module echo.so;' }), true],
    ['is served with an unused auth-snippet', [api, front({ 'auth-snippet': 'denny all;' }), allowing()], true],
    ['is undecided with a misspelling in the ConfigMap', [api, front(), allowing(elsewhere('denny all;'))], undecided],
    ['is served with a valid snippet in the ConfigMap', [api, front(), allowing(elsewhere('deny all;'))], true],
    [
      'leaves other hosts decided',
      [api, front(), allowing(), ingress('shop/other', 'other.test', elsewhere('denny all;'))],
      true,
    ],
  ])
  itGives(isServed.slice(0, 1), [['is served with a placeholder in the snippet', withSnippet('$ACCESS_RULE;'), true]])

  const validating = (version) => controller('nginx', { version, args: ['--validating-webhook=:8443'] })
  const webhook = (fields, namespace = 'edge') => {
    const clientConfig = { service: { namespace, name: 'admission', path: '/networking/v1/ingresses' } }
    const webhooks = [{ name: 'validate.nginx.ingress.kubernetes.io', clientConfig, ...fields }]
    return object('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration', 'admission', { webhooks })
  }
  const disabledSnippet = [api, front(headerSnippet), validating('1.11.3')]
  const regexPrefix = [api, front({ 'use-regex': 'true' }, { path: '/(.*)' }), webhook()]
  itGives(isServed, [
    ['is undecided if the webhook rejects its snippet', [disabledSnippet, webhook()], undecided],
    ['is served without the webhook', disabledSnippet, true],
    ["is served beside another controller's webhook", [disabledSnippet, webhook({}, 'other')], true],
    [
      'is served if the webhook may not select it',
      [disabledSnippet, webhook({ objectSelector: { matchLabels: { checked: 'yes' } } })],
      true,
    ],
    ['is undecided if the webhook rejects its path', [regexPrefix, validating('1.12.1')], undecided],
    ['is served if the webhook of an older version admits that path', [regexPrefix, validating('1.11.3')], true],
  ])

  const oldest = ingress('shop/a', 'other.test', {}, { to: 'api' })
  const alsoServing = (key, other) =>
    ingress(key, host, {}, { rules: [front(), other].flatMap(({ spec }) => spec.rules) })
  const admitted = [api, validating(), webhook()]
  const overlapping = [oldest, alsoServing('shop/b', oldest)]
  itGives(isServed, [
    ['is undecided if the webhook rejects it for the path of an older one', [admitted, overlapping], undecided],
    ['is undecided whichever name it has', [admitted, oldest, alsoServing('shop/0', oldest)], undecided],
    [
      'is undecided without a namespace',
      [admitted, app('api'), ingress('a', 'other.test', {}, { to: 'api' }), alsoServing('b', oldest)],
      undecided,
    ],
    ['is served if it comes first in the files', [admitted, overlapping.toReversed()], true],
    ['is served despite that overlap without the webhook', [api, validating(), overlapping], true],
    ['is served if it repeats its own path', [admitted, alsoServing('shop/b', front())], true],
    ['leaves the path of the older one decided', [admitted, front(), alsoServing('shop/b', oldest)], true],
  ])
  const twins = ['shop/a', 'shop/b'].map((key) => ingress(key, host, {}, { to: 'api', path: '/api' }))
  itGives([matcher('toServe', url, '404')], [['leaves a 404 beside an overlap decided', [admitted, twins], true]])

  const [nginx, second] = [controller('nginx'), controller('second')]
  const misspeltClass = { ...nginx[2], spec: { controller: 'k8s.io/nginx' } }
  const mismatches = (answer) => [
    ['is not served if --controller-class matches no class', [api, front(), second.slice(0, 2), nginx[2]], answer],
    ['is not served if its class names no controller', [api, front(), nginx.slice(0, 2), misspeltClass], answer],
  ]
  itGives(isServed.slice(0, 2), mismatches(undecided))
  itGives(isServed.slice(2), mismatches(false))
  itGives(isServed, [
    ['is served if the installed controller has another class', [api, front(), second, nginx[2]], true],
    ['is served by its own controller beside an unmatched one', [api, front(), second.slice(0, 2), nginx], true],
  ])
  const ofSecond = [api, front({}, { ingressClassName: 'second' }), nginx]
  const named = (...args) => controller('second', { args: ['--ingress-class=second', ...args] })
  itGives(isServed.slice(2), [
    [
      "is not served if its controller has another's --controller-class",
      [ofSecond, named('--controller-class=k8s.io/ingress-nginx')],
      false,
    ],
    ['is served if each controller has its own', [ofSecond, named()], true],
  ])
})

describe("the ports of the controller's Service", () => {
  const secured = [api, front({}, { tls: [{ hosts: [host], secretName: 'tls' }] })]
  const key = 'edge/ingress-nginx-nginx-controller'
  const named = [80, 443].map((containerPort) => ({ name: `p${containerPort}`, containerPort }))
  function exposing(targets, { annotations, type = 'LoadBalancer', ...options } = {}) {
    const ports = Object.entries(targets).map(([port, targetPort]) => ({ name: `p${port}`, port: +port, targetPort }))
    const exposed = service(key, { type, ports }, { metadata: { annotations } })
    return [secured, controller('nginx', { ports: named, ...options }), exposed]
  }
  const certificate = { 'service.beta.kubernetes.io/aws-load-balancer-ssl-cert': 'arn' }
  const redirecting = { 'http-snippet': 'server { listen 2443; return 308 https://$host$request_uri; }' }
  const backendOf = (to) => scenario({ connections: [{ to, expect: { backend: 'svc/shop/api' } }] })
  itGives(
    // The second URL is redirected to the first.
    [`https://${host}/`, url].flatMap((to) => [matcher('toReach', '198.51.100.7', to), backendOf(to)]),
    [
      ['lead to nginx', exposing({ 80: 'p80', 443: 'p443' }), true],
      ['lack 443', exposing({ 80: 80 }), undecided],
      [
        'lack 443, which is a host port',
        exposing({ 80: 80 }, { ports: [{ containerPort: 443, hostPort: 443 }] }),
        true,
      ],
      ['lack both, as behind a router', exposing({ 8080: 80, 8443: 443 }), true],
      ['lack 443 on a cluster IP, as behind a tunnel', exposing({ 80: 80 }, { type: 'ClusterIP' }), true],
      ['send TLS to the HTTP port', exposing({ 80: 'p80', 443: 'p80' }), undecided],
      [
        'send 443 to the HTTP port after terminating TLS',
        exposing({ 80: 2443, 443: 'p80' }, { annotations: certificate, config: redirecting }),
        true,
      ],
      ['miss a moved port', exposing({ 80: 80, 443: 443 }, { args: ['--https-port=8444'] }), undecided],
      ['follow a moved port', exposing({ 80: 80, 443: 8444 }, { args: ['--https-port', '8444'] }), true],
    ],
  )
  itGives(
    [matcher('toReach', '198.51.100.7', `https://${host}/`)],
    [['leave a denial decided', [exposing({ 80: 80 }), admitting('shop/api', { podSelector: {} })], false]],
  )
})

describe('the error page', () => {
  const pages = [service('shop/api'), app('shop/errors'), front({ 'default-backend': 'errors' })]
  const connection = scenario({
    connections: [{ to: url, credentials: ['all'], expect: { backend: 'svc/shop/errors' } }],
  })
  itGives(
    [matcher('toServe', url, 'svc/shop/errors'), request({ backend: 'shop/errors' }), connection],
    [
      ['may not answer for unknown Pods', pages, undecided],
      ['answers for a workload without replicas', [pages, workload('shop/api', { replicas: 0 })], true],
    ],
  )
  const idle = [service('shop/api'), workload('shop/api', { replicas: 0 }), front({ 'default-backend': 'errors' })]
  itGives(
    [matcher('toServe', url, 'svc/shop/errors'), matcher('toReach', '', url)],
    [['may answer if its own Pods are unknown', [idle, service('shop/errors')], undecided]],
  )
})

describe('the backend of a connection', () => {
  const opening = { ...admitting('shop/api', '0.0.0.0/0'), metadata: { namespace: 'shop', name: 'all' } }
  const files = { 'k8s/edge/policy.yaml': yamlOf(opening) }
  itGives(
    [scenario({ connections: [{ to: url, expect: { backend: 'svc/shop/api' } }] })],
    [
      [
        'passes if a subdirectory lifts its denial',
        [api, front(), admitting('shop/api', '192.0.2.0/24')],
        true,
        { files },
      ],
      [
        'is undecided if the API server rejects the Ingress',
        [api, front({}, { tls: [{ hosts: ['A_B'] }] })],
        undecided,
      ],
      [
        'is decided if the invalid value is a placeholder',
        [api, front({}, { tls: [{ hosts: ['$HOST'] }] })],
        true,
        { manifests: ['k8s/all.yaml'] },
      ],
    ],
  )
})

describe('the name of a Service', () => {
  const [resolves, reaches] = [query({ answerCount: 1 }), matcher('toReach', web, 'http://api/')]
  const isKept = (objects) => diff(yamlOf([api, corefile()]), yamlOf(objects)).cut.length === 0
  itGives(
    [resolves, reaches, matcher('toAnswer', `${name} A`, 'svc/shop/api'), isKept],
    [
      ['is lost behind hosts', [api, corefile(hostsBlock())], false],
      ['is lost behind imported hosts', [api, importedCorefile(hostsBlock())], false],
      ['resolves with fallthrough', [api, corefile(hostsBlock('fallthrough'))], true],
      ['resolves on another port', [api, corefile('', 5353)], true],
      [
        'resolves beside autopath, rewrite and template',
        [api, corefile('autopath @kubernetes\nrewrite name a.test b.test\ntemplate ANY AAAA {\nrcode NOERROR\n}')],
        true,
      ],
      [
        'resolves beside files that are missing',
        [
          api,
          corefile('import custom/*.override\nfile /zones/db.lan lan\nhosts /etc/coredns/NodeHosts {\nfallthrough\n}'),
        ],
        true,
      ],
      ['resolves beside an imported plugin that is unsupported', [api, importedCorefile('etcd lan')], true],
    ],
  )
  itGives(
    [resolves, reaches],
    [
      ['is lost with a syntax error', [api, corefile('rewrite name shop.test')], false],
      [
        'is lost with a syntax error beside an unsupported plugin',
        [api, corefile('etcd lan\nrewrite name shop.test')],
        false,
      ],
      ['is lost with an unclosed block', [api, corefile('hosts {')], false],
      ['resolves beside an unsupported plugin', [api, corefile('etcd lan')], true],
      ['resolves beside an unset variable', [api, corefile('forward lan {$UPSTREAM}')], true],
      ['resolves beside a missing import', [api, corefile('import extra.conf')], true],
      ['resolves for Pods behind an acl', [api, corefile('acl {\nallow net 10.0.0.0/8\nblock\n}')], true],
    ],
  )
  const deletion = {
    delete: [{ kind: 'Service', namespace: 'shop', name: 'api' }],
    queries: [{ q: `${name} A`, expect: { rcode: 'NXDOMAIN' } }],
  }
  itGives(
    [resolves],
    [
      [
        "resolves with the scenario's own Corefile",
        [api, corefile(hostsBlock())],
        true,
        { corefile: '. {\nkubernetes cluster.local\n}' },
      ],
      ['leaves the cache after a step', [api, corefile()], true, { steps: [deletion] }],
    ],
  )
  it.each([
    [30, true],
    [5, true],
    [60, false],
  ])('with ttl 30, has the TTL %i: %s', async (ttl, answer) => {
    expect(await query({ answer: [`${name} ${ttl} IN A {{service/shop/api}}`] })([api, corefile()])).toBe(answer)
  })
  it('is cut in files that have only the Corefile', () => {
    expect(diff([corefile()], [corefile(hostsBlock())]).cut).toMatchObject([{ subject: 'Service default/kubernetes' }])
  })
})

describe('a denial', () => {
  const checks = [scenario({ isolated: [{ to: 'svc/shop/api' }] }), request({ status: 404 })]
  const files = { 'k8s/edge/ingress.yaml': yamlOf(front()) }
  itGives(
    [...checks, scenario({ connections: [{ to: 'svc/shop/api:80', expect: { verdict: 'fails' } }] })],
    [
      ['fails beside an Ingress in a subdirectory', api, false, { files }],
      ['fails if the subdirectory is listed too', api, false, { files, manifests: ['k8s', 'k8s/edge'] }],
      [
        'holds beside other objects in a subdirectory',
        api,
        true,
        { files: { 'k8s/more/a.yaml': yamlOf(configMap('shop/a', {})) } },
      ],
    ],
  )
  itGives(checks, [
    [
      'is undecided beside a template, despite inline objects',
      [api, ingress('shop/api', '$HOST')],
      undecided,
      { cluster: [workload('shop/job')] },
    ],
  ])
})

describe('a connection to a Service', () => {
  const invalid = { externalTrafficPolicy: 'Local' }
  itGives(
    [
      scenario({ connections: [{ from: web, to: 'http://api/', expect: { verdict: 'reaches' } }] }),
      query({ answerCount: 1 }),
    ],
    [
      ['is undecided if the API server rejects it', app('shop/api', invalid), undecided],
      ['is decided if it rejects another', [api, app('shop/other', invalid)], true],
      ['is decided beside a subdirectory', api, true, { files: { 'k8s/edge/ingress.yaml': yamlOf(front()) } }],
    ],
  )
  itGives(
    [matcher('toReach', '192.168.1.20', 'svc/shop/api:80')],
    [
      [
        'fails from a private address outside the source ranges',
        balanced({ loadBalancerSourceRanges: ['10.8.0.0/16'] }),
        false,
      ],
      ['works from one inside them', balanced({ loadBalancerSourceRanges: ['192.168.0.0/16'] }), true],
      ['fails from outside the Pod CIDR to a cluster IP', api, false, { podCidr: '10.244.0.0/16' }],
      ['works from a node there', [api, node('one', '192.168.1.20')], true, { podCidr: '10.244.0.0/16' }],
      [
        'works from there to an internal load balancer',
        balanced({ loadBalancerClass: 'example.org/internal' }),
        true,
        { podCidr: '10.244.0.0/16' },
      ],
    ],
  )
  const dualStack = (...ranges) => balanced({ ipFamilyPolicy: 'RequireDualStack', loadBalancerSourceRanges: ranges })
  itGives(
    [matcher('toReach', '2001:db8:1::7', 'svc/shop/api:80')],
    [
      ['works over IPv6 if only IPv4 has source ranges', dualStack('198.51.100.0/24'), true],
      ['fails outside the IPv6 ranges', dualStack('2001:db8:2::/48'), false],
    ],
  )
  it.each([
    [80, false],
    [8080, true],
  ])('that is headless, on port %i: %s', async (port, answer) => {
    const objects = [workload('shop/web'), app('shop/api', { clusterIP: 'None' })]
    expect(await matcher('toReach', web, `svc/shop/api:${port}`)(objects)).toBe(answer)
  })
})

describe('isolation by an ipBlock', () => {
  itGives(
    [scenario({ isolated: [{ from: '203.0.113.9', to: 'svc/shop/api' }] })],
    [
      ['is undecided if it may contain the nodes', [balanced(), admitting('shop/api', '172.31.0.0/16')], undecided],
      [
        'holds if the Nodes are outside it',
        [balanced(), admitting('shop/api', '172.31.0.0/16'), node('one', '10.0.0.1')],
        true,
      ],
      [
        "is undecided behind a cloud's controller",
        [api, front({}, { ingressClassName: 'gce' }), admitting('shop/api', '35.191.0.0/16')],
        undecided,
      ],
      ['holds behind ingress-nginx', [api, front(), admitting('shop/api', '35.191.0.0/16')], true],
      ['is undecided if the API server rejects it', [balanced(), admitting('shop/api', '198.51.100.7')], undecided],
    ],
  )
})

describe('a drop under a Local policy', () => {
  const local = (settings) => [
    workload('shop/api', settings),
    service('shop/api', { type: 'LoadBalancer', externalTrafficPolicy: 'Local', externalIPs: ['192.0.2.7'] }),
  ]
  const flow = { from: { kind: 'external', ip: '203.0.113.9' }, to: { ip: '192.0.2.7', port: 80, protocol: 'TCP' } }
  const flows = scenario({ config: { nodeName: 'one' }, flows: [{ ...flow, expect: { verdict: 'drop' } }] })
  itGives(
    [flows, matcher('toDeliver', '203.0.113.9', '192.0.2.7:80', 'dropped')],
    [
      ['is undecided for a Deployment', local(), undecided],
      [
        'is undecided for a DaemonSet of some nodes',
        local({ kind: 'DaemonSet', pod: { nodeSelector: { pool: 'edge' } } }),
        undecided,
      ],
      ['does not happen to a DaemonSet of all nodes', local({ kind: 'DaemonSet' }), false],
      ['happens if the Pods run elsewhere', local({ pod: { nodeName: 'two' } }), true],
    ],
  )
})
