// Seeded clusters of Ingresses and a route, and edits of one field each. Annotations and keys come from the registry.

import { annotations } from '@kubewire/nginx-gen'
import { settings } from '@kubewire/nginx-gen/internal'
import type { Seeded } from '../../differential/seeded.ts'
import { addresses, configMap, ingress, route } from '../../ingress/lab/objects.ts'

/** The ports of the test's own servers, on the address of the namespace `victim`. */
export const ports = { web: 8081, admin: 8082, next: 8083, login: 8084 }
export const hosts = { site: 'site.gate.test', alias: 'alias.gate.test', route: 'route.gate.test' }

const login = (name: string): string => `http://${addresses.victim}:${ports.login}/${name}`
const ranges = ['198.51.100.0/25', '198.51.100.0/26', '198.51.100.64/26,198.51.100.200', '198.51.100.0/24', '0.0.0.0/0']
const paths = ['/', '/api', '/api/', '/api/admin', '/admin']
const snippets = ['deny all;', 'satisfy any; allow all;', 'auth_request off;', 'add_header X-A b;']
/** `nothing` does not exist: teams hide a path with such a rule. */
const services = ['web', 'admin', 'nothing']
const limits = ['100000', '200000']

/** Values that mean something here, by the end of the name. The first match counts. */
const meaningful: readonly (readonly [RegExp, readonly string[]])[] = [
  [/source-range$|^block-cidrs$|^limit-allowlist$|real-ip-cidr$/, ranges],
  [/auth-url$/, [login('one'), login('two')]],
  [/^auth-type$/, ['basic']],
  [/^auth-secret$/, ['users', 'others']],
  [/^auth-secret-type$/, ['auth-file', 'auth-map']],
  [/^(?:auth-tls|proxy-ssl)-secret$/, ['victim/ca', 'victim/other-ca']],
  [/^auth-tls-verify-client$/, ['on', 'off', 'optional', 'optional_no_ca']],
  [/^auth-tls-match-cn$/, ['CN=client', 'CN=nobody']],
  [/^satisfy$/, ['any', 'all']],
  [/^no-(?:auth|tls-redirect)-locations$|^app-root$|^rewrite-target$/, paths],
  [/^server-alias$/, [hosts.alias]],
  [/^(?:configuration|location|server|auth|global-auth)-snippet$/, snippets],
  [/^default-backend$/, ['gate-admin']],
  [/^custom-http-errors$/, ['401,403', '404']],
  [/^backend-protocol$/, ['HTTP', 'HTTPS']],
  [/^canary-weight$/, ['0', '100']],
  [/^canary-weight-total$/, ['100']],
  [/^canary-by-header$/, ['x-beta']],
  [/^block-user-agents$/, ['referee']],
  [/^limit-(?:rps|rpm|connections)$/, limits],
  [/^worker-processes$/, ['1']],
  // nginx would create these files.
  [/log-path$|^opentelemetry-config$/, ['/dev/null']],
]
const general = [
  'true',
  'false',
  'on',
  'off',
  '1024',
  '301',
  '16k',
  '30s',
  'GET',
  'X-User',
  '/api',
  login('one'),
  'cookie',
  'ewma',
  '1.1',
]

/** What one cluster consists of. Every leaf is one field of one object. */
export interface Cluster {
  settings: Record<string, string>
  ingresses: {
    name: string
    host: string
    path: string
    pathType: string
    service: string
    hasTls: boolean
    annotations: Record<string, string>
  }[]
  route: {
    path: string
    service: string
    needsHeader: boolean
    needsGet: boolean
    hasRoot: boolean
    extension: Record<string, string>
  }
  users: string[]
}

/** A cluster after one edit. */
export interface Edit {
  readonly text: string
  readonly cluster: Cluster
  /** It can only keep more clients out. */
  readonly onlyTightens?: boolean
  /** It deletes a rule, so whatever takes its requests is broader. */
  readonly deletesRule?: boolean
}

function protections(random: Seeded): Record<string, string> {
  const all = [
    { 'allowlist-source-range': random.pick(ranges) },
    { 'denylist-source-range': random.pick(ranges.slice(0, 3)) },
    { 'auth-url': login('one') },
    { 'auth-type': 'basic', 'auth-secret': 'users' },
    { satisfy: 'any' },
    { 'limit-rps': limits[1] },
  ]
  return Object.assign({}, ...random.some(all, random.pick([0.15, 0.6])))
}

