// Generates Ingresses of several namespaces that share names, an update of one of them, and a spoiled form of that
// update which the controller rejects. It uses none of the controller's code.

import { makeCertificates } from '../../../conformance/ingress/certificates.ts'
import { seeded } from '../../../differential/seeded.ts'
import { snippetsAllowed } from '../../sites.ts'
import { configMap, ingress, service } from '../objects.ts'

/** Oldest first. Ingresses of equal age have the same order. */
export const teams = ['shop', 'news', 'blog']
const hosts = ['a.example.org', 'b.example.org', '*.example.org', '']
const aliases = ['old.example.org', 'new.example.net', '*.example.net', 'b.example.org']
const paths = ['/', '/admin', '/admin/users', '/api', '/healthz']

const names = ['a', 'b', 'old', 'www.a'].map((name) => `${name}.example.org`).concat('new.example.net', 'other.test')
const uris = ['/', '/admin', '/admin/a', '/admin/users', '/administrator', '/api/x', '/metrics', '/healthz']

/** All requests come from 127.0.0.1, without credentials. */
export const requests = names.flatMap((host) =>
  uris.flatMap((path) => [
    { scheme: 'http', host, path, headers: {} },
    { scheme: 'https', host, path, headers: {} },
    { scheme: 'http', host, path, headers: { 'user-agent': 'scraper' } },
  ]),
)

// Nothing listens on this port, so no request is authenticated.
const authUrl = 'http://10.20.3.5:9/check'
const botFilter = 'if ($http_user_agent ~* (scraper|spider)) { return 403; }'
const officeFilter = 'if ($outside_office) { return 403; }'
const officeMap = 'map $http_user_agent $outside_office { default 0; scraper 1; }'
const inSnippet = (name, text, more) => ({ annotations: { [`${name}-snippet`]: text }, ...more })
const clientCa = { 'auth-tls-secret': 'TEAM/tls' }

/**
 * `kind` is the kind of check, if it has one. `hostCheck` marks a check of every request for the host. `spoiled` makes
 * the value invalid.
 */
const protections = [
  {
    kind: 'allowlist',
    annotations: { 'allowlist-source-range': '10.0.0.0/8' },
    spoiled: { 'allowlist-source-range': '10.0.0.0/33', 'limit-rps': '10/s' },
  },
  { annotations: { 'allowlist-source-range': '0.0.0.0/0' } },
  { kind: 'denylist', annotations: { 'denylist-source-range': '127.0.0.0/8' } },
  { kind: 'basic', annotations: { 'auth-type': 'basic', 'auth-secret': 'tls' }, spoiled: { 'auth-type': 'basik' } },
  { kind: 'external', annotations: { 'auth-url': authUrl }, spoiled: { 'auth-url': `${authUrl}?$no_such` } },
  { annotations: { 'enable-global-auth': 'false' } },
  { kind: 'certificate', hostCheck: 'certificate', annotations: clientCa, spoiled: { 'auth-tls-secret': 'no name' } },
  {
    annotations: { ...clientCa, 'auth-tls-verify-client': 'optional' },
    spoiled: { 'auth-tls-secret': 'no name' },
  },
  {
    kind: 'certificate',
    hostCheck: 'certificate',
    annotations: { ...clientCa, 'auth-tls-verify-client': 'optional', 'auth-tls-match-cn': 'CN=ann' },
    spoiled: { 'auth-tls-match-cn': 'ann' },
  },
  inSnippet('configuration', 'allow 10.0.0.0/8;\ndeny all;', { kind: 'snippet' }),
  inSnippet('configuration', botFilter, { kind: 'return' }),
  inSnippet('configuration', 'add_header X-Frame-Options deny;'),
  inSnippet('server', 'allow 10.0.0.0/8;\ndeny all;', { kind: 'snippet', hostCheck: 'deny' }),
  inSnippet('server', 'return 403;', { kind: 'return', hostCheck: 'return' }),
  inSnippet('server', botFilter, { kind: 'return' }),
  inSnippet('server', 'location /metrics { deny all; }', { isNested: true }),
  inSnippet('server', 'expires 1h;'),
]

