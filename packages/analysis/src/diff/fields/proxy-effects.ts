// Compares how kube-proxy handles the Services of two inputs. It simulates a packet to every address of every Service
// port, from a Pod and from outside, in both IP families. It also compares the settings that one packet does not show:
// affinity, source ranges and traffic policies. Each result is an effect, which pairs a packet or setting (`question`)
// with its outcome (`answer`).

import { buildRuleset, type PortView, type ProxyOptions } from '@kubewire/iptables-gen'
import {
  type ClusterSnapshot,
  deepEqual,
  type IpFamily,
  keyOf,
  printRef,
  refOf,
  type Service,
  snapshotOf,
} from '@kubewire/kube-model'
import { nodeAddressCidrs, type ProxySettings, proxyOptionsOf } from '../../input/proxy-input.ts'
import { endpointDeterminingFields, endpointSlicesOf } from '../../input/slices-of.ts'
import { vendorAnnotations } from '../../input/vendor-annotations.ts'
import type { ObservedEffect } from '../report/effect.ts'
import { diffEffects, type EffectChange, effectPerField } from '../report/effect.ts'
import { emptyListText, flattenValue } from '../report/flatten-value.ts'
import { chooseSimulatedNode, packetEffects, type SimulatedNode } from './packet-effects.ts'

/**
 * Returns the changes for the Services that differ. All Services are compared if a ServiceCIDR differs, or a Node's
 * zone, addresses or Pod networks.
 */
export function proxyChanges(
  before: ClusterSnapshot,
  after: ClusterSnapshot,
  settings: ProxySettings,
): readonly EffectChange[] {
  const nodeChanges = diffEffects(nodeEffects(before, settings), nodeEffects(after, settings))
  const changedServices = (own: ClusterSnapshot, other: ClusterSnapshot): readonly Service[] =>
    [...own.services].filter((service) => {
      const counterpart = other.services.get(service.metadata?.name ?? '', service.metadata?.namespace)
      return (
        nodeChanges.length > 0 ||
        !deepEqual(service, counterpart) ||
        !deepEqual(endpointSlicesOf(own, service), endpointSlicesOf(other, service))
      )
    })
  return [
    ...nodeChanges,
    ...diffEffects(
      proxyEffects(before, settings, changedServices(before, after)),
      proxyEffects(after, settings, changedServices(after, before)),
    ),
  ]
}

/**
 * Returns the effects of the Nodes and ServiceCIDRs. `effectPerField` makes one effect for each field of a nested
 * value, with the field's path as the question.
 */
function nodeEffects(snapshot: ClusterSnapshot, settings: ProxySettings): readonly ObservedEffect[] {
  const nodes = [...snapshot.nodes].flatMap((node) => {
    const options = ([4, 6] as const).map((family) =>
      proxyOptionsOf(snapshot, { ...settings, node: keyOf(node) }, family),
    )
    // `detector` is how kube-proxy recognizes traffic from Pods. If it uses a CIDR, that is the Pod network.
    const podNetworks = options.flatMap(({ detector }) => (detector?.kind === 'cidr' ? detector.cidr.text : []))
    return effectPerField(printRef(refOf(node)), {
      zone: options[0]?.zone,
      addresses: nodeAddressCidrs(node).map(({ address }) => address.text),
      podNetworks,
    })
  })
  return [...nodes, ...[...snapshot.serviceCidrs].flatMap((one) => effectPerField(printRef(refOf(one)), one.spec))]
}

/**
 * Returns one effect for each Service address and kind of client, and one for each Service setting. If the input has no
 * Node, the packets arrive at an assumed node without local endpoints.
 */
function proxyEffects(
  snapshot: ClusterSnapshot,
  settings: ProxySettings,
  services: readonly Service[],
): readonly ObservedEffect[] {
  const families = ([4, 6] as const).map((family) => {
    const options = proxyOptionsOf(snapshot, settings, family)
    return { options, node: chooseSimulatedNode(snapshot, settings, options.nodeIp, family) }
  })
  return services.flatMap((service) => {
    // Builds the rules of one Service at a time, because each simulated packet would otherwise traverse the rules of
    // all Services.
    const serviceSnapshot = snapshotOf([{ ...service, kind: 'Service' }, ...endpointSlicesOf(snapshot, service)])
    // If the Service's Pods are not in the input, `endpointDeterminingFields` returns the fields that decide its
    // endpoints, such as the selector, so that those are compared instead.
    const spec = {
      trafficDistribution: service.spec?.trafficDistribution,
      ...endpointDeterminingFields(snapshot, service),
    }
    return [
      ...families.flatMap(({ options, node }) => ipFamilyEffects(serviceSnapshot, options, node)),
      ...loadBalancerEffects(service),
      ...effectPerField(printRef(refOf(service, 'Service')), { spec, endpoint: endpointPlacement(snapshot, service) }),
    ]
  })
}

