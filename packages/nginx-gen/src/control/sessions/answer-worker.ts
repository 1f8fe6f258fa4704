// The controller's side of lua/kubewire/session_watch.lua. One rule takes access away: a session that would now be refused ends.

import { checkAddress } from '../../read/annotations/admission.ts'
import { parseGatewayBackendName } from '../../read/model/gateway.ts'
import { parseSession, type Session } from '../../read/model/session.ts'
import { normalizeTarget } from '../../simulate/request.ts'
import { checkIngressRequest } from './check-ingress.ts'
import { checkRouteRequest } from './check-route.ts'
import { checkStream } from './check-stream.ts'
import { graceMs, msOf } from './grace.ts'
import { describeRefusal, type Refusal } from './refusal.ts'
import type { SessionRules } from './session-rules.ts'

/** What a worker asks. A session that this release cannot read is `undefined`, and goes on. */
export interface WorkerQuestion {
  readonly pid: number
  readonly sessions: readonly (Session | undefined)[]
  /** Those whose time is up, and whose HTTP/2 connection carries requests that may go on. */
  readonly stuck: readonly (Session | undefined)[]
}

/** What the controller wants of a worker besides. */
export interface WorkerOrders {
  /** An old worker is to end all its sessions. */
  readonly stop: boolean
  /** A refused stream ends its whole HTTP/2 connection, whatever else that carries. */
  readonly endsShared: boolean
}

/** What the worker reads. */
export interface WorkerAnswer extends WorkerOrders {
  /** For each session, why it would be refused. */
  readonly refusals: readonly (string | false)[]
  /** How long a session goes on after that. */
  readonly graceSeconds: number
  /** `worker-shutdown-timeout`, if it is set. nginx does not enforce it in a worker from before that. */
  readonly timeoutSeconds?: number
}

/** Decodes a parsed line of JSON; `undefined` if it has another shape. */
export function decodeQuestion(value: unknown): WorkerQuestion | undefined {
  const { pid, sessions, stuck } = fieldsOf(value)
  if (typeof pid !== 'number') return undefined
  return { pid, sessions: decodeSessions(sessions), stuck: decodeSessions(stuck) }
}

/** Lua writes an empty list as an object. */
function decodeSessions(list: unknown): readonly (Session | undefined)[] {
  return Array.isArray(list) ? list.map(decodeSession) : []
}

function decodeSession(value: unknown): Session | undefined {
  const { text, headers } = fieldsOf(value)
  const tested = Object.entries(fieldsOf(headers)).map(([name, one]) => [name, String(one)] as const)
  return typeof text === 'string' ? parseSession(text, new Map(tested)) : undefined
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? { ...value } : {}
}

/** The answer to a worker. */
export function answerWorker(question: WorkerQuestion, orders: WorkerOrders, rules: SessionRules): WorkerAnswer {
  const { settings } = rules.frame
  const timeoutMs = msOf(settings['worker-shutdown-timeout'])
  return {
    refusals: question.sessions.map((session) => whyRefused(session, rules) ?? false),
    graceSeconds: graceMs(settings) / 1000,
    stop: orders.stop,
    endsShared: orders.endsShared || timeoutMs > 0,
    ...(timeoutMs > 0 && { timeoutSeconds: timeoutMs / 1000 }),
  }
}

/** Why a session is to end, as a sentence. */
export function whyRefused(session: Session | undefined, rules: SessionRules): string | undefined {
  if (session === undefined || !rules.frame.settings['end-refused-sessions']) return undefined
  const refusal = checkSession(session, rules)
  return refusal && describeRefusal(session, refusal)
}

/** Why a session would be refused if it began now. */
export function checkSession(session: Session, rules: SessionRules): Refusal | undefined {
  if ('origin' in session) return checkStream(session, rules)
  const { uri = '', args = '' } = normalizeTarget(session.target) ?? {}
  const service = parseGatewayBackendName(session.backend)
  if (service !== undefined) return checkRouteRequest({ session, uri, args, service }, rules)
  if (session.name !== '') return checkIngressRequest(session, uri, rules)
  const ranges = { allowed: [], denied: [], blocked: rules.frame.settings['block-cidrs'] }
  return checkAddress(ranges, session.client) === 'denied' ? { cause: 'address', object: undefined } : undefined
}
