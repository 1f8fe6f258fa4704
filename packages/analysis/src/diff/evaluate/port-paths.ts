// Lists the ports that one side of a diff (the old or the new manifests) exposes outside the cluster: load balancers,
// node ports, external IPs, host ports and TCP/UDP listeners. Called by access/ports.ts.

import { keyOf, printRef, refOf, type Service } from '@kubewire/kube-model'
import { anyHostname } from '@kubewire/kube-model/gateway'
import { portOf } from '../../engine/explain-context.ts'
import { isInternalBalancer } from '../../input/access.ts'
import { routesOf, servedStreams } from '../../input/gateway-input.ts'
import { hostPortsOf } from '../../input/host-ports.ts'
import type { Input } from '../../input/input.ts'
import { podIndex } from '../../input/pod-index.ts'
import { resolveOtherGateways } from '../../input/spec-gateways.ts'
import { objectsByName } from '../samples/workloads.ts'
import type { AccessAnswer, AccessPath } from './answer.ts'
import { backendAt, printBackend } from './backends.ts'
import type { DiffSide } from './sides.ts'
import { annotatedProtections, gatewayExposure } from './specified-paths.ts'

/**
 * A network path to an exposed port. It inherits `filters`, the source ranges that a client must pass, and `answer`,
 * the result for a client that passes them. `subject` (such as `Service shop/web`) and `portLabel` together identify
 * the port on both sides.
 */
export interface PortPath extends AccessPath {
  readonly subject: string
  /** Describes the port, such as `port 80/TCP on a node port`. */
  readonly portLabel: string
  /** The destination argument for `kubewire explain`, if that command can follow a connection to the port. */
  readonly target?: string | undefined
}

/**
 * Returns the paths to all exposed ports. TCP/UDP listeners come first, because they bypass all HTTP authentication and
 * filters.
 */
