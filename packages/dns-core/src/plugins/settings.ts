// The `bind`, `tls`, `root`, `debug` and `timeouts` plugins. They handle no queries, and only hold settings that the
// daemon or other plugins read. Each is `isTransparent`, which means that it does not change responses.
//
// `input.fail` and `input.failPlain` report a Corefile error, with and without its position. They do not throw, but the
// result of `configure` is then discarded. `unknownProperty` is the error message for an unknown line in the
// directive's block, with `%` for its name.

import { parseGoDuration, printGoDuration } from '@kubewire/kube-model'
import { anyArguments, noArguments, oneArgument } from '../chain/arity.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import type { Directive } from '../corefile/directive.ts'
import { parseIntegerOrError, pathAtRoot } from './shared/zone-arguments.ts'

/** Settings of the bind plugin: addresses or interface names. */
export interface BindConfig {
  readonly addresses: readonly string[]
  readonly except: readonly string[]
}

/** Settings of the tls plugin. `cert`, `key` and `ca` are file paths. */
export interface TlsConfig {
  readonly cert: string
  readonly key: string
  readonly ca?: string
  /** The policy for client certificates (ClientAuthType in Go's crypto/tls). If absent, none is requested. */
  readonly clientAuth?: TlsClientAuthMode
  /** File to which TLS session secrets are appended, for debugging. */
  readonly keyLog?: string
}

/**
 * The `client_auth` modes. `request` asks for a certificate, and `require` needs one, without verifying it.
 * `verify_if_given` verifies an optional certificate against `ca`, and `require_and_verify` a mandatory one.
 */
export type TlsClientAuthMode = 'request' | 'require' | 'verify_if_given' | 'require_and_verify'

/** Settings of the timeouts plugin, in milliseconds. */
export interface TimeoutsConfig {
  readonly readMs?: number
  readonly writeMs?: number
  readonly idleMs?: number
  /** Queries after which a connection is closed; absent means unlimited. */
  readonly maxQueries?: number
}

const clientAuths: readonly TlsClientAuthMode[] = ['request', 'require', 'verify_if_given', 'require_and_verify']

export const bind: PluginDefinition<BindConfig> = definePlugin({
  name: 'bind',
  summary: 'Addresses or interfaces to listen on.',
  syntax: 'ADDRESS|INTERFACE...',
  args: anyArguments,
  properties: {
    except: { ...anyArguments, syntax: 'ADDRESS|INTERFACE...', summary: 'Addresses or interfaces to exclude.' },
  },
  // Skip the generic validation of `args` and `properties`. `checkBind` validates them with this plugin's own messages.
  checksItself: true,
  configure(input) {
    checkBind(input)
    const exceptLines = input.directives.flatMap(({ block = [] }) => block)
    return {
      addresses: input.directives.flatMap((directive) => directive.args.map((arg) => arg.text)),
      except: exceptLines.flatMap((line) => line.args.map((arg) => arg.text)),
    }
  },
  create: () => ({ isTransparent: true }),
})

function checkBind(input: ConfigureInput): void {
  for (const { args, block = [] } of input.directives) {
    if (args.length === 0) input.failPlain('at least one address or interface name is expected')
    for (const line of block) {
      if (line.name.text !== 'except') input.failPlain(`invalid option ${JSON.stringify(line.name.text)}`)
      else if (line.args.length === 0) {
        input.failPlain('at least one address or interface must be given to except subdirective')
      }
    }
  }
}

export const tls: PluginDefinition<TlsConfig> = definePlugin({
  name: 'tls',
  unknownProperty: "unknown option '%'",
  summary: 'Certificate for tls:// and https:// blocks.',
  syntax: 'CERT KEY [CA]',
  args: { min: 2, max: 3 },
  properties: {
    client_auth: { ...oneArgument, syntax: 'MODE', summary: 'Whether clients need certificates.' },
    keylog: { ...oneArgument, syntax: 'FILE', summary: 'Appends TLS session secrets to a file, for debugging only.' },
  },
  isOnce: true,
  configure(input) {
    const [directive] = input.directives
    const mode = directive?.block?.find((line) => line.name.text === 'client_auth')?.args[0]
    const clientAuth = clientAuths.find((candidate) => candidate === mode?.text)
    // `nocert` is the default mode, for which `clientAuth` stays absent.
    if (mode !== undefined && mode.text !== 'nocert' && clientAuth === undefined) {
      input.fail(`unknown authentication type '${mode.text}'`, mode)
    }
    const [cert = '', key = '', ca] = directive?.args.map((arg) => atRoot(input, arg.text)) ?? []
    const keyLog = directive?.block?.findLast((line) => line.name.text === 'keylog')?.args[0]
    return {
      ...(keyLog === undefined ? {} : { keyLog: atRoot(input, keyLog.text) }),
      cert,
      key,
      ...(ca === undefined ? {} : { ca }),
      ...(clientAuth === undefined ? {} : { clientAuth }),
    }
  },
  create({ keyLog }, ports) {
    if (keyLog !== undefined) ports.log('warning', `plugin/tls: Writing TLS Key Log to ${JSON.stringify(keyLog)}`)
    return { isTransparent: true }
  },
})

