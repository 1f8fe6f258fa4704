// A DNS server on loopback that keeps Ingress authors from directing nginx to forbidden addresses: by default, loopback
// and link-local ones, and the controller's own ports. nginx resolves the hosts of auth URLs, mirrors and endpoints
// here, and gets only the allowed addresses. The check thus applies after nginx variables and DNS names are resolved.
//
// The check needs more than the host, so nginx queries `HOST_.PORT.PURPOSE.NAMESPACE.destination.invalid`, where
// PURPOSE is `endpoint`, `mirror` or `auth`. An example is `login.example.com_.443.auth.default.destination.invalid`.

import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { isIP } from 'node:net'
import type { Log } from '@kubewire/daemon-kit'
import type { ControllerOptions } from '@kubewire/nginx-gen'
import { parseDestinationName, whyDestinationForbidden } from '@kubewire/nginx-gen/internal'
import { type Answer, decode, encode, type Question } from 'dns-packet'
import type { NameResolver } from './name-resolver.ts'

/** DNS response codes (RFC 1035, section 4.1.1). */
const rcodes = { noError: 0, serverFailure: 2, nameError: 3, refused: 5 } as const
/**
 * Limits the size of a response: nginx reads at most 4 KiB and tries only a few addresses, and each record repeats the
 * name.
 */
const maxAddresses = 12

type Resolver = Pick<NameResolver, 'resolveOnDemand'>

/**
 * Listens on the UDP port that has the same number as `--status-port`. The address is reusable, so that a new
 * controller can bind it while the one that it replaces still runs.
 */
export async function serveDestinationDns(resolver: Resolver, options: ControllerOptions, log: Log): Promise<Socket> {
  const socket = createSocket({ type: 'udp4', reuseAddr: true, recvBufferSize: 1024 * 1024 })
  const reply = async (message: Buffer): Promise<Buffer | undefined> => {
    const { id, type, questions = [] } = decode(message)
    if (type !== 'query' || questions[0] === undefined) return undefined
    const result = await answerQuestion(questions[0], resolver, options)
    // A number is an error response code, which occupies the low bits of the header flags.
    if (typeof result === 'number') return encode({ id, type: 'response', flags: result, questions, answers: [] })
    return encode({ id, type: 'response', flags: rcodes.noError, questions, answers: result })
  }
  socket.on('message', (message, { port, address }) => {
    reply(message)
      .then((response) => response && socket.send(response, port, address))
      .catch((error: unknown) => log.debug('failed to answer a DNS query of nginx', { error: String(error) }))
  })
  await once(socket.bind(options.statusPort, '127.0.0.1').unref(), 'listening')
  socket.on('error', (error) => log.warn('the DNS socket for nginx failed', { error: error.message }))
  return socket
}

/**
 * Returns the answer records, or an error response code. A forbidden destination gets REFUSED, which nginx logs as
 * "Operation refused".
 */
async function answerQuestion(
  { name, type }: Question,
  resolver: Resolver,
  options: ControllerOptions,
): Promise<Answer[] | number> {
  if (type !== 'A' && type !== 'AAAA') return rcodes.refused
  const query = parseDestinationName(name)
  if (query === undefined) return rcodes.refused
  const result = isIP(query.host) ? { addresses: [query.host], ttlSeconds: 60 } : await resolver.resolveOnDemand(query)
  if (result === undefined) return rcodes.serverFailure
  if (result.addresses.length === 0) return rcodes.nameError
  const allowed = result.addresses.filter(
    (address) => whyDestinationForbidden({ ...query, address }, options) === undefined,
  )
  return allowed.length === 0 ? rcodes.refused : buildAddressRecords(name, type, allowed, result.ttlSeconds)
}

/** Returns up to `maxAddresses` records, for those addresses whose IP family matches the query type. */
function buildAddressRecords(name: string, type: 'A' | 'AAAA', allowed: readonly string[], ttl: number): Answer[] {
  // If not all addresses fit, start at a random one, so that every address gets traffic.
  const start = allowed.length > maxAddresses ? Math.floor(Math.random() * allowed.length) : 0
  return [...allowed.slice(start), ...allowed.slice(0, start)]
    .filter((address) => isIP(address) === (type === 'A' ? 4 : 6))
    .slice(0, maxAddresses)
    .map((data) => ({ name, type, ttl, data }))
}
