// What lua/kubewire/session_watch.lua sends to the controller. A worker of 0.3.0 sends only `pid`, `sessions` and `stuck`.

import type { Session } from '../../read/model/session.ts'
import { decodeSession, fieldsOf } from './decode-session.ts'
import { type Refusal, refusalCauses } from './refusal.ts'

/** A session to judge. One that this release cannot read is `undefined`, and goes on. */
export interface AskedSession {
  readonly session: Session | undefined
  /** The same request in the rule that nginx has redirected it to, for example for X-Accel-Redirect. */
  readonly redirected: Session | undefined
  readonly wasRefused: boolean
}

/** What a worker asks and reports. */
export interface WorkerQuestion {
  readonly pid: number
  /** One more than in its last question, unless it has missed the answer. */
  readonly sequence: number | undefined
  readonly sessions: readonly AskedSession[]
  /** The sites on which it no longer has a session. */
  readonly left: readonly string[]
  /** Why sessions are refused whose time is up, and whose HTTP/2 connection carries requests that may go on. */
  readonly stuck: readonly (string | Session)[]
  /** How many of its sessions are refused and still open. */
  readonly refusedCount: number
  /** How many it has ended since its last question. */
  readonly ended: readonly (readonly [Refusal['cause'], number])[]
}

/** Decodes a parsed line of JSON; `undefined` if it has another shape. */
export function decodeQuestion(value: unknown): WorkerQuestion | undefined {
  const { pid, sequence, sessions, left, stuck, refusedCount, ended } = fieldsOf(value)
  if (typeof pid !== 'number') return undefined
  return {
    pid,
    sequence: typeof sequence === 'number' ? sequence : undefined,
    sessions: listOf(sessions).map(decodeAsked),
    left: listOf(left).map(String),
    stuck: listOf(stuck).flatMap((one): string | Session | [] =>
      typeof one === 'string' ? one : (decodeSession(one) ?? []),
    ),
    refusedCount: countOf(refusedCount),
    ended: refusalCauses.map((cause) => [cause, countOf(fieldsOf(ended)[cause])]),
  }
}

function decodeAsked(value: unknown): AskedSession {
  const { redirected, wasRefused } = fieldsOf(value)
  return { session: decodeSession(value), redirected: decodeSession(redirected), wasRefused: wasRefused === true }
}

/** Lua writes an empty list as an object. */
function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : []
}

function countOf(value: unknown): number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value > 0 ? value : 0
}
