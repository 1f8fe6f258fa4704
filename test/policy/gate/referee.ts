// Real nginx as the referee of `diff`. It runs inside a lab: it edits one field, and sends the same real requests before
// and after. The clients are its own, and it excuses no difference in where a request arrives.

import { execFileSync } from 'node:child_process'
import http from 'node:http'
import https from 'node:https'
import { createSecureContext } from 'node:tls'
import { isDeepStrictEqual } from 'node:util'
import { diff, type NetworkDiff, printDiff } from '@kubewire/analysis'
import { makePair } from '../../deploy/canaries.ts'
import { type Seeded, seeded } from '../../differential/seeded.ts'
import { type Lab, until } from '../../ingress/lab/lab.ts'
import { addresses, configMap, service } from '../../ingress/lab/objects.ts'
import { pairSecret } from '../../ingress/lab/victim.ts'
import { type Cluster, hosts, objectsOf, ports, seededCluster, seededEdit } from './edits.ts'

const editsOfOneCluster = 10
const requestCount = 300

function seededRequest(random: Seeded) {
  const user = random.pick(['', '', 'ann', 'bob', 'eve'])
  const session = random.pick(['', '', 'one', 'two'])
  return {
    scheme: random.pick(['http', 'https']),
    host: random.pick([hosts.site, hosts.site, hosts.site, hosts.site, hosts.route, hosts.route, hosts.alias]),
    path: random.pick(['/', '/x', '/api', '/api/x', '/apiary', '/API/ADMIN', '/api/admin', '/api/admin/x', '/admin']),
    method: random.pick(['GET', 'GET', 'POST']),
    from: `198.51.100.${random.pick([7, 70, 140, 200])}`,
    hasCertificate: random.chance(0.5),
    headers: {
      'user-agent': 'referee',
      ...(user && { authorization: `Basic ${btoa(`${user}:${user}`)}` }),
      ...(session && { cookie: `session=${session}` }),
      ...(random.chance(0.3) && { 'x-beta': 'always' }),
      ...(random.chance(0.2) && { 'x-forwarded-for': '198.51.100.7' }),
    },
  }
}

interface Reply {
  readonly status: number
  readonly location?: string
  /** The Pod, port and path at which the request arrived. */
  readonly arrival?: string
}

/** The reply to a request, and the one that a client has after following a redirect to HTTPS. */
interface Seen {
  readonly first: Reply
  readonly last: Reply
}

function replyTo(options: https.RequestOptions): Promise<Reply> {
  return new Promise((resolve) => {
    const request = http.request({ host: '127.0.0.1', signal: AbortSignal.timeout(30_000), ...options }, (response) => {
      const { statusCode: status, headers } = response
      response
        .resume()
        .on('close', () => resolve({ status, location: headers.location, arrival: headers['x-arrival']?.toString() }))
    })
    request.on('error', () => resolve({ status: 0 })).end()
  })
}

async function send(requests: readonly ReturnType<typeof seededRequest>[], certificate: object): Promise<Seen[]> {
  // Without a context of its own, an agent builds one for every connection.
  const tlsAgent = (options: object): https.Agent =>
    new https.Agent({ keepAlive: true, rejectUnauthorized: false, secureContext: createSecureContext(options) })
  const agents = { plain: new http.Agent({ keepAlive: true }), anonymous: tlsAgent({}), known: tlsAgent(certificate) }
  const reached: Seen[] = []
  const sendAllFrom = async (localAddress: string): Promise<void> => {
    for (const [at, { scheme, host, path, method, from, hasCertificate, headers }] of requests.entries()) {
      if (from !== localAddress) continue
      const request = { path, method, localAddress, headers: { host, ...headers } }
      const agent = hasCertificate ? agents.known : agents.anonymous
      const secure = { ...request, protocol: 'https:', port: 443, servername: host, agent }
      const first = await replyTo(scheme === 'https' ? secure : { ...request, port: 80, agent: agents.plain })
      const isToHttps = URL.canParse(first.location) && new URL(first.location).href === `https://${host}${path}`
      reached[at] = { first, last: isToHttps ? await replyTo(secure) : first }
    }
  }
  await Promise.all([...new Set(requests.map(({ from }) => from))].map(sendAllFrom))
  for (const agent of Object.values(agents)) agent.destroy()
  return reached
}

function startServers(): void {
  for (const name of ['web', 'admin', 'next'])
    http
      .createServer(({ socket, url }, response) =>
        response.setHeader('x-arrival', `${name} ${socket.localPort} ${url}`).end(),
      )
      .listen(ports[name], addresses.victim)
  http
    .createServer(({ url, headers }, response) =>
      response.writeHead(headers.cookie === `session=${url?.slice(1)}` ? 200 : 401).end(),
    )
    .listen(ports.login, addresses.victim)
}

