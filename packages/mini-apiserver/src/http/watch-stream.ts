// Writes the events of a watch to the HTTP response. Each event, also called a frame, is one line of JSON. Tests can
// inject faults to disturb a watch: each fault is a filter that may change, repeat or drop events, or end the stream.

import type { ServerResponse } from 'node:http'
import type { Clock } from '../clock.ts'
import { scopeOfFault } from '../faults/fault-kinds.ts'
import type { FaultRule } from '../faults/faults.ts'
import { appliesAtStart, applyAtStart, createFaultFilter, type WatchStreamWriter } from '../faults/watch-faults.ts'
import type { ApiKind } from '../kinds/define-kind.ts'
import type { ResponseFormat } from '../request/negotiate.ts'
import type { ApiResponse } from '../verbs/api-response.ts'
import { eventObject, type WatchEvent } from '../verbs/watch.ts'
import { serializeCached } from './serialise.ts'
import { buildTable, type IncludeObject, toPartialObjectMetadata } from './table.ts'

/**
 * A client is disconnected when its unsent output exceeds this many bytes, plus the size of the initial events.
 * kube-apiserver likewise disconnects a watcher whose buffer is full.
 */
const maxUnsentBytes: number = 32 * 1024 * 1024

/** The response format and the injected faults of a watch. */
export interface WatchStreamOptions {
  readonly format: ResponseFormat
  /** How much of each object a Table row contains. */
  readonly includeObject: IncludeObject
  readonly faultRules: readonly FaultRule[]
  readonly clock: Clock
}

/** Sends the headers immediately, and then each event as it occurs, until either side ends the watch. */
export function startWatchStream(
  response: ServerResponse,
  watchResponse: Extract<ApiResponse, { kind: 'watch' }>,
  { format, includeObject, faultRules, clock }: WatchStreamOptions,
): void {
  response.writeHead(200, { 'content-type': 'application/json', 'cache-control': 'no-cache, private' })
  response.flushHeaders()
  // There is no limit until `start` has written the initial events, which it does before the client can read any.
  let limitBytes = Number.POSITIVE_INFINITY
  const output = createResponseOutput(
    response,
    createFrameEncoder(watchResponse.apiKind, format, includeObject, clock.nowMs),
    () => limitBytes,
  )
  const filtered = withFaults(output, faultRules, clock)
  const stop = watchResponse.start({ send: filtered.sendFrame, end: filtered.end })
  limitBytes = response.writableLength + maxUnsentBytes
  response.on('close', stop)
}

/**
 * Wraps the output in one filter for each watch fault. A filter passes frames on unchanged until its `afterMs` has
 * elapsed.
 */
function withFaults(output: WatchStreamWriter, faultRules: readonly FaultRule[], clock: Clock): WatchStreamWriter {
  let outermost = output
  for (const rule of faultRules.filter(({ kind }) => scopeOfFault(kind) === 'watch')) {
    const next = outermost
    const filter = createFaultFilter(rule, next)
    const startMs = clock.nowMs() + (rule.afterMs ?? 0)
    outermost = { ...next, sendFrame: (frame) => (clock.nowMs() < startMs ? next.sendFrame(frame) : filter(frame)) }
    // Some faults, such as an immediate TCP reset, must act even if no event arrives, so a timer triggers them.
    if (appliesAtStart(rule)) clock.after(rule.afterMs ?? 0, () => applyAtStart(rule, next))
  }
  return outermost
}

/**
 * Returns a function that encodes a frame as a line. It has state, because only the first Table of a watch has column
 * definitions.
 */
function createFrameEncoder(
  kind: ApiKind,
  format: ResponseFormat,
  includeObject: IncludeObject,
  nowMs: () => number,
): (frame: WatchEvent) => string {
  let sendsColumnDefinitions = true
  return (frame) => {
    // The client may have requested Tables or only metadata instead of whole objects. An ERROR event is never
    // converted: it carries a `Status`, for which `eventObject` returns `undefined`.
    const object = eventObject(frame)
    if (!object || format.convertTo === 'object') return frameLine(frame.type, serializeCached(frame.object))
    if (format.convertTo === 'Table') {
      const metadata = { resourceVersion: object.metadata.resourceVersion ?? '' }
      const objects = frame.type === 'BOOKMARK' ? [] : [object]
      const table = buildTable(kind, objects, metadata, {
        version: format.metaVersion,
        includeObject,
        sendsColumnDefinitions,
        nowMs: nowMs(),
      })
      sendsColumnDefinitions = false
      return frameLine(frame.type, JSON.stringify(table))
    }
    return frameLine(frame.type, JSON.stringify(toPartialObjectMetadata(object, format.metaVersion)))
  }
}

/** Returns the output that writes to the response. It disconnects a client with more than `limitBytes()` unsent. */
function createResponseOutput(
  response: ServerResponse,
  encodeFrame: (frame: WatchEvent) => string,
  limitBytes: () => number,
): WatchStreamWriter {
  // The size of each write once a fault has asked for small ones. With 0, every text is written whole.
  let chunkBytes = 0
  const writeRaw = (text: string): void => {
    if (response.writableEnded || response.destroyed) return
    if (chunkBytes === 0) response.write(text)
    else {
      const bytes = Buffer.from(text)
      for (let at = 0; at < bytes.length; at += chunkBytes) response.write(bytes.subarray(at, at + chunkBytes))
    }
    if (response.writableLength > limitBytes()) response.destroy()
  }
  return {
    sendFrame: (frame) => writeRaw(encodeFrame(frame)),
    writeRaw,
    encodeFrame,
    end: () => response.end(),
    resetConnection: () => response.socket?.resetAndDestroy(),
    setChunkSize: (bytes) => {
      chunkBytes = bytes
    },
  }
}

function frameLine(type: string, json: string): string {
  return `{"type":"${type}","object":${json}}\n`
}