/**
 * Returns the node, state and topology hints of the endpoints that have hints, or of all endpoints if a traffic policy
 * is Local. Packets are simulated on only one node, so they would miss changes that affect other nodes.
 */
function endpointPlacement(snapshot: ClusterSnapshot, service: Service): object {
  const isLocal = service.spec?.externalTrafficPolicy === 'Local' || service.spec?.internalTrafficPolicy === 'Local'
  const entries = endpointSlicesOf(snapshot, service).flatMap(({ endpoints = [], ports = [] }) =>
    endpoints
      .filter(({ hints }) => isLocal || hints !== undefined)
      .map(({ addresses = [], nodeName, hints, conditions = {} }) => {
        const state = endpointState(conditions)
        const hintsText = [...(hints?.forZones ?? []), ...(hints?.forNodes ?? [])]
          .map(({ name }) => `, for ${name}`)
          .join('')
        return [
          `${addresses[0]}:${ports.map(({ port }) => port).join(',')}`,
          `${state} on ${nodeName ?? 'any node'}${hintsText}`,
        ]
      }),
  )
  return Object.fromEntries(entries) as object
}

function endpointState({ ready = true, serving = true, terminating = false }): string {
  if (ready) return 'ready'
  return serving && terminating ? 'terminating' : 'not ready'
}

/** Returns the effects of one IP family: the outcome of each sample packet, and the settings of each Service port. */
function ipFamilyEffects(snapshot: ClusterSnapshot, options: ProxyOptions, node: SimulatedNode): ObservedEffect[] {
  const { ruleset, ports } = buildRuleset(snapshot, options)
  return [
    ...ports.flatMap((view) => packetEffects(ruleset, view, options, node)),
    ...ports.flatMap((view) => portSettingEffects(view, options.family)),
  ]
}

/**
 * The names under which a Service port's settings are reported. A setting that is not listed is reported under its
 * property name.
 */
const settingLabels: { readonly [setting: string]: string } = {
  affinitySeconds: 'session affinity of a client address, seconds',
  sourceRanges: 'spec.loadBalancerSourceRanges',
  isExternalLocal: 'spec.externalTrafficPolicy is Local',
  isInternalLocal: 'spec.internalTrafficPolicy is Local',
  healthCheckNodePort: 'spec.healthCheckNodePort',
}

/** Returns one effect for each setting of a Service port. */
function portSettingEffects({ facts: servicePort }: PortView, family: IpFamily): readonly ObservedEffect[] {
  // These two statements discard the names and addresses, which the simulated packets already cover. What remains in
  // `portSettings` are settings such as session affinity.
  const { id, key, service, namespace, serviceName, portName, protocol, ...others } = servicePort
  const { clusterIp, externalIps, vips, port, nodePort, sourceRanges, ...portSettings } = others
  const ranges = sourceRanges.map(({ text }) => text)
  const name = portName === '' ? `port ${port}` : `port ${portName}`
  return [...flattenValue({ ...portSettings, sourceRanges: ranges })].map(([setting, answer]) => ({
    subject: printRef(service),
    subjectPart: family === 4 ? name : `${name} over IPv6`,
    question: settingLabels[setting] ?? setting,
    answer,
    // A default answer counts as equal to a missing one, so an added port does not list its disabled settings.
    isDefault: answer === 'false' || answer === emptyListText,
  }))
}

/**
 * Returns effects for the fields and annotations of a LoadBalancer Service
 * that the load balancer's controller reads.
 */
function loadBalancerEffects(service: Service): readonly ObservedEffect[] {
  const { type, loadBalancerClass, loadBalancerIP, loadBalancerSourceRanges } = service.spec ?? {}
  if (type !== 'LoadBalancer') return []
  const annotations = Object.fromEntries(
    vendorAnnotations(service).map((key) => [key, service.metadata?.annotations?.[key]]),
  )
  return effectPerField(printRef(refOf(service, 'Service')), {
    'load balancer': { type, loadBalancerClass, loadBalancerIP, loadBalancerSourceRanges, annotations },
  })
}
