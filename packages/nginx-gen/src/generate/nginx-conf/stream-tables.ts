// Renders the table files from which the njs script picks the target of a TCP or UDP session. Called by the
// controller's pipeline. Changing a table needs no reload, which would end the UDP sessions of every port. All rows of
// a file have the same length, so the script can seek to any row.
//
// The files are:
// - `tcp-5432`: sorted rows of `HOSTNAME-HASH LAST-DRAW BACKEND ORIGIN`. For each session, the script draws a random
//   number below 10⁹ and takes the hostname's first row whose LAST-DRAW is at least that number.
// - BACKEND (a hash): one row with the target of each endpoint.
// - ORIGIN (a hash): the route and its Service, which the script records with each session. Ports from the TCP and UDP
//   ConfigMaps have none.
// - `tcp-5432.ranges`: source ranges as `allow4-LAST allow4-FIRST`, and likewise `allow6`, `deny4` and `deny6`. They
//   are sorted, disjoint and hexadecimal.

import { compareText, groupBy, joinHostPort, type ObjectRef, parseIp } from '@kubewire/kube-model'
import { hashText } from '../../language/encoding/hash.ts'
import { whyForbidden } from '../../read/destinations/policy.ts'
import { watchesSessions } from '../../read/flags/form.ts'
import type { BackendEndpoint } from '../../read/model/backend.ts'
import type { Model } from '../../read/model/model.ts'
import { oncePerObject } from '../../read/model/once-per-object.ts'
import { printOrigin } from '../../read/model/session.ts'
import type { StreamBackend, StreamTarget } from '../../read/model/stream.ts'
import { rangesOf, servedHosts } from './gateway-streams.ts'
import { tableName } from './stream-script.ts'

/** Maps file names to contents. A backend's file comes before the files of the ports that refer to it. */
export type StreamTables = ReadonlyMap<string, string>

/** One weighted target of a hostname. `backend` and `origin` are file names; an empty `backend` means no endpoints. */
interface Share {
  readonly weight: number
  readonly backend: string
  readonly origin?: string
}

/** The exclusive upper bound of the random number that the script draws for each session. */
const draws = 1e9
/** The number of IPv6 addresses that fit into one DNS name (see `withFailoverTargets`). */
const groupSize = 6
/**
 * The maximum number of endpoints that each get their own DNS name. With more names, the queries caused by a burst of
 * connections could overflow a socket buffer.
 */
const maxOwnNames = 64

/**
 * Renders the tables of all stream ports, and of the `headless` backends of SSL passthrough. `resolve` returns the
 * addresses of an ExternalName.
 */
export function renderStreamTables(
  model: Model,
  resolve: (name: string) => readonly string[],
  headless: readonly StreamBackend[],
): StreamTables {
  const tables = new Map<string, string>()
  // Adds a backend's file and returns its name, or an empty string if the backend has no usable endpoint.
  const addBackend = (name: string, isUdp: boolean, listed: readonly BackendEndpoint[]): string => {
    if (tables.has(name)) return name
    const endpoints = listed
      .flatMap(({ address, port }) =>
        (parseIp(address) ? [address] : resolve(address)).map((one) => ({ address: one, port })),
      )
      .filter((one) => whyForbidden({ ...one, use: 'endpoint' }, model.options) === undefined)
    if (endpoints.length === 0) return ''
    tables.set(
      name,
      printRows(
        isUdp ? endpoints.map(({ address, port }) => joinHostPort(address, port)) : withFailoverTargets(endpoints),
      ),
    )
    return name
  }
  for (const { protocol, port, endpoints } of model.stream) {
    const backend = addBackend(hashText(JSON.stringify([protocol, port])), protocol === 'UDP', endpoints)
    tables.set(`${protocol.toLowerCase()}-${port}`, printRows(rowsOf('*', [{ weight: 1, backend }])))
  }
  // Cached, because all hostnames of a route share its backends.
  const nameOf = oncePerObject((one: StreamBackend) =>
    addBackend(tableName(one), one.protocol === 'UDP', one.endpoints),
  )
  const shareOf = (route: ObjectRef | undefined, { weight, backend }: StreamTarget): Share => {
    const name = backend ? nameOf(backend) : ''
    if (name === '' || route === undefined || !watchesSessions(model.options)) return { weight, backend: name }
    const text = printOrigin(route, backend && [backend.service])
    tables.set(hashText(text), text)
    return { weight, backend: name, origin: hashText(text) }
  }
  for (const stream of model.gateway?.streams ?? []) {
    const rows = servedHosts(stream, model).flatMap(({ hostname, route, targets }) =>
      rowsOf(
        hostname,
        targets.map((target) => shareOf(route, target)),
      ),
    )
    const port = `${stream.protocol === 'UDP' ? 'udp' : 'tcp'}-${stream.localPort}`
    const { allowed, denied } = rangesOf(stream, model)
    const ranges = [
      ...rangeRows('allow', allowed.length > 0 ? allowed : ['0.0.0.0/0', '::/0']),
      ...rangeRows('deny', denied),
    ]
    tables.set(`${port}.ranges`, printRows(ranges))
    tables.set(port, printRows(rows.sort()))
  }
  // nginx.conf refers to these files directly, so a backend without endpoints needs an empty file.
  for (const backend of headless) if (nameOf(backend) === '') tables.set(tableName(backend), '')
  return tables
}

