// An example of each plugin, from which docs/reference/dns-plugins.md is generated. They are separate from the plugin
// definitions to keep them out of the bundled programs.
//
// examples.test.ts runs each one against these fixtures, from which the expected answers come:
// - The Service `tea` in the namespace `shop`, with cluster IP 10.96.4.4 and load balancer IP 203.0.113.7.
// - The client, a Pod in `shop` with the address 192.0.2.1.
// - The zone file /etc/zones/db.example.org, in which `www` is 192.0.2.80. The mock upstream serves the same zone.

/** The documentation of a plugin that its definition does not provide. */
export interface PluginExample {
  /** A syntax description, for a plugin whose arguments and properties do not describe it fully. */
  readonly syntax?: string
  /** The address of the server block. The default is `.:53`. */
  readonly server?: string
  /** The lines of the server block. */
  readonly lines: string
  /**
   * A query (`NAME TYPE [CLASS]`, from 192.0.2.1) and its expected result: the data of the first record, or else the
   * response code or `no reply`.
   */
  readonly answers?: readonly [query: string, result: string]
}

const cluster = 'kubernetes cluster.local'
const verifiedPods = `${cluster} {\n    pods verified\n}`
const forward = 'forward . 192.0.2.53'
const tea = 'tea.shop.svc.cluster.local'
const teaAddress = [`${tea} A`, '10.96.4.4'] as const
const wwwAddress = ['www.example.org A', '192.0.2.80'] as const

