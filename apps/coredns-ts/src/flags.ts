// Defines and parses the command-line flags of coredns-ts, which accepts the flags of CoreDNS and adds its own.

import { type FlagTable, type ParsedFlags, parseFlags } from '@kubewire/daemon-kit'

const table = {
  conf: { kind: 'string', default: '', help: 'Corefile to load (default "Corefile")' },
  'dns.port': { kind: 'string', default: '53', help: 'Default port' },
  p: { kind: 'string', default: '', help: 'Default port' },
  pidfile: { kind: 'string', default: '', help: 'Path to write pid file' },
  plugins: { kind: 'bool', default: false, help: 'List installed plugins' },
  quiet: { kind: 'bool', default: false, help: 'Quiet mode (no initialization output)' },
  version: { kind: 'bool', default: false, help: 'Show version' },
  'udp-backend': {
    kind: 'string',
    default: 'auto',
    help: 'UDP implementation: dgram (Node.js sockets), batched (faster, needs node:ffi), or auto (batched if available)',
  },
  workers: { kind: 'int', default: 1, help: 'Number of server processes; each has its own cache and API watches' },
  extension: {
    kind: 'string',
    default: '',
    help: 'ES module that defines additional plugins; reloaded with the Corefile',
  },
  'log-format': { kind: 'string', default: 'text', help: 'Log format (text or json)' },
} as const satisfies FlagTable

/** The flag definitions, from which the usage text is printed. */
export const flagTable: FlagTable = table

/** The values of the command-line flags. */
export interface CorednsFlags {
  /** The path of the Corefile, or an empty string if `-conf` was not given. */
  readonly conf: string
  /** The port of server blocks that name none. `-p` takes precedence over `-dns.port`. */
  readonly defaultPort: number
  readonly pidFile: string
  readonly listsPlugins: boolean
  readonly isQuiet: boolean
  readonly printsVersion: boolean
  readonly isJsonLog: boolean
  /** The raw value of `-udp-backend`. `chooseUdpBackend` validates it. */
  readonly udpBackendName: string
  readonly workerCount: number
  /** The path of `-extension`, or an empty string. */
  readonly extensionPath: string
}

/** Parses the command line. `parsed` contains the parse errors and the positional arguments. */
export function readFlags(argv: readonly string[]): { flags: CorednsFlags; parsed: ParsedFlags<FlagTable> } {
  const parsed = parseFlags(table, argv)
  const { values } = parsed
  const flags = {
    conf: values.conf,
    defaultPort: Number(values.p === '' ? values['dns.port'] : values.p),
    pidFile: values.pidfile,
    listsPlugins: values.plugins,
    isQuiet: values.quiet,
    printsVersion: values.version,
    isJsonLog: values['log-format'] === 'json',
    udpBackendName: values['udp-backend'],
    workerCount: values.workers,
    extensionPath: values.extension,
  }
  return { flags, parsed }
}
