// Lists the ports that one side of a diff (the old or the new manifests) exposes outside the cluster: load balancers,
// node ports, external IPs, host ports and TCP/UDP listeners.

import { joinHostPort, keyOf, type ObjectRef, printRef, refOf, type Service } from '@kubewire/kube-model'
import {
  anyHostname,
  coveringHostnames,
  type GatewaySnapshot,
  type ResolvedListener,
  wellFormed,
} from '@kubewire/kube-model/gateway'
import { isTerminatingTlsListener, listenerId } from '@kubewire/kube-model/internal/gateway'
import { findPortByNumber } from '../../engine/service/service-addresses.ts'
import { hasInternalLoadBalancer } from '../../input/access.ts'
import { gatewayRoutesOf } from '../../input/gateway-input.ts'
import { describeHostPorts } from '../../input/host-ports.ts'
import type { Input } from '../../input/input.ts'
import { podIndex } from '../../input/pod-index.ts'
import { type ServedStream, servedStreams } from '../../input/served-routes.ts'
import { isExposedService, listServiceEntryPoints } from '../../input/service-entry-points.ts'
import { resolveOtherGateways } from '../../input/spec-gateways.ts'
import { objectsByName } from '../samples/workloads.ts'
import type { AccessPath } from './access-path.ts'
import type { AccessAnswer } from './answer.ts'
import { printBackend, resolveReachedBackend } from './backends.ts'
import { annotatedProtections, gatewayExposure } from './exposure.ts'
import type { DiffSide } from './sides.ts'

/**
 * A network path to an exposed port. It inherits `addressFilters`, the source ranges that a client must pass, and
 * `answer`, the result for a client that passes them. `subject` (such as `Service shop/web`) and `portLabel` together
 * identify the port on both sides.
 */
export interface ExposedPortPath extends AccessPath {
  readonly subject: string
  /** Describes the port, such as `port 80/TCP on a node port`. */
  readonly portLabel: string
  /** The destination argument for `kubewire explain`, if that command can follow a connection to the port. */
  readonly explainTarget?: string | undefined
}

/**
 * Returns the paths to all exposed ports. TCP/UDP listeners come first, because they bypass all HTTP authentication and
 * filters.
 */
export function listExposedPorts(side: DiffSide): readonly ExposedPortPath[] {
  const { input } = side
  return [
    ...exposedStreamRoutePorts(side),
    ...exposedConfigMapPorts(side),
    ...[...input.snapshot.services].flatMap((service) => exposedServicePorts(input, service)),
    ...exposedHostPorts(input),
  ]
}

/**
 * Returns the result for a client that can connect. `guards` are the protections that still apply to it, such as a rate
 * limit. The rule's `path` is empty, because a port has no HTTP path.
 */
function admittedAnswer(
  servedBy: string,
  fields: Pick<AccessAnswer, 'backends' | 'guards' | 'objects' | 'nodePort'>,
): AccessAnswer {
  const text = fields.backends?.length ? `goes to ${fields.backends.map(printBackend).join(' or ')}` : 'connects'
  return { outcome: 'admitted', text, rule: { path: '', servedBy }, ...fields }
}

