// Follows the installed rulesets, to know when conntrack entries need a clean-up and which are stale. Unlike kube-proxy
// 1.37 it also reacts to changes of the Service alone, and remembers removed addresses until their entries are gone.

import { joinHostPort } from '@kubewire/kube-model'
import { type BuiltRuleset, changedPorts } from './build-ruleset.ts'
import type { PortView } from './sections/section.ts'
import { type FrontEnd, frontEndOf, frontEndsOf, type TrackedFlow } from './stale-flows.ts'

/** The UDP Service ports of one address family over time. */
export interface UdpFlowTracker {
  /** Records that the kernel accepted these rules, all from one builder. Returns whether a clean-up is due. */
  installed(built: BuiltRuleset, isFull: boolean): boolean
  /** A function that names the Service port of a stale flow, by the rules installed now. */
  staleFinder(): (flow: TrackedFlow) => string | undefined
  /** Call the result when a clean-up that starts now has succeeded. It forgets the addresses removed so far. */
  beginCleanUp(): () => void
}

// Bounds the memory while every clean-up fails.
const maxRemoved = 10_000

/** Starts without any port. */
export function createUdpFlowTracker(): UdpFlowTracker {
  const removed = new Map<string | number, FrontEnd>()
  let last: BuiltRuleset | undefined
  return {
    installed(built, isFull) {
      const changes =
        isFull || last === undefined ? [{ before: last?.ports ?? [], after: built.ports }] : changedPorts(last, built)
      last = built
      const before = changes.flatMap((change) => change.before.filter(isUdp))
      const after = changes.flatMap((change) => change.after.filter(isUdp))
      // COMPAT: a NodePort that only lost its endpoints keeps its flows.
      const kept = new Set([...frontEndsOf(after).keys(), ...after.map(({ facts }) => facts.nodePort)])
      for (const [key, frontEnd] of frontEndsOf(before)) if (!kept.has(key)) removed.set(key, frontEnd)
      for (const key of removed.keys()) if (removed.size > maxRemoved) removed.delete(key)
      // A Service may arrive before its EndpointSlices, and its flows are judged when they do.
      return [...before, ...after].some(({ all }) => isFull || all.length > 0)
    },
    staleFinder() {
      const current = frontEndsOf(last?.ports ?? [])
      return (flow) => {
        if (flow.protocol !== 'udp') return undefined
        const reply = joinHostPort(flow.replySource, flow.replySourcePort)
        const frontEnd = frontEndOf(flow, current)
        if (frontEnd !== undefined) return frontEnd.serving.has(reply) ? undefined : frontEnd.servicePort
        const destination = joinHostPort(flow.destination, flow.destinationPort)
        if (reply === destination) return undefined
        // A former NodePort is only a number, which another program may translate too.
        const nodePort = removed.get(flow.destinationPort)
        return (removed.get(destination) ?? (nodePort?.serving.has(reply) ? nodePort : undefined))?.servicePort
      }
    },
    beginCleanUp() {
      const known = [...removed]
      return () => {
        for (const [key, frontEnd] of known) if (removed.get(key) === frontEnd) removed.delete(key)
      }
    },
  }
}

function isUdp({ facts }: PortView): boolean {
  return facts.protocol === 'UDP'
}
