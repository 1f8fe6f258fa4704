// Tracks the UDP Service ports in the installed rules, so that the daemon knows when to clean up conntrack entries and
// which ones are stale. Unlike kube-proxy 1.37, it also reacts when only the Service changes, and it remembers removed
// destinations until their entries have been deleted.
//
// A destination is an `address:port` or a NodePort number. A "front end" is a Service port that is reachable there,
// together with its serving endpoints.
//
// A conntrack entry ("flow") is stale in three cases:
// - It sends a current destination's packets to anything but its serving endpoints, except at a NodePort that has none.
// - It still applies DNAT for a removed `address:port`.
// - It sends a removed NodePort's packets to one of its former endpoints.

import { joinHostPort } from '@kubewire/kube-model'
import { type BuiltRuleset, findChangedPorts } from './build-ruleset.ts'
import { parseUdpFrontEnds } from './listed-front-ends.ts'
import type { PortView } from './sections/section.ts'
import {
  type AddressPredicate,
  findFrontEndsOfFlow,
  indexUdpFrontEnds,
  repliesFromEndpoint,
  type TrackedFlow,
  type UdpDestinationKey,
  type UdpFrontEnd,
} from './stale-flows.ts'

/** Tracks the current and recently removed UDP destinations of one IP family. */
export interface UdpFlowTracker {
  /**
   * Records the UDP destinations in the rules of a previous run, given as the output of `iptables-save` or `nft list
   * table`. They count as removed unless the installed rules have them too.
   */
  recordPreviousRules(listing: string): void
  /**
   * Records that the kernel accepted these rules, and returns whether a conntrack cleanup is needed. All rulesets must
   * come from one `RulesetBuilder`. With `isFullSync`, all Service ports count as changed.
   */
  recordInstalledRules(built: BuiltRuleset, isFullSync: boolean): boolean
  /**
   * Returns a function that checks a conntrack entry against the installed rules. It gives the Service port's name if
   * the entry is stale, and otherwise `undefined`. `isNodePortAddress` reports whether an address serves NodePorts.
   */
  createStaleFlowCheck(isNodePortAddress: AddressPredicate): (flow: TrackedFlow) => string | undefined
  /**
   * Call this when a cleanup starts, and call the returned function if it succeeds. That function forgets the
   * destinations that were removed before the cleanup started.
   */
  beginCleanUp(): () => void
}

// Limits the number of remembered destinations, in case cleanups keep failing.
const maxRemovedDestinations = 10_000

/** Creates a tracker that knows no Service port yet. */
export function createUdpFlowTracker(): UdpFlowTracker {
  // Maps each destination that earlier rules had to its former Service ports. If the installed rules contain the
  // destination again, they take precedence over this map.
  const removedDestinations = new Map<UdpDestinationKey, readonly UdpFrontEnd[]>()
  let lastInstalled: BuiltRuleset | undefined
  const rememberRemoved = (key: UdpDestinationKey, frontEnds: readonly UdpFrontEnd[]): void => {
    removedDestinations.set(key, frontEnds)
    for (const oldest of removedDestinations.keys()) {
      if (removedDestinations.size <= maxRemovedDestinations) break
      removedDestinations.delete(oldest)
    }
  }
  return {
    recordPreviousRules(listing) {
      for (const [key, frontEnds] of parseUdpFrontEnds(listing)) rememberRemoved(key, frontEnds)
    },
    recordInstalledRules(built, isFullSync) {
      const changes =
        isFullSync || lastInstalled === undefined
          ? [{ before: lastInstalled?.ports ?? [], after: built.ports }]
          : findChangedPorts(lastInstalled, built)
      lastInstalled = built
      const before = changes.flatMap((change) => change.before.filter(isUdp))
      const after = changes.flatMap((change) => change.after.filter(isUdp))
      const remainingFrontEnds = indexUdpFrontEnds(after)
      for (const [key, frontEnds] of indexUdpFrontEnds(before))
        if (!remainingFrontEnds.has(key)) rememberRemoved(key, frontEnds)
      const changedUdpPorts = [...before, ...after]
      if (isFullSync) return changedUdpPorts.length > 0 || removedDestinations.size > 0
      // A partial sync needs a cleanup only if a changed port has or had endpoints. A Service that arrives before its
      // EndpointSlices is thus checked once they arrive.
      return changedUdpPorts.some(({ all: allEndpoints }) => allEndpoints.length > 0)
    },
    createStaleFlowCheck(isNodePortAddress) {
      const ports = lastInstalled?.ports.filter(isUdp) ?? []
      const installedFrontEnds = indexUdpFrontEnds(ports)
      // `installedFrontEnds` omits NodePorts that have no serving endpoint. This set has all NodePorts.
      const nodePorts = new Set(ports.map(({ facts: portInfo }) => portInfo.nodePort))
      return (flow) => {
        const currentFrontEnds = findFrontEndsOfFlow(flow, installedFrontEnds, isNodePortAddress)
        if (currentFrontEnds.length > 0)
          return repliesFromEndpoint(flow, currentFrontEnds) ? undefined : currentFrontEnds[0]?.servicePort
        if (flow.protocol !== 'udp') return undefined
        return findRemovedServicePort(flow, removedDestinations, nodePorts, isNodePortAddress)
      }
    },
    beginCleanUp() {
      const removedAtStart = [...removedDestinations]
      return () => {
        // A destination that was removed again during the cleanup has a new list of front ends, and is kept.
        for (const [key, frontEnds] of removedAtStart)
          if (removedDestinations.get(key) === frontEnds) removedDestinations.delete(key)
      }
    },
  }
}

/**
 * Checks a UDP entry whose destination has no front end in the installed rules. Returns the name of the Service port
 * that used to be there if the entry is stale.
 */
function findRemovedServicePort(
  flow: TrackedFlow,
  removedDestinations: ReadonlyMap<UdpDestinationKey, readonly UdpFrontEnd[]>,
  currentNodePorts: ReadonlySet<number | undefined>,
  isNodePortAddress: AddressPredicate,
): string | undefined {
  const destination = joinHostPort(flow.destination, flow.destinationPort)
  const wasTranslated = joinHostPort(flow.replySource, flow.replySourcePort) !== destination
  // An entry without DNAT does not point to a former endpoint, so it is kept.
  if (!wasTranslated) return undefined
  const byAddress = removedDestinations.get(destination)
  if (byAddress !== undefined) return byAddress[0]?.servicePort
  // As in kube-proxy, keep the entries of a NodePort that still exists but has lost its endpoints.
  if (currentNodePorts.has(flow.destinationPort)) return undefined
  // Another program may DNAT the same port number, so delete only entries that point to a former endpoint.
  const byNodePort = findFrontEndsOfFlow(flow, removedDestinations, isNodePortAddress)
  return byNodePort.find((frontEnd) => repliesFromEndpoint(flow, [frontEnd]))?.servicePort
}

function isUdp({ facts: portInfo }: PortView): boolean {
  return portInfo.protocol === 'UDP'
}
