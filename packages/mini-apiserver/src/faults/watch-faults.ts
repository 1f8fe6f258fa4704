// Disturbs watch streams on purpose, so that tests can check how a client recovers. A frame is one watch event, sent as
// a line of JSON. Each fault is a filter between the watch and the connection, which passes on, changes, repeats or
// drops frames. A filter writes to `next`: the next filter, or the connection. fault-kinds.ts lists all faults.

import type { JsonObject } from '@kubewire/kube-model/internal/api'
import { expired } from '../api-status.ts'
import { tooLargeVersionError } from '../verbs/wait-for-version.ts'
import type { WatchEvent } from '../verbs/watch.ts'
import type { FaultRule } from './faults.ts'
import { malformedLine } from './malformed-line.ts'

/** The operations that a fault can perform on the connection. */
export interface WatchStreamWriter {
  sendFrame(frame: WatchEvent): void
  /** Writes text without encoding it as a frame. */
  writeRaw(text: string): void
  /** Returns the line that would be sent for a frame. */
  encodeFrame(frame: WatchEvent): string
  end(): void
  /** Resets the TCP connection. */
  resetConnection(): void
  /** Splits all later output into writes of this many bytes. */
  setChunkSize(bytes: number): void
}

/** Receives a frame and applies a fault to it. */
export type FrameFilter = (frame: WatchEvent) => void

/** The faults that end the stream. `endStream` implements them. */
const streamEndingFaults: readonly string[] = ['dropWatch', 'reset', 'gone', 'futureVersion']

/** Creates the filter for a rule. The first `rule.frames` frames pass unchanged. */
export function createFaultFilter(rule: FaultRule, next: WatchStreamWriter): FrameFilter {
  const { kind, frames = 0 } = rule
  if (streamEndingFaults.includes(kind)) return createStreamEndingFilter(rule, frames, next)
  const applyFault = createFilterForKind(rule, next)
  let passedFrames = 0
  return (frame) => {
    if (passedFrames < frames) {
      passedFrames++
      next.sendFrame(frame)
    } else applyFault(frame)
  }
}

/** Returns a filter that passes `frames` frames on, and then calls `endStream` without waiting for another frame. */
function createStreamEndingFilter(rule: FaultRule, frames: number, next: WatchStreamWriter): FrameFilter {
  let passedFrames = 0
  let hasEnded = false
  return (frame) => {
    if (hasEnded) return
    if (passedFrames < frames) {
      passedFrames++
      next.sendFrame(frame)
    }
    if (passedFrames < frames) return
    endStream(rule, next)
    hasEnded = true
  }
}

/** Reports whether the fault needs no frame to trigger it, so that the caller must start it with `applyAtStart`. */
export function appliesAtStart({ kind, frames = 0 }: FaultRule): boolean {
  return frames === 0 && (streamEndingFaults.includes(kind) || kind === 'splitFrames')
}

/** Applies a fault for which `appliesAtStart` is true. */
export function applyAtStart(rule: FaultRule, next: WatchStreamWriter): void {
  if (rule.kind === 'splitFrames') next.setChunkSize(rule.chunk ?? 1)
  else endStream(rule, next)
}

/** Applies one of the `streamEndingFaults`. */
function endStream({ kind }: FaultRule, next: WatchStreamWriter): void {
  switch (kind) {
    case 'dropWatch':
      next.end()
      return
    case 'reset':
      next.resetConnection()
      return
    // These two send an ERROR event: 410 for a resourceVersion that is too old, and 504 for one that the server has not
    // reached. The numbers in the errors are arbitrary resourceVersions.
    case 'gone':
      endWithError(next, expired('too old resource version: 1 (1000)').status)
      return
    case 'futureVersion':
      endWithError(next, tooLargeVersionError(999_999_999, 1000).status)
      return
  }
}

function endWithError(next: WatchStreamWriter, status: JsonObject): void {
  next.sendFrame({ type: 'ERROR', object: status })
  next.end()
}

