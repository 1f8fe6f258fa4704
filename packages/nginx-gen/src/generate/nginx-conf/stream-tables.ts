// The files from which the njs script picks the target of a session. A change to them needs no reload, which would end
// the UDP sessions of every port. All rows of a file are equally long, so that the script can read any one of them.
//
//   tcp-5432   HOSTNAME-HASH LAST-DRAW BACKEND   sorted; a session draws a number below 10⁹ and takes the first row at or after it
//   BACKEND    TARGET                            one row for each endpoint

import { groupBy, joinHostPort, parseIp } from '@kubewire/kube-model'
import { hashText } from '../../language/encoding/hash.ts'
import { whyForbidden } from '../../read/destinations/policy.ts'
import type { BackendEndpoint } from '../../read/model/backend.ts'
import type { Model } from '../../read/model/model.ts'
import { oncePerObject } from '../../read/model/once-per-object.ts'
import type { StreamBackend } from '../../read/model/stream.ts'
import { servedHosts } from './gateway-streams.ts'

/** File name → content. A backend comes before the ports that name it. */
export type StreamTables = ReadonlyMap<string, string>

interface Share {
  readonly weight: number
  readonly backend: string
}

const draws = 1e9
/** A DNS name has room for this many IPv6 addresses. */
const groupSize = 6
/** With a name for each of more endpoints, the queries of a burst of connections could overflow a socket's buffer. */
const mostOwnNames = 64

/** The tables of all streams. `resolve` gives the addresses of an ExternalName. */
export function renderStreamTables(model: Model, resolve: (name: string) => readonly string[]): StreamTables {
  const tables = new Map<string, string>()
  const addBackend = (identity: readonly unknown[], isUdp: boolean, listed: readonly BackendEndpoint[]): string => {
    const name = hashText(JSON.stringify(identity))
    if (tables.has(name)) return name
    const endpoints = listed
      .flatMap(({ address, port }) =>
        (parseIp(address) ? [address] : resolve(address)).map((one) => ({ address: one, port })),
      )
      .filter((one) => whyForbidden({ ...one, use: 'endpoint' }, model.options) === undefined)
    if (endpoints.length === 0) return ''
    tables.set(
      name,
      printRows(isUdp ? endpoints.map(({ address, port }) => joinHostPort(address, port)) : withSpares(endpoints)),
    )
    return name
  }
  for (const { protocol, port, endpoints } of model.stream) {
    const backend = addBackend([protocol, port], protocol === 'UDP', endpoints)
    tables.set(`${protocol.toLowerCase()}-${port}`, printRows(rowsOf('*', [{ weight: 1, backend }])))
  }
  // The hostnames of a route share its backends.
  const nameOf = oncePerObject(({ service, protocol, port, endpoints }: StreamBackend) =>
    addBackend([service.namespace, service.name, protocol, port], protocol === 'UDP', endpoints),
  )
  for (const stream of model.gateway?.streams ?? []) {
    const rows = servedHosts(stream, model).flatMap(({ hostname, targets }) =>
      rowsOf(
        hostname,
        targets.map(({ weight, backend }) => ({ weight, backend: backend ? nameOf(backend) : '' })),
      ),
    )
    tables.set(`${stream.protocol === 'UDP' ? 'udp' : 'tcp'}-${stream.localPort}`, printRows(rows.sort()))
  }
  return tables
}

/** A row without a backend closes the connection. */
function rowsOf(hostname: string, shares: readonly Share[]): string[] {
  const key = hashText(hostname)
  const total = shares.reduce((sum, { weight }) => sum + weight, 0)
  if (total === 0) return [`${key} ${draws - 1}`]
  let sum = 0
  return shares.flatMap(({ weight, backend }) => {
    sum += weight
    const last = Math.ceil((sum / total) * draws) - 1
    return weight === 0 ? [] : `${key} ${String(last).padStart(9, '0')} ${backend}`
  })
}

/**
 * After a failed connect, nginx tries another address only if a name gave it several. So the target of an endpoint is a name
 * that spells out the addresses of its group, and that the script itself resolves.
 */
function withSpares(endpoints: readonly BackendEndpoint[]): readonly string[] {
  return [...groupBy(endpoints, ({ port }) => port)].flatMap(([port, all]) => {
    const groups = Math.ceil(all.length / groupSize)
    const members = groupBy([...all.entries()], ([at]) => at % groups)
    return [...members.values()].flatMap((group) => {
      const labels = group.map(([, { address }]) => hexOf(address))
      return group.map(([, { address }], at) => {
        // nginx rotates a cached answer, but gives its first address to every session that waited for it.
        const first = all.length <= mostOwnNames ? at : 0
        const name = [...labels.slice(first), ...labels.slice(0, first), 'addresses.invalid'].join('.')
        return joinHostPort(all.length === 1 ? address : name, port)
      })
    })
  })
}

function hexOf(address: string): string {
  return (parseIp(address)?.value ?? 0n).toString(16).padStart(address.includes(':') ? 32 : 8, '0')
}

function printRows(rows: readonly string[]): string {
  const width = rows.reduce((widest, { length }) => Math.max(widest, length), 0)
  return rows.map((row) => `${row.padEnd(width)}\n`).join('')
}
