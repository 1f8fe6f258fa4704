// Answers nginx workers that ask whether their open sessions (long-running requests and connections) are still
// authorized. This is the controller's side of lua/kubewire/session_watch.lua.
//
// The *rules* are the current configuration, as a set of lookups. Sessions are grouped by *site*: a protocol, port and
// host. A worker submits each session once, and again when a response says that the rules of its site have changed. The
// controller keeps state only for each site, not for each session.
//
// A worker numbers its queries 1, 2, 3, … in `sequence`. In the JSON, a *refusal* is the reason why the current rules
// deny a session.

import { printOwnerAndServices } from '../../read/model/session.ts'
import { nginxTimeToMs, sessionGraceMs } from './grace.ts'
import { reauthorizeSession } from './reauthorize-session.ts'
import { describeDenial, type SessionDenial } from './refusal.ts'
import { RuleLookupTracker } from './rule-reads.ts'
import type { SessionRules } from './session-rules.ts'
import type { SubmittedSession, WorkerQuery } from './worker-query.ts'

/** A list of sites whose sessions a worker must submit again. `undefined` means all of its sites. */
type SitesToResubmit = readonly string[] | undefined

/** The controller's instructions to a worker, apart from the decisions on its sessions. */
export interface WorkerInstructions {
  /** Whether an old worker, which is shutting down after a reload, must end all its sessions. */
  readonly stop: boolean
  /** Whether a denied HTTP/2 stream ends its whole connection, even if that carries other requests. */
  readonly endsShared: boolean
}

/** The response that is sent to the worker as JSON. */
export interface WorkerResponse extends WorkerInstructions {
  /**
   * For each session, why it is denied, or false. The list is shorter if time ran out, and the worker then submits the
   * rest again.
   */
  readonly refusals: readonly (string | false)[]
  /**
   * For each entry of `refusals`, the values that the worker stores with the session. `cause` classifies the denial.
   * `heir` is the Ingress or Gateway API route that now serves the session in place of its original one.
   */
  readonly notes: readonly Partial<Record<'site' | 'cause' | 'heir', string | undefined>>[]
  /** The sites whose sessions the worker must submit again. `undefined` means all sites. */
  readonly changed: readonly string[] | undefined
  /** How long a session continues after it is denied. */
  readonly graceSeconds: number
  /**
   * `worker-shutdown-timeout`, if set. The Lua code enforces it, because nginx does not apply it to a worker that
   * started before the setting was made.
   */
  readonly timeoutSeconds?: number
}

/** The response for a worker, and what the controller should log about it. */
export interface WorkerQueryResult {
  readonly answer: WorkerResponse
  /** The denial of each session whose grace period begins now. */
  readonly newDenials: readonly SessionDenial[]
  /**
   * The reasons of the denied sessions that cannot be ended, because their HTTP/2 connection carries other requests.
   */
  readonly stuckSessionReasons: readonly string[]
}

interface Worker {
  /** The sequence number of the worker's last query. */
  sequence: number
  readonly sites: Map<string, Site>
  /** The sites whose rules have changed since the last response to this worker. */
  readonly newlyChangedSites: string[]
  /** The `changed` list of the last response to this worker. */
  lastSentChangedSites?: SitesToResubmit
}

interface Site {
  readonly name: string
  readonly worker: Worker
}

/** Answers the queries of all workers, and tracks which sites each must check again. */
export class WorkerQueryHandler {
  readonly #workers = new Map<number, Worker>()
  /** Records which rules each site has looked up, so that a change of the rules affects only those sites. */
  readonly #lookupTracker = new RuleLookupTracker<Site>()

  /** The number of cached rule lookups. */
  get size(): number {
    return this.#lookupTracker.size
  }

