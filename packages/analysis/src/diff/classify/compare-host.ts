// Sends the same requests from the same clients to both sides of a diff (the old and the new configuration), and passes
// each pair of answers to `classifyDifference`, which reports how they differ as findings. An entry point is an Ingress
// class or Gateway that receives a request.
//
// A network path (`AccessPath`) is one way from a client through an entry point, with the source ranges and credentials
// that it requires. It is not a URL path. `evaluateClientAccess` gives the result for one client over a list of such
// paths.

import type { SimulatedRequest } from '@kubewire/nginx-gen'
import { type Client, sampleInternetAddress } from '../../engine/clients/client.ts'
import { type AccessPath, addressFiltersOf, evaluateClientAccess } from '../evaluate/access-path.ts'
import type { AccessAnswer } from '../evaluate/answer.ts'
import type { PathsByEntryPoint, RequestEvaluator } from '../evaluate/entry-points.ts'
import { sampleAddressesForCidrs, sampleCredentialSets } from '../samples/clients.ts'
import type { HostRequests } from '../samples/sample-requests.ts'
import { classifyDifference } from './classify.ts'
import type { ClassifyContext, DiffFinding } from './diff-finding.ts'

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
  readonly isAlsoServedElsewhere: boolean
  /** The network paths that were compared, from both sides. */
  readonly paths: readonly AccessPath[]
}

/** One request to one scheme and port, with the entry points that receive it on each side. */
interface EvaluatedRequest {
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
  evaluators: readonly [before: RequestEvaluator, after: RequestEvaluator],
  baseContext: Pick<ClassifyContext, 'workloadPorts' | 'reportsChangedDenials' | 'mayBeServedElsewhere'>,
): readonly RequestFinding[] {
  const requestsByAddress = requests.flatMap((sample) => sendFromEachAddress(sample, sockets, evaluators))
  // The kind `entry` makes `classifyDifference` compare whether an external client is admitted.
  const context: ClassifyContext = { checkKind: 'entry', ...baseContext }
  const findings: RequestFinding[] = []
  for (const { address, onAllSockets } of requestsByAddress)
    for (const client of sampleClientsAt(address, onAllSockets.flatMap(pathsOfBothSides)))
      for (const sent of onAllSockets) {
        const schemes = otherSchemeAnswers(sent.request, onAllSockets, client)
        for (const compared of compareRequest(sent, client, { ...context, schemes }))
          findings.push({ hostname, client, ...compared })
      }
  return findings
}

/** Sends a request to every socket (scheme and port) of both sides, from each address that may matter. */
function sendFromEachAddress(
  sample: HostRequests['requests'][number],
  sockets: HostRequests['sockets'],
  [evaluateOld, evaluateNew]: readonly [RequestEvaluator, RequestEvaluator],
): readonly { readonly address: string; readonly onAllSockets: readonly EvaluatedRequest[] }[] {
  const sendFrom = (clientAddress: string): readonly EvaluatedRequest[] =>
    sockets.map((socket) => {
      const request = { ...socket, ...sample }
      return {
        request,
        before: evaluateOld({ ...request, clientAddress }),
        after: evaluateNew({ ...request, clientAddress }),
      }
    })
  // A first request from the internet reveals the source ranges, which determine the other client addresses to test.
  const fromInternet = sendFrom(sampleInternetAddress)
  return sampleClientAddresses(fromInternet.flatMap(pathsOfBothSides)).map((address) => ({
    address,
    onAllSockets: address === sampleInternetAddress ? fromInternet : sendFrom(address),
  }))
}

/** Returns one client address for each group of addresses that the source ranges of these paths treat alike. */
export function sampleClientAddresses(paths: readonly AccessPath[]): readonly string[] {
  return sampleAddressesForCidrs(
    paths.flatMap(addressFiltersOf).flatMap(({ allowed, denied = [] }) => [allowed, denied]),
  )
}

/**
 * Returns one client at `address` for each combination of network (internet or private) and credentials that these
 * paths may treat differently. Within a network, the clients with the fewest credentials come first.
 */
export function sampleClientsAt(address: string, paths: readonly AccessPath[]): readonly Client[] {
  const networks = paths.some(({ isInternal }) => isInternal) ? [false, true] : [false]
  const sets = sampleCredentialSets(paths.flatMap(({ requirements = [] }) => requirements))
  return networks.flatMap((isOnPrivateNetwork) =>
    sets.map((credentials) => ({ address, isOnPrivateNetwork, credentials })),
  )
}

const pathsOf = (entryPoints: PathsByEntryPoint): readonly AccessPath[] => [...new Set(entryPoints.values())].flat()
const pathsOfBothSides = ({ before, after }: EvaluatedRequest): readonly AccessPath[] => [
  ...pathsOf(before),
  ...pathsOf(after),
]

