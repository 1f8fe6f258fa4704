// The daemon's logger. It writes CoreDNS's text format, or its JSON format with `-log-format json`.

import { createLog, type Log, type LogFields } from '@kubewire/daemon-kit'
import { createLogWriter } from '@kubewire/daemon-kit/internal'

/** A `Log` with additional methods for startup lines and fatal errors. */
export interface DaemonLog extends Log {
  readonly isJson: boolean
  /** Writes startup lines, which have no level in the text format. */
  writeStartupLines(text: string): void
  /** Flushes the buffered lines and writes a FATAL line at once. The caller is responsible for exiting. */
  fatal(message: string): void
  /** Called when lines are dropped because standard output is not being read. Does nothing until it is reassigned. */
  onLinesDropped: () => void
}

/** Creates a logger that writes to `sink`, or by default to standard output. */
export function createDaemonLog(isJson: boolean, sink?: (lines: string) => void): DaemonLog {
  const write = sink ?? createLogWriter(process.stdout, () => log.onLinesDropped())
  const base = isJson ? createJsonLog(write) : createLog({ format: 'coredns', level: 'debug', write })
  const writeNow = (text: string): void => {
    base.flush()
    write(text)
  }
  const log: DaemonLog = {
    ...base,
    isJson,
    writeStartupLines: (text) => writeNow(isJson && text !== '' ? jsonLine('INFO', text.trimEnd()) : text),
    fatal: (message) => writeNow(isJson ? jsonLine('FATAL', message) : `[FATAL] ${message}\n`),
    onLinesDropped: () => {},
  }
  return log
}

/** Creates a logger that writes every level, and buffers its lines until the end of the event loop's turn. */
function createJsonLog(write: (lines: string) => void): Log {
  let lines = ''
  const flush = (): void => {
    if (lines !== '') write(lines)
    lines = ''
  }
  const loggerAt = (level: string) => (message: string, fields?: LogFields) => {
    if (lines === '') setImmediate(flush)
    lines += jsonLine(level, message, fields)
  }
  const log: Log = {
    debug: loggerAt('DEBUG'),
    info: loggerAt('INFO'),
    warn: loggerAt('WARN'),
    error: loggerAt('ERROR'),
    isEnabled: () => true,
    // The JSON format has no logger names, so a named child logger is this logger.
    named: () => log,
    flush,
  }
  return log
}

/**
 * Formats one JSON log line, moving a `plugin/NAME: ` prefix into the `plugin` field. `ts` duplicates `time` for log
 * parsers that were written for earlier releases.
 */
function jsonLine(level: string, message: string, fields?: LogFields): string {
  const time = new Date().toISOString()
  const [prefix = '', plugin] = /^plugin\/(\w+): /.exec(message) ?? []
  return `${JSON.stringify({ time, level, msg: message.slice(prefix.length), plugin, ...fields, ts: time })}\n`
}