const isSnippet = (name) => name.endsWith('-snippet')
const hasSnippet = ({ annotations }) => Object.keys(annotations).some(isSnippet)

const snippetTypos = [
  (text) => text.replace(/;([^;]*)$/, '$1'),
  (text) => `charset utf-8\n${text.replace(/;([^;]*)$/, '$1')}`,
  (text) => `include /etc/office.conf;\n${text}`,
  (text) => `${text}\n}`,
  (text) => (text.includes('|spider') ? text.replace('|spider', '|*spider') : `${text}\netag maybe;`),
]

/** Stands for `nginx -t`. */
export function testConfig(text) {
  const [statement] = /.*(?:\*spider|etag maybe).*/.exec(text) ?? []
  if (statement !== undefined) return { message: 'rejected', statement: statement.trim() }
  const isUndefined = text.includes('if ($outside_office)') && !text.includes('$outside_office {')
  return isUndefined ? { message: 'unknown "outside_office" variable' } : undefined
}

const ordinaryCauses = ['annotation', 'value', 'value', 'disabled', 'nginx', 'nginx', 'regex', 'alias']
/** With these causes, a change of the ConfigMap makes the last good `server-snippet` unusable too. */
const lostSnippetCauses = ['undefined-variable', 'forbidden']

/** Returns the objects of each state, and what the properties need to know about the update. */
export function generateCase(seed) {
  const random = seeded(seed)
  const cause = random.pick([...ordinaryCauses, ...ordinaryCauses, ...lostSnippetCauses])
  const losesHostSettings = lostSnippetCauses.includes(cause)
  const plainProtections = protections.filter((one) => !hasSnippet(one))
  const usable = cause === 'disabled' || losesHostSettings ? plainProtections : protections
  const sharedHost = random.pick(hosts)
  const versions = teams.slice(0, random.integer(2, 3)).map((team) => randomVersion(random, team, sharedHost, usable))
  const at = random.integer(0, versions.length - 1)
  const { team } = versions[at]
  if (losesHostSettings) {
    const filter = inSnippet('server', officeFilter, { kind: 'return' })
    versions[at] = { ...versions[at], protections: [...versions[at].protections, filter] }
  }
  const before = versions[at]
  const added = cause === 'disabled' ? protections.filter(hasSnippet) : usable
  const update = randomUpdate(random, before, added, cause)
  const spoiled = spoil(random, update, cause)

  const globalChecks = [
    { 'whitelist-source-range': random.pick(['127.0.0.0/8', '0.0.0.0/0']) },
    { 'denylist-source-range': '203.0.113.0/24' },
    { 'global-auth-url': authUrl },
  ]
  const common = Object.assign({ 'ssl-redirect': String(random.chance(0.3)) }, ...random.some(globalChecks, 0.12))
  const settings = { ...common, ...snippetsAllowed, ...(losesHostSettings && { 'http-snippet': officeMap }) }
  const spoiledSettings =
    { disabled: common, forbidden: { ...settings, 'annotations-risk-level': 'High' } }[cause] ??
    (cause === 'undefined-variable' ? { ...common, ...snippetsAllowed } : settings)
  const state = (version, data) => [configMap('shop', 'settings', data), ...versions.with(at, version).map(toIngress)]
  const routingOnly = (version) =>
    versions.with(at, version).map((one) => toIngress({ ...one, protections: [], routing: pathMode(one) }))
  const gains = (list) => list(update).some((item) => !list(before).includes(item))
  const hasHostCheck = Object.keys(annotationsOf(before)).some((name) =>
    /^(?:server-snippet|auth-tls-secret)$/.test(name),
  )
  const leavesHostCheck = hasHostCheck && update.hosts !== before.hosts
  // A host has the aliases of its first Ingress with any, so the others' cannot replace those that the update drops.
  const waitingAliases =
    before.aliases.length > 0 && update.aliases.length === 0 ? versions.flatMap((one) => one.aliases) : []
  return {
    cause,
    team,
    losesHostSettings,
    /** An update that switches to or from regexes, and adds a check to its `server-snippet`, may lose them too. */
    mayLoseHostSettings: usesRegex(update) !== usesRegex(before) && serverChecksOf(update) > serverChecksOf(before),
    before: state(before, cause === 'disabled' ? common : settings),
    after: state(update, settings),
    spoiled: state(spoiled, spoiledSettings),
    /** The Ingresses without protections, which show whose path a request has. */
    routingBefore: routingOnly(before),
    routingAfter: routingOnly(update),
    /** Whether the update is finally reverted or corrected. */
    repair: seed % 2 === 0 ? 'before' : 'after',
    addsProtection: gains((version) => kindsOf(version, common)),
    /** A check inside a `location` counts only if its snippet is dropped. */
    mayAddProtection: gains((version) => version.protections.filter(({ isNested }) => isNested)),
    /** The hosts that the spoiled update may close. */
    closedHosts:
      cause !== 'disabled' && gains((version) => version.protections.flatMap(({ hostCheck }) => hostCheck ?? []))
        ? update.hosts
        : [],
    /** The aliases that stay with the last good hosts: those that the update drops, or all if it leaves a host's check behind. */
    stayingAliases: [...before.aliases, ...waitingAliases].filter(
      (alias) => (leavesHostCheck && before.aliases.includes(alias)) || !update.aliases.includes(alias),
    ),
    /**
     * A closed version has the hosts and paths of both versions, which decide whose `app-root` redirects a server's
     * `/`.
     */
    mayMoveAppRoot: update.hosts !== before.hosts || update.paths !== before.paths,
    /** If the update changes its hosts, a neighbour's alias may move to a server where these paths are closed. */
    pathsOnMovedAliases: update.hosts === before.hosts ? [] : [...before.paths, ...update.paths],
    /** The literal prefix of the regexes, if one is unusable. */
    closedPrefix: cause === 'regex' ? '/admin/' : undefined,
  }
}

