// Endpoints and source ranges that nginx follows without a reload. The lab needs --enable-ssl-passthrough.

import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { listWorkers } from '../../../apps/ingress-ts/src/nginx/nginx-proc.ts'
import { createRandom } from '../random-world.ts'
import {
  exchange,
  open,
  podPort,
  progress,
  reloads,
  startBackends,
  streamRoute,
  streamService,
  streams,
  tcp,
  tls,
  udp,
} from './gateways.ts'
import { settle } from './isolation.ts'
import { get, type Lab, until } from './lab.ts'
import { addresses, configMap, gateway, ingress, service, times } from './objects.ts'

const parameters = (data) => configMap('victim', 'parameters', data)

export const withoutReloadScenarios = {
  'passthrough follows the endpoints of a headless Service': async (lab: Lab) => {
    startBackends()
    const hostname = 'route.victim.test'
    const objects = [
      ingress('victim', 'vault', { 'ssl-passthrough': 'true' }, { service: 'vault' }),
      gateway('victim', 'shared', [{ protocol: 'TLS', port: 443, hostname, tls: { mode: 'Passthrough' } }]),
      streamRoute('TLSRoute', 'vault', '', [{ name: 'vault' }], {
        parentRefs: [{ name: 'shared' }],
        hostnames: [hostname],
      }),
    ]
    await settle(lab, ...streamService('vault', []), ...objects)
    const before = await reloads(lab)
    for (const [endpoints, wanted] of [
      [[addresses.victim], 'victim'],
      [[], 'closed'],
      // The namespace has no route to the first one.
      [['198.51.100.1', addresses.tenant], 'tenant'],
    ]) {
      lab.apply(...streamService('vault', endpoints))
      await lab.synced()
      for (const host of times(6, () => ['vault.victim.test', hostname]).flat())
        assert.equal(await tls(443, host), wanted, host)
    }
    assert.equal(await reloads(lab), before)
    // The njs module leaves with the last such Service, and comes back.
    lab.remove(...objects)
    await settle(lab)
    await settle(lab, ...objects)
    await until(() => tls(443, hostname), 'tenant')
    assert.doesNotMatch(lab.controller.output(), /exited on signal|nginx exited/)
  },

  'default-backend follows the endpoints of both Services, also in a server block': async (lab: Lab) => {
    createServer(({ url }, response) => response.writeHead(url === '/' ? 200 : 418).end('own')).listen(
      8094,
      addresses.victim,
    )
    const forms = Object.entries({ data: {}, block: { 'ssl-ciphers': 'HIGH' } })
    const scale = (own, sorry) => [
      ...service('victim', 'own', own ? [addresses.victim] : [], 8094),
      ...service('victim', 'sorry', sorry ? [addresses.tenant] : []),
    ]
    const annotations = { 'default-backend': 'sorry', 'custom-http-errors': '418' }
    await settle(
      lab,
      ...scale(1, 1),
      ...forms.map(([name, more]) => ingress('victim', name, { ...annotations, ...more }, { service: 'own' })),
    )
    const before = await reloads(lab)
    for (const [own, sorry, ...wanted] of [
      [1, 1, '200 own', '200 tenant'],
      [1, 0, '200 own', '404'],
      [0, 0, '503', '503'],
      [0, 1, '200 tenant', '200 tenant'],
    ]) {
      lab.apply(...scale(own, sorry))
      await lab.synced()
      for (const [name] of forms)
        assert.deepEqual([await get(`${name}.victim.test`), await get(`${name}.victim.test`, '/error')], wanted)
    }
    await get('block.victim.test', '/cart', { accept: 'text/plain', 'x-code': 'client' })
    const { url, headers } = lab.seen.tenant.at(-1)
    const told = ['code', 'format', 'namespace', 'ingress-name', 'service-name', 'service-port'].map(
      (name) => headers[`x-${name}`],
    )
    assert.deepEqual([url, ...told], ['/cart', '503', 'text/plain', 'victim', 'block', 'own', '80'])
    assert.equal(await reloads(lab), before)
  },

  "a Gateway's source ranges change without a reload of the streams, and deny if they are missing": async (
    lab: Lab,
  ) => {
    const infrastructure = { parametersRef: { group: '', kind: 'ConfigMap', name: 'parameters' } }
    lab.apply(
      parameters({}),
      { ...streams, spec: { ...streams.spec, infrastructure } },
      ...streamService('db', [addresses.victim]),
      streamRoute('TCPRoute', 'db', 'db', [{ name: 'db' }]),
      streamRoute('UDPRoute', 'udp', 'udp', [{ name: 'db' }]),
      streamRoute('TLSRoute', 'tls', 'tls', [{ name: 'db' }], { hostnames: ['db.test'] }),
    )
    const ports = await Promise.all(['tcp-5432', 'udp-5432', 'tls-443'].map((name) => podPort(lab, 'streams', name)))
    const answers = async () => [await tcp(ports[0]), await udp(ports[1]), await tls(ports[2], 'db.test')].join()
    const [admitted, denied] = ['victim,victim,victim', 'closed,silent,closed']
    await settle(lab)
    const before = (await progress(lab)).streams.reloads
    for (const [data, wanted] of [
      [{ 'allowlist-source-range': '10.0.0.0/8' }, denied],
      [{ 'allowlist-source-range': '10.0.0.0/8,127.0.0.1' }, admitted],
      [{ 'denylist-source-range': '127.0.0.0/8' }, denied],
      [{}, admitted],
    ]) {
      lab.apply(parameters(data))
      await until(answers, wanted)
    }
    await lab.synced()
    assert.equal((await progress(lab)).streams.reloads, before)
    rmSync(join(lab.runDir, `streams/tables/tcp-${ports[0]}.ranges`))
    assert.equal(await tcp(ports[0]), 'closed')
    lab.configure({ 'stream-snippet': 'deny 127.0.0.1;' })
    await settle(lab, parameters({ 'allowlist-source-range': '127.0.0.1' }))
    assert.equal(await answers(), denied)
  },

  "generated source ranges of a stream admit the same clients as nginx's directives": async (lab: Lab) => {
    const random = createRandom(Number(process.env['KUBEWIRE_SEED'] ?? 1))
    const pick = (...items) => items[random(items.length)]
    const byte = () => pick(0, 1, 127, 128, 255)
    const [ipv4, ipv6] = [() => `${pick(10, 200)}.0.${byte()}.${byte()}`, () => `2001:db8:${byte()}::${byte()}`]
    const range = () =>
      pick(ipv4(), ipv6(), `${ipv4()}/${pick(1, 17, 24, 25, 31)}`, `${ipv6()}/${pick(0, 39, 48, 121)}`)
    const lists = times(12, () => ({ deny: times(random(6), range), allow: times(pick(0, 3, 12), range) }))
    const referees = lists.map(({ deny, allow }, at) => {
      const rules = [
        ...[...deny, '10.0.1.0/24'].map((one) => `deny ${one};`),
        ...allow.map((one) => `allow ${one};`),
        allow.length > 0 ? 'deny all;' : '',
      ]
      return `server { listen ${9100 + at} proxy_protocol; set_real_ip_from 127.0.0.1; ${rules.join(' ')} proxy_pass ${addresses.victim}:5432; }`
    })
    lab.configure({ 'use-proxy-protocol': 'true', 'block-cidrs': '10.0.1.0/24', 'stream-snippet': referees.join('\n') })
    const port = await podPort(lab, 'streams', 'tcp-5432')
    const askAs = (client, to) => {
      const socket = open(to)
      socket.write(`PROXY TCP${client.includes(':') ? 6 : 4} ${client} ${client} 1 2\r\n`)
      return exchange(socket).finally(() => socket.destroy())
    }
    await lab.synced()
    const { pid } = (await progress(lab)).streams
    await until(() => listWorkers(pid).filter(({ isExiting }) => !isExiting).length, 1)
    const seen = new Set()
    for (const [at, list] of lists.entries()) {
      const keys = Object.entries(list).filter(([, ranges]) => ranges.length > 0)
      lab.apply(parameters(Object.fromEntries(keys.map(([key, ranges]) => [`${key}list-source-range`, ranges.join()]))))
      await lab.synced()
      for (const client of times(30, () => pick(ipv4(), ipv6(), `::ffff:${ipv4()}`))) {
        const wanted = await askAs(client, 9100 + at)
        assert.equal(await askAs(client, port), wanted, `${client} ${JSON.stringify(list)}`)
        seen.add(wanted)
      }
    }
    assert.deepEqual([...seen].sort(), ['closed', 'victim'])
  },
}