function exposedServicePorts(input: Input, service: Service): readonly ExposedPortPath[] {
  if (!isExposedService(service)) return []
  const ref = refOf(service, 'Service')
  const subject = printRef(ref)
  const isInternal = hasInternalLoadBalancer(service)
  const { guards } = annotatedProtections(service)
  // Reads the Service as written, because the snapshot has an inferred node port wherever the manifest sets none.
  const serviceManifest: Service = objectsByName(input).get(subject) ?? {}
  return (service.spec?.ports ?? []).flatMap((servicePort) => {
    const { port, protocol = 'TCP' } = servicePort
    const name = `port ${port}/${protocol}`
    const suffix = protocol === 'TCP' ? '' : `/${protocol.toLowerCase()}`
    const explainTarget = `svc/${keyOf(service)}:${port}${suffix}`
    const backendFields = { backends: [resolveReachedBackend(input, ref, port, protocol)], objects: [ref] }
    return listServiceEntryPoints(service, servicePort).map((entryPoint): ExposedPortPath => {
      if (entryPoint.kind === 'loadBalancer')
        return {
          subject,
          portLabel: `${name} on a load balancer`,
          explainTarget,
          isInternal,
          addressFilters: [{ allowed: loadBalancerAllowlist(service) }],
          answer: admittedAnswer(isInternal ? 'an internal load balancer' : 'a public load balancer', {
            ...backendFields,
            guards,
          }),
        }
      if (entryPoint.kind === 'nodePort')
        return {
          subject,
          portLabel: `${name} on a node port`,
          explainTarget: entryPoint.isBehindLoadBalancer ? undefined : explainTarget,
          answer: admittedAnswer('every node', {
            ...backendFields,
            nodePort: findPortByNumber(serviceManifest, port, protocol)?.nodePort || undefined,
          }),
        }
      return {
        subject,
        portLabel: `${name} on ${entryPoint.address}`,
        explainTarget: joinHostPort(entryPoint.address, port) + suffix,
        answer: admittedAnswer('an external IP', backendFields),
      }
    })
  })
}

const allOfIPv4 = '0.0.0.0/0'
const allOfIPv6 = '::/0'

/**
 * Returns the source ranges that a load balancer allows, or an empty list for any client.
 *
 * If a dual-stack Service has ranges for only one IP family, kube-proxy leaves the other family open. The result is
 * evaluated like an nginx allowlist, which would deny that family, so `0.0.0.0/0` or `::/0` is added.
 */
function loadBalancerAllowlist(service: Service): readonly string[] {
  const { loadBalancerSourceRanges = [], ipFamilies, ipFamilyPolicy } = service.spec ?? {}
  const configuredRanges =
    loadBalancerSourceRanges.length > 0
      ? loadBalancerSourceRanges.map((text) => text.trim())
      : annotatedProtections(service).allowedRanges
  const isIPv6 = (range: string): boolean => range.includes(':')
  // Treat `0.0.0.0/0` without an IPv6 range as no restriction.
  const isOnlyAllOfIPv4 = configuredRanges.includes(allOfIPv4) && !configuredRanges.some(isIPv6)
  if (configuredRanges.length === 0 || isOnlyAllOfIPv4) return []
  const isDualStack = ipFamilies?.length === 2 || ipFamilyPolicy?.endsWith('DualStack')
  const unrestrictedFamilies = [allOfIPv4, allOfIPv6].filter(
    (all) => !configuredRanges.some((one) => isIPv6(one) === isIPv6(all)),
  )
  return isDualStack ? [...configuredRanges, ...unrestrictedFamilies] : configuredRanges
}

function exposedHostPorts({ objects }: Input): readonly ExposedPortPath[] {
  return podIndex(objects).all.flatMap(({ ref, spec }) =>
    (spec.hostNetwork ? ['every port, by hostNetwork'] : describeHostPorts(spec)).map((portLabel) => ({
      subject: printRef(ref),
      portLabel,
      answer: admittedAnswer('the nodes that run it', { objects: [ref] }),
    })),
  )
}

