// Renders the table files from which a script in nginx's stream module (njs, nginx JavaScript) picks the target of a
// TCP or UDP session. Changing a table needs no reload, which would end the UDP sessions of every port. All rows of a
// file have the same length, so the script can seek to any row.
//
// The files, here for TCP port 5432, are:
// - `tcp-5432`: sorted rows of `HOSTNAME-HASH LAST-DRAW BACKEND ORIGIN`. For each session, the script draws a random
//   number below 10⁹ and takes the hostname's first row whose LAST-DRAW is at least that number.
//   With weights 1 and 3, the two rows have the LAST-DRAW 249999999 and 999999999.
// - The file named by the hash BACKEND: one `host:port` row for each endpoint.
// - The file named by the hash ORIGIN: the Gateway API route and its Service. The script records them with each
//   session, so that it can be closed if a later configuration denies it. Ports from the TCP and UDP ConfigMaps have
//   no ORIGIN.
// - `tcp-5432.ranges`: the source ranges that are allowed and denied (see stream-range-rows.ts).
// - `tcp-5432.tls`: like `tcp-5432`, for the connections whose TLS nginx terminates. As the files are separate, a
//   listener that changes its mode is never served in the old one while the reload is pending.
// - `tcp-5432.certificates`: sorted rows of `HOSTNAME-HASH FILE FILE` (see stream-tls.ts).
// - `tcp-5432.client`: one such row, with the Gateway's client certificate for backends.

import { joinHostPort, type ObjectRef, parseIp } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { hashText } from '../../language/encoding/hash.ts'
import { whyDestinationForbidden } from '../../read/destinations/policy.ts'
import { tracksOpenSessions } from '../../read/flags/form.ts'
import type { BackendEndpoint } from '../../read/model/backend.ts'
import type { Model } from '../../read/model/model.ts'
import { printOwnerAndServices } from '../../read/model/session.ts'
import type { StreamBackend, StreamTarget } from '../../read/model/stream.ts'
import { keyPairFileName } from '../../read/model/tls.ts'
import { effectiveSourceRanges, type StreamServerKind, servedStreamHosts } from './gateway-streams.ts'
import { encryptingHopName } from './stream-backend-tls.ts'
import { withFailoverTargets } from './stream-failover.ts'
import { buildRangeRows } from './stream-range-rows.ts'
import { backendTableName } from './stream-script.ts'
import { certificateFilesByName } from './stream-tls.ts'

/** Maps file names to contents. A backend's file comes before the files of the ports that refer to it. */
export type StreamTables = ReadonlyMap<string, string>

/** One weighted target of a hostname. An empty `backendFile` means that it has no endpoints. */
interface WeightedFiles {
  readonly weight: number
  readonly backendFile: string
  readonly originFile?: string
}

/** The exclusive upper bound of the random number that the script draws for each session. */
const drawLimit = 1e9

/**
 * Renders the tables of all stream ports.
 *
 * @param resolve - returns the addresses of an ExternalName
 * @param headlessBackends - the headless Services that are backends of SSL passthrough. Each gets a backend file.
 */
