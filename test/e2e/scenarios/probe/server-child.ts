// The backends of the probe scenario: one process with a fault on each port. BAD makes port 8080 answer 500.

import { createSocket } from 'node:dgram'
import { createServer, type RequestListener } from 'node:http'
import { createServer as createHttp2Server } from 'node:http2'
import { createServer as createTlsServer } from 'node:https'

const { BAD, KEY: key, CERT: cert } = process.env

const serve: RequestListener = ({ url }, response) => {
  if (url === '/loop') response.writeHead(302, { location: '/loop' })
  else if (url === '/old') response.writeHead(301, { location: '/' })
  else if (url === '/cookie') response.writeHead(200, { 'set-cookie': `a=${'b'.repeat(6000)}` })
  else response.writeHead(BAD ? 500 : url === '/' ? 200 : 404)
  response.end()
}

createServer(serve).listen(8080)
createServer(serve).listen(8081, '127.0.0.1')
createServer(serve).listen({ port: 8082, host: '::', ipv6Only: true })
// The node's firewall drops packets to this one.
createServer(serve).listen(8083)
createServer(({ headers }, response) => response.writeHead(headers.host === 'localhost' ? 200 : 400).end()).listen(8084)
createHttp2Server().listen(8085)
createSocket('udp4').bind(8086)
createTlsServer({ key, cert }, serve).listen(8443)