export const root: PluginDefinition<{ readonly path: string }> = definePlugin({
  name: 'root',
  summary: 'Base directory of relative paths.',
  syntax: 'PATH',
  args: oneArgument,
  properties: {},
  takesNoBlock: true,
  configure: (input) => ({ path: input.directives[0]?.args[0]?.text ?? '.' }),
  create: () => ({ isTransparent: true }),
})

export const debug: PluginDefinition<null> = definePlugin({
  name: 'debug',
  summary: 'Enables debug logging.',
  syntax: '',
  args: noArguments,
  properties: {},
  takesNoBlock: true,
  configure: () => null,
  create: () => ({ isTransparent: true }),
})

export const timeouts: PluginDefinition<TimeoutsConfig> = definePlugin({
  name: 'timeouts',
  unknownProperty: "unknown option: '%'",
  summary: 'Limits of TCP and TLS connections.',
  syntax: '',
  args: noArguments,
  properties: {
    read: { ...oneArgument, syntax: 'DURATION', summary: 'Time allowed for reading one query, default 3s.' },
    write: {
      ...oneArgument,
      syntax: 'DURATION',
      summary: 'Accepted and ignored; the idle timeout closes a client that does not read.',
    },
    idle: { ...oneArgument, syntax: 'DURATION', summary: 'Idle time after which a connection is closed, default 10s.' },
    maxtcpqueries: {
      ...oneArgument,
      syntax: 'COUNT',
      summary: 'Queries after which a connection is closed, default -1 (unlimited).',
    },
  },
  configure(input) {
    const lines = input.directives.flatMap(({ block = [] }) => block)
    const [directive] = input.directives
    if (lines.length === 0 && directive !== undefined) {
      input.fail('timeouts block with no timeouts specified', directive.end)
    }
    const firstLine = (name: string): Directive | undefined => lines.find((line) => line.name.text === name)
    const readMs = timeoutOf(input, firstLine('read'))
    const writeMs = timeoutOf(input, firstLine('write'))
    const idleMs = timeoutOf(input, firstLine('idle'))
    const maxQueriesLine = lines.findLast((line) => line.name.text === 'maxtcpqueries')
    return {
      ...(readMs === undefined ? {} : { readMs }),
      ...(writeMs === undefined ? {} : { writeMs }),
      ...(idleMs === undefined ? {} : { idleMs }),
      ...maxQueriesOf(input, maxQueriesLine),
    }
  },
  create: () => ({ isTransparent: true }),
})

function maxQueriesOf(input: ConfigureInput, line: Directive | undefined): Pick<TimeoutsConfig, 'maxQueries'> {
  if (line === undefined) return {}
  const text = line.args[0]?.text ?? ''
  // The result is the number, or the error message of Go's strconv.Atoi.
  const count = parseIntegerOrError(text, 'Atoi')
  if (typeof count === 'string') input.fail(`invalid value for maxtcpqueries '${text}': ${count}`, line.end)
  else if (count > 0) return { maxQueries: count }
  else if (count !== -1)
    input.fail(`maxtcpqueries provided '${count}' needs to be -1 (unlimited) or a positive integer`, line.end)
  return {}
}

/** Returns a line's duration in milliseconds, or `undefined` if it is absent or cannot be parsed. */
function timeoutOf(input: ConfigureInput, line: Directive | undefined): number | undefined {
  const text = line?.args[0]?.text
  if (line === undefined || text === undefined) return undefined
  // A number without a unit means seconds (CoreDNS plugin/pkg/durations).
  const ms = parseGoDuration(/^[0-9]+$/.test(text) ? `${text}s` : text)
  if (ms === undefined) input.fail(`failed to parse duration '${text}'`, line.end)
  else if (ms < 1000 || ms > 24 * 3_600_000) {
    input.fail(`timeout provided '${printGoDuration(ms)}' needs to be between 1 second and 24 hours`, line.end)
  }
  return ms
}

/** Resolves a relative path against the directory that the `root` directive sets for the server block. */
function atRoot(input: ConfigureInput, path: string): string {
  return pathAtRoot(input.block.root, path)
}
