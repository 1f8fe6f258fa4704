// The DNS server on loopback that nginx asks for the names that tenants choose. It answers only with addresses that the
// destination policy allows, so the policy applies after variables and DNS.

import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { isIP } from 'node:net'
import type { Log } from '@kubewire/daemon-kit'
import type { ControllerOptions } from '@kubewire/nginx-gen'
import { parseDestinationName, whyForbidden } from '@kubewire/nginx-gen/internal'
import { type Answer, decode, encode, type Question } from 'dns-packet'
import type { NameResolver } from './name-resolver.ts'

/** RFC 1035, section 4.1.1. */
const rcodes = { noError: 0, serverFailure: 2, nameError: 3, refused: 5 } as const
/** nginx reads 4 KiB and tries only a few addresses; each record repeats the name. */
const maxAddresses = 12

type Sources = Pick<NameResolver, 'query'>

/** Starts listening. A controller that takes over shares the port with the one that it replaces. */
export async function serveNames(resolver: Sources, options: ControllerOptions, log: Log): Promise<Socket> {
  const socket = createSocket({ type: 'udp4', reuseAddr: true, recvBufferSize: 1 << 20 })
  const reply = async (message: Buffer): Promise<Buffer | undefined> => {
    const { id, type, questions = [] } = decode(message)
    if (type !== 'query' || questions[0] === undefined) return undefined
    const found = await answer(questions[0], resolver, options)
    const [flags, answers] = typeof found === 'number' ? [found, []] : [rcodes.noError, found]
    return encode({ id, type: 'response', flags, questions, answers })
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

/** The records, or the response code. nginx logs a forbidden destination as "Operation refused". */
async function answer(
  { name, type }: Question,
  resolver: Sources,
  options: ControllerOptions,
): Promise<Answer[] | number> {
  if (type !== 'A' && type !== 'AAAA') return rcodes.refused
  const query = parseDestinationName(name)
  if (query === undefined) return rcodes.refused
  const found = isIP(query.host) ? { addresses: [query.host], ttlSeconds: 60 } : await resolver.query(query)
  if (found === undefined) return rcodes.serverFailure
  if (found.addresses.length === 0) return rcodes.nameError
  const allowed = found.addresses.filter((address) => whyForbidden({ ...query, address }, options) === undefined)
  return allowed.length === 0 ? rcodes.refused : recordsOf(name, type, allowed, found.ttlSeconds)
}

function recordsOf(name: string, type: 'A' | 'AAAA', allowed: readonly string[], ttl: number): Answer[] {
  // Where not all fit, the window moves so that every address gets traffic.
  const start = allowed.length > maxAddresses ? Math.floor(Math.random() * allowed.length) : 0
  return [...allowed.slice(start), ...allowed.slice(0, start)]
    .filter((address) => isIP(address) === (type === 'A' ? 4 : 6))
    .slice(0, maxAddresses)
    .map((data) => ({ name, type, ttl, data }))
}