function randomVersion(random, team, sharedHost, usable) {
  return {
    team,
    hosts: [...new Set([random.chance(0.85) ? sharedHost : random.pick(hosts), ...random.some(hosts, 0.1)])],
    paths: [...new Set([random.pick(paths), ...random.some(paths, 0.15)])],
    pathType: random.pick(['Prefix', 'Prefix', 'Exact']),
    aliases: random.some(aliases, 0.15),
    hasTls: random.chance(0.5),
    routing: Object.assign({}, ...random.some(routingAnnotations, 0.1)),
    protections: compatible(random.some(usable, 1 / usable.length)),
  }
}

const routingAnnotations = [
  { 'use-regex': 'true' },
  { 'rewrite-target': '/' },
  { 'from-to-www-redirect': 'true' },
  { 'from-to-www-redirect': 'true' },
  { 'app-root': '/api' },
]

const usesRegex = ({ routing, paths }) =>
  'use-regex' in routing || ('rewrite-target' in routing && paths.some((path) => path !== '/'))

const serverChecksOf = ({ protections }) =>
  protections.filter(({ annotations, kind, isNested }) => 'server-snippet' in annotations && (kind || isNested)).length

const pathMode = ({ routing: { 'app-root': _, ...routing } }) => routing

/** Drops each protection that sets an annotation of an earlier one. Snippets are joined instead. */
function compatible(list) {
  const namesOf = ({ annotations }) => Object.keys(annotations).filter((name) => !isSnippet(name))
  const clashes = (a, b) => a === b || namesOf(a).some((name) => namesOf(b).includes(name))
  return list.filter((one, at) => !list.slice(0, at).some((earlier) => clashes(earlier, one)))
}

