// Reports open sessions, such as WebSockets, gRPC streams and TCP connections, whose access was revoked by a
// configuration change. They appear in two metrics and in Events on the controller's Pod. Such a session ends after a
// grace period, unless the change is undone.

import {
  denialCauses,
  describeDenialCause,
  type WorkerQuery,
  type WorkerQueryResult,
} from '@kubewire/nginx-gen/internal'
import type { DaemonContext } from '../daemon-context.ts'

/**
 * Each nginx worker polls the controller to ask whether its open sessions are still allowed. The server that answers
 * (serve-sessions.ts) passes each request and response to this interface.
 */
export interface SessionReporter {
  /** Records how many sessions the worker has in their grace period (`refusedCount`), and how many it has ended. */
  recordRequest(request: WorkerQuery): void
  /** Schedules an Event about newly revoked sessions, and warns at once about those that cannot be ended. */
  recordResponse(answered: WorkerQueryResult): void
  /** Removes an exited worker's sessions from the gauge. */
  forgetWorker(pid: number): void
  /** Writes an Event about sessions that cannot be ended automatically, with the `command` that ends them. */
  warnNotEnded(text: string, command: string): void
}

/**
 * How long revoked sessions are collected for one Event. Every worker learns of a change within two seconds, so the
 * Event covers them all.
 */
const eventBatchWindowMs = 4000
/** The maximum number of causes that one Event lists. */
const maxCauses = 5

/** Creates the reporter and registers its metrics. */
export function createSessionReporter({
  metrics,
  labels,
  events,
  pod,
}: Pick<DaemonContext, 'metrics' | 'labels' | 'events' | 'pod'>): SessionReporter {
  // The number of each worker's sessions that are in their grace period, by PID.
  const deniedByWorker = new Map<number, number>()
  const endedCounter = metrics.counter({
    name: 'nginx_ingress_controller_sessions_ended_total',
    help: `Sessions that were ended because a change took their access away, by reason: ${denialCauses.join(', ')}`,
    labelNames: [...Object.keys(labels), 'reason'],
  })
  // Adding 0 creates the series, so that each is exported before its first session ends.
  for (const reason of denialCauses) endedCounter.inc({ ...labels, reason }, 0)
  const inGracePeriod: ReturnType<typeof metrics.gauge> = metrics.gauge({
    name: 'nginx_ingress_controller_sessions_in_grace_period',
    help: 'Open sessions that will end unless their access is restored',
    labelNames: Object.keys(labels),
    collect: () => inGracePeriod.set({ ...labels }, sumOf(deniedByWorker)),
  })

  const warn = (reason: string, message: string): void =>
    events.record({ object: { apiVersion: 'v1', kind: 'Pod', metadata: pod }, type: 'Warning', reason, message })
  const warnNotEnded = (text: string, command: string): void =>
    warn('SessionsNotEnded', `${text}: kubectl exec -n ${pod.namespace} ${pod.name} -- ${command}`)
  // The revoked sessions that the next Event will cover, counted by cause.
  const revokedCountByCause = new Map<string, number>()
  const warnSessionsEnding = (end: Date): void => {
    warn('SessionsEnding', describeEndingSessions(revokedCountByCause, end))
    revokedCountByCause.clear()
  }
  return {
    warnNotEnded,
    forgetWorker: (pid) => deniedByWorker.delete(pid),
    recordRequest: (request) => {
      deniedByWorker.set(request.pid, request.refusedCount)
      for (const [reason, count] of request.endedCountsByCause)
        if (count > 0) endedCounter.inc({ ...labels, reason }, count)
    },
    // `newDenials` has an entry for each session whose grace period begins now. `stuckSessionReasons` lists the reasons
    // for denying HTTP/2 streams that cannot be ended, because their connection also carries other requests.
    recordResponse: ({ answer, newDenials, stuckSessionReasons }) => {
      // The first revoked session starts the timer for the Event.
      if (newDenials.length > 0 && revokedCountByCause.size === 0)
        setTimeout(warnSessionsEnding, eventBatchWindowMs, new Date(Date.now() + 1000 * answer.graceSeconds)).unref()
      for (const cause of newDenials.map(describeDenialCause))
        revokedCountByCause.set(cause, (revokedCountByCause.get(cause) ?? 0) + 1)
      for (const reason of stuckSessionReasons) {
        const text = `a refused stream stays open, because its HTTP/2 connection carries other requests (${reason}). This closes such connections`
        warnNotEnded(text, '/dbg end-sessions')
      }
    },
  }
}

/** Builds the Event's message: how many sessions will end, when, and the most frequent causes. */
function describeEndingSessions(byCause: ReadonlyMap<string, number>, end: Date): string {
  const total = sumOf(byCause)
  const causes = [...byCause].sort(([, a], [, b]) => b - a).map(([cause, count]) => `${cause} (${count})`)
  const omittedCauses = causes.splice(maxCauses)
  if (omittedCauses.length > 0) causes.push(`and ${omittedCauses.length} more`)
  const sessions = total === 1 ? '1 session' : `${total} sessions`
  return `${sessions} will end at ${end.toUTCString()} unless the change is undone: ${causes.join('; ')}`
}

function sumOf(counts: ReadonlyMap<unknown, number>): number {
  return [...counts.values()].reduce((sum, count) => sum + count, 0)
}
