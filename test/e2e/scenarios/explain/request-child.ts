// Runs in a client Pod: sends a few real requests to a destination, and prints what became of each as JSON.
// A TCP destination gets an HTTP request and a UDP destination a DNS query, since a proxy accepts before it connects.

import { lookup, Resolver } from 'node:dns/promises'
import { request as http } from 'node:http'
import { request as https } from 'node:https'

const [to = '', host = ''] = process.argv.slice(2)
const url = new URL(to.includes('://') ? to : `http://${to}`)
// An even split between a good and a bad backend is missed once in 2,000 runs.
const count = 12

function get(address: string, redirects: number): Promise<string> {
  const name = host || url.hostname
  const options = { hostname: address, servername: name, headers: { host: name }, rejectUnauthorized: false }
  return new Promise((resolve, reject) => {
    const send = url.protocol === 'https:' ? https : http
    send(url, { ...options, agent: false, signal: AbortSignal.timeout(3000) }, ({ statusCode = 0 }) => {
      if (statusCode >= 300 && statusCode < 400 && redirects < 10) resolve(get(address, redirects + 1))
      else resolve(statusCode === 200 ? 'ok' : `status ${statusCode}`)
    })
      .on('error', reject)
      .end()
  })
}

async function query(address: string): Promise<string> {
  const resolver = new Resolver({ timeout: 2000, tries: 1 })
  resolver.setServers([`${address}:${url.port}`])
  await resolver.resolve4('kubernetes.default.svc.cluster.local')
  return 'ok'
}

const codeOf = (error: NodeJS.ErrnoException): string => error.code ?? error.message
const send = (address: string): Promise<string> => (to.endsWith('/udp') ? query(address) : get(address, 0))
const results = await lookup(url.hostname).then(
  ({ address }) => Promise.all(Array.from({ length: count }, () => send(address).catch(codeOf))),
  (error) => [codeOf(error)],
)
process.stdout.write(JSON.stringify([...new Set(results)]), () => process.exit())
