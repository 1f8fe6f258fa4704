// Decides whether a client is admitted, for `kubewire diff`. A network path (`AccessPath`) is one way from a client to
// a backend, such as through one Ingress class, with the source ranges and credentials that it requires. It is not a
// URL path. The result (`AccessAnswer`) includes guards: the protections, such as a rate limit, that still apply to an
// admitted client.

import { printPercent } from '@kubewire/kube-model'
import {
  type AuthPolicy,
  type Client,
  printUnmetRequirement,
  rangesContain,
  unmetRequirement,
} from '../../engine/clients/client.ts'
import { type AccessAnswer, type Guard, matchingGuard, mayBeAdmitted, notFoundAnswer } from './answer.ts'

/** One network path that a request or connection may take, with the conditions that a client must meet to use it. */
export interface AccessPath extends AuthPolicy {
  /** The result for a client that meets all the conditions. */
  readonly answer: AccessAnswer
  /** The fraction of requests that take this path. Default: 1. */
  readonly probability?: number
  /** The path is reachable only from the private network. */
  readonly isInternal?: boolean
  /** Source address filters. The client must pass all of them. */
  readonly addressFilters?: readonly AddressFilter[]
  /**
   * A filter whose effect `answer` already includes, so `evaluateClientAccess` does not apply it again. It appears in
   * `sourceRangesText`, and is used to choose further client addresses to test.
   */
  readonly alreadyAppliedFilter?: AddressFilter
}

/** An allowlist and a denylist of addresses and CIDRs. An empty `allowed` allows every address. */
export interface AddressFilter {
  readonly allowed: readonly string[]
  readonly denied?: readonly string[]
}

/** Returns all address filters of a path, including its `alreadyAppliedFilter`. */
export function addressFiltersOf({ addressFilters = [], alreadyAppliedFilter }: AccessPath): readonly AddressFilter[] {
  return alreadyAppliedFilter === undefined ? addressFilters : [...addressFilters, alreadyAppliedFilter]
}

/**
 * Combines the results of several paths for one client. The client can use any path that admits it, so the result has
 * only the guards that all such paths share, each at its most permissive level.
 */
export function evaluateClientAccess(
  paths: readonly AccessPath[],
  client: Client,
  answerWithoutPaths: AccessAnswer = notFoundAnswer,
): AccessAnswer {
  const sourceRanges = sourceRangesOf(paths)
  const answers = paths.map((accessPath) => ({
    ...evaluateOnPath(accessPath, client),
    sourceRanges,
    sourceRangesText: printRanges(accessPath),
    probability: accessPath.probability ?? 1,
  }))
  const admitting = answers.filter(mayBeAdmitted)
  // The result is based on a path that admits the client, otherwise on one where a protection denies it, otherwise on
  // any path.
  const baseAnswer =
    admitting[0] ?? answers.find(({ deniedBy }) => deniedBy !== undefined) ?? answers[0] ?? answerWithoutPaths
  if (answers.length < 2) return baseAnswer
  const objects = answers.flatMap((one) => one.objects ?? [])
  if (admitting.length === 0) return { ...baseAnswer, objects }
  // The text lists each distinct result. A result that only some requests get is followed by its percentage.
  const byText = Map.groupBy(answers, ({ text }) => text)
  const texts = [...byText].map(([text, matching]) => {
    const share = matching.reduce((sum, { probability }) => sum + probability, 0)
    return byText.size > 1 && share < 1 ? `${text} [${printPercent(share)}]` : text
  })
  return {
    ...baseAnswer,
    text: texts.sort().join(' or '),
    backends: admitting.flatMap(({ backends = [] }) => backends),
    guards: (baseAnswer.guards ?? []).flatMap((guard) => weakestSharedGuard(guard, admitting) ?? []),
    objects,
  }
}

/** Applies the network, source range and authentication conditions of one path to a client. */
function evaluateOnPath(
  { answer, isInternal, addressFilters = [], requirements = [], satisfiesAny }: AccessPath,
  client: Client,
): AccessAnswer {
  const rejected = (text: string, deniedBy?: string): AccessAnswer => ({
    outcome: 'not-admitted',
    text,
    deniedBy,
    rule: answer.rule,
    objects: answer.objects ?? [],
  })
  if (isInternal && !client.isOnPrivateNetwork) return rejected('is not reachable from the internet')
  if (!mayBeAdmitted(answer)) return answer
  for (const { allowed, denied = [] } of addressFilters) {
    if (rangesContain(denied, client.address)) return rejected(`denies ${denied.join(', ')}`, 'source ranges')
    if (allowed.length > 0 && !rangesContain(allowed, client.address))
      return rejected(`admits only ${allowed.join(', ')}`, 'source ranges')
  }
  const missing = unmetRequirement({ requirements, satisfiesAny }, client.credentials)
  return missing === undefined ? answer : rejected(printUnmetRequirement(missing), missing.kind)
}

function sourceRangesOf(paths: readonly AccessPath[]): NonNullable<AccessAnswer['sourceRanges']> {
  const filtersByPath = paths.filter(({ answer }) => answer.rule !== undefined).map(addressFiltersOf)
  const allowed = filtersByPath.flatMap((filters) => {
    const lists = filters.map((filter) => filter.allowed).filter(({ length }) => length > 0)
    // A client must be in every list of its path, so an entry of one list has no meaning on its own.
    return lists.length > 1 ? lists.map((list) => list.join(' or ')).join(' within ') : (lists[0] ?? 'any address')
  })
  return { allowed, denied: filtersByPath.flat().flatMap(({ denied = [] }) => denied) }
}

function printRanges(accessPath: AccessPath): string {
  const filters = addressFiltersOf(accessPath)
  const lists = filters.map(({ allowed }) => allowed.join(', ')).filter(Boolean)
  const excepted = filters.flatMap(({ denied = [] }) => denied).join(', ')
  return `${lists.join(' within ') || 'any client'}${excepted && ` except ${excepted}`}`
}

/** Returns the most permissive version of a guard among the answers, or `undefined` if one of them lacks the guard. */
function weakestSharedGuard(guard: Guard, answers: readonly AccessAnswer[]): Guard | undefined {
  const matching = answers.flatMap((answer) => matchingGuard(guard, answer) ?? [])
  return matching.length < answers.length
    ? undefined
    : matching.sort((a, b) => (b.permissiveness ?? 0) - (a.permissiveness ?? 0))[0]
}
