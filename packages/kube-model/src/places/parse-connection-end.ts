// Parses the source or destination of a simulated connection (a "place") into an IP and port. The user gives it as an
// address or as an object's name, in the CLI's `--from` and `--to` flags or in a test assertion. Names are looked up in
// a snapshot of the cluster's objects.

import { assumedPods } from '../infer/assume-pods.ts'
import { type Ip, parseIp } from '../ip.ts'
import { isOneEditAway } from '../nearest-word.ts'
import { keyOf } from '../objects/meta.ts'
import type { ServicePort } from '../objects/service.ts'
import { type ClusterSnapshot, sortedObjects } from '../snapshot.ts'
import { PlaceError } from './place-error.ts'

/** The source or destination of a connection. */
export interface ConnectionEnd {
  readonly ip: Ip
  readonly port?: number
  /** The protocol of the Service port, if a Service was named. */
  readonly protocol?: string
  /** True if the Pod's status has no IP, so that the address is from an EndpointSlice or is a placeholder. */
  readonly isAssumed?: boolean
}

/**
 * Parses `192.0.2.9`, `192.0.2.9:80`, `[2001:db8::9]:80`, `pod/NAMESPACE/NAME[:PORT]`, `service/NAMESPACE/NAME[:PORT]`
 * or `node/NAME[:PORT]`. A Service's port is given by name or number, and defaults to its first. For short forms such
 * as `svc/tea`, call `resolveConnectionEnd` first.
 *
 * @throws PlaceError if the text has none of these forms, or the snapshot lacks the object, its address or its port
 */
export function parsePlace(text: string, snapshot: ClusterSnapshot): ConnectionEnd {
  const [, kind = '', rest = ''] = /^(pod|service|node)\/(.+)$/.exec(text) ?? []
  if (kind === 'service') return serviceEnd(rest, snapshot)
  if (kind === 'pod') {
    const [key = '', port] = rest.split(':')
    return { ...podEnd(key, snapshot), ...(port === undefined ? {} : { port: portNumber(port) }) }
  }
  if (kind === 'node') return nodeEnd(rest, snapshot)
  return addressEnd(text)
}

const bracketedHost = /\[([^\]]+)\]/.source
/** A host without a colon, or an IPv6 address, which has at least two. */
const plainHost = /([^:[\]]+|[0-9a-fA-F:.]*:[0-9a-fA-F:.]*:[0-9a-fA-F:.]*)/.source
const hostAndPort = new RegExp(`^(?:${bracketedHost}|${plainHost})(?::([0-9]+))?$`)

function addressEnd(text: string): ConnectionEnd {
  const [, bracketed, plain, port] = hostAndPort.exec(text) ?? []
  const ip = parseIp(bracketed ?? plain ?? '')
  if (ip === undefined) {
    // The message lists the short forms, which users may type because `resolveConnectionEnd` expands them beforehand.
    throw new PlaceError(
      `expected an address, ADDRESS:PORT, pod/NAME, deploy/NAME, svc/NAME or node/NAME, found ${JSON.stringify(text)}`,
    )
  }
  return port === undefined ? { ip } : { ip, port: portNumber(port) }
}

function portNumber(text: string): number {
  const port = Number(text)
  if (!/^[0-9]+$/.test(text) || port < 1 || port > 65_535)
    throw new PlaceError(`expected a port from 1 to 65535, found ${JSON.stringify(text)}`)
  return port
}

function serviceEnd(text: string, snapshot: ClusterSnapshot): ConnectionEnd {
  const [key = '', wanted] = text.split(':')
  const [namespace = '', name = ''] = key.split('/')
  const service = snapshot.services.get(name, namespace)
  if (service === undefined) throw notFoundError('Service', key, [...snapshot.services].map(keyOf))
  const { clusterIP = '', clusterIPs = [clusterIP], ports = [] } = service.spec ?? {}
  const ip = parseIp(clusterIPs[0] ?? '')
  if (ip === undefined) throw new PlaceError(`expected a Service with a cluster IP, Service ${key} has none`)
  const port = findPort(ports, wanted)
  if (port === undefined) {
    const known = ports.map((candidate) => candidate.name ?? candidate.port).join(', ')
    throw new PlaceError(`expected a port of Service ${key} (${known}), found ${JSON.stringify(wanted ?? '')}`)
  }
  return { ip, port: port.port, protocol: (port.protocol ?? 'TCP').toLowerCase() }
}

