// The controller's side of lua/kubewire/session_watch.lua. A worker asks about a session once, and again when it is told that
// the rules of the session's site have changed. A site is a host on a port. The controller keeps nothing else of a session.

import { printOrigin, type Session } from '../../read/model/session.ts'
import { graceMs, msOf } from './grace.ts'
import { judgeSession } from './judge-session.ts'
import { describeRefusal, type Refusal } from './refusal.ts'
import { RuleReads } from './rule-reads.ts'
import type { SessionRules } from './session-rules.ts'
import type { AskedSession, WorkerQuestion } from './worker-question.ts'

/** What the controller wants of a worker besides. */
export interface WorkerOrders {
  /** An old worker is to end all its sessions. */
  readonly stop: boolean
  /** A refused stream ends its whole HTTP/2 connection, whatever else that carries. */
  readonly endsShared: boolean
}

/** What the worker reads. */
export interface WorkerAnswer extends WorkerOrders {
  /** For each session, why it would be refused. The worker asks again about those for which there was no time. */
  readonly refusals: readonly (string | false)[]
  /** For each of them, what the worker is to keep. */
  readonly notes: readonly Partial<Record<'site' | 'cause' | 'heir', string | undefined>>[]
  /** The sites whose earlier verdicts no longer hold. Without this, none does. */
  readonly changed: readonly string[] | undefined
  /** How long a session goes on after it is refused. */
  readonly graceSeconds: number
  /** `worker-shutdown-timeout`, if it is set. nginx does not enforce it in a worker from before that. */
  readonly timeoutSeconds?: number
}

/** An answer, and what to tell the operator. */
export interface AnsweredQuestion {
  readonly answer: WorkerAnswer
  /** One for each session whose grace period begins. */
  readonly begun: readonly Refusal[]
  /** Why the stuck sessions are refused. */
  readonly stuck: readonly string[]
}

interface Worker {
  sequence: number | undefined
  readonly sites: Map<string, Site>
  readonly changed: string[]
  /** The `changed` of its last answer. */
  told?: WorkerAnswer['changed']
}

interface Site {
  readonly name: string
  readonly worker: Worker
}

/** Answers the workers. */
export class WorkerAnswers {
  readonly #workers = new Map<number, Worker>()
  readonly #reads = new RuleReads<Site>()

  /** How many lookups are remembered. */
  get size(): number {
    return this.#reads.size
  }

  /** Judges at least one session, and further ones while `hasTime` holds. */
  answer(
    question: WorkerQuestion,
    orders: WorkerOrders,
    rules: SessionRules,
    hasTime: () => boolean,
  ): AnsweredQuestion {
    const worker = this.#catchUp(question, rules)
    // A worker of 0.3.0 asks about every session again and again, and needs all verdicts at once.
    const isReleased = question.sequence === undefined
    const refusals: (string | false)[] = []
    const notes: WorkerAnswer['notes'][number][] = []
    const begun: Refusal[] = []
    for (const asked of question.sessions) {
      const { site, refusal, reason, heir } = this.#judge(asked, worker)
      refusals.push(reason ?? false)
      notes.push({ site, cause: refusal?.cause, heir })
      if (isReleased) continue
      if (refusal !== undefined && !asked.wasRefused) begun.push(refusal)
      if (!hasTime()) break
    }
    const settings = rules.settings()
    const timeoutMs = msOf(settings['worker-shutdown-timeout'])
    const answer = {
      refusals,
      notes,
      changed: worker.told,
      graceSeconds: graceMs(settings) / 1000,
      stop: orders.stop,
      endsShared: orders.endsShared || timeoutMs > 0,
      ...(timeoutMs > 0 && { timeoutSeconds: timeoutMs / 1000 }),
    }
    return { answer, begun, stuck: question.stuck.flatMap((one) => whyStuck(one, rules) ?? []) }
  }

  /** Drops what is kept for a worker. */
  forget(pid: number): void {
    for (const site of this.#workers.get(pid)?.sites.values() ?? []) this.#reads.forget(site)
    this.#workers.delete(pid)
  }

  #catchUp({ pid, sequence, left }: WorkerQuestion, rules: SessionRules): Worker {
    for (const { name, worker } of this.#reads.follow(rules)) {
      worker.sites.delete(name)
      worker.changed.push(name)
    }
    const step = (sequence ?? 0) - (this.#workers.get(pid)?.sequence ?? Number.POSITIVE_INFINITY)
    if (step < 1) this.forget(pid)
    const worker: Worker = this.#workers.get(pid) ?? { sequence: undefined, sites: new Map(), changed: [] }
    this.#workers.set(pid, worker)
    for (const site of left.flatMap((name) => worker.sites.get(name) ?? [])) {
      this.#reads.forget(site)
      worker.sites.delete(site.name)
    }
    // Repeating what a worker has missed spares a busy controller from judging all its sessions again.
    const missed = step === 1 ? [] : worker.told
    const fresh = worker.changed.splice(0)
    worker.told = missed && [...new Set([...missed, ...fresh])]
    worker.sequence = sequence
    return worker
  }

  #judge({ session, redirected }: AskedSession, worker: Worker): Judged {
    if (session === undefined) return {}
    const name = `${session.protocol} ${session.port} ${session.host}`
    const site = worker.sites.get(name) ?? { name, worker }
    worker.sites.set(name, site)
    const rules = this.#reads.rulesFor(site)
    const { heir, refusal = redirected && judgeSession(redirected, rules).refusal } = judgeSession(session, rules)
    return {
      site: name,
      refusal,
      reason: refusal && describeRefusal(session, refusal),
      heir: heir && printOrigin(heir),
    }
  }
}

interface Judged extends Partial<Record<'site' | 'reason' | 'heir', string | undefined>> {
  readonly refusal?: Refusal | undefined
}

/** A worker of 0.3.0 sends the session in place of the reason. */
function whyStuck(stuck: string | Session, rules: SessionRules): string | undefined {
  if (typeof stuck === 'string') return stuck
  const { refusal } = judgeSession(stuck, rules)
  return refusal && describeRefusal(stuck, refusal)
}
