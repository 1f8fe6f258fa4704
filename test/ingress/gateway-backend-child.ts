// Backends for gateway.kernel.ts at 10.20.3.4: one that misbehaves on request, one with h2c, and one with mutual TLS.

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import http from 'node:http'
import http2 from 'node:http2'
import https from 'node:https'

const [cert, key] = process.argv.slice(2).map((file) => readFileSync(file))
const seen: string[] = []

const moody = http.createServer(({ url = '', headers }, response) => {
  if (url.endsWith('/seen')) return void response.end(seen.join())
  seen.push(url)
  if (url.endsWith('/hang')) return
  if (url.endsWith('/drip')) {
    const timer = setInterval(() => response.write('.'), 20)
    return void response.on('close', () => clearInterval(timer))
  }
  if (url === '/auth') response.statusCode = headers.cookie === 'session=1' ? 200 : 401
  if (seen.filter((one) => one === url).length <= Number(/fail=(\d+)/.exec(url)?.[1] ?? 0)) response.statusCode = 503
  response.end('{"name":"moody"}')
})
moody.on('upgrade', ({ headers: { upgrade } }, socket) => {
  socket.on('error', () => socket.destroy())
  socket.end(
    `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${upgrade}\r\n\r\nupgraded to ${upgrade}`,
  )
})
const servers = [
  moody,
  http2.createServer((_, response) => response.end('{"name":"h2c"}')),
  https.createServer({ cert, key, ca: cert, requestCert: true }, (_, response) => response.end('{"name":"tls"}')),
]
await Promise.all(servers.map((server, at) => once(server.listen(9000 + at, '10.20.3.4'), 'listening')))