function findPort(ports: readonly ServicePort[], wanted: string | undefined): ServicePort | undefined {
  if (wanted === undefined) return ports[0]
  return ports.find((port) => port.name === wanted) ?? ports.find((port) => String(port.port) === wanted)
}

function podEnd(key: string, snapshot: ClusterSnapshot): ConnectionEnd {
  const [namespace = '', name = ''] = key.split('/')
  const pod = snapshot.pods.get(name, namespace)
  const known = parseIp(pod?.status?.podIP ?? '')
  if (known !== undefined) return { ip: known }
  const endpoint = podEndpoints(snapshot).get(key)
  if (pod === undefined && endpoint === undefined) {
    throw notFoundError('Pod', key, [...[...snapshot.pods].map(keyOf), ...podEndpoints(snapshot).keys()])
  }
  // A Pod from a manifest has no `status.podIP`. Use its address in an EndpointSlice, or else the placeholder address
  // that `assumedPods` assigns to it. The Nodes are passed because a Pod with `hostNetwork` has its Node's address.
  const assumed = assumedPods([...snapshot.pods, ...snapshot.nodes]).find(
    (candidate) => candidate.namespace === namespace && candidate.name === name,
  )
  const ip = parseIp(endpoint ?? assumed?.ipv4 ?? '')
  if (ip === undefined) throw new PlaceError(`Pod ${key} has no IP address; specify an address instead`)
  return { ip, isAssumed: true }
}

/** Returns the Pod IPs in EndpointSlices by `namespace/name`, including those of Pods inferred from workloads. */
function podEndpoints(snapshot: ClusterSnapshot): ReadonlyMap<string, string> {
  const found = new Map<string, string>()
  for (const { endpoints = [] } of sortedObjects(snapshot.endpointSlices)) {
    for (const { targetRef, addresses = [] } of endpoints) {
      const key = `${targetRef?.namespace}/${targetRef?.name}`
      if (targetRef?.kind === 'Pod' && addresses[0] !== undefined && !found.has(key)) found.set(key, addresses[0])
    }
  }
  return found
}

function nodeEnd(text: string, snapshot: ClusterSnapshot): ConnectionEnd {
  const [name = '', port] = text.split(':')
  const node = snapshot.nodes.get(name)
  if (node === undefined) {
    const { message } = notFoundError('Node', name, [...snapshot.nodes].map(keyOf))
    throw new PlaceError(`${message}; you can also specify an IP address`)
  }
  const address = node.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? ''
  const ip = parseIp(address)
  if (ip === undefined) throw new PlaceError(`expected a Node with an InternalIP, Node ${name} has none`)
  return port === undefined ? { ip } : { ip, port: portNumber(port) }
}

/** Builds the error for an unknown object. It lists up to five `keys`: those with similar names, or else any. */
function notFoundError(kind: string, key: string, keys: readonly string[]): PlaceError {
  const known = [...new Set(keys)].sort()
  const prefix = `${kind} ${key} is not in the input`
  if (known.length === 0) return new PlaceError(`${prefix}; there is no ${kind}`)
  const name = nameOf(key)
  const similar = known.filter((other) => nameOf(other) === name || isOneEditAway(nameOf(other), name))
  const listed = (similar.length > 0 ? similar : known).slice(0, 5)
  const more = similar.length === 0 && known.length > listed.length ? ` and ${known.length - listed.length} more` : ''
  return new PlaceError(`${prefix}; there ${listed.length === 1 ? 'is' : 'are'} ${listed.join(', ')}${more}`)
}

function nameOf(key: string): string {
  return key.split('/').at(-1) ?? ''
}
