// Sends the same requests from the same clients to both sides of a diff (the old and the new configuration), and passes
// each pair of answers to `classify`. An entry point is an Ingress class or Gateway that receives a request. Used by
// `diff` and `ingress compare`.
//
// A network path (`AccessPath`) is one way from a client through an entry point, with the source ranges and credentials
// that it requires. It is not a URL path. `answerFor` gives the result for one client over a list of such paths.

import type { SimulatedRequest } from '@kubewire/nginx-gen'
import { type Client, outsideAddress } from '../../engine/client.ts'
import { type AccessAnswer, type AccessPath, answerFor, filtersOf } from '../evaluate/answer.ts'
import type { PathsByEntryPoint, RequestEvaluator } from '../evaluate/entry-points.ts'
import { addressesAround, credentialSets } from '../samples/clients.ts'
import type { HostRequests } from '../samples/sample-requests.ts'
import { type ClassifyContext, classify, type DiffFinding } from './classify.ts'

/** A finding, with the request, the client and the two answers that produced it. */
export interface RequestFinding {
  readonly hostname: string
  readonly request: SimulatedRequest
  readonly client: Client
  readonly oldAnswer: AccessAnswer
  readonly newAnswer: AccessAnswer
  readonly finding: DiffFinding
  /**
   * True if another Ingress class or Gateway also serves the URL with its own rule. Each has its own address, so the
   * two answers apply only at the address of the one that was compared.
   */
  readonly isAtOneAddress: boolean
  /** The network paths that were compared, from both sides. */
  readonly paths: readonly AccessPath[]
}

/** One request to one scheme and port, with the entry points that receive it on each side. */
interface SentRequest {
  readonly request: SimulatedRequest
  readonly before: PathsByEntryPoint
  readonly after: PathsByEntryPoint
}

/**
 * Returns all findings for one host. Each request is sent once from every kind of client that the source ranges and
 * authentication settings treat differently. The simplest requests and clients come first.
 */
export function classifyHost(
  { hostname, sockets, requests }: HostRequests,
  [evaluateOld, evaluateNew]: readonly [RequestEvaluator, RequestEvaluator],
  baseContext: Pick<ClassifyContext, 'oldWorkloads' | 'isExact' | 'mayBeServedUnseen'>,
): readonly RequestFinding[] {
  const requestsByAddress = requests.flatMap((sample) => {
    const send = (clientAddress: string): readonly SentRequest[] =>
      sockets.map((socket) => {
        const request = { ...socket, ...sample }
        return {
          request,
          before: evaluateOld({ ...request, clientAddress }),
          after: evaluateNew({ ...request, clientAddress }),
        }
      })
    // A first request from the internet reveals the source ranges, which determine the other client addresses to test.
    const first = send(outsideAddress)
    return addressesFor(first.flatMap(pathsOfBoth)).map((address) => ({
      address,
      sent: address === outsideAddress ? first : send(address),
    }))
  })
  const context: ClassifyContext = { kind: 'entry', ...baseContext }
  return requestsByAddress.flatMap(({ address, sent }) =>
    clientsAt(address, sent.flatMap(pathsOfBoth)).flatMap((client) =>
      sent.flatMap((one) =>
        compareRequest(one, sent, client, context).map((compared) => ({ hostname, client, ...compared })),
      ),
    ),
  )
}

/** Returns one client address for each group of addresses that the source ranges of these paths treat alike. */
export function addressesFor(paths: readonly AccessPath[]): readonly string[] {
  return addressesAround(paths.flatMap(filtersOf).flatMap(({ allowed, denied = [] }) => [allowed, denied]))
}

/**
 * Returns one client at `address` for each combination of network (internet or private) and credentials that these
 * paths may treat differently. Within a network, the clients with the fewest credentials come first.
 */
export function clientsAt(address: string, paths: readonly AccessPath[]): readonly Client[] {
  const networks = paths.some(({ isInternal }) => isInternal) ? [false, true] : [false]
  const sets = credentialSets(paths.flatMap(({ requirements = [] }) => requirements))
  return networks.flatMap((isOnPrivateNetwork) =>
    sets.map((credentials) => ({ address, isOnPrivateNetwork, credentials })),
  )
}

