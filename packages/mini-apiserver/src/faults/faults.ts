// Stores the rules for fault injection, with which tests make the API server misbehave, and matches them to requests.
// `server.faults.inject`, `--fault` and `POST /__faults` add rules. A fault's scope is one request (`serverError`), one
// watch stream (`dropWatch`) or the whole server (`restart`).

import { type FaultKind, scopeOfFault } from './fault-kinds.ts'

/** A fault to inject, and the requests that it applies to. */
export interface FaultRule {
  /** The name of the fault. The names in the comments below, such as `slowBody`, are values of this field. */
  readonly kind: FaultKind
  /** Matches only this verb, such as `list`, `watch`, `get` or `create`. */
  readonly verb?: string
  /** Matches only this resource, given as a plural such as `services`. */
  readonly resource?: string
  /** Matches only requests with this object name in the path. */
  readonly name?: string
  /** Matches only requests whose user agent contains this text. */
  readonly userAgent?: string
  /** The number of matching requests to serve normally first. Defaults to 0. */
  readonly skip?: number
  /** The number of requests to affect. Defaults to 1; 0 means all. */
  readonly times?: number
  /** For a watch fault, the number of events to send normally first. Defaults to 0. */
  readonly frames?: number
  /** The delay before the fault takes effect, in milliseconds from the start of the request. Defaults to 0. */
  readonly afterMs?: number
  /** The HTTP status for `serverError`. Defaults to 500. */
  readonly status?: number
  /** The `Retry-After` header in seconds. 0 omits it. Defaults to 1 for `throttle`, and to 0 for `serverError`. */
  readonly retryAfter?: number
  /** The body for `serverError`: `json` (the default), `html` or `empty`. */
  readonly body?: string
  /** The bytes per write for `slowBody` and `splitFrames`. Defaults to 1. */
  readonly chunk?: number
  /** The interval between writes for `slowBody`. Defaults to 5 ms. */
  readonly everyMs?: number
  /** How many resource versions `rollback` goes back, or how far `clockSkew` shifts the `Date` header, in ms. */
  readonly by?: number
  /** How long the server is unreachable during `restart`. Defaults to 0. */
  readonly downMs?: number
}

/** The attributes of a request that rules are matched against. */
export interface FaultRequestAttributes {
  readonly verb: string
  readonly resource: string
  readonly name: string
  readonly userAgent: string
}

/** The active fault rules of a server. */
export interface FaultRules {
  /**
   * Adds a rule. A fault of the whole server, such as `restart`, is not stored and waits for no request: it happens
   * immediately, or `afterMs` after this call.
   */
  add(rule: FaultRule): void
  clear(): void
  /** Returns the rules that apply to this request, and counts it against their `skip` and `times`. */
  consumeMatching(request: FaultRequestAttributes): readonly FaultRule[]
  /** Returns the rules that are not used up. */
  list(): readonly FaultRule[]
}

/** A rule in progress: `remainingSkips` matching requests still pass, and then `remainingTimes` are affected. */
interface ActiveRule {
  readonly rule: FaultRule
  remainingSkips: number
  remainingTimes: number
}

/** Creates an empty rule set. `runServerFault` executes the faults that affect the whole server. */
export function createFaultRules(runServerFault: (rule: FaultRule) => void): FaultRules {
  let activeRules: ActiveRule[] = []
  return {
    add: (rule) => {
      if (scopeOfFault(rule.kind) === 'server') {
        runServerFault(rule)
        return
      }
      const times = rule.times ?? 1
      activeRules.push({
        rule,
        remainingSkips: rule.skip ?? 0,
        remainingTimes: times === 0 ? Number.POSITIVE_INFINITY : times,
      })
    },
    clear: () => {
      activeRules = []
    },
    consumeMatching: (request) => {
      const triggeredRules: FaultRule[] = []
      for (const active of activeRules) {
        if (!matchesRequest(active.rule, request)) continue
        if (active.remainingSkips > 0) active.remainingSkips--
        else {
          active.remainingTimes--
          triggeredRules.push(active.rule)
        }
      }
      activeRules = activeRules.filter(({ remainingTimes }) => remainingTimes > 0)
      return triggeredRules
    },
    list: () => activeRules.map(({ rule }) => rule),
  }
}

function matchesRequest(rule: FaultRule, { verb, resource, name, userAgent }: FaultRequestAttributes): boolean {
  const isWatchFault = scopeOfFault(rule.kind) === 'watch'
  if (isWatchFault && verb !== 'watch') return false
  return (
    (rule.verb === undefined || rule.verb === verb) &&
    (rule.resource === undefined || rule.resource === resource) &&
    (rule.name === undefined || rule.name === name) &&
    (rule.userAgent === undefined || userAgent.includes(rule.userAgent))
  )
}
