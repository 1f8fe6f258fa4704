// Defines kube-proxy's command-line flags: those that set a configuration field (see fields.ts), and those without a
// field, such as `--cleanup`. The daemon parses its arguments with `flagTable`, and flags.ts interprets the result.

import { type ConfigField, configFields } from './fields.ts'

/** Flag definitions by name, for the daemon's command-line parser (`parseFlags`). Durations are in milliseconds. */
export type FlagTable = {
  readonly [name: string]: { readonly help: string; readonly shorthand?: string; readonly isHidden?: boolean } & (
    | { readonly kind: 'bool'; readonly default: boolean }
    | { readonly kind: 'string'; readonly default: string }
    | { readonly kind: 'int'; readonly default: number }
    | { readonly kind: 'float'; readonly default: number }
    | { readonly kind: 'duration'; readonly default: number }
    | { readonly kind: 'list'; readonly default: readonly string[] }
    | { readonly kind: 'map'; readonly default: { readonly [key: string]: string } }
  )
}

/**
 * The parser options that give kube-proxy's flag syntax: that of Go's pflag, with `_` accepted for `-` in flag names.
 */
export const flagSyntax = { dialect: 'pflag', hasWordSeparators: true } as const

const ignoredBufferingHelp = 'Ignored: log lines are written unbuffered, to one stream.'

/** The flags that are not generated from the table of configuration fields. */
const nonFieldFlags = {
  cleanup: {
    kind: 'bool',
    default: false,
    help: 'Remove what the iptables, nftables and IPVS modes have installed, then exit.',
  },
  config: {
    kind: 'string',
    default: '',
    help: 'Path of a KubeProxyConfiguration. With it, flags that set its fields are ignored, except --hostname-override, --logging-format and --v.',
  },
  'healthz-port': { kind: 'int', default: 10_256, help: 'Deprecated: use --healthz-bind-address.', isHidden: true },
  'init-only': {
    kind: 'bool',
    default: false,
    help: 'If true, perform any initialization steps that must be done with full root privileges, and then exit.',
  },
  master: {
    kind: 'string',
    default: '',
    help: 'The address of the Kubernetes API server (overrides any value in kubeconfig).',
  },
  'metrics-port': { kind: 'int', default: 10_249, help: 'Deprecated: use --metrics-bind-address.', isHidden: true },
  'nftables-layout': {
    kind: 'string',
    default: 'kube-proxy',
    help: "Table layout in nftables mode: 'kube-proxy' (chains for each Service) or 'flat' (shared maps; faster in large clusters). Also applies with --config. kube-proxy does not have this flag.",
  },
  'proxy-mode-override': {
    kind: 'string',
    default: '',
    help: "Run in this mode, 'iptables' or 'nftables', whatever --config says, so that some nodes can leave the mode of a shared ConfigMap. kube-proxy does not have this flag.",
  },
  'proxy-port-range': { kind: 'string', default: '', help: 'Ignored, as by kube-proxy before 1.31.', isHidden: true },
  v: { kind: 'int', default: 0, help: 'number for the log level verbosity', shorthand: 'v' },
  version: { kind: 'bool', default: false, help: 'print version information and quit' },
  vmodule: {
    kind: 'string',
    default: '',
    help: 'Ignored: there is no per-file verbosity; use --v.',
  },
  'log-flush-frequency': { kind: 'duration', default: 5000, help: ignoredBufferingHelp },
  'log-json-info-buffer-size': { kind: 'string', default: '0', help: ignoredBufferingHelp },
  'log-json-split-stream': { kind: 'bool', default: false, help: ignoredBufferingHelp },
  'log-text-info-buffer-size': { kind: 'string', default: '0', help: ignoredBufferingHelp },
  'log-text-split-stream': { kind: 'bool', default: false, help: ignoredBufferingHelp },
  'write-config-to': {
    kind: 'string',
    default: '',
    help: 'If set, write the default configuration values to this file and exit.',
  },
} as const satisfies FlagTable

/** The definitions of all flags, for parsing and for the usage text. */
export const flagTable: FlagTable = {
  ...Object.fromEntries(
    configFields.flatMap((field) => (field.flag === undefined ? [] : [[field.flag, buildFlagDefinition(field)]])),
  ),
  ...nonFieldFlags,
}

/** Defines the flag for a configuration field. The flag has the field's default, unless `flagDefault` overrides it. */
function buildFlagDefinition(field: ConfigField): FlagTable[string] {
  const { help = '', flagDefault: defaultValue = field.default } = field
  switch (field.kind) {
    case 'bool':
      return { kind: 'bool', default: defaultValue === true, help }
    case 'int':
      return { kind: 'int', default: Number(defaultValue), help }
    case 'float':
      return { kind: 'float', default: Number(defaultValue), help }
    case 'duration':
      return { kind: 'duration', default: Number(defaultValue), help }
    case 'strings':
      return { kind: 'list', default: [], help }
    case 'gates':
      return { kind: 'map', default: {}, help }
    default:
      return { kind: 'string', default: String(defaultValue ?? ''), help }
  }
}
