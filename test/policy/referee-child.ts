// Runs inside a namespace of `kubewire up`. It reads attempts from standard input, and prints for each the address
// that it connected to, and what it found: `ADDRESS:PORT` of the endpoints that answered, and `fails`.
import { Resolver } from 'node:dns/promises'
import { readFileSync } from 'node:fs'
import { get } from 'node:http'
import { isIP } from 'node:net'
import type { Attempt } from './referee-cluster.ts'

/**
 * An attempt is repeated until it has shown all `expected` outcomes, since backends are chosen by chance. Without
 * them, it is repeated often enough to find each of two endpoints.
 */
export type Job = Attempt & { readonly expected?: readonly string[] }

interface Outcomes {
  readonly address?: string
  readonly found: readonly string[]
}

const [fewest, withoutExpectation, most] = [6, 30, 300]
const resolver = new Resolver({ timeout: 10_000 })
resolver.setServers(['10.96.0.10'])

async function addressOf(host: string): Promise<string | undefined> {
  if (isIP(host)) return host
  for (const domain of ['.tea.svc.cluster.local', '.svc.cluster.local', '.cluster.local', '']) {
    const [address] = await resolver.resolve4(host + domain).catch(() => [])
    if (address !== undefined) return address
  }
  return undefined
}

function connect(host: string, job: Job): Promise<string> {
  const { port, path, headers, expected } = job
  // Only silence shows that a packet was dropped.
  const silenceMs = expected === undefined ? 8000 : 700
  const timeout = expected?.some((one) => one !== 'fails') ? 60_000 : silenceMs
  return new Promise((resolve) => {
    const request = get({ host, port, path, headers, agent: false, timeout }, async (response) => {
      const body = Buffer.concat(await response.toArray()).toString()
      const { pathname, search } = new URL(response.headers.location ?? path, 'http://any')
      if (response.statusCode === 301 && pathname + search !== path)
        resolve(connect(host, { ...job, path: pathname + search }))
      else resolve(/ at (\S+) got /.exec(body)?.[1] ?? 'fails')
    })
    request.on('timeout', () => {
      resolve('silent')
      request.destroy()
    })
    request.on('error', () => resolve('fails'))
  })
}

async function outcomesOf(job: Job): Promise<Outcomes> {
  const host = await addressOf(job.host)
  if (host === undefined) return { found: ['fails'] }
  const seen = new Set<string>()
  const least = job.expected === undefined ? withoutExpectation : fewest
  for (let count = 0; count < least || (count < most && job.expected?.some((one) => !seen.has(one))); count++) {
    const outcome = await connect(host, job)
    seen.add(outcome === 'silent' ? 'fails' : outcome)
    if (outcome === 'silent') break
  }
  return { address: host, found: [...seen].sort() }
}

const jobs = JSON.parse(readFileSync(0, 'utf8')) as Job[]
const results: Outcomes[] = []
// Requests take turns, or round robin could give each always the same endpoint. Dropped connections wait together.
const waiting = jobs.map((job) => (job.headers['host'] === undefined ? outcomesOf(job) : undefined))
for (const [at, job] of jobs.entries()) results.push(await (waiting[at] ?? outcomesOf(job)))
console.log(JSON.stringify(results))
