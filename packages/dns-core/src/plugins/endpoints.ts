// The `health`, `ready`, `prometheus` and `reload` plugins. They handle no queries, and only parse their directives
// here. The daemon reads their settings from the parsed Corefile, and opens the HTTP endpoints or polls for changes.
// `input.fail` rejects the Corefile with a file position, and `input.failPlain` without one. Neither throws,
// but the result of `configure` is then discarded. Each plugin is `isTransparent`: it changes no answer, so the server
// may resend a stored response without calling it.

import { noArguments, oneArgument, optionalArgument } from '../chain/arity.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import type { Directive } from '../corefile/directive.ts'
import { durationArgument, parseDurationOrError, pathAtRoot } from './shared/zone-arguments.ts'

/** Settings of the health plugin. */
export interface HealthConfig {
  readonly address: string
  readonly lameduckMs: number
}

/** Settings of the ready plugin. */
export interface ReadyConfig {
  readonly address: string
  readonly monitor: 'until-ready' | 'continuously'
}

/** Settings of the prometheus plugin. */
export interface PrometheusConfig {
  readonly address: string
  /** A file in the format of the Prometheus exporter toolkit (`tls_server_config`). */
  readonly tlsConfig?: string
}

/** Settings of the reload plugin, in milliseconds. */
export interface ReloadConfig {
  readonly intervalMs: number
  readonly jitterMs: number
}

export const health: PluginDefinition<HealthConfig> = definePlugin({
  name: 'health',
  summary: 'Serves /health over HTTP.',
  syntax: '[ADDRESS]',
  args: optionalArgument,
  properties: { lameduck: { ...oneArgument, syntax: 'DURATION', summary: 'Keeps serving this long before shutdown.' } },
  configure: (input) => ({ address: addressOf(input, ':8080'), lameduckMs: lameduckOf(input) }),
  create: () => ({ isTransparent: true }),
})

export const ready: PluginDefinition<ReadyConfig> = definePlugin({
  name: 'ready',
  summary: 'Serves /ready over HTTP.',
  syntax: '[ADDRESS]',
  args: optionalArgument,
  isOnce: true,
  properties: {
    monitor: {
      ...oneArgument,
      syntax: 'until-ready|continuously',
      summary: 'Whether readiness is still checked after the first success.',
    },
  },
  configure(input) {
    const line = propertyLines(input, 'monitor')[0]
    const monitor = line?.args[0]?.text ?? 'until-ready'
    if (line !== undefined && monitor !== 'until-ready' && monitor !== 'continuously') {
      input.fail(`monitor type '${monitor}' not supported`, line.end)
    }
    return {
      address: addressOf(input, ':8181'),
      monitor: monitor === 'continuously' ? 'continuously' : 'until-ready',
    }
  },
  create: () => ({ isTransparent: true }),
})

export const prometheus: PluginDefinition<PrometheusConfig> = definePlugin({
  name: 'prometheus',
  summary: 'Serves /metrics over HTTP.',
  syntax: '[ADDRESS]',
  args: optionalArgument,
  isOnce: true,
  properties: {
    runtime_metrics: { ...noArguments, syntax: '', summary: 'Accepted; metrics of the Go runtime do not exist here.' },
    tls: {
      ...oneArgument,
      syntax: 'FILE',
      summary: 'Serves HTTPS, configured by a Prometheus web configuration file.',
    },
  },
  // The error message for an unknown property, with `%` for its name.
  unknownProperty: 'unknown option: %',
  configure(input) {
    const [tlsLine, repeatedTlsLine] = propertyLines(input, 'tls')
    if (repeatedTlsLine !== undefined) input.fail('tls block already specified', repeatedTlsLine.end)
    const file = tlsLine?.args[0]?.text
    const address = addressOf(input, 'localhost:9153')
    // The empty root leaves the path as written, so the `root` plugin does not affect it.
    return file === undefined ? { address } : { address, tlsConfig: pathAtRoot('', file) }
  },
  create: () => ({ isTransparent: true }),
})

export const reload: PluginDefinition<ReloadConfig> = definePlugin({
  name: 'reload',
  summary: 'Reloads the Corefile when it changes.',
  // As in CoreDNS, the errors of this plugin are printed without a file position.
  hasPlainProblems: true,
  syntax: '[INTERVAL] [JITTER]',
  args: { min: 0, max: 2 },
  properties: {},
  configure(input) {
    const [interval, jitter] = input.directives[0]?.args ?? []
    const intervalMs = durationArgument(input, interval) ?? 30_000
    const jitterMs = durationArgument(input, jitter) ?? (interval === undefined ? 15_000 : intervalMs / 2)
    if (interval !== undefined && intervalMs < 2000)
      input.fail('interval value must be greater or equal to 2s', interval)
    if (jitter !== undefined && jitterMs !== 0 && jitterMs < 1000) {
      input.fail('jitter value must be 0 or greater or equal to 1s', jitter)
    }
    return { intervalMs, jitterMs: Math.min(jitterMs, intervalMs / 2) }
  },
  create: () => ({ isTransparent: true }),
})

/**
 * Returns the directive's `HOST:PORT` argument, or `defaultAddress` if it has none. It reports an error if the port is
 * missing, or if an IPv6 host lacks its brackets, as in `::1:8080`.
 */
function addressOf(input: ConfigureInput, defaultAddress: string): string {
  const text = input.directives[0]?.args[0]?.text
  if (text === undefined) return defaultAddress
  const hasPort = /:[^:\]]*$/.test(text)
  const hasUnbracketedColons = /^[^[]*:[^:]*:/.test(text)
  if (!hasPort) input.failPlain(`address ${text}: missing port in address`)
  else if (hasUnbracketedColons) input.failPlain(`address ${text}: too many colons in address`)
  return text
}

function lameduckOf(input: ConfigureInput): number {
  const text = propertyLines(input, 'lameduck')[0]?.args[0]?.text
  if (text === undefined) return 0
  // The result is the duration in milliseconds, or an error message.
  const parsed = parseDurationOrError(text)
  if (typeof parsed === 'number') return parsed
  input.failPlain(`unable to parse lameduck duration value: '${text}' : ${parsed}`)
  return 0
}

function propertyLines(input: ConfigureInput, name: string): Directive[] {
  return input.directives.flatMap((directive) => (directive.block ?? []).filter((line) => line.name.text === name))
}
