// Finds a way around source ranges that the input shows. nginx may see a node's address instead of the client's, or take
// the address from a header that the client can send. A denial with such a *bypass* is undecided.

import { ipOf, parseIp, printRef } from '@kubewire/kube-model'
import { once } from '@kubewire/kube-model/internal'
import type { Model } from '@kubewire/nginx-gen'
import type { GatewayPort } from '@kubewire/nginx-gen/gateway'
import type { AddressRules } from '@kubewire/nginx-gen/internal'
import type { Doubt } from '../../cluster/doubt.ts'
import { invalidField } from '../../cluster/doubt-reason.ts'
import { addressRulesOfInstallation } from '../../cluster/installations.ts'
import { nodeAddressesOf, possibleNodeRanges, privateRanges } from '../../cluster/networks.ts'
import { boundaryAddresses, parseRanges, rangesContain, sampleInternetAddress } from '../clients/client.ts'
import type { ExplainContext } from '../explain-context.ts'
import { type EngineHop, type Hop, unknownHop } from '../hop.ts'
import { controllerSettingRef, type FixableSetting, type WebRequest } from '../web/web-request.ts'

/** The source ranges that deny a request. */
export interface AddressCheck {
  readonly model: Model
  readonly rules: AddressRules
  /** The allow and deny lists, besides `rules.ranges`. */
  readonly lists: readonly (readonly string[])[]
  /** The Gateway parameter that names the trusted proxies, if the controller's ConfigMap does not. */
  readonly trustSetting?: FixableSetting | undefined
  /** Reports whether a request from `address` gets past the denial. `proxy` is the peer, if it reports that address. */
  admits(address: string, proxy?: string): boolean
}

/** Returns the failing hop, or an `unknown` one if the client may get around it. */
export function doubtIfBypassable(
  context: ExplainContext,
  hop: Hop,
  request: WebRequest,
  check: AddressCheck,
): EngineHop {
  const bypass = context.ignoresBypasses
    ? undefined
    : findBypass(context, request, withRelease(context, request, check))
  if (bypass === undefined) return hop
  const { ranges = check.lists.flat(), needsLogin = false } = hop
  const what = `${hop.what}, but ${bypass.what}`
  return { ...unknownHop('route', { ...bypass, what, message: bypass.what, ranges, needsLogin }), isBypassable: true }
}

/** Returns the parameter with which a Gateway names its own trusted proxies, if it does. */
export function trustSettingOf({
  gateway,
  parameters,
}: Pick<GatewayPort, 'gateway' | 'parameters'>): FixableSetting | undefined {
  const fix = 'limit trusted-proxies to the addresses of your proxies'
  return parameters?.trustedProxies && { object: gateway, field: 'spec.infrastructure.parametersRef', fix }
}

/** Adds how an unrendered release learns the client's address. A ConfigMap in the input overrides its keys. */
function withRelease({ snapshot }: ExplainContext, { release }: WebRequest, check: AddressCheck): AddressCheck {
  if (release === undefined) return check
  const { namespace, name } = controllerSettingRef(check.model, '').object
  const rules = addressRulesOfInstallation(release.installation, snapshot.configMaps.get(name, namespace)?.data)
  if (rules.header === undefined)
    return { ...check, rules: { ...check.rules, usesProxyProtocol: rules.usesProxyProtocol } }
  const field = 'values.controller.config'
  return {
    ...check,
    rules: { ...rules, ranges: check.rules.ranges },
    trustSetting: { object: release.object, field, fix: 'limit proxy-real-ip-cidr to the addresses of your proxies' },
    // The model does not trust the proxy, so the request is simulated as coming from the reported address.
    admits: (address) => check.admits(address),
  }
}

function findBypass({ input }: ExplainContext, request: WebRequest, check: AddressCheck): Doubt | undefined {
  const { rules, admits } = check
  const { header, trustedProxies } = rules
  const client = request.clientIp?.text ?? sampleInternetAddress
  const snat = rules.usesProxyProtocol ? undefined : request.snatCause
  const nodeRanges = [...(snat?.balancer ? privateRanges : []), ...(snat?.isByNode ? possibleNodeRanges(input) : [])]
  const lists = [...check.lists, ...rules.ranges.map((range) => [range]), trustedProxies]
  const candidates = once(() => candidateAddresses([...lists, nodeRanges]))
  // A question that sets the header is about that one request.
  const isHeaderFree =
    header && !Object.keys(request.headers ?? {}).some((name) => name.toLowerCase() === header.toLowerCase())
  const forgedBy = (peer: string): string | undefined =>
    isHeaderFree && rangesContain(trustedProxies, peer)
      ? findAddress(candidates(), lists, (one) => admits(one, peer))
      : undefined
  const forged = forgedBy(client)
  if (forged !== undefined) {
    const { object, field, fix } = check.trustSetting ?? {
      ...controllerSettingRef(check.model, 'proxy-real-ip-cidr'),
      fix: 'limit proxy-real-ip-cidr to the addresses of your proxies',
    }
    return {
      what: `the client may send ${header}: ${forged}, which nginx trusts`,
      object,
      field,
      fix,
      reason: invalidField(field),
    }
  }
  if (snat === undefined) return undefined
  const { object, field, balancer } = snat
  if (balancer?.appendsClient && header !== undefined) return undefined
  const needsNodes = balancer === undefined && nodeAddressesOf(input.snapshot).length === 0
  const fix = needsNodes ? `${snat.fix}, or add the Nodes to the input if none has such an address` : snat.fix
  const cause = { object, field, fix, reason: invalidField(field) }
  const seen = (node: string): string =>
    balancer
      ? `behind the load balancer of ${printRef(object)}, nginx may see its address, such as ${node}`
      : `behind the traffic policy Cluster of ${printRef(object)}, nginx may see a node's address, such as ${node}`
  // A Service has IPv4 unless it asks otherwise.
  const families = [4, request.clientIp?.family]
  const nodes = candidates().filter((one) => rangesContain(nodeRanges, one) && families.includes(parseIp(one)?.family))
  const admitted = findAddress(nodes, lists, (node) => admits(node))
  if (admitted !== undefined) return { ...cause, what: `${seen(admitted)}, which it admits` }
  const trusted = findAddress(nodes, lists, (node) => forgedBy(node) !== undefined)
  return trusted === undefined ? undefined : { ...cause, what: `${seen(trusted)}, whose ${header} it trusts` }
}

type RangeLists = readonly (readonly string[])[]

/** Returns at least one address for each combination of the lists that contain it. */
function candidateAddresses(lists: RangeLists): readonly string[] {
  // A host address makes a better example than that of a network.
  const hosts = lists
    .flatMap(parseRanges)
    .flatMap(({ family, first, last }) => (first < last ? ipOf(family, first + 1n).text : []))
  return [...new Set([sampleInternetAddress, ...hosts, ...boundaryAddresses(lists.flat())])]
}

/** Returns the first address that passes `test`. Of those that the same lists contain, only one is tested. */
function findAddress(
  addresses: readonly string[],
  lists: RangeLists,
  test: (address: string) => boolean,
): string | undefined {
  const tested = new Set<string>()
  return addresses.find((address) => {
    const membership = [address.includes(':'), ...lists.map((list) => rangesContain(list, address))].join()
    if (tested.has(membership)) return false
    tested.add(membership)
    return test(address)
  })
}