function randomUpdate(random, before, usable, cause) {
  const other = randomVersion(random, before.team, random.pick(hosts), [])
  const changed = random.some(['hosts', 'paths', 'aliases', 'aliases', 'hasTls', 'routing'], 0.15)
  const added = cause === 'disabled' || random.chance(0.8) ? [random.pick(usable), ...random.some(usable, 0.03)] : []
  // A lost snippet stays in the update, so that the update is rejected too.
  const kept = lostSnippetCauses.includes(cause) ? before.protections : random.some(before.protections, 0.9)
  const update = {
    ...before,
    ...Object.fromEntries(changed.map((field) => [field, other[field]])),
    protections: compatible([...added, ...kept]),
  }
  if (cause !== 'regex') return update
  return { ...update, paths: [...update.paths, '/admin/(a|b)'], routing: { ...update.routing, 'use-regex': 'true' } }
}

function spoil(random, update, cause) {
  const annotations = annotationsOf(update)
  const withAnnotations = (typos) => ({ ...update, typos })
  const typo = withAnnotations({ 'limit-rps': '10/s' })
  const spoilSnippet = (name, edit) => withAnnotations({ [name]: edit(annotations[name] ?? '') })
  switch (cause) {
    case 'annotation':
      return typo
    case 'value': {
      const [first] = update.protections
      if (first === undefined || !hasSnippet(first)) return first?.spoiled ? withAnnotations(first.spoiled) : typo
      return spoilSnippet(Object.keys(first.annotations)[0], random.pick(snippetTypos))
    }
    case 'nginx':
      return spoilSnippet(random.pick(['configuration-snippet', 'server-snippet']), snippetTypos.at(-1))
    case 'regex':
      return { ...update, paths: update.paths.with(-1, '/admin/(a|b') }
    case 'alias':
      return { ...update, aliases: [...update.aliases, '~^(bad'] }
    default:
      return update
  }
}

/** Returns the kinds of check of a version, with those that it inherits. */
function kindsOf(version, settings) {
  const annotations = annotationsOf(version)
  const inherited = [
    settings['whitelist-source-range'] === '127.0.0.0/8' && !annotations['allowlist-source-range'] && 'allowlist',
    settings['denylist-source-range'] && 'denylist',
    settings['global-auth-url'] && !annotations['enable-global-auth'] && 'external',
  ]
  return [...version.protections.map(({ kind }) => kind), ...inherited].filter(Boolean)
}

function annotationsOf({ team, aliases, routing, protections, typos }) {
  const annotations = { ...routing, ...(aliases.length > 0 && { 'server-alias': aliases.join() }) }
  for (const [name, text] of protections.flatMap((one) => Object.entries(one.annotations)))
    annotations[name] = [annotations[name] ?? [], text.replace('TEAM', team)].flat().join('\n')
  return { ...annotations, ...typos }
}

function toIngress(version) {
  const { team, hosts, paths, pathType, hasTls } = version
  const object = ingress(team, 'site', annotationsOf(version))
  const backend = { service: { name: 'web', port: { number: 80 } } }
  const rules = hosts.map((host) => ({
    ...(host && { host }),
    http: { paths: paths.map((path) => ({ path, pathType, backend })) },
  }))
  return { ...object, spec: { rules, ...(hasTls && { tls: [{ secretName: 'tls' }] }) } }
}

/** Returns each team's Service, and its Secret with a key pair for all names, a CA and a password. */
export async function teamObjects() {
  const dns = ['*.example.org', 'www.a.example.org', '*.example.net']
  const pairs = await makeCertificates(teams.map((name) => ({ name, cn: name, dns })))
  return teams.flatMap((team, at) => {
    const { cert, key } = pairs.get(team)
    const data = { 'tls.crt': btoa(cert), 'tls.key': btoa(key), 'ca.crt': btoa(cert), auth: btoa('ann:{PLAIN}secret') }
    return [
      ...service(team, 'web', [`10.20.4.${at + 1}`]),
      { apiVersion: 'v1', kind: 'Secret', metadata: { namespace: team, name: 'tls' }, data },
    ]
  })
}
