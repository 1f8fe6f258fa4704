// Interprets what `explain --probe` observed for one client: the lookup, the reply from the destination, and whether a
// backend explains that reply.
//
// The results are hops, the steps of the connection's path. A hop's verdict is `reaches`, `fails`, `partly` (only some
// connections fail) or `unknown`.
//
// `exchanges` has the client's request to the destination, and the redirects that were followed. Backends are also
// checked separately: directly from the Pod that normally calls them, and through a port-forward.

import { summarizeTrafficShares } from '../engine/combine-paths.ts'
import type { Hop } from '../engine/hop.ts'
import { type CandidateCauses, diagnoseBackend } from './diagnose-backend.ts'
import { diagnoseConnection, diagnoseHttpProxy } from './diagnose-connection.ts'
import { diagnoseDnsLookup, resolvesAwayFromController } from './diagnose-name.ts'
import type { PathObservations, ProbeExchange, ProbeObservations } from './observe.ts'
import { hasMeshSidecar, type ProbePlan } from './plan-probe.ts'
import { isConnected, isSuccess, type ProbeReply } from './read-output.ts'
import { classifyRedirect } from './redirects.ts'

/** The observed hops of one client's connection. */
export interface PathDiagnosis {
  readonly hops: readonly Hop[]
  /** True if the connection was observed to work end to end. */
  readonly worksEndToEnd: boolean
  readonly notes: readonly string[]
}

/** Returns the hops of the DNS lookup, the connection to the destination and the backends, normally in that order. */
export function diagnosePath(
  plan: ProbePlan,
  observations: PathObservations,
  backendObservations: ProbeObservations['backendObservations'],
  candidateCauses: CandidateCauses,
): PathDiagnosis {
  const { clientPath, exchanges } = observations
  const lastExchange = exchanges.at(-1)
  const worksEndToEnd =
    lastExchange !== undefined && isSuccess(lastExchange.reply) && isEndToEnd(observations, lastExchange)
  // For a destination outside the cluster, direct connections may be blocked on purpose, with an HTTP proxy as the
  // intended route.
  const isOutsideCluster = clientPath.service === undefined && clientPath.totalBackendCount === 0
  const proxyHop = isOutsideCluster ? diagnoseHttpProxy(observations) : undefined
  if (proxyHop !== undefined) return { hops: [proxyHop], worksEndToEnd: false, notes: [] }
  const hopPerBackend = diagnoseEachBackend(observations, backendObservations, candidateCauses)
  // `summarizeTrafficShares` reduces the hops of several alternatives, here the endpoints, to those of the worst one.
  const pathPerBackend = hopPerBackend.map((hop) => [hop])
  const { hops: backendHops, notes } = worksEndToEnd
    ? combineDespiteSuccess(observations, hopPerBackend)
    : { hops: summarizeTrafficShares(pathPerBackend, 'endpoints'), notes: [] }
  const dnsHop = diagnoseDnsLookup(plan.context, observations)
  const connectionHops = diagnoseConnection({
    plan,
    observations,
    backendObservations,
    dnsHop,
    backendHops,
    candidateCauses,
  })
  // If the cluster IP is unreachable too, list the DNS failure last: a broken kube-proxy or network also breaks the
  // cluster DNS.
  const isDnsSecondary =
    dnsHop?.verdict === 'fails' &&
    observations.clusterIpReply !== undefined &&
    !isConnected(observations.clusterIpReply)
  const hops = [...connectionHops, ...backendHops]
  if (isDnsSecondary) hops.push(dnsHop)
  else if (dnsHop !== undefined) hops.unshift(dnsHop)
  return { hops, worksEndToEnd, notes }
}

