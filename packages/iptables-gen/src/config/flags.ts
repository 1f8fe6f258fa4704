// Interprets and validates kube-proxy's command-line flags. The daemon parses its arguments with `flagTable`
// (flag-table.ts), and passes the result to `proxyFlagsOf`.

import { type Problem, parseIpSloppy } from '@kubewire/kube-model'
import { type NftLayout, nftLayouts } from '../nftables/nft-options.ts'
import { configFields, type FieldValue } from './fields.ts'
import type { GivenValues } from './parse.ts'

/** The interpreted command line, which is the input of `loadConfiguration`. */
export interface ProxyFlags {
  /** The path in `--config`. Like `writeConfigTo`, `master` and `modeOverride`, it is empty if the flag is not set. */
  readonly config: string
  readonly writeConfigTo: string
  readonly cleanup: boolean
  readonly initOnly: boolean
  readonly master: string
  /** The value of `--nftables-layout`. Upstream kube-proxy has no such flag or field. */
  readonly nftablesLayout?: NftLayout
  /** Overrides the configured mode, even with `--config`. Upstream kube-proxy has no such flag. */
  readonly modeOverride?: string
  readonly version: boolean
  readonly help: boolean
  readonly hostnameOverride: string | undefined
  readonly verbosity: number | undefined
  /** The configuration fields that were set by flags, by their paths in the configuration file. */
  readonly values: GivenValues
  /** The deprecated `--healthz-port`, used if the bind address has no port. 0 disables the server. */
  readonly healthzPort: number
  readonly metricsPort: number
  /** The logging flags that were set, by their field paths in the configuration file. */
  readonly logging: GivenValues
  readonly problems: readonly Problem[]
}

/** The result of the daemon's command-line parser, `parseFlags`. `args` are the positional arguments. */
export interface ParsedCommandLine {
  readonly values: { readonly [name: string]: unknown }
  /** The names of the flags that appeared on the command line. */
  readonly given: ReadonlySet<string>
  readonly args: readonly string[]
  readonly isHelp: boolean
  readonly problems: readonly Problem[]
}

/** Interprets a command line that was parsed with `flagTable`. */
export function proxyFlagsOf(parsed: ParsedCommandLine): ProxyFlags {
  // Returns a flag's value only if the user set it, so that a flag's default is not mistaken for a setting.
  const explicitFlagValue = (name: string): unknown => (parsed.given.has(name) ? parsed.values[name] : undefined)
  const values = new Map<string, FieldValue>()
  for (const field of configFields) {
    const value = field.flag === undefined ? undefined : explicitFlagValue(field.flag)
    if (value === undefined) continue
    const fieldValue = field.kind === 'gates' ? parseFeatureGates(value as Readonly<Record<string, string>>) : value
    values.set(field.path, fieldValue as FieldValue)
  }
  const problems = [...parsed.problems, ...validateFlagValues(explicitFlagValue)]
  const hostname = explicitFlagValue('hostname-override')
  // An empty value means no override. Only a value that consists of whitespace is an error.
  if (typeof hostname === 'string' && /^\s+$/.test(hostname))
    problems.push(flagProblem('hostname-override', 'empty hostname-override is invalid'))
  if (parsed.args.some((argument) => argument !== ''))
    problems.push(flagProblem('', `"kube-proxy" does not take any arguments, got ${JSON.stringify(parsed.args)}`))
  return {
    config: String(explicitFlagValue('config') ?? ''),
    writeConfigTo: String(explicitFlagValue('write-config-to') ?? ''),
    cleanup: explicitFlagValue('cleanup') === true,
    initOnly: explicitFlagValue('init-only') === true,
    master: String(explicitFlagValue('master') ?? ''),
    nftablesLayout: explicitFlagValue('nftables-layout') === 'flat' ? 'flat' : 'kube-proxy',
    modeOverride: String(explicitFlagValue('proxy-mode-override') ?? ''),
    version: explicitFlagValue('version') === true,
    help: parsed.isHelp,
    hostnameOverride: typeof hostname === 'string' ? hostname : undefined,
    verbosity: explicitFlagValue('v') as number | undefined,
    values,
    healthzPort: Number(explicitFlagValue('healthz-port') ?? 10_256),
    metricsPort: Number(explicitFlagValue('metrics-port') ?? 10_249),
    logging: readLoggingFlags(explicitFlagValue),
    problems,
  }
}