/** Converts valid CIDRs and addresses into sorted rows, and omits ranges that another range covers. */
function rangeRows(action: 'allow' | 'deny', ranges: readonly string[]): readonly string[] {
  const spans = ranges.map((range) => {
    const [address = '', length] = range.split('/')
    const [family, bits] = address.includes(':') ? [6, 128] : [4, 32]
    const [value, hostMask] = [BigInt(`0x${hexOf(address)}`), (1n << BigInt(bits - Number(length ?? bits))) - 1n]
    const keyOf = (end: bigint): string => `${action}${family}-${end.toString(16).padStart(bits / 4, '0')}`
    return { first: keyOf(value & ~hostMask), last: keyOf(value | hostMask) }
  })
  // The end of the last range that was kept. The keys have a fixed width, so they can be compared as text.
  let covered = ''
  return spans
    .sort((a, b) => compareText(a.first, b.first) || compareText(b.last, a.last))
    .flatMap(({ first, last }) => {
      if (last <= covered) return []
      covered = last
      return `${last} ${first}`
    })
}

/**
 * Returns the rows that split a hostname's sessions by weight. A row without a backend makes the script close the
 * connection.
 */
function rowsOf(hostname: string, shares: readonly Share[]): string[] {
  const key = hashText(hostname)
  const total = shares.reduce((sum, { weight }) => sum + weight, 0)
  if (total === 0) return [`${key} ${draws - 1}`]
  let sum = 0
  return shares.flatMap(({ weight, backend, origin }) => {
    sum += weight
    const last = Math.ceil((sum / total) * draws) - 1
    const row = `${key} ${String(last).padStart(9, '0')} ${backend}`
    if (weight === 0) return []
    return origin === undefined ? row : `${row} ${origin}`
  })
}

/**
 * Returns a target for each TCP endpoint that gives nginx other endpoints to fail over to. After a failed connect,
 * nginx tries another address only if a DNS name resolved to several. Each target is therefore a name that encodes the
 * addresses of a group of endpoints, and the script's DNS server decodes it.
 */
function withFailoverTargets(endpoints: readonly BackendEndpoint[]): readonly string[] {
  return [...groupBy(endpoints, ({ port }) => port)].flatMap(([port, all]) => {
    const groups = Math.ceil(all.length / groupSize)
    const members = groupBy([...all.entries()], ([at]) => at % groups)
    return [...members.values()].flatMap((group) => {
      const labels = group.map(([, { address }]) => hexOf(address))
      return group.map(([, { address }], at) => {
        // nginx rotates the addresses of a cached answer, but all sessions that were waiting for an answer get its
        // first address. To spread those too, each endpoint gets a name that starts with its own address. Above
        // `maxOwnNames` endpoints, a group shares one name.
        const first = all.length <= maxOwnNames ? at : 0
        const name = [...labels.slice(first), ...labels.slice(0, first), 'addresses.invalid'].join('.')
        return joinHostPort(all.length === 1 ? address : name, port)
      })
    })
  })
}

function hexOf(address: string): string {
  return (parseIp(address)?.value ?? 0n).toString(16).padStart(address.includes(':') ? 32 : 8, '0')
}

/** Pads all rows to the same length, so that the script can seek to any of them. */
function printRows(rows: readonly string[]): string {
  const width = rows.reduce((widest, { length }) => Math.max(widest, length), 0)
  return rows.map((row) => `${row.padEnd(width)}\n`).join('')
}
