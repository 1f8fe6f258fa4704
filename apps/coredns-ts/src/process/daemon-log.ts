// The log on standard output, as text or as the JSON of CoreDNS's `-log-format json`.

import { createLog, type Log, type LogFields } from '@kubewire/daemon-kit'
import { logWriter } from '@kubewire/daemon-kit/internal'

/** The daemon's log. */
export interface DaemonLog extends Log {
  readonly isJson: boolean
  /** Writes startup lines, which have no level in the text format. */
  announce(text: string): void
  /** Writes the last line before the process exits. */
  fatal(message: string): void
  /** Called when lines are dropped because standard output is not being read. */
  onDrop: () => void
}

/** Creates the log. Its lines go to `sink`, or else to standard output. */
export function createDaemonLog(isJson: boolean, sink?: (lines: string) => void): DaemonLog {
  const write = sink ?? logWriter(process.stdout, () => log.onDrop())
  const base = isJson ? createJsonLog(write) : createLog({ format: 'coredns', level: 'debug', write })
  const writeNow = (text: string): void => {
    base.flush()
    write(text)
  }
  const log: DaemonLog = {
    ...base,
    isJson,
    announce: (text) => writeNow(isJson && text !== '' ? jsonLine('INFO', text.trimEnd()) : text),
    fatal: (message) => writeNow(isJson ? jsonLine('FATAL', message) : `[FATAL] ${message}\n`),
    onDrop: () => {},
  }
  return log
}

function createJsonLog(write: (lines: string) => void): Log {
  let lines = ''
  const flush = (): void => {
    if (lines !== '') write(lines)
    lines = ''
  }
  const at = (level: string) => (message: string, fields?: LogFields) => {
    if (lines === '') setImmediate(flush)
    lines += jsonLine(level, message, fields)
  }
  const log: Log = {
    debug: at('DEBUG'),
    info: at('INFO'),
    warn: at('WARN'),
    error: at('ERROR'),
    isEnabled: () => true,
    named: () => log,
    flush,
  }
  return log
}

/** `ts` repeats `time` for readers of earlier releases. */
function jsonLine(level: string, message: string, fields?: LogFields): string {
  const time = new Date().toISOString()
  const [prefix = '', plugin] = /^plugin\/(\w+): /.exec(message) ?? []
  return `${JSON.stringify({ time, level, msg: message.slice(prefix.length), plugin, ...fields, ts: time })}\n`
}
