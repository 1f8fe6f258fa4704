// Loads the proxy's KubeProxyConfiguration from flags or from a file, and validates it. With `--config`, flags that set
// configuration fields are ignored, except `--hostname-override`, `--proxy-mode-override` and the logging flags.
//
// Source: kube-proxy 1.37 cmd/kube-proxy/app/options.go.

import { type ObjectRef, type Problem, printGoDuration } from '@kubewire/kube-model'
import { checkConfiguration } from './check.ts'
import { type ProxyConfiguration, withDefaults, withPort } from './defaults.ts'
import { featureGateErrors } from './feature-gates.ts'
import type { ProxyFlags } from './flags.ts'
import { loopbackNodePortWarnings } from './loopback-warnings.ts'
import { type GivenValues, parseConfiguration } from './parse.ts'

/** The result of `loadConfiguration`. `configuration` is `undefined` if `problems` contains an error. */
export interface LoadedConfiguration {
  readonly configuration: ProxyConfiguration | undefined
  readonly problems: readonly Problem[]
}

/** Loads the configuration, applies defaults and validates it. `readText` is called to read the `--config` file. */
export async function loadConfiguration(
  flags: ProxyFlags,
  readText: (path: string) => Promise<string>,
): Promise<LoadedConfiguration> {
  if (flags.problems.length > 0) return { configuration: undefined, problems: flags.problems }
  if (flags.config === '') {
    // Defaulting differs for values from flags. For example, a sync period of zero stays zero.
    const fromFlags = withDefaults(withModeOverride(flags.values, flags), { isOfFlags: true })
    return validateConfiguration(withHostnameLoggingAndPortFlags(fromFlags, flags), [], flags)
  }
  let text: string
  try {
    text = await readText(flags.config)
  } catch (error) {
    return { configuration: undefined, problems: [unreadableFileProblem(flags.config, error)] }
  }
  const { values, problems } = parseConfiguration(text, flags.config)
  if (values === undefined) return { configuration: undefined, problems }
  const fromFile = withDefaults(withModeOverride(values, flags))
  return validateConfiguration(withHostnameLoggingAndPortFlags(fromFile, flags), problems, flags)
}

// Applies `--proxy-mode-override`, which upstream kube-proxy does not have. `values` maps field paths, such as `mode`
// or `logging.format`, to their values. This must precede defaulting, because the defaults depend on the mode.
function withModeOverride(values: GivenValues, { modeOverride }: ProxyFlags): GivenValues {
  return modeOverride ? new Map([...values, ['mode', modeOverride]]) : values
}

// Applies `--hostname-override`, the logging flags and the port flags, after defaulting.
function withHostnameLoggingAndPortFlags(configuration: ProxyConfiguration, flags: ProxyFlags): ProxyConfiguration {
  const values = new Map([...configuration.values, ...flags.logging])
  if (flags.hostnameOverride) values.set('hostnameOverride', normalizeHostname(flags.hostnameOverride))
  // The port flags are skipped with `--config`.
  // COMPAT: they are also skipped with `--write-config-to`, so a bind address without a port fails validation.
  if (flags.config === '' && flags.writeConfigTo === '') {
    values.set('healthzBindAddress', withPortFlag(String(values.get('healthzBindAddress') ?? ''), flags.healthzPort))
    values.set('metricsBindAddress', withPortFlag(String(values.get('metricsBindAddress') ?? ''), flags.metricsPort))
  }
  // The typed properties duplicate entries of `values`, so they must be updated too.
  return {
    ...configuration,
    hostnameOverride: normalizeHostname(String(values.get('hostnameOverride') ?? '')),
    verbosity: Number(values.get('logging.verbosity') ?? 0),
    logsJson: values.get('logging.format') === 'json',
    healthzBindAddress: String(values.get('healthzBindAddress')),
    metricsBindAddress: String(values.get('metricsBindAddress')),
    values,
  }
}

function normalizeHostname(hostname: string): string {
  return hostname.trim().toLowerCase()
}

// Applies the deprecated `--healthz-port` or `--metrics-port`, which completes a bind address that has no port. Port 0
// gives an empty address, which disables the server.
function withPortFlag(bindAddress: string, port: number): string {
  return port === 0 ? '' : withPort(bindAddress, port)
}

/** Validates the configuration, and appends its problems to those of parsing. */
function validateConfiguration(
  configuration: ProxyConfiguration,
  parseProblems: readonly Problem[],
  flags: ProxyFlags,
): LoadedConfiguration {
  // A warning is attributed to the configuration file, or without one to the flag that sets the field.
  const sourceOf = (flag: string): ObjectRef =>
    flags.config === '' ? { kind: 'Flag', name: flag } : { kind: 'File', name: flags.config }
  // kube-proxy 1.37 rejects invalid feature gates. Here they cause only warnings, because a gate may be valid in the
  // cluster's version.
  const gateWarnings = featureGateErrors(configuration.featureGates).map((message) =>
    gateWarning(sourceOf('feature-gates'), message),
  )
  const errors = [...checkConfiguration(configuration), ...loggingErrors(configuration)]
  const loopback = loopbackNodePortWarnings(configuration, sourceOf('nodeport-addresses'))
  const problems = [...parseProblems, ...errors, ...gateWarnings, ...loopback]
  return errors.length > 0 ? { configuration: undefined, problems } : { configuration, problems }
}

function gateWarning(source: ObjectRef, message: string): Problem {
  return {
    code: 'IPT_CONFIG_VALUE',
    severity: 'warning',
    object: source,
    path: 'featureGates',
    message,
    fallback: 'the gate is ignored',
  }
}

function loggingErrors({ values }: ProxyConfiguration): readonly Problem[] {
  const format = values.get('logging.format') ?? 'text'
  const flushMs = Number(values.get('logging.flushFrequency') ?? 5000)
  const errors: Problem[] = []
  if (format !== 'text' && format !== 'json')
    errors.push(loggingError('format', JSON.stringify(format), 'Unsupported log format'))
  if (flushMs <= 0)
    errors.push(loggingError('flushFrequency', JSON.stringify(printGoDuration(flushMs)), 'Must be greater than zero'))
  return errors
}

function loggingError(name: string, value: string, reason: string): Problem {
  return {
    code: 'IPT_CONFIG_VALUE',
    severity: 'error',
    object: { kind: 'File', name: 'KubeProxyConfiguration' },
    path: `logging.${name}`,
    message: `Invalid value: ${value}: ${reason}`,
    fallback: '',
  }
}

function unreadableFileProblem(path: string, error: unknown): Problem {
  const message = `expected a readable file: ${error instanceof Error ? error.message : String(error)}`
  return {
    code: 'IPT_CONFIG_TEXT',
    severity: 'error',
    object: { kind: 'File', name: path },
    path: '',
    message,
    fallback: '',
  }
}