/** Three Ingresses and a canary share a host, and a route has another. Both mostly have a rule for `/`. */
export function seededCluster(random: Seeded): Cluster {
  const hasTls = random.chance(0.6)
  const global = [
    { 'global-auth-url': login('two') },
    { 'whitelist-source-range': ranges[0] },
    { 'block-cidrs': ranges[2] },
    { 'ssl-redirect': 'false' },
    { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' },
  ]
  const ingresses = ['/', '/api', '/api/admin'].map((path, at) => ({
    name: `gate-${at}`,
    host: hosts.site,
    path,
    pathType: random.chance(at === 0 ? 0.9 : 0.7) ? 'Prefix' : 'Exact',
    service: at === 0 ? 'web' : random.pick(['admin', ...services]),
    hasTls: hasTls && at === 0,
    annotations: {
      ...protections(random),
      ...(random.chance(0.15) && { 'auth-tls-secret': 'victim/ca' }),
      ...(random.chance(0.1) && { 'permanent-redirect': 'https://moved.gate.test/' }),
    },
  }))
  const canary = {
    ...ingresses[0],
    name: 'gate-canary',
    service: 'next',
    annotations: { canary: 'true', 'canary-weight': '0' },
  }
  return {
    settings: Object.assign({}, ...random.some(global, 0.25)),
    ingresses: [...ingresses, canary],
    route: {
      path: random.pick(paths),
      service: random.pick(['web', 'admin']),
      needsHeader: random.chance(0.2),
      needsGet: random.chance(0.2),
      hasRoot: random.chance(0.8),
      extension: protections(random),
    },
    users: ['ann', 'bob'],
  }
}

const annotationParsers = new Map(annotations.map(({ names, value }) => [names[0], value]))
const settingParsers = new Map(Object.entries(settings).map(([key, { value }]) => [key, value]))

/** Sets, changes or removes one entry. Half of the edits go to any entry of the registry, and half to those that decide. */
function editEntry(random: Seeded, values: Record<string, string>, parsers: typeof settingParsers): string {
  const all = [...parsers.keys()]
  const deciding = all.filter((name) =>
    /range|cidrs|auth-(?:url|type|secret|tls)|global-auth$|satisfy|redirect$|locations|regex|alias|canary/.test(name),
  )
  const name = random.pick(random.pick([all, all, deciding, Object.keys(values)].filter(({ length }) => length > 0)))
  const known = meaningful.find(([pattern]) => pattern.test(name))?.[1]
  const valid = known ?? general.filter((text) => parsers.get(name)?.parse(text) !== undefined)
  const choices = valid.filter((text) => text !== values[name])
  if (name in values && (choices.length === 0 || random.chance(0.5))) delete values[name]
  else
    values[name] =
      choices.length === 0 || (random.chance(0.05) && !/path$|config$|^worker/.test(name))
        ? 'not; valid'
        : random.pick(choices)
  return `${name}: ${values[name] ?? 'removed'}`
}

/** An edit that can only keep more clients out; `undefined` if the one that was drawn does not apply. */
function tighten(random: Seeded, cluster: Cluster, values: Record<string, string>): string | undefined {
  const lacks = (...names: string[]): boolean => names.every((name) => !(name in values) && !(name in cluster.settings))
  // With `satisfy: any`, one more check is one more way in.
  const needsAll = values['satisfy'] !== 'any'
  const [name, value, applies] = random.pick([
    ['allowlist-source-range', ranges[1], needsAll && lacks('allowlist-source-range', 'whitelist-source-range')],
    ['allowlist-source-range', ranges[1], [ranges[0], ranges[3], ranges[4]].includes(values['allowlist-source-range'])],
    ['denylist-source-range', ranges[3], true],
    ['auth-url', login('one'), needsAll && lacks('auth-url', 'global-auth-url')],
    ['satisfy', 'all', !needsAll],
    ['limit-rps', limits[0], true],
    ['force-ssl-redirect', 'true', values !== cluster.route.extension],
    ['auth-tls-secret', 'victim/ca', values !== cluster.route.extension && lacks('auth-tls-secret')],
    ['auth-url', 'not; valid', true],
  ] as const)
  if (!applies) return undefined
  values[name] = value
  return `${name}: ${value}`
}

/** One edit of one field. */
export function seededEdit(random: Seeded, before: Cluster): Edit {
  const cluster = structuredClone(before)
  const one = random.pick(cluster.ingresses)
  const { route: rule } = cluster
  const set = (owner: string, object: object, field: string, choices: readonly unknown[]): string => {
    object[field] = random.pick(choices.filter((choice) => choice !== object[field]))
    return `${owner} ${field}: ${object[field]}`
  }
  const kind = random.pick([
    'annotation',
    'annotation',
    'annotation',
    'key',
    'key',
    'extension',
    'spec',
    'spec',
    'route',
    'route',
    'delete',
    'tighten',
    'tighten',
  ])
  if (kind === 'tighten') {
    if (random.chance(0.1)) return { text: `no user ${cluster.users.pop()}`, cluster, onlyTightens: true }
    const isRoute = random.chance(0.3)
    const text = one.name !== 'gate-canary' && tighten(random, cluster, isRoute ? rule.extension : one.annotations)
    return text
      ? { text: `${isRoute ? 'route' : one.name} ${text}`, cluster, onlyTightens: true }
      : seededEdit(random, before)
  }
  if (kind === 'delete') {
    cluster.ingresses = cluster.ingresses.filter((other) => other !== one)
    return { text: `no ${one.name}`, cluster, deletesRule: true }
  }
  const edits = {
    annotation: () => `${one.name} ${editEntry(random, one.annotations, annotationParsers)}`,
    key: () => `ConfigMap ${editEntry(random, cluster.settings, settingParsers)}`,
    extension: () => `route ${editEntry(random, rule.extension, annotationParsers)}`,
    spec: () =>
      set(
        one.name,
        one,
        ...random.pick([
          ['path', paths],
          ['pathType', ['Prefix', 'Exact', 'ImplementationSpecific']],
          ['service', services],
          ['host', [...Object.values(hosts), '*.gate.test', '']],
          ['hasTls', [true, false]],
        ] as const),
      ),
    route: () =>
      set(
        'route',
        rule,
        ...random.pick([
          ['path', paths],
          ['service', ['web', 'admin']],
          ['needsHeader', [true, false]],
          ['needsGet', [true, false]],
          ['hasRoot', [true, false]],
        ] as const),
      ),
  }
  return { text: edits[kind](), cluster }
}

/** The objects that an edit may change, but for the controller's ConfigMap. */
export function objectsOf({ ingresses, route: rule, users }: Cluster) {
  const written = ingresses.map(({ name, host, path, pathType, service, hasTls, annotations: given }, at) => {
    const object = ingress('victim', name, given)
    const backend = { service: { name: `gate-${service}`, port: { number: 80 } } }
    const rules = [{ ...(host && { host }), http: { paths: [{ path, pathType, backend }] } }]
    const spec = { rules, ...(hasTls && { tls: [{ hosts: [hosts.site], secretName: 'site' }] }) }
    // The older Ingress wins a conflict. These are created in the order in which their names decide a tie.
    const creationTimestamp = new Date(1000 * (10 - at)).toISOString()
    return { ...object, metadata: { ...object.metadata, creationTimestamp }, spec }
  })
  const headers = rule.needsHeader ? [{ name: 'x-beta', value: 'always' }] : []
  const filters = [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'gate' } }]
  const matches = [{ path: { type: 'PathPrefix', value: rule.path }, headers, ...(rule.needsGet && { method: 'GET' }) }]
  const root = rule.hasRoot ? [{ backendRefs: [{ name: 'gate-web', port: 80 }] }] : []
  const backendRefs = [{ name: `gate-${rule.service}`, port: 80 }]
  const passwords = (name: string, all: readonly string[]) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace: 'victim', name },
    data: { auth: btoa(all.map((user) => `${user}:{PLAIN}${user}\n`).join('')) },
  })
  return [
    ...written.reverse(),
    route('victim', 'gate', { hostnames: [hosts.route], rules: [{ matches, filters, backendRefs }, ...root] }),
    configMap('victim', 'gate', rule.extension),
    passwords('users', users),
    passwords('others', ['bob', 'eve']),
  ]
}