  /** Answers one query. It stops after the first session for which `hasTime` returns false. */
  answer(
    query: WorkerQuery,
    instructions: WorkerInstructions,
    rules: SessionRules,
    hasTime: () => boolean,
  ): WorkerQueryResult {
    this.#switchRules(rules)
    const worker = this.#updateWorker(query)
    const refusals: (string | false)[] = []
    const notes: WorkerResponse['notes'][number][] = []
    const newDenials: SessionDenial[] = []
    for (const submitted of query.sessions) {
      const { site, denial, reason, newOwner } = this.#reauthorize(submitted, worker)
      refusals.push(reason ?? false)
      notes.push({ site, cause: denial?.cause, heir: newOwner })
      if (denial !== undefined && !submitted.wasRefused) newDenials.push(denial)
      if (!hasTime()) break
    }
    const settings = rules.settings()
    const timeoutMs = nginxTimeToMs(settings['worker-shutdown-timeout'])
    const answer = {
      refusals,
      notes,
      changed: worker.lastSentChangedSites,
      graceSeconds: sessionGraceMs(settings) / 1000,
      stop: instructions.stop,
      endsShared: instructions.endsShared || timeoutMs > 0,
      ...(timeoutMs > 0 && { timeoutSeconds: timeoutMs / 1000 }),
    }
    return { answer, newDenials, stuckSessionReasons: query.stuck }
  }

  /** Drops the state that is kept for a worker. */
  forget(pid: number): void {
    for (const site of this.#workers.get(pid)?.sites.values() ?? []) this.#lookupTracker.forget(site)
    this.#workers.delete(pid)
  }

  /** Switches to the current rules, and marks each site for which a lookup now gives a different result. */
  #switchRules(rules: SessionRules): void {
    for (const { name, worker } of this.#lookupTracker.switchRules(rules)) {
      worker.sites.delete(name)
      worker.newlyChangedSites.push(name)
    }
  }

  /**
   * Updates a worker's state for a new query, and forgets the sites that the worker reports as closed. Its
   * `lastSentChangedSites` then has the sites that the response must list.
   */
  #updateWorker({ pid, sequence, closedSites }: WorkerQuery): Worker {
    const lastSequence = this.#workers.get(pid)?.sequence
    const sequenceStep = lastSequence === undefined ? 0 : sequence - lastSequence
    // The state starts empty if the worker is unknown, or is a new process with the same pid.
    const startsOver = sequenceStep < 1
    if (startsOver) this.forget(pid)
    const worker: Worker = this.#workers.get(pid) ?? { sequence, sites: new Map(), newlyChangedSites: [] }
    this.#workers.set(pid, worker)
    for (const site of closedSites.flatMap((name) => worker.sites.get(name) ?? [])) {
      this.#lookupTracker.forget(site)
      worker.sites.delete(site.name)
    }
    const newlyChanged = worker.newlyChangedSites.splice(0)
    const followsLastQuery = sequenceStep === 1
    worker.lastSentChangedSites = sitesToResubmit(newlyChanged, followsLastQuery ? [] : worker.lastSentChangedSites)
    worker.sequence = sequence
    return worker
  }

  #reauthorize({ session, redirected }: SubmittedSession, worker: Worker): DescribedDecision {
    if (session === undefined) return {}
    const name = `${session.protocol} ${session.port} ${session.host}`
    const site = worker.sites.get(name) ?? { name, worker }
    worker.sites.set(name, site)
    const rules = this.#lookupTracker.trackedRulesFor(site)
    const { newOwner, refusal: originalDenial } = reauthorizeSession(session, rules)
    // After an internal redirect, both the original request and the redirected one must still be admitted.
    const denial = originalDenial ?? (redirected && reauthorizeSession(redirected, rules).refusal)
    return {
      site: name,
      denial,
      reason: denial && describeDenial(session, denial),
      newOwner: newOwner && printOwnerAndServices(newOwner),
    }
  }
}

/**
 * Returns the `changed` list of a response, where `undefined` means all sites.
 *
 * @param missed - the sites that the worker may not have been told about. After a gap in the sequence, these are the
 * sites of the last response, which may have been lost. Repeating them is cheaper than having the worker submit all its
 * sessions again. It is `undefined`, meaning all sites, if the worker's state starts empty.
 */
function sitesToResubmit(newlyChanged: readonly string[], missed: SitesToResubmit): SitesToResubmit {
  return missed === undefined ? undefined : [...new Set([...missed, ...newlyChanged])]
}

/** The decision on one session. It is empty if the session could not be decoded. */
interface DescribedDecision {
  readonly site?: string
  /** Why the session is denied. `reason` says the same as text. */
  readonly denial?: SessionDenial | undefined
  readonly reason?: string | undefined
  /** The Ingress or route that has taken over the session. */
  readonly newOwner?: string | undefined
}
