// Servers for gateway-policy.kernel.ts at 10.20.3.4: an authentication service, a long page, and a backend with TLS.

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'

const [cert, key] = process.argv.slice(2).map((file) => readFileSync(file))
const seen: string[] = []

/** Answers with the status that the `Authorization` header names, and says what it was asked. */
const authenticate: http.RequestListener = ({ method, url, headers }, response) => {
  const status = Number(headers.authorization ?? 302)
  response.setHeader('set-cookie', ['a=1', 'b=2'])
  response.setHeader('x-asked', JSON.stringify({ method, url, headers }))
  if (status === 200) response.setHeader('x-user', 'ann').setHeader('x-token', 't'.repeat(6000))
  if (status === 302) response.setHeader('location', '/sign-in')
  if (status === 401) response.setHeader('www-authenticate', 'Bearer')
  response.writeHead(status, { 'content-type': 'text/html' }).end(status === 204 ? undefined : 'page')
}
const page: http.RequestListener = ({ url = '' }, response) => {
  if (url === '/seen') return void response.end(seen.join())
  seen.push(url)
  response.setHeader('content-type', 'text/plain').end(`{"name":"page"}${' '.repeat(2000)}`)
}
const servers = [
  http.createServer(authenticate),
  http.createServer(page),
  https.createServer({ cert, key }, (_, response) => response.end('{"name":"tls"}')),
  https.createServer({ cert, key }, authenticate),
]
await Promise.all(servers.map((server, at) => once(server.listen(9000 + at, '10.20.3.4'), 'listening')))
