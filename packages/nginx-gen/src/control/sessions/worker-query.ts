// Decodes the query in which an nginx worker (lua/kubewire/session_watch.lua) asks the controller whether its open
// sessions (long-lived requests and connections) are still authorized. "Refused" in a name means denied.

import type { Session } from '../../read/model/session.ts'
import { decodeSession, fieldsOf } from './decode-session.ts'
import { denialCauses, type SessionDenial } from './refusal.ts'

/** A session to re-authorize. `session` is `undefined` if this release cannot decode it; such a session continues. */
export interface SubmittedSession {
  readonly session: Session | undefined
  /** The same request after an internal redirect to another rule, for example by X-Accel-Redirect. */
  readonly redirected: Session | undefined
  /** Whether an earlier response already denied the session. */
  readonly wasRefused: boolean
}

/** One query of a worker: the sessions to check, and its statistics. */
export interface WorkerQuery {
  readonly pid: number
  /** One more than in the worker's last query. A larger step means that the worker missed a response. */
  readonly sequence: number
  readonly sessions: readonly SubmittedSession[]
  /** The sites (protocol, port and host) on which the worker no longer has a session. */
  readonly closedSites: readonly string[]
  /**
   * Why each stuck session is denied. Its grace period is over, but it stays open because closing its HTTP/2 connection
   * would also end other requests.
   */
  readonly stuck: readonly string[]
  /** The number of the worker's sessions that are denied but still open. */
  readonly refusedCount: number
  /** The number of sessions that the worker has ended since its last query, by cause of denial. */
  readonly endedCountsByCause: readonly (readonly [SessionDenial['cause'], number])[]
}

/** Decodes a parsed line of JSON. Returns `undefined` if it has no numeric `pid` or `sequence`. */
export function decodeWorkerQuery(value: unknown): WorkerQuery | undefined {
  const { pid, sequence, sessions, left, stuck, refusedCount, ended } = fieldsOf(value)
  if (typeof pid !== 'number' || typeof sequence !== 'number') return undefined
  return {
    pid,
    sequence,
    sessions: listOf(sessions).map(decodeSubmitted),
    // The worker calls them the sites that it has "left".
    closedSites: listOf(left).map(String),
    stuck: listOf(stuck).map(String),
    refusedCount: countOf(refusedCount),
    endedCountsByCause: denialCauses.map((cause) => [cause, countOf(fieldsOf(ended)[cause])]),
  }
}

function decodeSubmitted(value: unknown): SubmittedSession {
  const { redirected, wasRefused } = fieldsOf(value)
  return { session: decodeSession(value), redirected: decodeSession(redirected), wasRefused: wasRefused === true }
}

/** Returns an empty list for anything but an array, because Lua encodes an empty list as an object. */
function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : []
}

function countOf(value: unknown): number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value > 0 ? value : 0
}
