// Merges the EndpointSlices of one Service into a list of endpoints for each port, to generate rules from. Slices are
// processed in name order so that the output is deterministic; kube-proxy uses no fixed order.

import {
  compareText,
  type Endpoint,
  type EndpointPort,
  type EndpointSlice,
  type Ip,
  type IpFamily,
  type Problem,
  parseIpSloppy,
  quoteFound,
  refOf,
  serviceNameLabel,
  type WithProblems,
  withProblems,
} from '@kubewire/kube-model'
import { type EndpointInfo, toEndpointInfo } from './endpoint.ts'

/** Endpoints by `portName/PROTOCOL`. Each list is sorted by the endpoints' `text`, which is `ip:port`. */
export type EndpointsByPort = ReadonlyMap<string, readonly EndpointInfo[]>

const headlessLabel = 'service.kubernetes.io/headless'

/**
 * Returns the `namespace/name` of a slice's Service. Returns `undefined` if the slice is of another IP family, is
 * headless, or has no Service label.
 */
export function sliceServiceKey(slice: EndpointSlice, family: IpFamily): string | undefined {
  const labels = slice.metadata?.labels
  const service = labels?.[serviceNameLabel]
  if (slice.addressType !== (family === 4 ? 'IPv4' : 'IPv6')) return undefined
  if (!service || labels?.[headlessLabel] !== undefined) return undefined
  return `${slice.metadata?.namespace ?? ''}/${service}`
}

/** Returns the key of a port in `EndpointsByPort`. */
export function portProtocolKey(portName: string, protocol: string): string {
  return `${portName}/${protocol}`
}

/**
 * Merges the slices of one Service, removing duplicate endpoints.
 *
 * @returns the endpoints by port, and a warning for each address that is invalid or of the other IP family
 * (`IPT_ENDPOINT_ADDRESS`) and each invalid port number (`IPT_ENDPOINT_PORT`)
 * @see kube-proxy pkg/proxy/endpointslicecache.go
 */
export function mergeSlices(
  slices: readonly EndpointSlice[],
  options: { readonly family: IpFamily; readonly nodeName: string },
): WithProblems<EndpointsByPort> {
  const problems: Problem[] = []
  const byPort = new Map<string, EndpointInfo[]>()
  const ordered =
    slices.length < 2 ? slices : slices.toSorted((a, b) => compareText(a.metadata?.name ?? '', b.metadata?.name ?? ''))
  for (const slice of ordered) addSlice(slice, options, byPort, problems)
  for (const [key, endpoints] of byPort)
    if (!isSortedAndUnique(endpoints)) byPort.set(key, sortAndDeduplicate(endpoints))
  return withProblems(byPort, problems)
}

function isSortedAndUnique(endpoints: readonly EndpointInfo[]): boolean {
  for (let i = 1; i < endpoints.length; i++)
    if ((endpoints[i - 1] as EndpointInfo).text >= (endpoints[i] as EndpointInfo).text) return false
  return true
}

function sortAndDeduplicate(endpoints: readonly EndpointInfo[]): EndpointInfo[] {
  const unique: EndpointInfo[] = []
  for (const endpoint of endpoints.toSorted((a, b) => compareText(a.text, b.text))) {
    const last = unique.at(-1)
    if (last?.text !== endpoint.text) unique.push(endpoint)
    // A Pod IP can be reused while the old Pod is still terminating. Prefer the endpoint that is not terminating.
    else if (!endpoint.isTerminating) unique[unique.length - 1] = endpoint
  }
  return unique
}

/** Appends a slice's endpoints to the list of each of its ports in `byPort`, and its warnings to `problems`. */
function addSlice(
  slice: EndpointSlice,
  { family, nodeName }: { readonly family: IpFamily; readonly nodeName: string },
  byPort: Map<string, EndpointInfo[]>,
  problems: Problem[],
): void {
  const sliceEndpoints = slice.endpoints ?? emptyList
  // The address of each endpoint, or `undefined` if it is unusable. It is parsed once, and used for every port.
  const addresses: (Ip | undefined)[] = []
  for (let i = 0; i < sliceEndpoints.length; i++) {
    // Like kube-proxy, use only the first address of an endpoint. The "sloppy" parser accepts leading zeros in IPv4.
    const text = sliceEndpoints[i]?.addresses?.[0]
    const ip = text === undefined ? undefined : parseIpSloppy(text)
    const isOfFamily = ip?.family === family
    addresses.push(isOfFamily ? ip : undefined)
    if (text !== undefined && !isOfFamily) {
      const message = `expected an address of family ${family}, found ${quoteFound(text)}`
      problems.push(ignoredValueProblem(slice, 'IPT_ENDPOINT_ADDRESS', `endpoints[${i}]`, message))
    }
  }
  const ports = slice.ports ?? emptyList
  for (let i = 0; i < ports.length; i++) {
    const { name = '', port = 0, protocol = 'TCP' } = ports[i] as EndpointPort
    // A slice port without a number gives no endpoints, and is not an error.
    if (port === 0) continue
    if (!Number.isInteger(port) || port < 1 || port > 65_535) {
      const message = `expected a port number, found ${quoteFound(port)}`
      problems.push(ignoredValueProblem(slice, 'IPT_ENDPOINT_PORT', `ports[${i}]`, message))
      continue
    }
    const key = portProtocolKey(name, protocol)
    const endpoints = byPort.get(key) ?? []
    byPort.set(key, endpoints)
    for (let j = 0; j < sliceEndpoints.length; j++) {
      const ip = addresses[j]
      if (ip !== undefined) endpoints.push(toEndpointInfo(sliceEndpoints[j] as Endpoint, ip, port, nodeName))
    }
  }
}

const emptyList: readonly never[] = []

function ignoredValueProblem(slice: EndpointSlice, code: string, path: string, message: string): Problem {
  return { code, severity: 'warning', object: refOf(slice, 'EndpointSlice'), path, message, fallback: 'it is ignored' }
}