export function portPaths(side: DiffSide): readonly PortPath[] {
  const { input } = side
  return [
    ...routeStreams(input),
    ...configMapStreams(side),
    ...[...input.snapshot.services].flatMap((service) => servicePaths(input, service)),
    ...hostPortPaths(input),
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

function servicePaths(input: Input, service: Service): readonly PortPath[] {
  const { type, ports = [], externalIPs = [], allocateLoadBalancerNodePorts } = service.spec ?? {}
  const ref = refOf(service, 'Service')
  const subject = printRef(ref)
  const paths: PortPath[] = []
  if (type !== 'LoadBalancer' && type !== 'NodePort' && externalIPs.length === 0) return paths
  const isInternal = isInternalBalancer(service)
  const { guards } = annotatedProtections(service)
  // Reads the Service as written, because the snapshot has an inferred node port wherever the manifest sets none.
  const written: Service = objectsByName(input).get(subject) ?? {}
  for (const { port, nodePort, protocol = 'TCP' } of ports) {
    const name = `port ${port}/${protocol}`
    const suffix = protocol === 'TCP' ? '' : `/${protocol.toLowerCase()}`
    const target = `svc/${keyOf(service)}:${port}${suffix}`
    const backendFields = { backends: [backendAt(input, ref, port, protocol)], objects: [ref] }
    if (type === 'LoadBalancer')
      paths.push({
        subject,
        portLabel: `${name} on a load balancer`,
        target,
        isInternal,
        filters: [{ allowed: balancerRanges(service) }],
        answer: admittedAnswer(isInternal ? 'an internal load balancer' : 'a public load balancer', {
          ...backendFields,
          guards,
        }),
      })
    // A LoadBalancer Service has node ports too, unless it turns their allocation off and sets none explicitly.
    const hasBalancerNodePort = type === 'LoadBalancer' && (allocateLoadBalancerNodePorts !== false || nodePort)
    if (type === 'NodePort' || hasBalancerNodePort)
      paths.push({
        subject,
        portLabel: `${name} on a node port`,
        target: type === 'NodePort' ? target : undefined,
        answer: admittedAnswer('every node', {
          ...backendFields,
          nodePort: portOf(written, port, protocol)?.nodePort || undefined,
        }),
      })
    for (const ip of externalIPs)
      paths.push({
        subject,
        portLabel: `${name} on ${ip}`,
        target: `${ip.includes(':') ? `[${ip}]` : ip}:${port}${suffix}`,
        answer: admittedAnswer('an external IP', backendFields),
      })
  }
  return paths
}

const allOfIPv4 = '0.0.0.0/0'
const allOfIPv6 = '::/0'

/**
 * Returns the source ranges that a load balancer allows, or an empty list for any client.
 *
 * If a dual-stack Service has ranges for only one IP family, kube-proxy leaves the other family open. The result is
 * evaluated like an nginx allowlist, which would deny that family, so `0.0.0.0/0` or `::/0` is added.
 */
function balancerRanges(service: Service): readonly string[] {
  const { loadBalancerSourceRanges = [], ipFamilies, ipFamilyPolicy } = service.spec ?? {}
  const written =
    loadBalancerSourceRanges.length > 0
      ? loadBalancerSourceRanges.map((text) => text.trim())
      : annotatedProtections(service).ranges
  const isIPv6 = (range: string): boolean => range.includes(':')
  // Treat `0.0.0.0/0` without an IPv6 range as no restriction.
  const isOnlyAllOfIPv4 = written.includes(allOfIPv4) && !written.some(isIPv6)
  if (written.length === 0 || isOnlyAllOfIPv4) return []
  const isDualStack = ipFamilies?.length === 2 || ipFamilyPolicy?.endsWith('DualStack')
  const unrestrictedFamilies = [allOfIPv4, allOfIPv6].filter(
    (all) => !written.some((one) => isIPv6(one) === isIPv6(all)),
  )
  return isDualStack ? [...written, ...unrestrictedFamilies] : written
}

function hostPortPaths({ objects }: Input): readonly PortPath[] {
  return podIndex(objects).all.flatMap(({ ref, spec }) =>
    (spec.hostNetwork ? ['every port, by hostNetwork'] : hostPortsOf(spec)).map((portLabel) => ({
      subject: printRef(ref),
      portLabel,
      answer: admittedAnswer('the nodes that run it', { objects: [ref] }),
    })),
  )
}

/** Returns a path for each backend of a TLSRoute, TCPRoute or UDPRoute. */
function routeStreams(input: Input): readonly PortPath[] {
  if (routesOf(input.snapshot).length === 0) return []
  // The second argument has the Gateways to skip, so `undefined` resolves all Gateways. `assumed` has
  // the placeholders for Gateways that a route refers to but the input lacks.
  const { resolution, assumed } = resolveOtherGateways(input.snapshot, undefined)
  return resolution.gateways.flatMap(({ ref, object, listeners }) => {
    // `filters` has the source ranges of the Gateway's load balancer, and `allowed` and `denied` those of its proxy.
    const { isInternal, filters, allowed, denied, objects } = gatewayExposure(input, ref)
    return servedStreams({ listeners }, assumed.has(keyOf(object))).map(
      ({ route, listener, port, hostname, backend }) => {
        const { name, protocol } = listener.object
        const listenerText = port === undefined ? `listener ${name}` : `port ${port}/${protocol}`
        return {
          subject: printRef(ref),
          portLabel: `${listenerText}${hostname === anyHostname ? '' : ` for ${hostname}`} to ${printRef(backend)}:${backend.port}`,
          isInternal,
          filters: [...filters, { allowed, denied }],
          answer: admittedAnswer(`${printRef(route)}${isInternal ? ' (internal)' : ''}`, {
            backends: [backendAt(input, backend, backend.port, protocol === 'UDP' ? 'UDP' : 'TCP')],
            objects: [...objects, route],
          }),
        }
      },
    )
  })
}

/** Returns a path for each entry of the controllers' `tcp-services` and `udp-services` ConfigMaps. */
function configMapStreams({ input, model, otherControllers }: DiffSide): readonly PortPath[] {
  return [model, ...otherControllers.map(({ translation }) => translation.value)].flatMap(({ stream, options }) =>
    stream.map(({ port, protocol, service, servicePort }) => {
      const configMap = protocol === 'TCP' ? options.tcpServices : options.udpServices
      const [namespace = '', name = ''] = (configMap ?? '').split('/')
      return {
        subject: `the controller of class ${options.ingressClass}`,
        portLabel: `port ${port}/${protocol}`,
        answer: admittedAnswer(`ConfigMap ${namespace}/${name}`, {
          backends: [backendAt(input, service, servicePort, protocol)],
          objects: [{ kind: 'ConfigMap', namespace, name }, service],
        }),
      }
    }),
  )
}