export function renderStreamTables(
  model: Model,
  resolve: (name: string) => readonly string[],
  headlessBackends: readonly StreamBackend[],
): StreamTables {
  const tables = new Map<string, string>()
  // Adds a backend's file and returns its name, or an empty string if the backend has no usable endpoint.
  const addBackend = (name: string, protocol: string, listed: readonly BackendEndpoint[]): string => {
    if (tables.has(name)) return name
    const endpoints = usableEndpoints(listed, resolve, model)
    if (endpoints.length === 0) return ''
    const targets =
      protocol === 'UDP'
        ? endpoints.map(({ address, port }) => joinHostPort(address, port))
        : withFailoverTargets(endpoints)
    tables.set(name, printRows(targets))
    return name
  }

  // A port of the TCP and UDP ConfigMaps has one backend, for any hostname.
  for (const { protocol, port, endpoints } of model.stream) {
    const backendFile = addBackend(hashText(JSON.stringify([protocol, port])), protocol, endpoints)
    tables.set(`${protocol.toLowerCase()}-${port}`, printRows(buildWeightedRows('*', [{ weight: 1, backendFile }])))
  }
  // Cached, because all hostnames of a route share its backends.
  const addStreamBackend = memoizeByIdentity((backend: StreamBackend) =>
    addBackend(backendTableName(backend), backend.protocol, backend.endpoints),
  )
  // Adds the BACKEND and ORIGIN files of a route's target, and returns their names.
  const addTarget = (route: ObjectRef | undefined, { weight, backend }: StreamTarget): WeightedFiles => {
    const name = backend ? addStreamBackend(backend) : ''
    const recordsOrigin = route !== undefined && tracksOpenSessions(model.options)
    if (name === '' || !recordsOrigin) return { weight, backendFile: name }
    const text = printOwnerAndServices(route, backend && [backend.service])
    tables.set(hashText(text), text)
    return { weight, backendFile: name, originFile: hashText(text) }
  }
  for (const stream of model.gateway?.streams ?? []) {
    const rowsOf = (kind: StreamServerKind): string[] =>
      servedStreamHosts(stream, model, kind).flatMap(({ hostname, route, targets }) => {
        const targetFiles = targets.map((target) => {
          const files = addTarget(route, target)
          const hop = kind === 'tls' ? encryptingHopName(stream, target) : undefined
          if (hop === undefined || files.backendFile === '') return files
          // The hop's upstream is the only endpoint. Until nginx has loaded it, connections are closed.
          tables.set(hop, printRows([hop]))
          return { ...files, backendFile: hop }
        })
        return buildWeightedRows(hostname, targetFiles)
      })
    const transport = stream.protocol === 'UDP' ? 'udp' : 'tcp'
    const portFile = `${transport}-${stream.localPort}`
    tables.set(`${portFile}.ranges`, printRows(buildRangeRows(effectiveSourceRanges(stream, model))))
    tables.set(portFile, printRows(rowsOf('raw').sort()))
    if (stream.termination === undefined) continue
    const certificateRows = [...certificateFilesByName(stream)].map(([name, files]) =>
      [hashText(name), ...files].join(' '),
    )
    tables.set(`${portFile}.certificates`, printRows(certificateRows.sort()))
    const { clientCertificate } = stream.termination
    if (clientCertificate)
      tables.set(`${portFile}.client`, printRows([`${hashText('*')} ${keyPairFileName(clientCertificate)}`]))
    tables.set(`${portFile}.tls`, printRows(rowsOf('tls').sort()))
  }
  // nginx.conf refers to these files directly, so a backend without endpoints needs an empty file.
  for (const backend of headlessBackends) {
    const hasFile = addStreamBackend(backend) !== ''
    if (!hasFile) tables.set(backendTableName(backend), '')
  }
  return tables
}

/** Resolves DNS names to addresses, and omits those that the controller's flags forbid as destinations. */
function usableEndpoints(
  endpoints: readonly BackendEndpoint[],
  resolve: (name: string) => readonly string[],
  { options }: Model,
): readonly BackendEndpoint[] {
  return endpoints
    .flatMap(({ address: host, port }) => {
      const addresses = parseIp(host) ? [host] : resolve(host)
      return addresses.map((address) => ({ address, port }))
    })
    .filter((endpoint) => whyDestinationForbidden({ ...endpoint, purpose: 'endpoint' }, options) === undefined)
}

/**
 * Returns the rows that split a hostname's sessions by weight. A row without a backend makes the script close the
 * connection.
 */
function buildWeightedRows(hostname: string, targetFiles: readonly WeightedFiles[]): string[] {
  const key = hashText(hostname)
  const total = targetFiles.reduce((sum, { weight }) => sum + weight, 0)
  if (total === 0) return [`${key} ${drawLimit - 1}`]
  const rows: string[] = []
  let cumulativeWeight = 0
  for (const { weight, backendFile, originFile } of targetFiles) {
    if (weight === 0) continue
    cumulativeWeight += weight
    const lastDraw = Math.ceil((cumulativeWeight / total) * drawLimit) - 1
    const row = `${key} ${String(lastDraw).padStart(9, '0')} ${backendFile}`
    rows.push(originFile === undefined ? row : `${row} ${originFile}`)
  }
  return rows
}

/** Pads all rows to the same length, so that the script can seek to any of them. */
function printRows(rows: readonly string[]): string {
  const width = rows.reduce((widest, { length }) => Math.max(widest, length), 0)
  return rows.map((row) => `${row.padEnd(width)}\n`).join('')
}
