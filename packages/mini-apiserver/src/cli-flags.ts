// Parses the flags of the `mini-apiserver` command, for cli.ts.

/** The parsed command line. `usage` describes each flag. */
export interface CliOptions {
  readonly manifestDirectories: readonly string[]
  readonly listen: string
  readonly kubeconfigPath: string | undefined
  readonly isPlainHttp: boolean
  /** The unparsed `--fault` rules. Each describes a failure to inject, such as a stalled watch, to test a client. */
  readonly faults: readonly string[]
  /** Whether clients can inject such failures at run time, with `POST /__faults`. */
  readonly allowsFaults: boolean
  readonly serviceCidrs: readonly string[]
  readonly adminToken: string | undefined
  /** Maps tokens to the names of unprivileged users. */
  readonly usersByToken: { readonly [token: string]: string }
  /** Whether the server generates EndpointSlices from Services and Pods. */
  readonly runsEndpointSlices: boolean
  /** Additional names and addresses for the server's TLS certificate. */
  readonly certificateHosts: readonly string[]
  readonly help: boolean
}

/** The text printed for `--help` and after an invalid flag. */
export const usage: string = `Usage: mini-apiserver [flags]

A small in-memory Kubernetes API server for development and tests.

  --manifests DIR            load and watch every *.yaml, *.yml and *.json below DIR (may be repeated)
  --listen ADDRESS:PORT      default 127.0.0.1:6443; port 0 picks a free one
  --write-kubeconfig FILE    write a kubeconfig for the administrator
  --http                     serve plain HTTP; requests without a token act as the administrator
  --host NAME                additional name or address in the certificate (may be repeated)
  --token TEXT               token of the administrator; random by default
  --user TOKEN=NAME          a user without default RBAC permissions (may be repeated)
  --service-cidr LIST        Service CIDRs; default 10.96.0.0/12,fd00:10:96::/112
  --endpoint-slices=false    do not generate EndpointSlices from Services and Pods
  --fault RULE               'stall,verb=watch,resource=services,after=5s' (may be repeated)
  --faults                   serve POST /__faults
`

/** Parses `--name=value`, `--name value` and boolean flags. The error names the first invalid argument. */
export function parseCliFlags(argv: readonly string[]): { readonly options: CliOptions } | { readonly error: string } {
  const values = new Map<string, string[]>()
  for (let i = 0; i < argv.length; i++) {
    const arg = argv[i] ?? ''
    const match = /^--?([a-z-]+)(?:=(.*))?$/s.exec(arg)
    const name = match?.[1] ?? ''
    const isBooleanFlag = booleanFlags.has(name)
    const isKnown = isBooleanFlag || flagsWithValue.has(name)
    if (!match || !isKnown) return { error: `unknown flag ${JSON.stringify(arg)}` }
    const value = match[2] ?? (isBooleanFlag ? 'true' : argv[++i])
    if (value === undefined) return { error: `flag --${name} needs a value` }
    values.set(name, [...(values.get(name) ?? []), value])
  }
  const lastValueOf = (name: string) => values.get(name)?.at(-1)
  return {
    options: {
      manifestDirectories: values.get('manifests') ?? [],
      listen: lastValueOf('listen') ?? '127.0.0.1:6443',
      kubeconfigPath: lastValueOf('write-kubeconfig'),
      isPlainHttp: lastValueOf('http') === 'true',
      faults: values.get('fault') ?? [],
      allowsFaults: lastValueOf('faults') === 'true',
      serviceCidrs: (lastValueOf('service-cidr') ?? '10.96.0.0/12,fd00:10:96::/112').split(','),
      adminToken: lastValueOf('token'),
      usersByToken: Object.fromEntries((values.get('user') ?? []).map(splitTokenAndName)),
      runsEndpointSlices: lastValueOf('endpoint-slices') !== 'false',
      certificateHosts: values.get('host') ?? [],
      help: lastValueOf('help') === 'true' || lastValueOf('h') === 'true',
    },
  }
}

/** Splits `TOKEN=NAME` at the first `=`. Without one, the text is both the token and the name. */
function splitTokenAndName(text: string): [string, string] {
  const at = text.indexOf('=')
  return at < 0 ? [text, text] : [text.slice(0, at), text.slice(at + 1)]
}

const booleanFlags: ReadonlySet<string> = new Set(['http', 'faults', 'endpoint-slices', 'help', 'h'])
const flagsWithValue: ReadonlySet<string> = new Set([
  'manifests',
  'listen',
  'write-kubeconfig',
  'fault',
  'service-cidr',
  'token',
  'host',
  'user',
])