// Validates the flag values that need more than the type check of `flagTable`.
function validateFlagValues(explicitFlagValue: (name: string) => unknown): readonly Problem[] {
  const problems: Problem[] = []
  const reject = (flag: string, value: string, reason: string): void => {
    problems.push(flagProblem(flag, `invalid argument ${JSON.stringify(value)} for "--${flag}" flag: ${reason}`))
  }
  const mode = String(explicitFlagValue('proxy-mode-override') ?? '')
  if (!['', 'iptables', 'nftables'].includes(mode)) reject('proxy-mode-override', mode, 'must be iptables or nftables')

  const layout = String(explicitFlagValue('nftables-layout') ?? 'kube-proxy')
  if (!nftLayouts.some((name) => name === layout))
    reject('nftables-layout', layout, `must be ${nftLayouts.join(' or ')}`)

  const bindAddress = String(explicitFlagValue('bind-address') ?? '')
  if (bindAddress !== '' && parseIpSloppy(bindAddress) === undefined)
    reject('bind-address', bindAddress, `${JSON.stringify(bindAddress)} is not a valid IP address`)

  const gates = (explicitFlagValue('feature-gates') ?? {}) as Readonly<Record<string, string>>
  for (const [name, value] of Object.entries(gates)) {
    if (parseGoBool(value) !== undefined) continue
    // Upstream kube-proxy is written in Go, so its message for this mistake includes Go's error text.
    const goError = `err: strconv.ParseBool: parsing ${JSON.stringify(value)}: invalid syntax`
    reject('feature-gates', `${name}=${value}`, `invalid value of ${name}: ${value}, ${goError}`)
  }

  for (const pattern of vmodulePatterns(explicitFlagValue))
    if (!/^[^=]+=[0-9]+$/.test(pattern))
      reject('vmodule', pattern, `${JSON.stringify(pattern)} does not have the pattern=N format`)
  return problems
}

function vmodulePatterns(explicitFlagValue: (name: string) => unknown): readonly string[] {
  const text = explicitFlagValue('vmodule')
  return typeof text === 'string' && text !== '' ? text.split(',') : []
}

/** Parses a boolean like Go's `strconv.ParseBool`. Returns `undefined` for invalid text. */
function parseGoBool(text: string): boolean | undefined {
  if (['1', 't', 'T', 'true', 'TRUE', 'True'].includes(text)) return true
  return ['0', 'f', 'F', 'false', 'FALSE', 'False'].includes(text) ? false : undefined
}

function flagProblem(name: string, message: string): Problem {
  return {
    code: 'IPT_CONFIG_VALUE',
    severity: 'error',
    object: { kind: 'Flag', name },
    path: '',
    message,
    fallback: '',
  }
}

function readLoggingFlags(explicitFlagValue: (name: string) => unknown): GivenValues {
  const values = new Map<string, FieldValue>()
  const verbosity = explicitFlagValue('v')
  const flushMs = explicitFlagValue('log-flush-frequency')
  const format = explicitFlagValue('logging-format')
  if (typeof format === 'string') values.set('logging.format', format)
  if (typeof verbosity === 'number') values.set('logging.verbosity', verbosity)
  if (typeof flushMs === 'number') values.set('logging.flushFrequency', flushMs)
  const vmodule = vmodulePatterns(explicitFlagValue).map((pattern) => {
    const [filePattern = '', level = '0'] = pattern.split('=')
    return { filePattern, verbosity: Number(level) }
  })
  if (vmodule.length > 0) values.set('logging.vmodule', vmodule as unknown as FieldValue)
  return values
}

/**
 * Converts the values of `--feature-gates` to booleans. An invalid one becomes false; `validateFlagValues` reports it.
 */
function parseFeatureGates(map: Readonly<Record<string, string>>): { readonly [name: string]: boolean } {
  return Object.fromEntries(Object.entries(map).map(([name, value]) => [name, parseGoBool(value) === true]))
}
