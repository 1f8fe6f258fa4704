// Helpers for running a kube-proxy test scenario (a "case"): a file with Kubernetes objects and the expected results of
// connections ("flows"). The file's `config` section mixes KubeProxyConfiguration fields with a description of the node
// under test. These functions extract each of the two, and name flows in test reports.

import { type Cidr, type Ip, parseCidr, parseIp } from '@kubewire/kube-model'
import type { Machine } from '../packet.ts'
import type { CaseConfig, CaseFlow, Manifest } from './proxy-case.ts'

/** The keys of `config` that describe the node and are not KubeProxyConfiguration fields. */
const nodeKeys = new Set(['nodeName', 'nodeIPs', 'localAddresses', 'env'])

/** Returns the scenario's KubeProxyConfiguration, without defaults applied. */
export function configurationOf(config: CaseConfig): Readonly<Record<string, unknown>> {
  return {
    apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
    kind: 'KubeProxyConfiguration',
    ...Object.fromEntries(Object.entries(config).filter(([key]) => !nodeKeys.has(key))),
  }
}

/** Returns the IP families to check: IPv4, plus IPv6 if a node IP or cluster CIDR is IPv6. */
export function familiesOf(config: CaseConfig): readonly (4 | 6)[] {
  const texts = [...(config.nodeIPs ?? []), ...(config.clusterCIDR ?? '').split(',')]
  return texts.some((text) => text.includes(':')) ? [4, 6] : [4]
}

/** Returns the node's local addresses, including loopback. Addresses that cannot be parsed are skipped. */
export function localAddressesOf(config: CaseConfig): readonly Ip[] {
  const texts = [...(config.nodeIPs ?? []), ...(config.localAddresses ?? []), '127.0.0.1', '::1']
  return texts.flatMap((text) => parseIp(text) ?? [])
}

/** Describes the node for the packet simulator: its local addresses as CIDRs, including all of 127.0.0.0/8. */
export function machineOf(config: CaseConfig): Machine {
  const prefixes = localAddressesOf(config).map((ip) => `${ip.text}/${ip.family === 4 ? 32 : 128}`)
  return { localAddresses: [...prefixes, '127.0.0.0/8'].map((text) => parseCidr(text) as Cidr) }
}

/** Returns the Node in `cluster` that is named `config.nodeName`, or else builds one from `nodeName` and `nodeIPs`. */
export function nodeOf(config: CaseConfig, cluster: readonly Manifest[]): Manifest {
  const declaredNode = cluster.find((object) => object.kind === 'Node' && object.metadata.name === config.nodeName)
  if (declaredNode !== undefined) return declaredNode
  const addresses = (config.nodeIPs ?? []).map((address) => ({ type: 'InternalIP', address }))
  const metadata = {
    name: config.nodeName ?? 'node-a',
    labels: { 'kubernetes.io/hostname': config.nodeName ?? 'node-a' },
  }
  return { apiVersion: 'v1', kind: 'Node', metadata, status: { addresses } }
}

/** Formats a flow for reports, such as `pod 10.0.0.5 -> TCP 10.96.0.1:80`. */
export function flowName(flow: CaseFlow): string {
  const { from, to } = flow
  const target = to.ip.includes(':') ? `[${to.ip}]:${to.port}` : `${to.ip}:${to.port}`
  return `${from.kind} ${from.ip}${from.iface === undefined ? '' : ` (${from.iface})`} -> ${to.protocol} ${target}`
}
