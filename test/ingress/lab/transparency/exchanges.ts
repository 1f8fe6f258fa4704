// The exchanges of the transparency test, and its allowed differences. docs/reference/ingress-proxying.md lists the latter.

import { openWebSocket, runCurl, sendHttp1, sendHttp2, streamGrpc } from './clients.ts'

const parts = ['a'.repeat(30_000), 'b'.repeat(70_000)]
const isHttp2 = ({ protocol }) => protocol.startsWith('GRPC')
const isNotGunicorn = ({ isGunicorn }) => !isGunicorn
const isNode = (target) => isNotGunicorn(target) && target.protocol !== 'FCGI'
const onIngress =
  (status) =>
  (expected, { isRoute }) =>
    isRoute ? expected : { status }
const withReceived = (expected, fields) => ({ ...expected, received: { ...expected.received, ...fields } })

const inBothVersions = {
  'an encoded path and query': { path: '/a%2Fb//c%20d;e/%C3%A9?x=%26&y=+&z', headers: { authorization: 'Bearer t' } },
  HEAD: { method: 'HEAD', needs: isNotGunicorn },
  'a body with a length': { method: 'PUT', parts, headers: { 'content-length': 100_000 } },
  'a body without a length': { parts },
  'a path of 7,000 bytes': { path: `/${'p'.repeat(7000)}` },
  'a cookie of 7,000 bytes': { headers: { cookie: `a=1; b=${'c'.repeat(7000)}` } },
  'a redirect': { path: '/redirect' },
  'a 404': { path: '/missing' },
  'server-sent events': { path: '/events', needs: isNode },
  'a Set-Cookie of 9,000 bytes': { path: '/long-cookie', needs: isNotGunicorn, allow: onIngress(502) },
  'response trailers': {
    path: '/trailers',
    headers: { te: 'trailers' },
    allow: (expected, target) => (isHttp2(target) ? expected : { ...expected, trailers: {} }),
  },
}

/** `needs` selects the targets. `allow` turns the result of the direct connection into the expected one. */
export const exchanges = [
  ...Object.entries(inBothVersions).flatMap(([name, exchange]) => [
    { name: `HTTP/1.1, ${name}`, client: sendHttp1, ...exchange },
    { name: `HTTP/2, ${name}`, client: sendHttp2, ...exchange },
  ]),
  { name: 'Expect: 100-continue', client: sendHttp1, parts, headers: { expect: '100-continue' } },
  {
    name: 'Proxy-Connection',
    client: sendHttp1,
    headers: { 'proxy-connection': 'keep-alive', 'keep-alive': 'timeout=5' },
  },
  { name: 'a path of 20,000 bytes', client: sendHttp1, path: `/${'p'.repeat(20_000)}`, allow: onIngress(414) },
  {
    name: 'a cookie of 20,000 bytes',
    client: sendHttp1,
    headers: { cookie: 'c'.repeat(20_000) },
    allow: onIngress(400),
  },
  {
    name: 'request trailers',
    client: sendHttp1,
    parts,
    trailers: { checksum: 'abc' },
    needs: isNode,
    allow: (expected) => withReceived(expected, { trailers: {} }),
  },
  {
    name: 'header names with a dot and an underscore',
    client: sendHttp1,
    headers: { 'a.b': '1', c_d: '2' },
    needs: isNotGunicorn,
    allow: (expected, { isRoute }) => withReceived(expected, { headers: isRoute ? { c_d: '2' } : {} }),
  },
  { name: 'curl offers h2c', client: runCurl, flags: ['--http2'] },
  { name: 'curl offers h2c with a body', client: runCurl, flags: ['--http2', '--data', 'a=1'] },
  {
    name: 'curl uploads in chunks after 100 Continue',
    client: runCurl,
    flags: ['--upload-file', '-'],
    input: parts.join(''),
  },
  { name: 'a gRPC stream', client: streamGrpc, needs: isHttp2 },
  {
    name: 'a WebSocket',
    client: openWebSocket,
    needs: (target) => isNode(target) && (!isHttp2(target) || target.kind === 'HTTPRoute'),
  },
]

const framingHeader = /^(?::.*|connection|content-length|keep-alive|transfer-encoding)$/
const changedRequestHeader =
  /^(?:host|expect|te|upgrade|proxy-connection|x-forwarded-(?:for|host|port|proto|scheme)|x-(?:real-ip|request-id|scheme|ingress-hops))$/
/** The application describes its connection in `x-connection` and `x-protocol`. */
const changedResponseHeader = /^(?:date|server|strict-transport-security|x-connection|x-protocol)$/

function comparedFields(fields, changed = framingHeader) {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !framingHeader.test(name) && !changed.test(name)))
}

/** Returns what the client and the application saw. Of nginx's own error pages, it keeps only the status. */
export function observe({ status, headers, text, trailers }) {
  if (text?.startsWith('<html>')) return { status }
  const response = {
    status,
    headers: comparedFields(headers, changedResponseHeader),
    trailers: comparedFields(trailers),
  }
  if (!text?.startsWith('{')) return { ...response, text }
  const received = JSON.parse(text)
  const host = received.headers.host ?? received.headers[':authority']
  return {
    ...response,
    received: { ...received, host, headers: comparedFields(received.headers, changedRequestHeader) },
  }
}
