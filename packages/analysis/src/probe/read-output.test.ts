import { expect, it } from 'vitest'
import { parseLookup } from './parse-lookup.ts'
import { parseSockets } from './parse-sockets.ts'
import { extractCheckOutput, parseReply } from './read-output.ts'

it.each([
  ['* connect to 192.0.2.1 port 80 failed: Connection refused\ncurl: (7) Failed to connect', 'refused'],
  ['curl: (7) Failed to connect to api port 80', 'unreachable'],
  ['curl: (28) Failed to connect to api port 80 after 4001 ms: Timeout was reached', 'dropped'],
  ['curl: (28) Resolving timed out after 4000 milliseconds', 'unresolved'],
  ['* Connected to api (192.0.2.1) port 80\ncurl: (28) Operation timed out after 6001 milliseconds', 'silent'],
  ['* Established connection to api (192.0.2.1 port 80)\ncurl: (52) Empty reply from server', 'closed'],
  ['-: line 1: api: Name or service not known\nexit 1', 'unresolved'],
  ['-: connect: No route to host\nexit 1', 'unreachable'],
  ["errors only\nnc: bad address 'api'\nexit 1", 'unresolved'],
  ['errors only\nnc: timed out\nexit 1', 'dropped'],
  ['errors only\nexit 0', 'closed'],
  ['errors only', undefined],
  ['nc: api (192.0.2.1:80): Operation timed out\nexit 1', 'dropped'],
  ['api (192.0.2.1:80) open\nexit 0', 'closed'],
  ['Connection to api 80 port [tcp/http] succeeded!\ntimed out', 'silent'],
  ['no tool\nConnected', 'open'],
  ['no tool', undefined],
  ['', undefined],
])('%j is %s', (output, outcome) => {
  expect(parseReply(output, 'http')?.outcome).toBe(outcome)
})

it.each([
  ['an interim response', 'HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 204 No Content\r\n', { status: 204 }],
  [
    'a redirect',
    '< HTTP/1.1 308 Permanent\r\n< location: https://api/\r\n<\r\n',
    { status: 308, location: 'https://api/' },
  ],
  [
    'a body that imitates output',
    'HTTP/1.0 302 Found\r\n\r\nLocation: /a\nHTTP/1.1 200 OK\ncurl: (60) bad',
    { status: 302 },
  ],
  ['a blocked host', 'HTTP/1.1 403 Forbidden\r\n\r\nInvalid Host header', { status: 403, rejectsHost: true }],
  [
    'a default certificate',
    'curl: (60) self-signed\n*  subject: CN=Kubernetes Ingress Controller Fake Certificate\n< HTTP/1.1 200 OK',
    { status: 200, certificateProblem: "it is the controller's default certificate" },
  ],
])('reads %s', (_, output, reply) => {
  expect(parseReply(output, 'http')).toEqual({ outcome: 'answered', headerBytes: expect.any(Number), ...reply })
})

it.each([
  ['as they were sent', 'Connected\nHTTP/1.1 200 OK\r\nA: b\r\n\r\nbody', 25],
  ['from curl', '< HTTP/1.1 200 OK\r\n* note\n< A: b\r\n< \r\nbody', 25],
  ['with a line that was cut', `HTTP/1.1 200 OK\r\nA: ${'b'.repeat(397)}\ncut 101\n\r\nbody\ncut 9`, 521],
])('measures response headers %s', (_, output, headerBytes) => {
  expect(parseReply(output, 'http')).toMatchObject({ headerBytes })
})

it('separates the checks', () => {
  expect(extractCheckOutput('1 a\n10 b\n0 1 c\n1 d', 1)).toBe('a\nd')
})

it('reads a lookup', () => {
  expect(parseLookup('search a.svc b\nnameserver 10.96.0.10\n192.0.2.1  STREAM api\n192.0.2.1  DGRAM\nexit 0')).toEqual(
    {
      outcome: 'found',
      addresses: ['192.0.2.1'],
      nameservers: ['10.96.0.10'],
      searchDomains: ['a.svc', 'b'],
    },
  )
})

it.each([
  ['tcp:   0: 0100007F:1F90 00000000:0000 0A', ['TCP 127.0.0.1 8080']],
  ['tcp6:   0: 00000000000000000000000001000000:0050 00000000000000000000000000000000:0000 0A', ['TCP ::1 80']],
  ['tcp6:   0: 0000000000000000FFFF00000100007F:0050 00000000000000000000000000000000:0000 0A', ['TCP 127.0.0.1 80']],
  ['udp: 1234: 00000000:0035 00000000:0000 07', ['UDP 0.0.0.0 53']],
  ['tcp:   0: 00000000:0050 00000000:0000 07', []],
])('reads the socket %s', (row, sockets) => {
  const found = parseSockets(`/proc/net/tcp:  sl  local_address\n/proc/net/${row} 00000000`)
  expect(found.map(({ protocol, ip, port }) => `${protocol} ${ip.text} ${port}`)).toEqual(sockets)
})

it('does not take a table that was not read for an empty one', () => {
  expect(parseSockets('')).toBeUndefined()
})
