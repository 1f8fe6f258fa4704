// The daemons' leveled logger. It writes one line per entry in the format of CoreDNS, of klog, or as JSON. Lines are
// buffered and written once per turn of the event loop, to save system calls. Newlines and the other control characters
// below U+0020 are escaped in messages and field values, so that network input cannot forge a log line.

import type { Clock } from './clock.ts'
import { wallClockMs } from './clock.ts'

/** The log levels, from least to most severe. */
export type LogLevel = 'debug' | 'info' | 'warn' | 'error'

/** The value of a log field. Objects are not allowed, so that a whole Secret cannot be logged by accident. */
export type LogValue = string | number | boolean | undefined | null | readonly (string | number)[]

/** The structured fields of a log entry. */
export interface LogFields {
  readonly [name: string]: LogValue
}

/** A leveled logger, as returned by `createLog`. */
export interface Log {
  debug(message: string, fields?: LogFields): void
  info(message: string, fields?: LogFields): void
  warn(message: string, fields?: LogFields): void
  error(message: string, fields?: LogFields): void
  isEnabled(level: LogLevel): boolean
  /**
   * Returns a logger for one component. The name, such as `plugin/kubernetes`, precedes the message; in the klog format
   * it replaces the file name.
   */
  named(name: string): Log
  /** Writes the buffered lines immediately. Needed only before `process.exit`. */
  flush(): void
}

/** Options of `createLog`. */
export interface LogOptions {
  /**
   * The line format. `coredns` gives `[INFO] text`, `klog` gives `I1129 22:54:08.123456 4711 name:1] text`, and `json`
   * gives one object per line.
   */
  readonly format: 'coredns' | 'klog' | 'json'
  /** The lowest level that is logged. Defaults to `info`. */
  readonly level?: LogLevel
  /**
   * Receives one or more complete lines. Defaults to standard output for `coredns`, as in CoreDNS, and to standard
   * error for the other formats.
   */
  readonly write?: (lines: string) => void
  /** The source of the timestamps. Defaults to the system time. */
  readonly clock?: Pick<Clock, 'nowMs'>
  /** The process ID in the klog header. Defaults to that of this process. */
  readonly processId?: number
  /** The component name of the returned logger, as in `Log.named`. */
  readonly name?: string
}

const severity: { readonly [L in LogLevel]: number } = { debug: 0, info: 1, warn: 2, error: 3 }

const maxBufferedLines = 1000
const maxUnwrittenBytes = 2 * 1024 * 1024
/** The streams that already have an error listener. */
const streamsWithErrorListener = new WeakSet<object>()

/**
 * Returns a function that writes to standard output or standard error. If the disk is full, or the reader is stuck or
 * has exited, lines are dropped and the process keeps running. `onDrop` is called when a write is skipped because over
 * 2 MiB is pending.
 */
export function createLogWriter(stream: NodeJS.WriteStream, onDrop?: () => void): (lines: string) => void {
  // Without a listener, a write error would crash the process.
  if (!streamsWithErrorListener.has(stream)) stream.on('error', () => {})
  streamsWithErrorListener.add(stream)
  return (lines) => {
    if (stream.writableLength > maxUnwrittenBytes) onDrop?.()
    else stream.write(lines)
  }
}

/**
 * Creates a logger. Lines are buffered until the next turn of the event loop or until there are `maxBufferedLines`, so
 * call `flush` before `process.exit`.
 */
export function createLog(options: LogOptions): Log {
  const { format, level = 'info', clock, processId = process.pid } = options
  const write = options.write ?? createLogWriter(format === 'coredns' ? process.stdout : process.stderr)
  const buffered: string[] = []
  let isScheduled = false
  const flush = (): void => {
    isScheduled = false
    if (buffered.length > 0) write(buffered.splice(0).join(''))
  }
  const namedLog = (name: string): Log => {
    const emit = (entryLevel: LogLevel) => (message: string, fields?: LogFields) => {
      if (severity[entryLevel] < severity[level]) return
      buffered.push(
        printLine[format]({ level: entryLevel, message, fields, name, nowMs: wallClockMs(clock), processId }),
      )
      if (buffered.length >= maxBufferedLines) return flush()
      if (!isScheduled) setImmediate(flush)
      isScheduled = true
    }
    return {
      debug: emit('debug'),
      info: emit('info'),
      warn: emit('warn'),
      error: emit('error'),
      isEnabled: (entryLevel) => severity[entryLevel] >= severity[level],
      named: namedLog,
      flush,
    }
  }
  return namedLog(options.name ?? '')
}

interface LogEntry {
  readonly level: LogLevel
  readonly message: string
  readonly fields: LogFields | undefined
  readonly name: string
  readonly nowMs: number
  readonly processId: number
}

const printLine: { readonly [F in LogOptions['format']]: (entry: LogEntry) => string } = {
  // The format of CoreDNS's plugin/pkg/log, which has no timestamp: `[WARNING] plugin/kubernetes: text`.
  coredns: ({ level, message, fields, name }) => {
    const label = { debug: 'DEBUG', info: 'INFO', warn: 'WARNING', error: 'ERROR' }[level]
    return `[${label}] ${name === '' ? '' : `${name}: `}${escapeControlCharacters(message)}${printFields(fields)}\n`
  },
  // The format of klog v2: `Lmmdd hh:mm:ss.uuuuuu pid name:1] message`, where `L` is the level. The logger's name
  // replaces klog's file, and log parsers need a line number. As in klog, the message is quoted if the entry has fields.
  klog: ({ level, message, fields, name, nowMs, processId }) => {
    const letter = { debug: 'I', info: 'I', warn: 'W', error: 'E' }[level]
    const [, month, day, time] = /-(\d\d)-(\d\d)T(.*)Z$/.exec(new Date(nowMs).toISOString()) ?? []
    // klog prints microseconds, so three zeros follow the milliseconds.
    const stamp = `${month}${day} ${time}000`
    const source = name === '' ? 'main' : name
    const text = fields === undefined ? escapeControlCharacters(message) : JSON.stringify(message)
    return `${letter}${stamp} ${String(processId).padStart(7)} ${source}:1] ${text}${printFields(fields)}\n`
  },
  json: ({ level, message, fields, name, nowMs }) => {
    const logger = name === '' ? {} : { logger: name }
    return `${JSON.stringify({ ts: new Date(nowMs).toISOString(), level, ...logger, msg: message, ...fields })}\n`
  },
}

function printFields(fields: LogFields | undefined): string {
  if (fields === undefined) return ''
  return Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(
      ([key, value]) =>
        ` ${key}=${typeof value === 'number' || typeof value === 'boolean' ? value : JSON.stringify(value)}`,
    )
    .join('')
}

/** Escapes control characters and Unicode line separators. */
function escapeControlCharacters(text: string): string {
  return text.replaceAll(/[\u0000-\u001f\u007f-\u009f\u2028\u2029]/g, (char) => {
    if (char === '\n') return '\\n'
    return `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`
  })
}