/** Creates the filter for a fault that needs a frame to act on. The cases here apply to every frame. */
function createFilterForKind(rule: FaultRule, next: WatchStreamWriter): FrameFilter {
  switch (rule.kind) {
    case 'stall':
      return () => {}
    case 'halfFrame':
      return (frame) => {
        const text = next.encodeFrame(frame)
        next.writeRaw(text.slice(0, Math.floor(text.length / 2)))
        next.resetConnection()
      }
    case 'bookmarkOnly':
      return (frame) => {
        if (frame.type === 'BOOKMARK') next.sendFrame(frame)
      }
    case 'noEndBookmark':
      return (frame) => {
        if (!endsInitialEvents(frame)) next.sendFrame(frame)
      }
    case 'splitFrames':
      return (frame) => {
        next.setChunkSize(rule.chunk ?? 1)
        next.sendFrame(frame)
      }
    default:
      return createOneTimeFilter(rule, next)
  }
}

// Returns a filter that applies a fault once, and then passes everything on. Bookmarks do not trigger the fault. The
// exception is `earlyEndBookmark`: a real bookmark that comes first cancels it.
function createOneTimeFilter(rule: FaultRule, next: WatchStreamWriter): FrameFilter {
  let isDone = false
  let previous: WatchEvent | undefined
  return (frame) => {
    const isUnaffectedBookmark = frame.type === 'BOOKMARK' && rule.kind !== 'earlyEndBookmark'
    if (isDone || isUnaffectedBookmark) {
      next.sendFrame(frame)
      return
    }
    isDone = applyOnce(rule, frame, previous, next)
    previous = frame
  }
}

/**
 * Applies a one-time fault to `frame`. Returns false if the fault needs another frame, and is then called again with
 * this one as `previous`. Until then, `joinFrames` and `reorder` hold the frame back.
 */
function applyOnce(
  rule: FaultRule,
  frame: WatchEvent,
  previous: WatchEvent | undefined,
  next: WatchStreamWriter,
): boolean {
  switch (rule.kind) {
    case 'missEvent':
      return true
    case 'duplicateEvent':
      next.sendFrame(frame)
      next.sendFrame(frame)
      return true
    case 'joinFrames':
      if (!previous) return false
      next.writeRaw(next.encodeFrame(previous) + next.encodeFrame(frame))
      return true
    case 'reorder':
      if (!previous) return false
      // Two events of the same object keep their order.
      if (objectKeyOf(previous) === objectKeyOf(frame)) {
        next.sendFrame(previous)
        next.sendFrame(frame)
      } else {
        next.sendFrame(frame)
        next.sendFrame(previous)
      }
      return true
    case 'staleEvent':
      // Wait for two consecutive events of one object, and then repeat the older one.
      next.sendFrame(frame)
      if (!previous || objectKeyOf(previous) !== objectKeyOf(frame)) return false
      next.sendFrame({ ...previous, type: 'MODIFIED' })
      return true
    case 'earlyEndBookmark':
      if (frame.type !== 'BOOKMARK') next.sendFrame(initialEventsEndBookmark(frame))
      next.sendFrame(frame)
      return true
    default:
      // All remaining faults insert one bad line.
      next.writeRaw(malformedLine(rule, frame, next))
      next.sendFrame(frame)
      return true
  }
}

/**
 * Returns a bookmark, at the resourceVersion of this event, that falsely tells a client that used `sendInitialEvents`
 * that it has received all existing objects.
 */
function initialEventsEndBookmark({ object }: WatchEvent): WatchEvent {
  const { resourceVersion } = object['metadata'] as JsonObject
  const metadata = { resourceVersion, annotations: { 'k8s.io/initial-events-end': 'true' } }
  return { type: 'BOOKMARK', object: { kind: object['kind'], apiVersion: object['apiVersion'], metadata } }
}

function endsInitialEvents({ type, object }: WatchEvent): boolean {
  const { annotations } = (object['metadata'] ?? {}) as { annotations?: JsonObject }
  return type === 'BOOKMARK' && annotations?.['k8s.io/initial-events-end'] === 'true'
}

function objectKeyOf({ object }: WatchEvent): string {
  const { namespace = '', name = '' } = (object['metadata'] ?? {}) as { namespace?: string; name?: string }
  return `${namespace}/${name}`
}
