// Reads the TCP and UDP ports to expose from the ConfigMaps of `--tcp-services-configmap` and
// `--udp-services-configmap`. An entry has the form `port: namespace/service:port[:PROXY[:PROXY]]`. For TCP, the first
// `PROXY` accepts the PROXY protocol from clients, and the second sends it to the Service.
// Source: ingress-nginx 1.15 controller.go getStreamServices.

import { type ObjectRef, type Problem, quoteFound, sortedEntries } from '@kubewire/kube-model'
import type { StreamService } from '../model/stream.ts'
import type { ReadContext } from './drafts.ts'
import type { EndpointSliceLookup } from './endpoints.ts'
import { buildStreamBackend } from './stream-backend.ts'

/** Returns the exposed ports: TCP before UDP, each sorted by number. Invalid entries are added to `problems`. */
export function readStreamServices(
  context: ReadContext,
  slicesOf: EndpointSliceLookup,
  problems: Problem[],
): readonly StreamService[] {
  const { options } = context
  return [
    ...readStreamConfigMap(options.tcpServices, 'TCP', context, slicesOf, problems),
    ...readStreamConfigMap(options.udpServices, 'UDP', context, slicesOf, problems),
  ]
}

function readStreamConfigMap(
  configMapKey: string | undefined,
  protocol: 'TCP' | 'UDP',
  context: ReadContext,
  slicesOf: EndpointSliceLookup,
  problems: Problem[],
): StreamService[] {
  const [namespace = '', name = ''] = (configMapKey ?? '').split('/')
  const object: ObjectRef = { kind: 'ConfigMap', namespace, name }
  const services: StreamService[] = []
  for (const [key, value] of sortedEntries(context.snapshot.configMaps.get(name, namespace)?.data)) {
    const { service, message } = readEntry(key, String(value), protocol, context, slicesOf)
    if (service !== undefined) services.push(service)
    if (message === undefined) continue
    const fallback = `${protocol} port ${quoteFound(key)} ${service ? 'closes its connections' : 'is not exposed'}`
    problems.push({ code: 'NGX_STREAM', severity: 'warning', object, path: `data["${key}"]`, message, fallback })
  }
  return services.sort((a, b) => a.port - b.port)
}

/** The port to expose, if any, and what is wrong with its entry, if anything. An entry can have both. */
interface EntryResult {
  readonly service?: StreamService
  readonly message?: string
}

function readEntry(
  key: string,
  value: string,
  protocol: 'TCP' | 'UDP',
  context: ReadContext,
  slicesOf: EndpointSliceLookup,
): EntryResult {
  const port = /^[0-9]{1,5}$/.test(key) ? Number(key) : 0
  if (port < 1 || port > 65535) return { message: `expected a port number, got ${quoteFound(key)}` }
  if (reservedPorts(context).has(port)) return { message: 'the port is used by the controller itself' }
  const [reference = '', servicePort, acceptField, sendField, ...rest] = value.trim().split(':')
  const match = /^([a-z0-9-]+)\/([a-z0-9.-]+)$/.exec(reference)
  if (match === null || !servicePort) return { message: `expected namespace/service:port, got ${quoteFound(value)}` }
  const [, namespace = '', name = ''] = match
  const isProxy = (field: string | undefined): boolean => protocol === 'TCP' && field?.toUpperCase() === 'PROXY'
  const entry: StreamService = {
    protocol,
    port,
    service: { kind: 'Service', namespace, name },
    servicePort,
    acceptsProxyProtocol: isProxy(acceptField),
    // COMPAT: the second `PROXY` is ignored if another field follows it (getStreamServices).
    sendsProxyProtocol: isProxy(sendField) && rest.length === 0,
    endpoints: [],
  }
  return resolveEndpoints(entry, context, slicesOf)
}

/**
 * Adds the endpoints to an entry, or returns a message if its Service is unusable. Offline tools and a running
 * controller differ:
 *
 * | The Service                          | Offline tools        | Running controller      |
 * | ------------------------------------ | -------------------- | ----------------------- |
 * | is missing, or lacks the port        | message, port closed | message, port kept open |
 * | is an ExternalName without endpoints | message, port closed | message, port kept open |
 * | is another type without endpoints    | message, port closed | port kept open          |
 *
 * A running controller keeps the port open because closing it would end every UDP session. It does not report the last
 * case, because Pods come and go.
 */
function resolveEndpoints(entry: StreamService, context: ReadContext, slicesOf: EndpointSliceLookup): EntryResult {
  const { protocol, servicePort, service: ref } = entry
  // `options.host` is set only in a running controller, and not in offline tools.
  const { host: runningController } = context.options
  const unusable = (reason: string): EntryResult => ({
    ...(runningController && { service: entry }),
    message: `Service ${ref.namespace}/${ref.name} ${reason}`,
  })
  const service = context.snapshot.services.get(ref.name, ref.namespace)
  if (service === undefined) return unusable('does not exist')
  const isNumeric = /^[0-9]+$/.test(servicePort)
  const matchingPort = service.spec?.ports
    ?.filter((candidate) => (candidate.protocol ?? 'TCP') === protocol)
    .find(({ port, name }) => (isNumeric ? port === Number(servicePort) : name === servicePort))
  if (matchingPort === undefined) return unusable(`has no ${protocol} port ${quoteFound(servicePort)}`)
  const backend = buildStreamBackend(service, matchingPort, protocol, slicesOf, context)
  const isExternal = service.spec?.type === 'ExternalName'
  const needsEndpoints = runningController === undefined || isExternal
  if (needsEndpoints && backend.endpoints.length === 0) return unusable('has no ready endpoint')
  return { service: { ...entry, endpoints: backend.endpoints } }
}

function reservedPorts({ options }: ReadContext): ReadonlySet<number> {
  return new Set([
    options.httpPort,
    options.httpsPort,
    options.passthroughProxyPort,
    options.healthzPort,
    options.defaultServerPort,
    options.profilerPort,
    options.statusPort,
    options.streamPort,
  ])
}