/** Returns a path for each backend of a TLSRoute, TCPRoute or UDPRoute. */
function exposedStreamRoutePorts({ input, model }: DiffSide): readonly ExposedPortPath[] {
  if (gatewayRoutesOf(input.snapshot).length === 0) return []
  // The second argument has the Gateways to skip, so `undefined` resolves all Gateways. `placeholderGatewayKeys` has
  // the placeholders for Gateways that a route refers to but the input lacks.
  const { resolution, placeholderGatewayKeys } = resolveOtherGateways(input.snapshot, undefined)
  const ownListeners = new Map(
    model.gateway?.resolution.gateways.flatMap(({ listeners }) => listeners).map((one) => [listenerId(one), one]),
  )
  // Whether a terminating listener serves, and which routes, depends on its certificate and on the controller.
  const asServed = (listener: ResolvedListener): readonly ResolvedListener[] => {
    if (!isTerminatingTlsListener(listener.object)) return [listener]
    const own = ownListeners.get(listenerId(listener))
    if (own !== undefined) return own.fault === undefined ? [own] : []
    return listener.fault?.reason === 'RefNotPermitted' ? [] : [listener]
  }
  return resolution.gateways.flatMap(({ ref, object, listeners }) => {
    // `addressFilters` has the source ranges of the Gateway's load balancer, and the two nginx lists those of its
    // proxy.
    const { isInternal, addressFilters, nginxAllowlist, nginxDenylist, objects } = gatewayExposure(input, ref)
    const streams = servedStreams({ listeners: listeners.flatMap(asServed) }, placeholderGatewayKeys.has(keyOf(object)))
    // Other controllers may fall back to a less specific listener.
    const isolatedListeners = listeners.flatMap((one) => ownListeners.get(listenerId(one)) ?? [])
    const reachable = streams.filter((stream) => !isShadowed(stream, isolatedListeners))
    return reachable.map(({ route, listener, port, hostname, backend }) => {
      const { name, protocol } = listener.object
      const listenerText = port === undefined ? `listener ${name}` : `port ${port}/${protocol}`
      return {
        subject: printRef(ref),
        portLabel: `${listenerText}${hostname === anyHostname ? '' : ` for ${hostname}`} to ${printRef(backend)}:${backend.port}`,
        isInternal,
        addressFilters: [...addressFilters, { allowed: nginxAllowlist, denied: nginxDenylist }],
        answer: admittedAnswer(`${printRef(route)}${isInternal ? ' (internal)' : ''}`, {
          backends: [resolveReachedBackend(input, backend, backend.port, protocol === 'UDP' ? 'UDP' : 'TCP')],
          objects: [...objects, route],
          ...(hasTlsToBackend(input, listener, backend) && { guards: [{ name: 'TLS to the backend' }] }),
        }),
      }
    })
  })
}

/** Reports whether a more specific TLS listener reserves the server name, which it does even without a certificate. */
function isShadowed({ listener, hostname, port }: ServedStream, listeners: readonly ResolvedListener[]): boolean {
  const names = coveringHostnames(hostname)
  const moreSpecific = names.slice(0, names.indexOf(listener.hostname))
  return (
    listener.object.protocol === 'TLS' &&
    listeners.some(
      (one) =>
        one.object.protocol === 'TLS' &&
        one.object.port === port &&
        one.heldSocket !== undefined &&
        moreSpecific.includes(one.hostname),
    )
  )
}

/** Reports whether a TLS listener passes TLS through, or a BackendTLSPolicy encrypts its connections again. */
function hasTlsToBackend(
  { snapshot }: Input,
  { object }: ResolvedListener,
  backend: ObjectRef & { readonly port: number | undefined },
): boolean {
  if (!isTerminatingTlsListener(object)) return object.protocol === 'TLS'
  const ports = snapshot.services.get(backend.name, backend.namespace)?.spec?.ports
  const portName = ports?.find(({ port }) => port === backend.port)?.name
  return wellFormed('BackendTLSPolicy', (snapshot as GatewaySnapshot).backendTlsPolicies)
    .filter(({ metadata }) => metadata?.namespace === backend.namespace)
    .flatMap(({ spec }) => spec?.targetRefs ?? [])
    .some(
      ({ name, sectionName = portName }) => name === backend.name && (ports === undefined || sectionName === portName),
    )
}

/** Returns a path for each entry of the controllers' `tcp-services` and `udp-services` ConfigMaps. */
function exposedConfigMapPorts({ input, model, otherControllers }: DiffSide): readonly ExposedPortPath[] {
  return [model, ...otherControllers.map(({ translation }) => translation.value)].flatMap(({ stream, options }) =>
    stream.map(({ port, protocol, service, servicePort }) => {
      const configMap = protocol === 'TCP' ? options.tcpServices : options.udpServices
      const [namespace = '', name = ''] = (configMap ?? '').split('/')
      return {
        subject: `the controller of class ${options.ingressClass}`,
        portLabel: `port ${port}/${protocol}`,
        answer: admittedAnswer(`ConfigMap ${namespace}/${name}`, {
          backends: [resolveReachedBackend(input, service, servicePort, protocol)],
          objects: [{ kind: 'ConfigMap', namespace, name }, service],
        }),
      }
    }),
  )
}