/**
 * Returns the client's answers over the other scheme, with which `classifyDifference` recognizes a move to or from
 * HTTPS.
 */
function otherSchemeAnswers(
  request: SimulatedRequest,
  onAllSockets: readonly EvaluatedRequest[],
  client: Client,
): NonNullable<ClassifyContext['schemes']> {
  const ofOtherScheme = onAllSockets.filter((one) => one.request.scheme !== request.scheme)
  const answerOnOtherScheme = (side: 'before' | 'after'): AccessAnswer =>
    evaluateClientAccess(
      ofOtherScheme.flatMap((one) => pathsOf(one[side])),
      client,
    )
  return {
    isHttps: request.scheme === 'https',
    oldOtherSchemeAnswer: answerOnOtherScheme('before'),
    newOtherSchemeAnswer: answerOnOtherScheme('after'),
  }
}

/** Compares one client's request at each entry point. */
function compareRequest(
  sent: EvaluatedRequest,
  client: Client,
  context: ClassifyContext,
): readonly Omit<RequestFinding, 'hostname' | 'client'>[] {
  return pathsToCompare(sent).flatMap(({ oldPaths, newPaths, isEntryPointGone }) => {
    const answers = {
      oldAnswer: evaluateClientAccess(oldPaths, client),
      newAnswer: evaluateClientAccess(newPaths, client),
    }
    const findings = classifyDifference(answers.oldAnswer, answers.newAnswer, { ...context, isEntryPointGone })
    if (findings.length === 0) return []
    const paths = [...oldPaths, ...newPaths]
    // A rule outside this set answers at an entry point that is not compared here.
    const comparedRules = new Set(paths.map(({ answer }) => answer.rule?.ruleId))
    const isAlsoServedElsewhere = pathsOfBothSides(sent).some(
      ({ answer: { rule } }) => rule && !comparedRules.has(rule.ruleId),
    )
    return findings.map((finding) => ({ request: sent.request, ...answers, finding, paths, isAlsoServedElsewhere }))
  })
}

interface PathComparison {
  readonly oldPaths: readonly AccessPath[]
  readonly newPaths: readonly AccessPath[]
  /** `oldPaths` are those of a removed entry point, and `newPaths` those of all remaining ones. */
  readonly isEntryPointGone: boolean
}

/**
 * Pairs the old paths with the new ones. A client can choose its entry point, so each is compared separately. Otherwise
 * an entry point that admits the client on both sides would hide a change at another.
 */
function pathsToCompare({ before, after }: EvaluatedRequest): readonly PathComparison[] {
  const comparisons: PathComparison[] = []
  for (const [name, oldPaths] of before) {
    const newPaths = after.get(name)
    if (newPaths !== undefined) comparisons.push({ oldPaths, newPaths, isEntryPointGone: false })
  }
  const hasRemoved = comparisons.length < before.size
  const hasAdded = comparisons.length < after.size
  if (!hasRemoved && !hasAdded) return comparisons
  // Added and removed entry points have no counterpart, so also compare all entry points together. For example, if
  // `Gateway shop/edge` replaces `class nginx`, the old paths of the class are compared with the new ones of the
  // Gateway.
  const newPaths = pathsOf(after)
  comparisons.push({ oldPaths: pathsOf(before), newPaths, isEntryPointGone: false })
  if (hasAdded) return comparisons
  return [...comparisons, ...comparisonsForRemovedEntryPoints(before, after, newPaths)]
}

/** The clients of a removed entry point may lose access, so each is checked unless a remaining one replaces it. */
function comparisonsForRemovedEntryPoints(
  before: PathsByEntryPoint,
  after: PathsByEntryPoint,
  newPaths: readonly AccessPath[],
): readonly PathComparison[] {
  const comparisons: PathComparison[] = []
  for (const [name, oldPaths] of before)
    if (!after.has(name) && !newPaths.some((path) => replacesRemovedPath(path, oldPaths)))
      comparisons.push({ oldPaths, newPaths, isEntryPointGone: true })
  return comparisons
}

/**
 * Reports whether a network path through another entry point replaces one of `removedPaths`. That entry point has a
 * different address, so it counts only if it looks like a migration. It must lead to the same Service, and its rule
 * must belong to a Gateway API route or have the same URL path.
 */
function replacesRemovedPath({ answer }: AccessPath, removedPaths: readonly AccessPath[]): boolean {
  return removedPaths.some(({ answer: { rule, backends } }) => {
    // Unknown backends are assumed to match.
    const isStillReached = ({ service }: { readonly service: string }): boolean =>
      answer.backends === undefined || answer.backends.some((backend) => backend.service === service)
    const sharesService = backends === undefined || backends.some(isStillReached)
    return sharesService && (answer.rule?.isGatewayApiRoute || answer.rule?.path === rule?.path)
  })
}
