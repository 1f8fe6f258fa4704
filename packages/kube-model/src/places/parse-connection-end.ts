// Parses the source or destination of a simulated connection into an IP and port. The user gives it as an
// address or as an object's name, in the CLI's `--from` and `--to` flags or in a test assertion. Names are looked up in
// a snapshot of the cluster's objects.

import { assumedPods } from '../infer/assume-pods.ts'
import { type Ip, type IpFamily, parseIp } from '../ip.ts'
import { isOneEditAway } from '../nearest-word.ts'
import { keyOf } from '../objects/meta.ts'
import type { ServicePort } from '../objects/service.ts'
import { type ClusterSnapshot, sortedObjects } from '../snapshot.ts'
import { ConnectionEndError } from './place-error.ts'

/** The source or destination of a connection. */
export interface ConnectionEnd {
  readonly ip: Ip
  readonly port?: number
  /** The protocol of the Service port, if a Service was named. */
  readonly protocol?: string
  /** True if the Pod's status has no IP, so that the address is from an EndpointSlice or is a placeholder. */
  readonly isIpAssumed?: boolean
}

/**
 * Parses `192.0.2.9`, `192.0.2.9:80`, `[2001:db8::9]:80`, `pod/NAMESPACE/NAME[:PORT]`, `service/NAMESPACE/NAME[:PORT]`
 * or `node/NAME[:PORT]`. A Service's port is given by name or number, and defaults to its first. For short forms such
 * as `svc/tea`, call `resolveConnectionEnd` first. The name of a dual-stack object gives its address in
 * `preferredFamily`, or else its primary address.
 *
 * @throws ConnectionEndError if the text has none of these forms, or the snapshot lacks the object, its address or its
 * port
 */
export function parseConnectionEnd(text: string, snapshot: ClusterSnapshot, preferredFamily?: IpFamily): ConnectionEnd {
  const end = parsePrimaryEnd(text, snapshot)
  if (preferredFamily === undefined || end.ip.family === preferredFamily) return end
  const ip = addressesOfObject(text, snapshot)
    .map((address) => parseIp(address))
    .find((candidate) => candidate?.family === preferredFamily)
  return ip === undefined ? end : { ...end, ip }
}

/** Returns the addresses of the object with a name such as `service/shop/tea:80`, and none for any other text. */
function addressesOfObject(text: string, { services, pods, nodes }: ClusterSnapshot): readonly string[] {
  const [, kind, namespace, name = ''] = /^(\w+)\/(?:([^/]+)\/)?([^/:]+)/.exec(text) ?? []
  if (kind === 'service') return services.get(name, namespace)?.spec?.clusterIPs ?? []
  if (kind === 'pod') return (pods.get(name, namespace)?.status?.podIPs ?? []).flatMap(({ ip }) => ip ?? [])
  const nodeAddresses = kind === 'node' ? (nodes.get(name)?.status?.addresses ?? []) : []
  return nodeAddresses.filter(({ type }) => type === 'InternalIP').flatMap(({ address }) => address ?? [])
}

function parsePrimaryEnd(text: string, snapshot: ClusterSnapshot): ConnectionEnd {
  const [, kind = '', rest = ''] = /^(pod|service|node)\/(.+)$/.exec(text) ?? []
  if (kind === 'service') return parseServiceEnd(rest, snapshot)
  if (kind === 'pod') {
    const [key = '', port] = rest.split(':')
    return { ...parsePodEnd(key, snapshot), ...(port === undefined ? {} : { port: parsePortNumber(port) }) }
  }
  if (kind === 'node') return parseNodeEnd(rest, snapshot)
  return parseAddressEnd(text)
}

const bracketedHost = /\[([^\]]+)\]/.source
/** A host without a colon, or an IPv6 address, which has at least two. */
const plainHost = /([^:[\]]+|[0-9a-fA-F:.]*:[0-9a-fA-F:.]*:[0-9a-fA-F:.]*)/.source
const hostAndPort = new RegExp(`^(?:${bracketedHost}|${plainHost})(?::([0-9]+))?$`)

function parseAddressEnd(text: string): ConnectionEnd {
  const [, bracketed, plain, port] = hostAndPort.exec(text) ?? []
  const ip = parseIp(bracketed ?? plain ?? '')
  if (ip === undefined) {
    // The message lists the short forms, which users may type because `resolveConnectionEnd` expands them beforehand.
    throw new ConnectionEndError(
      `expected an address, ADDRESS:PORT, pod/NAME, deploy/NAME, svc/NAME or node/NAME, found ${JSON.stringify(text)}`,
    )
  }
  return port === undefined ? { ip } : { ip, port: parsePortNumber(port) }
}

function parsePortNumber(text: string): number {
  const port = Number(text)
  if (!/^[0-9]+$/.test(text) || port < 1 || port > 65_535)
    throw new ConnectionEndError(`expected a port from 1 to 65535, found ${JSON.stringify(text)}`)
  return port
}

