// Ingresses that other controllers generate change only what they mean to. These cases need `prepareTransparency`.

import assert from 'node:assert/strict'
import { makePair } from '../../../deploy/canaries.ts'
import { get, type Lab } from '../lab.ts'
import { addresses, ingress, service } from '../objects.ts'
import { askTls, pairSecret, withTls } from '../victim.ts'
import { sendHttp1, sendHttp2, viaNginx } from './clients.ts'
import { snippetsAllowed } from './ingress-cases.ts'

const tokenOf = (host) => `/.well-known/acme-challenge/${host.replaceAll('.', '-')}`

export const generatedCases = {
  'a solver Ingress changes only its challenge path': async (lab: Lab) => {
    const secured = (name, annotations, host = `${name}.acme.test`) =>
      withTls(ingress('victim', name, annotations, { host }), 'acme')
    lab.apply(
      ...service('victim', 'solver', [addresses.tenant]),
      pairSecret('victim', 'acme', makePair('*.acme.test')),
      secured('main', { 'server-alias': 'alias.acme.test' }),
      secured('office', { 'server-alias': 'listed.acme.test', 'whitelist-source-range': '192.0.2.0/24' }),
      secured('partners', { 'server-alias': 'mutual.acme.test', 'auth-tls-secret': 'victim/acme' }),
      secured('bare', { 'from-to-www-redirect': 'true' }),
      secured('wildcard', {}, '*.acme.test'),
      ingress('victim', 'pattern', { 'server-alias': '*.pattern.test' }),
      ingress('victim', 'label', { 'upstream-vhost': '$subdomain' }, { host: '*.label.test' }),
    )
    await lab.synced()
    const hosts = [
      ...['alias', 'listed', 'mutual', 'www.bare', 'one'].map((name) => `${name}.acme.test`),
      'a.b.pattern.test',
      'one.label.test',
    ]
    const visit = async (host) => {
      const responses = await Promise.all(
        [sendHttp1, sendHttp2].map((send) => send({ ...viaNginx(''), host }, { path: '/a/?b' })),
      )
      const summaries = responses.map(({ status, headers }) => [
        status,
        headers.location,
        headers['strict-transport-security'],
      ])
      return [await askTls(host), host, ...summaries]
    }
    const before = await Promise.all(hosts.map(visit))
    assert.deepEqual(
      before.map(([answer]) => Number.parseInt(answer, 10)),
      [200, 403, 400, 308, 200, 200, 200],
    )
    const open = { 'whitelist-source-range': '0.0.0.0/0,::/0' }
    lab.apply(
      ...hosts.map((host, at) =>
        ingress('victim', `solver-${at}`, open, { host, service: 'solver', paths: [tokenOf(host)] }),
      ),
    )
    await lab.synced()
    assert.deepEqual(await Promise.all(hosts.map(visit)), before)
    for (const host of hosts) assert.equal(await get(host, tokenOf(host)), '200 tenant', host)
    assert.match(await askTls('office.acme.test', { path: tokenOf('listed.acme.test') }), /^403/)
    await get('one.label.test')
    assert.equal(lab.seen.victim.at(-1).headers.host, 'one')
  },
  "a challenge passes an alias's server-snippet, and one that is edited in leaves the alias served": async (
    lab: Lab,
  ) => {
    const checks = {
      moved: { 'server-snippet': 'return 301 https://example.org$request_uri;' },
      office: { 'server-snippet': 'allow 192.0.2.0/24; deny all;' },
      sso: { 'server-snippet': 'auth_request /check; location = /check { return 401; }' },
      hidden: { 'server-snippet': 'location ~ /\\. { return 410; }', 'use-regex': 'true' },
      named: { 'server-snippet': 'if ($server_name) { return 403; }' },
      partner: { 'auth-tls-secret': 'victim/snippets', 'auth-tls-match-cn': 'CN=ann' },
    }
    const aliasOf = (name) => `www.${name}.snippets.test`
    const site = (name, annotations) =>
      ingress('victim', name, { 'server-alias': aliasOf(name), ...annotations }, { host: `${name}.snippets.test` })
    const solverOf = (host) => ingress('victim', host, {}, { host, service: 'solver', paths: [tokenOf(host)] })
    lab.configure(snippetsAllowed)
    const edited = site('edited', {})
    lab.apply(
      ...service('victim', 'solver', [addresses.tenant]),
      pairSecret('victim', 'snippets', makePair('*.snippets.test')),
      ...Object.entries(checks).map(([name, annotations]) => site(name, annotations)),
      edited,
    )
    await lab.synced()
    const aliases = [...Object.keys(checks), 'edited'].map(aliasOf)
    const visit = (host) =>
      Promise.all(['/', `${tokenOf(host)}x`].map(async (path) => Number.parseInt(await get(host, path), 10)))
    const statuses = [
      [301, 301],
      [403, 403],
      [401, 401],
      [200, 410],
      [403, 403],
      [403, 403],
      [200, 200],
    ]
    assert.deepEqual(await Promise.all(aliases.map(visit)), statuses)
    const rules = [...edited.spec.rules, ...solverOf(aliasOf('edited')).spec.rules]
    lab.apply(...Object.keys(checks).map(aliasOf).map(solverOf), { ...edited, spec: { rules } })
    await lab.synced()
    assert.deepEqual(await Promise.all(aliases.map(visit)), statuses)
    for (const host of aliases) assert.equal(await get(host, tokenOf(host)), '200 tenant', host)
    assert.equal(await get('edited.snippets.test'), '200 victim')
    assert.equal(await get(aliasOf('edited')), '200 victim')
    assert.match(await get('named.snippets.test', tokenOf(aliasOf('named'))), /^403/)
    lab.configure({})
  },
}