const pathsOf = (entryPoints: PathsByEntryPoint): readonly AccessPath[] => [...new Set(entryPoints.values())].flat()
const pathsOfBoth = ({ before, after }: SentRequest): readonly AccessPath[] => [...pathsOf(before), ...pathsOf(after)]

/** Compares one client's request. `onAllSockets` has the same request on every scheme and port, including this one. */
function compareRequest(
  { request, before, after }: SentRequest,
  onAllSockets: readonly SentRequest[],
  client: Client,
  context: ClassifyContext,
): readonly Omit<RequestFinding, 'hostname' | 'client'>[] {
  const ofOtherScheme = onAllSockets.filter((one) => one.request.scheme !== request.scheme)
  const answerOnOtherScheme = (side: 'before' | 'after'): AccessAnswer =>
    answerFor(
      ofOtherScheme.flatMap((one) => pathsOf(one[side])),
      client,
    )
  const schemes = {
    isSecure: request.scheme === 'https',
    oldOtherScheme: answerOnOtherScheme('before'),
    newOtherScheme: answerOnOtherScheme('after'),
  }
  // A client can choose its entry point, so each is compared separately. Otherwise an open one would hide a change at
  // another.
  const keptEntryPoints = [...before.keys()].filter((name) => after.has(name))
  const hasRemoved = keptEntryPoints.length < before.size
  const hasAdded = keptEntryPoints.length < after.size
  const pairs = keptEntryPoints.map((name) => [before.get(name) ?? [], after.get(name) ?? []])
  // Added and removed entry points have no counterpart, so also compare all entry points together.
  if (hasRemoved || hasAdded) pairs.push([pathsOf(before), pathsOf(after)])
  const comparePaths = (
    oldPaths: readonly AccessPath[],
    newPaths: readonly AccessPath[],
    { isEntryPointGone }: { readonly isEntryPointGone: boolean },
  ): ReturnType<typeof compareRequest> => {
    const answers = { oldAnswer: answerFor(oldPaths, client), newAnswer: answerFor(newPaths, client) }
    const findings = classify(answers.oldAnswer, answers.newAnswer, { ...context, schemes, isEntryPointGone })
    if (findings.length === 0) return []
    const paths = [...oldPaths, ...newPaths]
    const sources = new Set(paths.map(({ answer }) => answer.rule?.source))
    const isAtOneAddress = pathsOfBoth({ request, before, after }).some(
      ({ answer: { rule } }) => rule && !sources.has(rule.source),
    )
    return findings.map((finding) => ({ request, ...answers, finding, paths, isAtOneAddress }))
  }
  // If entry points were removed and none was added, their clients may lose access. Check each removed entry point,
  // unless a remaining one replaces it.
  const isReplaced = (paths: readonly AccessPath[]): boolean => pathsOf(after).some((path) => takesOver(path, paths))
  const removedEntryPoints = hasAdded
    ? []
    : [...before].filter(([name, paths]) => !after.has(name) && !isReplaced(paths))
  return [
    ...pairs.flatMap(([oldPaths = [], newPaths = []]) => comparePaths(oldPaths, newPaths, { isEntryPointGone: false })),
    ...removedEntryPoints.flatMap(([, oldPaths]) => comparePaths(oldPaths, pathsOf(after), { isEntryPointGone: true })),
  ]
}

/**
 * Reports whether a network path through another entry point replaces one of the `deleted` ones. That entry point has a
 * different address, so it counts only if it looks like a migration. It must lead to the same Service, and its rule
 * must belong to a Gateway API route or have the same URL path.
 */
function takesOver({ answer }: AccessPath, deleted: readonly AccessPath[]): boolean {
  return deleted.some(({ answer: { rule, backends } }) => {
    // Unknown backends are assumed to match.
    const isStillReached = ({ service }: { readonly service: string }): boolean =>
      answer.backends === undefined || answer.backends.some((backend) => backend.service === service)
    const sharesService = backends === undefined || backends.some(isStillReached)
    return sharesService && (answer.rule?.isRoute || answer.rule?.path === rule?.path)
  })
}