function parseServiceEnd(text: string, snapshot: ClusterSnapshot): ConnectionEnd {
  const [key = '', portNameOrNumber] = text.split(':')
  const [namespace = '', name = ''] = key.split('/')
  const service = snapshot.services.get(name, namespace)
  if (service === undefined) throw notFoundError('Service', key, [...snapshot.services].map(keyOf))
  const { clusterIP = '', clusterIPs = [clusterIP], ports = [] } = service.spec ?? {}
  const ip = parseIp(clusterIPs[0] ?? '')
  if (ip === undefined) throw new ConnectionEndError(`expected a Service with a cluster IP, Service ${key} has none`)
  const port = findPort(ports, portNameOrNumber)
  if (port === undefined) {
    const availablePorts = ports.map((one) => [one.name ?? [], one.port].flat().join(' ')).join(', ')
    throw new ConnectionEndError(
      `expected a port of Service ${key} (${availablePorts}), found ${JSON.stringify(portNameOrNumber ?? '')}`,
    )
  }
  return { ip, port: port.port, protocol: (port.protocol ?? 'TCP').toLowerCase() }
}

function findPort(ports: readonly ServicePort[], portNameOrNumber: string | undefined): ServicePort | undefined {
  if (portNameOrNumber === undefined) return ports[0]
  return (
    ports.find((port) => port.name === portNameOrNumber) ?? ports.find((port) => String(port.port) === portNameOrNumber)
  )
}

function parsePodEnd(key: string, snapshot: ClusterSnapshot): ConnectionEnd {
  const [namespace = '', name = ''] = key.split('/')
  const pod = snapshot.pods.get(name, namespace)
  const statusIp = parseIp(pod?.status?.podIP ?? '')
  if (statusIp !== undefined) return { ip: statusIp }
  const endpointIp = collectEndpointIpsByPod(snapshot).get(key)
  if (pod === undefined && endpointIp === undefined) {
    throw notFoundError('Pod', key, [...[...snapshot.pods].map(keyOf), ...collectEndpointIpsByPod(snapshot).keys()])
  }
  // A Pod from a manifest has no `status.podIP`. Use its address in an EndpointSlice, or else the placeholder address
  // that `assumedPods` assigns to it. The Nodes are passed because a Pod with `hostNetwork` has its Node's address.
  const assumedPod = assumedPods([...snapshot.pods, ...snapshot.nodes]).find(
    (candidate) => candidate.namespace === namespace && candidate.name === name,
  )
  const ip = parseIp(endpointIp ?? assumedPod?.ipv4 ?? '')
  if (ip === undefined) throw new ConnectionEndError(`Pod ${key} has no IP address; specify an address instead`)
  return { ip, isIpAssumed: true }
}

/** Returns the Pod IPs in EndpointSlices by `namespace/name`, including those of Pods inferred from workloads. */
function collectEndpointIpsByPod(snapshot: ClusterSnapshot): ReadonlyMap<string, string> {
  const ipsByPod = new Map<string, string>()
  for (const { endpoints = [] } of sortedObjects(snapshot.endpointSlices)) {
    for (const { targetRef, addresses = [] } of endpoints) {
      const key = `${targetRef?.namespace}/${targetRef?.name}`
      if (targetRef?.kind === 'Pod' && addresses[0] !== undefined && !ipsByPod.has(key)) ipsByPod.set(key, addresses[0])
    }
  }
  return ipsByPod
}

function parseNodeEnd(text: string, snapshot: ClusterSnapshot): ConnectionEnd {
  const [name = '', port] = text.split(':')
  const node = snapshot.nodes.get(name)
  if (node === undefined) {
    const { message } = notFoundError('Node', name, [...snapshot.nodes].map(keyOf))
    throw new ConnectionEndError(`${message}; you can also specify an IP address`)
  }
  const address = node.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? ''
  const ip = parseIp(address)
  if (ip === undefined) throw new ConnectionEndError(`expected a Node with an InternalIP, Node ${name} has none`)
  return port === undefined ? { ip } : { ip, port: parsePortNumber(port) }
}

/** Builds the error for an unknown object. It lists up to five `keys`: those with similar names, or else any. */
function notFoundError(kind: string, key: string, keys: readonly string[]): ConnectionEndError {
  const existingKeys = [...new Set(keys)].sort()
  const prefix = `${kind} ${key} is not in the input`
  if (existingKeys.length === 0) return new ConnectionEndError(`${prefix}; there is no ${kind}`)
  const name = nameOf(key)
  const similar = existingKeys.filter((other) => nameOf(other) === name || isOneEditAway(nameOf(other), name))
  const listed = (similar.length > 0 ? similar : existingKeys).slice(0, 5)
  const more =
    similar.length === 0 && existingKeys.length > listed.length
      ? ` and ${existingKeys.length - listed.length} more`
      : ''
  return new ConnectionEndError(`${prefix}; there ${listed.length === 1 ? 'is' : 'are'} ${listed.join(', ')}${more}`)
}

function nameOf(key: string): string {
  return key.split('/').at(-1) ?? ''
}
