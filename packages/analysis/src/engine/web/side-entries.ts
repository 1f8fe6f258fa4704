// A *side entry* is a node port or external IP at which a client can reach a Service or controller past its load balancers. If
// those deny the client and a side entry may not, the denial is undecided.

import { keyOf, type Node, parseIp, refOf, type Service } from '@kubewire/kube-model'
import { invalidField, unreviewed } from '../../cluster/doubt-reason.ts'
import { nodeAddressesOf } from '../../cluster/networks.ts'
import { listServiceEntryPoints } from '../../input/service-entry-points.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import { checkScope, serviceScope } from '../access/balancer-scope.ts'
import { isPrivateAddress } from '../clients/client.ts'
import { isPrivateIp } from '../clients/peers.ts'
import type { ExplainContext } from '../explain-context.ts'
import { decidingHop, type EngineHop, failingHop, type Hop, unknownHop, verdictOf } from '../hop.ts'
import { addressOfEntryPoint, continueAfter, type ServiceCall, type StepPlan } from '../plan.ts'
import { findPortByNumber } from '../service/service-addresses.ts'
import type { WebRequest } from './web-request.ts'

interface SideEntry {
  readonly service: Service
  readonly address: Pick<ServiceCall, 'via' | 'ip'>
}

/** Nodes often have a global IPv6 address that a firewall closes, so only the client's own family counts. */
export function hasPublicNode({ snapshot }: ExplainContext, clientIp: WebRequest['clientIp']): boolean {
  return nodeAddressesOf(snapshot).some((ip) => !isPrivateIp(ip) && ip.family === (clientIp?.family ?? 4))
}

const closeNodePorts = 'set allocateLoadBalancerNodePorts: false and remove each nodePort'

/** Reports whether a Node's addresses show that the client cannot connect to it. A client without an address has both families. */
function isOutOfReach({ status }: Node, client: FlowEnd): boolean {
  const ips = (status?.addresses ?? [])
    .filter(({ type }) => type !== 'Hostname' && type !== 'InternalDNS')
    .map(({ address = '' }) => parseIp(address))
  return ips.length > 0 && ips.every((ip) => ip && (isPrivateIp(ip) || (client.ip && client.ip.family !== ip.family)))
}

/** Returns a hop if a Service's load balancer may keep the client out, and no Node shows that its node port does not. */
export function checkNodePort(context: ExplainContext, from: FlowEnd, service: Service): readonly EngineHop[] {
  const scopeHops = checkScope(context, from, serviceScope(context, service))
  if (scopeHops.length === 0 || hasPublicNode(context, from.ip)) return []
  const nodes = [...context.snapshot.nodes]
  const areNodesKnown = nodes.length > 0 && nodes.every((node) => isOutOfReach(node, from))
  const reason = areNodesKnown ? undefined : unreviewed([`nodePort/${keyOf(service)}`], context.options.reviewed)
  const cause = { object: refOf(service, 'Service'), field: 'spec.type' }
  if (reason === undefined)
    return [failingHop('service', { ...cause, what: 'no Node is public', fix: 'connect from the private network' })]
  const what = `the node port of Service ${keyOf(service)} is open if a Node has a public address`
  const fix = nodes.length > 0 ? closeNodePorts : `add the Nodes to the files, or ${closeNodePorts}`
  return [unknownHop('service', { ...cause, what, reason, fix })]
}

/** The node port of a LoadBalancer Service counts only if a Node has a public address. */
export function listSideEntries(
  context: ExplainContext,
  services: readonly Service[],
  { port, protocol, clientIp }: Pick<WebRequest, 'port' | 'protocol' | 'clientIp'>,
): readonly SideEntry[] {
  if (context.ignoresBypasses) return []
  const isNodePublic = hasPublicNode(context, clientIp)
  const isPrivateClient = clientIp !== undefined && isPrivateIp(clientIp)
  return services.flatMap((service) =>
    listServiceEntryPoints(service, findPortByNumber(service, port, protocol))
      .filter((entry) => {
        if (entry.kind === 'externalIP') return isPrivateClient || !isPrivateAddress(entry.address)
        return entry.kind === 'nodePort' && (isNodePublic || !entry.isBehindLoadBalancer)
      })
      .map((entry) => ({ service, address: addressOfEntryPoint(entry) })),
  )
}

/** Follows `plan`, which leads through the load balancers, and then the side entries if it denies the client. */
export function unlessSideEntryAdmits(
  plan: StepPlan,
  entries: readonly (SideEntry & { readonly plan: StepPlan })[],
): StepPlan {
  if (entries.length === 0) return plan
  const reconsider = (hops: readonly Hop[]): StepPlan => {
    const denial: EngineHop | undefined = decidingHop(hops)
    if (denial?.verdict !== 'fails' || !(denial.isPrivate || denial.ranges || denial.needsLogin)) return hops
    const join = (paths: readonly (readonly Hop[])[]): StepPlan => {
      const index = paths.findIndex((path) => verdictOf(path) !== 'fails')
      const entry = entries[index]
      return entry ? [sideEntryHop(denial, entry), ...(paths[index] ?? [])] : hops
    }
    return [{ branches: entries.map((entry) => entry.plan), join }]
  }
  return [continueAfter(plan, reconsider)]
}

function sideEntryHop({ what, ranges }: Hop, { service, address: { ip } }: SideEntry): EngineHop {
  const field = ip ? 'spec.externalIPs' : 'spec.type'
  const message = `the client may connect to ${ip ? `the external IP ${ip.text}` : 'a node port'} of Service ${keyOf(service)}`
  const nodePortFix = service.spec?.type === 'LoadBalancer' ? closeNodePorts : 'make it a ClusterIP Service'
  const hop = unknownHop('service', {
    what: `${what}, but ${message}`,
    message,
    object: refOf(service, 'Service'),
    field,
    reason: invalidField(field),
    fix: ip ? 'remove the address from externalIPs' : `${nodePortFix}, or check that a firewall closes the port`,
    ...(ranges && { ranges }),
  })
  return { ...hop, isBypassable: true }
}