/** Returns one hop for each backend about which something was observed. */
function diagnoseEachBackend(
  { clientPath, exchanges, directReplyByBackend }: PathObservations,
  backendObservations: ProbeObservations['backendObservations'],
  candidateCauses: CandidateCauses,
): readonly Hop[] {
  const lastExchange = exchanges.at(-1)
  return clientPath.backends.flatMap((backend) => {
    const observed = backendObservations.get(backend) ?? {}
    const hop = diagnoseBackend(clientPath, backend, directReplyByBackend.get(backend), observed, candidateCauses)
    if (hop === undefined) return []
    if (lastExchange === undefined) {
      // The client sent no request. If the path or protocol that the controller would send to the backend was only
      // guessed, a failure attributed to the route may be false, so report it as unknown.
      const blamesRoute = hop.verdict === 'fails' && hop.cause?.object === candidateCauses.route
      return blamesRoute && backend.isRequestGuessed ? { ...hop, verdict: 'unknown' as const } : hop
    }
    const isConfirmed =
      hop.verdict === 'unknown' &&
      confirmsFailure(lastExchange.reply, directReplyByBackend.get(backend), observed.portForwardReply)
    return isConfirmed ? { ...hop, verdict: 'fails' as const } : hop
  })
}

/** Combines the backends' hops when the client's request worked, so that none of them can be an outright failure. */
function combineDespiteSuccess(
  { clientPath, directReplyByBackend }: PathObservations,
  hopPerBackend: readonly Hop[],
): Pick<PathDiagnosis, 'hops' | 'notes'> {
  const allBackendsFail =
    hopPerBackend.length === clientPath.totalBackendCount && hopPerBackend.every(({ verdict }) => verdict !== 'reaches')
  // The backend checks may differ from real traffic if a controller is in between, or if they only used port-forwards.
  // If all such checks failed, ignore them.
  const mayChecksDiffer =
    clientPath.controller !== undefined || [...directReplyByBackend.values()].every((reply) => reply === undefined)
  if (allBackendsFail && mayChecksDiffer) {
    const first = hopPerBackend.slice(0, 1)
    return { hops: [], notes: first.map(({ what }) => `the connection works, although when asked directly, ${what}`) }
  }
  // Count each backend that was not observed as passing (an empty path).
  const unobservedPaths: Hop[][] = Array.from({ length: clientPath.totalBackendCount - hopPerBackend.length }, () => [])
  const hops = summarizeTrafficShares([...hopPerBackend.map((hop) => [hop]), ...unobservedPaths], 'endpoints').map(
    (hop): Hop =>
      hop.verdict === 'fails' ? { ...hop, verdict: 'partly', what: `one connection worked, but ${hop.what}` } : hop,
  )
  return { hops, notes: [] }
}

/** Reports whether the reply to the client's request confirms a failure that the checks of a backend only suggest. */
function confirmsFailure(
  clientReply: ProbeReply,
  directReply: ProbeReply | undefined,
  portForwardReply: ProbeReply | undefined,
): boolean {
  if (portForwardReply?.outcome === 'refused') return !isSuccess(clientReply)
  // `silent` means that the backend accepted the connection but did not reply in time, which a proxy reports as 504.
  const isBackendSilent = directReply?.outcome === 'silent' || portForwardReply?.outcome === 'silent'
  return isBackendSilent && clientReply.status === 504
}

/**
 * Reports whether a successful reply came from the final destination. A proxy can accept a connection or send a
 * redirect regardless of its backends.
 */
function isEndToEnd(observations: PathObservations, { check, reply }: ProbeExchange): boolean {
  const { client, controller, totalBackendCount } = observations.clientPath
  // If the name resolves to none of the controller's addresses, the reply may come from another server.
  if (resolvesAwayFromController(observations)) return false
  // A redirect is final only if it comes from the application and leads to another host.
  if (reply.location !== undefined) return !controller && classifyRedirect(check, reply.location).kind === 'away'
  // `open` means a bare TCP connection without a request.
  if (reply.outcome !== 'open') return true
  if (check.kind !== 'tcp' || controller !== undefined) return false
  // From this machine (`here`), a load balancer may be in front of the backends. In a Pod, a mesh sidecar may be.
  if (client === 'here') return totalBackendCount === 0
  return client === undefined || !hasMeshSidecar(client)
}
