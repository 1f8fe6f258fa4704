// Defines `AccessAnswer`, which says whether a client is admitted and what it reaches. `kubewire diff` computes one
// answer for the old input and one for the new input (the two sides), and compares them. HTTP requests, open ports and
// Pod-to-Pod connections all use this form, whether the input is manifests or a running program's configuration.
//
// A protection is a restriction on clients, such as source ranges, authentication or a rate limit. A loss is a
// protection that is missing or weaker on the new side.

import { groupBy, type ObjectRef, printPercent } from '@kubewire/kube-model'
import {
  type AuthPolicy,
  type Client,
  printUnmetRequirement,
  rangesContain,
  unmetRequirement,
} from '../../engine/client.ts'

/** Whether one client is admitted, and which backends it reaches. */
export interface AccessAnswer {
  /** `partly` means that only some connections succeed, and `unknown` that the input does not determine the result. */
  readonly outcome: 'admitted' | 'partly' | 'unknown' | 'not-admitted'
  /** The result as text, such as `answers 403`. */
  readonly text: string
  /** For `not-admitted`: the protection that denies the client. Absent if there is nothing to connect to. */
  readonly deniedBy?: string | undefined
  /** For `not-admitted`: the HTTP status, if the controller responds without a backend. */
  readonly status?: number
  /** For `not-admitted`: the target of a redirect. `https` means the same host and path over TLS. */
  readonly redirect?: 'https' | 'elsewhere'
  /** The node port, if the Service sets it explicitly. */
  readonly nodePort?: number | undefined
  /**
   * For `unknown`: the reasons for the uncertainty. If only the new side has a reason, the change may break the
   * connection.
   */
  readonly uncertainties?: readonly string[]
  /** The source ranges that the network path allows, such as `10.0.0.0/8` or `any client`. */
  readonly sourceRangesText?: string
  readonly backends?: readonly ReachedBackend[]
  /** The protections that still apply to an admitted client. */
  readonly guards?: readonly Guard[]
  /** Headers and settings that do not affect access, by name. */
  readonly details?: { readonly [name: string]: string | undefined }
  readonly rule?: MatchedRule | undefined
  /** The objects whose fields may have determined the result. */
  readonly objects?: readonly ObjectRef[]
}

/** The Ingress rule, route rule or port that matches a client's request. */
export interface MatchedRule {
  /** The rule's path as written in the manifest. Empty for a port. */
  readonly path: string
  /** Describes what serves the client, such as `Ingress shop/web, class nginx` or `a public load balancer`. */
  readonly servedBy: string
  /** Identifies the rule, such as `HTTPRoute shop/web spec.rules[0]`. */
  readonly ruleId?: string
  /** The number of match conditions besides a path prefix: an exact path, a method, headers and query parameters. */
  readonly conditionCount?: number
  readonly isGatewayApiRoute?: boolean
  /** The route's Gateway is not in the input, so the handling of plain HTTP is unknown. */
  readonly isOnAssumedGateway?: boolean
  /** For a route: the index of the rule in `spec.rules`. */
  readonly index?: number
  /** The rule has no certificate of its own, and serves HTTPS only with the controller's default certificate. */
  readonly lacksCertificate?: boolean
  /** The rule's controller is not simulated, so the answer follows the API specification alone. */
  readonly isEvaluatedFromSpec?: boolean
  /**
   * The result depends on the implementation: on its regex dialect or precedence, or on a vendor's filter or backend.
   */
  readonly isImplementationSpecific?: boolean
}

/** A Service port that a client reaches. */
export interface ReachedBackend {
  /** `namespace/name`. For an ExternalName Service, the external name follows in parentheses. */
  readonly service: string
  /** The port number. Absent if only the port's name is known. */
  readonly port: string | undefined
  /** The Service is in the input but does not have this port. */
  readonly isPortMissing?: boolean
  /** The request path that the backend receives, if known. */
  readonly path?: string | undefined
  /** The workloads behind the Service port, each with its target port. */
  readonly endpoints: readonly { readonly workload: string; readonly port: number }[]
}

/**
 * A protection that one sample request cannot trigger, such as a rate limit, or whose rules are unknown. Guards are
 * compared by name and level.
 */
export interface Guard {
  readonly name: string
  /** Describes the guard in the report. Default: `applies`. */
  readonly text?: string
  /** Distinguishes guards that have the same name. */
  readonly id?: string
  /** A higher level is more permissive. Default: 0. */
  readonly permissiveness?: number
  /** The highest level on the new side that does not count as a loss. Default: `permissiveness`. */
  readonly toleratedPermissiveness?: number
  /** The guard was not configured explicitly, so its absence on the new side is not a loss. A higher level still is. */
  readonly isImplicit?: boolean
  /**
   * The loss is reported only if a Gateway API route is involved. Between two Ingresses the change is deliberate
   * tuning, but a migration can drop the guard unnoticed.
   */
  readonly isReportedOnlyForRoutes?: boolean
  /** The name of a broader protection. If that one is lost too, this guard's loss is not reported separately. */
  readonly parentGuardName?: string
  /** Turns the request's `curl` command into one that demonstrates the loss of this guard. */
  readonly toReproductionCommand?: (curl: string) => string
}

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
   * A filter whose effect `answer` already includes, so `evaluateClientAccess` does not apply it again. It appears in `sourceRangesText`,
   * and is used to choose further client addresses to test.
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

function printRanges(accessPath: AccessPath): string {
  const filters = addressFiltersOf(accessPath)
  const lists = filters.map(({ allowed }) => allowed.join(', ')).filter(Boolean)
  const excepted = filters.flatMap(({ denied = [] }) => denied).join(', ')
  return `${lists.join(' within ') || 'any client'}${excepted && ` except ${excepted}`}`
}

/** The answer to a request that matches no rule. */
export const notFoundAnswer: AccessAnswer = { outcome: 'not-admitted', text: 'answers 404' }

/** Reports whether the client is admitted or might be. */
export function mayBeAdmitted({ outcome }: AccessAnswer): boolean {
  return outcome !== 'not-admitted'
}

/**
 * Combines the results of several paths for one client. The client can use any path that admits it, so the result has
 * only the guards that all such paths share, each at its most permissive level.
 *
 * @param otherwise - the answer if there is no path
 */
export function evaluateClientAccess(
  paths: readonly AccessPath[],
  client: Client,
  answerWithoutPaths: AccessAnswer = notFoundAnswer,
): AccessAnswer {
  const answers = paths.map((accessPath) => ({
    ...evaluateOnPath(accessPath, client),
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
  const byText = groupBy(answers, ({ text }) => text)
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

/** Returns the guard of an answer that has the same name and ID as the given guard. */
export function matchingGuard({ name, id }: Guard, { guards = [] }: AccessAnswer): Guard | undefined {
  return guards.find((one) => one.name === name && one.id === id)
}

/** Returns the most permissive version of a guard among the answers, or `undefined` if one of them lacks the guard. */
function weakestSharedGuard(guard: Guard, answers: readonly AccessAnswer[]): Guard | undefined {
  const matching = answers.flatMap((answer) => matchingGuard(guard, answer) ?? [])
  return matching.length < answers.length
    ? undefined
    : matching.sort((a, b) => (b.permissiveness ?? 0) - (a.permissiveness ?? 0))[0]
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