/** The examples by plugin name. */
export const pluginExamples: Readonly<Record<string, PluginExample>> = {
  root: { lines: 'root /etc/zones\nfile db.example.org example.org', answers: wwwAddress },
  metadata: { lines: `metadata\nlog . "{/kubernetes/client-namespace} asks for {name}"\n${verifiedPods}` },
  cancel: { lines: `cancel 2s\n${forward}` },
  https: { server: 'https://.:443', lines: `tls cert.pem key.pem\nhttps {\n    max_connections 500\n}\n${cluster}` },
  timeouts: { lines: `timeouts {\n    idle 30s\n}\n${cluster}` },
  multisocket: { lines: `multisocket 2\n${cluster}` },
  reload: { lines: `reload 10s\n${cluster}` },
  nsid: { lines: `nsid dns-1\n${cluster}` },
  bufsize: { lines: `bufsize 1232\n${forward}` },
  bind: { lines: `bind 127.0.0.1\n${cluster}` },
  debug: { lines: `debug\n${cluster}` },
  ready: { lines: `ready :8181\n${cluster}` },
  health: { lines: `health :8080 {\n    lameduck 5s\n}\n${cluster}` },
  pprof: { lines: `pprof\n${cluster}` },
  prometheus: { lines: `prometheus :9153\n${cluster}` },
  errors: { lines: `errors {\n    consolidate 5m ".* i/o timeout$" warning\n}\n${forward}` },
  log: { lines: `log {\n    class denial error\n}\n${cluster}` },
  local: { lines: 'local', answers: ['localhost A', '127.0.0.1'] },
  dns64: { lines: `dns64 {\n    allow_ipv4\n}\n${cluster}`, answers: [`${tea} AAAA`, '64:ff9b::a60:404'] },
  any: { lines: `any\n${cluster}`, answers: [`${tea} ANY`, '"ANY obsoleted" "See RFC 8482"'] },
  chaos: { lines: 'chaos shop-dns', answers: ['version.bind TXT CH', '"shop-dns"'] },
  loadbalance: { lines: `loadbalance round_robin\n${cluster}`, answers: teaAddress },
  rewrite: {
    syntax: `rewrite name [exact|prefix|suffix|substring|regex] FROM TO [answer auto | answer name|value REGEX TO]
rewrite name regex FROM TO metadata   # TO may contain metadata labels, such as {kubernetes/client-namespace}
rewrite type|class FROM TO
rewrite ttl [exact|prefix|suffix|substring|regex] NAME SECONDS|MIN-MAX
rewrite rcode [exact|prefix|suffix|substring|regex] NAME FROM TO
rewrite cname [exact|prefix|suffix|substring|regex] FROM TO
rewrite edns0 local|nsid|subnet set|append|replace|unset [ARGUMENTS...] [revert]`,
    lines: `rewrite name tea.example.org ${tea}\n${cluster}`,
    answers: ['tea.example.org A', '10.96.4.4'],
  },
  autopath: {
    lines: `autopath @kubernetes\n${verifiedPods}`,
    // The client looks up `tea.shop`, and its resolver appends the first search domain, `shop.svc.cluster.local`.
    answers: ['tea.shop.shop.svc.cluster.local A', `${tea}.`],
  },
  acl: {
    syntax: `acl [ZONES...] {
    # The first rule that matches decides. block answers REFUSED, filter gives an empty answer, and drop none.
    allow|block|filter|drop [type TYPES...] [net CIDRS...]
}`,
    lines: `acl {\n    allow net 10.244.0.0/16\n    block\n}\n${cluster}`,
    answers: [`${tea} A`, 'REFUSED'],
  },
  cache: { lines: `cache 30 {\n    serve_stale 1h\n}\n${forward}`, answers: wwwAddress },
  header: { lines: `header {\n    response set ra\n}\n${cluster}`, answers: teaAddress },
  tls: { server: 'tls://.:853', lines: `tls cert.pem key.pem\n${cluster}` },
  minimal: { lines: `minimal\n${cluster}`, answers: [`${tea} SRV`, `0 100 80 ${tea}.`] },
  template: {
    lines: `template IN A example.org {
    match "^ip-(?P<last>[0-9]+)[.]"
    answer "{{ .Name }} 60 IN A 192.0.2.{{ .Group.last }}"
}`,
    answers: ['ip-7.example.org A', '192.0.2.7'],
  },
  transfer: {
    lines: 'transfer example.org {\n    to 192.0.2.1\n}\nfile /etc/zones/db.example.org example.org',
    answers: ['example.org AXFR', 'ns.example.org. admin.example.org. 1 7200 1800 86400 60'],
  },
  hosts: {
    syntax: `hosts [FILE [ZONES...]] {
    ADDRESS NAMES...
    ttl SECONDS               # default 3600
    reload DURATION           # how often FILE is checked, default 5s
    no_reverse                # no PTR records
    fallthrough [ZONES...]    # unknown names go to the next plugin
    fallthrough_unsupported   # with fallthrough, so do types other than A, AAAA and PTR
}`,
    lines: `hosts {\n    192.0.2.9 db.example.org\n    fallthrough\n}\n${forward}`,
    answers: ['db.example.org A', '192.0.2.9'],
  },
  k8s_external: { lines: `k8s_external example.org\n${cluster}`, answers: ['tea.shop.example.org A', '203.0.113.7'] },
  kubernetes: {
    lines: `${cluster} in-addr.arpa ip6.arpa {\n    fallthrough in-addr.arpa ip6.arpa\n    ttl 30\n}`,
    answers: teaAddress,
  },
  k8s_gateway: {
    lines: 'k8s_gateway example.org {\n    resources Ingress Service\n}',
    answers: ['tea.shop.example.org A', '203.0.113.7'],
  },
  file: { lines: 'file /etc/zones/db.example.org example.org', answers: wwwAddress },
  auto: { lines: 'auto {\n    directory /etc/zones\n}', answers: wwwAddress },
  loop: { lines: `loop\n${forward}` },
  forward: { lines: `${forward} 192.0.2.54 {\n    policy sequential\n}`, answers: wwwAddress },
  erratic: { lines: 'erratic {\n    drop 1\n}', answers: ['www.example.org A', 'no reply'] },
  whoami: { lines: 'whoami', answers: ['www.example.org A', '192.0.2.1'] },
  view: {
    lines: `view pods {\n    expr incidr(client_ip(), '10.244.0.0/16')\n}\n${cluster}`,
    answers: [`${tea} A`, 'REFUSED'],
  },
}

/** Returns the complete Corefile of an example. */
export function printExample({ server = '.:53', lines }: PluginExample): string {
  return `${server} {\n${lines.replaceAll(/^/gm, '    ')}\n}`
}