/** Returns once nginx serves the cluster. */
async function serve(lab: Lab, cluster: Cluster): Promise<void> {
  lab.configure(cluster.settings)
  // Ingresses are created anew if one comes or goes, so that their ages stay in order.
  const present = lab.api.list('Ingress').filter(({ metadata }) => metadata.name.startsWith('gate-'))
  if (present.length !== cluster.ingresses.length)
    for (const { metadata } of present) lab.api.delete('Ingress', metadata.name, 'victim')
  lab.apply(...objectsOf(cluster))
  const isRouteServed = (): boolean => {
    const { metadata, status } = lab.api.get('HTTPRoute', 'gate', 'victim')
    return status?.parents?.[0]?.conditions[0].observedGeneration === metadata.generation
  }
  const hasSecrets = async (): Promise<boolean> => {
    const { versions } = JSON.parse((await lab.health('/syncz')).slice(4))
    return Number(versions.secrets) >= Number(lab.api.get('Secret', 'users', 'victim').metadata.resourceVersion)
  }
  await until(isRouteServed, true, 90_000)
  await until(hasSecrets, true, 90_000)
  await lab.synced()
}

/** What can become of a request, and the sections of which one must then have an entry. */
const duties: readonly (readonly [
  string,
  (was: Seen, is: Seen, deletesRule: boolean) => unknown,
  readonly string[],
])[] = [
  ['gets in', (was, is) => !was.first.arrival && is.first.arrival, ['exposed', 'lostProtections']],
  ['arrives elsewhere', arrivesElsewhere, ['exposed']],
  ['falls to a broader rule', (was, is, deletesRule) => deletesRule && arrivesElsewhere(was, is), ['cut']],
  ['stays out', (was, is) => was.last.arrival && !is.last.arrival, ['cut']],
  ['loses its redirect', (was, is) => was.last.location && is.last.status === 404, ['cut']],
]

function arrivesElsewhere({ first: was }: Seen, { first: is }: Seen): boolean {
  return was.arrival !== undefined && is.arrival !== undefined && was.arrival !== is.arrival
}

/** Each edit is judged in both directions. `faults` is empty if `diff` is right about all of them. */
export async function gateReferee(lab: Lab, { seed: firstSeed, edits }) {
  execFileSync('ip', ['route', 'replace', 'local', '198.51.100.0/24', 'dev', 'lo'])
  startServers()
  const certificate = makePair('client.test')
  const fixed = [
    ...['web', 'admin', 'next'].flatMap((name) => service('victim', `gate-${name}`, [addresses.victim], ports[name])),
    pairSecret('victim', 'site', makePair(hosts.site)),
    pairSecret('victim', 'ca', certificate),
    pairSecret('victim', 'other-ca', makePair('other.test')),
  ]
  lab.apply(...fixed)
  const around = [...fixed, ...lab.api.list('GatewayClass'), ...lab.api.list('Gateway')]
  const filesOf = (cluster: Cluster) => [
    ...around,
    configMap('ingress', 'settings', cluster.settings),
    ...objectsOf(cluster),
  ]
  const gate = (before: Cluster, after: Cluster): NetworkDiff =>
    diff(filesOf(before), filesOf(after), { ingress: { configMap: 'ingress/settings' } })

  const counts = { edits: 0, changesOfAccess: 0, onlyNotCompared: 0, tightenings: 0 }
  const faults: string[] = []
  for (let seed = firstSeed; counts.edits < edits; seed++) {
    const random = seeded(seed)
    const base = seededCluster(random)
    const requests = Array.from({ length: requestCount }, () => seededRequest(random))
    await serve(lab, base)
    const before = await send(requests, certificate)
    for (let at = 0; at < editsOfOneCluster && counts.edits < edits; at++, counts.edits++) {
      const { text, cluster, onlyTightens, deletesRule } = seededEdit(random, base)
      await serve(lab, cluster)
      const after = await send(requests, certificate)
      const directions = [
        { name: text, from: base, to: cluster, was: before, is: after },
        { name: `undoing ${text}`, from: cluster, to: base, was: after, is: before },
      ]
      for (const { name, from, to, was, is } of directions) {
        let result: NetworkDiff | undefined
        for (const [what, happens, sections] of duties) {
          const index = is.findIndex((seen, one) => happens(was[one], seen, deletesRule === true && from === base))
          if (index < 0) continue
          result ??= gate(from, to)
          counts.changesOfAccess++
          if (sections.some((section) => result[section].length > 0)) continue
          const evidence = JSON.stringify([requests[index], was[index], is[index], from])
          if (result.hasUncomparedChanges) counts.onlyNotCompared++
          else faults.push(`seed ${seed}, ${name}: missed a request that ${what}: ${evidence}`)
        }
      }
      if (onlyTightens) {
        const result = gate(base, cluster)
        counts.tightenings++
        if (result.lostProtections.length > 0)
          faults.push(`seed ${seed}, ${text}: only tightens\n${printDiff(result, 'text')}`)
      }
      // The controller keeps the last good version of what nginx rejects, and that must not be this edit.
      if (!isDeepStrictEqual(after, before)) await serve(lab, base)
    }
  }
  return { ...counts, faults }
}
