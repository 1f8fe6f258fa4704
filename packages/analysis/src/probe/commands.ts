// Builds the kubectl and Node.js commands that `explain --probe` runs to test a connection in a live cluster. Commands
// are argument lists that no shell parses; `printCommand` quotes them for display.

import { escapeLine, joinHostPort } from '@kubewire/kube-model'
import type { KnownPod } from '../input/known-pods.ts'
import { quoteShellArg } from '../report/escape.ts'

/** The timeout of one connection. The scripts enforce it themselves, so they end even if kubectl is killed. */
export const checkTimeoutSeconds = 6

/** How much of one check's output is read. It is enough to detect response headers larger than 32 KiB. */
export const maxOutputBytes = 36_000

/** One DNS lookup, TCP connection or HTTP request to attempt. */
export interface ProbeCheck {
  readonly kind: 'resolve' | 'tcp' | 'http' | 'https'
  readonly address: string
  readonly port: number
  readonly hostHeader: string
  readonly path: string
  /**
   * The TLS server name, if it differs from `hostHeader`. An IP address is checked against the certificate but not sent
   * as SNI.
   */
  readonly tlsServerName?: string | undefined
  /**
   * Restricts the user's headers, which may be credentials. With `if-verified`, an HTTPS request has them only if the
   * certificate is verified. By default they are always sent.
   */
  readonly sendsHeaders?: 'always' | 'if-verified' | 'never'
}

/** The options of `explain --probe`. */
export interface ProbeOptions {
  /** The fixed scripts that `sh -c` and `node -e` run. They are in `probe/scripts.ts` of the `kubewire` app. */
  readonly scripts: { readonly sh: string; readonly node: string }
  /** Flags for every kubectl command, such as `--context=prod`. */
  readonly kubectlFlags?: readonly string[]
  /** The image for ephemeral containers. Without an image, the probe adds no containers. */
  readonly image?: string
  /** If true, a certificate that the client does not trust gets the headers, and is not reported as a failure. */
  readonly isInsecure?: boolean
}

/** The options, HTTP method and headers that all commands of one probe share. */
export interface ProbeSettings extends ProbeOptions {
  readonly method: string
  /** Request headers other than Host, each as `Name: value`. */
  readonly headers: readonly string[]
}

/**
 * The arguments for kubectl, Node.js or both. With both, `kubectlArgs` is a port-forward, and `node` receives its local
 * port.
 */
export interface ProbeCommand {
  readonly kubectlArgs?: readonly string[]
  node?(localPort?: string): readonly string[]
}

/** The output of a command. */
export interface ProbeCommandResult {
  readonly stdout: string
  /** The error output of kubectl. */
  readonly stderr: string
  /** Why the command failed: kubectl is missing, time ran out, or the exit status was not 0. */
  readonly failure?: 'no-kubectl' | 'deadline' | 'exit'
}

/** Returns the `kubectl exec` command that runs checks in a Pod. */
export function execCommand(
  settings: ProbeSettings,
  pod: KnownPod,
  checks: readonly ProbeCheck[],
  container?: string,
): ProbeCommand {
  // `sh -c` makes the argument after the script its `$0`, so `kubewire-probe` only serves as the script's name.
  const argv = [
    'sh',
    '-c',
    settings.scripts.sh,
    'kubewire-probe',
    ...requestArgs(settings, checks),
    ...checks.flatMap(checkArgs),
  ]
  return kubectlExecCommand(settings, pod, container, argv)
}

/**
 * Returns the command that lists a Pod's listening sockets. Any container will do, because they share a network
 * namespace.
 */
export function listSocketsCommand(settings: ProbeSettings, pod: KnownPod, container?: string): ProbeCommand {
  const tables = ['tcp', 'tcp6', 'udp', 'udp6'].map((name) => `/proc/net/${name}`)
  // Print the header line, and the sockets with remote port 0000 and state 0A (TCP listening) or 07 (unconnected UDP).
  return kubectlExecCommand(settings, pod, container, [
    'grep',
    '-sH',
    '-e',
    'local_address',
    '-e',
    ':0000 0[A7] ',
    ...tables,
  ])
}

/** Returns the command that runs a check on this machine. */
export function localCommand(settings: ProbeSettings, check: ProbeCheck): ProbeCommand {
  return { node: () => nodeArgs(settings, check) }
}

/**
 * Returns the command that runs a check through `kubectl port-forward`. It reaches the Pod's loopback address, and
 * needs no tools in the Pod's image.
 */
export function portForwardCommand(settings: ProbeSettings, pod: KnownPod, check: ProbeCheck): ProbeCommand {
  return {
    kubectlArgs: [
      ...commonFlags(settings, pod),
      'port-forward',
      '--address=127.0.0.1',
      `pod/${pod.name}`,
      `:${check.port}`,
    ],
    // `printCommand` passes no port, and shows the placeholder.
    node: (localPort = 'LOCAL_PORT') => nodeArgs(settings, { ...check, address: '127.0.0.1', port: localPort }),
  }
}

/**
 * Returns the commands that add an ephemeral container and wait until it runs. The container exits after a minute.
 *
 * @param isRestricted - whether the Pod's namespace enforces the Pod Security level `restricted`
 */
export function ephemeralContainerCommands(
  settings: ProbeSettings,
  pod: KnownPod,
  isRestricted: boolean,
): { readonly container: string; readonly add: ProbeCommand; readonly wait: ProbeCommand } {
  const { ephemeralContainers = [] } = pod.spec as { ephemeralContainers?: readonly { name: string }[] }
  // Ephemeral containers cannot be removed, so the name must differ from those of earlier probes.
  const numbers = ephemeralContainers.map(({ name }) => Number(/^kubewire-probe-(\d{1,9})$/.exec(name)?.[1] ?? 0))
  const container = `kubewire-probe-${Math.max(0, ...numbers) + 1}`
  const flags = [`--image=${settings.image}`, `--container=${container}`]
  const profile = `--profile=${isRestricted ? 'restricted' : 'baseline'}`
  const running = `--for=jsonpath={.status.ephemeralContainerStatuses[?(@.name=="${container}")].state.running.startedAt}`
  return {
    container,
    add: {
      kubectlArgs: [...commonFlags(settings, pod), 'debug', `pod/${pod.name}`, ...flags, profile, '--', 'sleep', '60'],
    },
    wait: { kubectlArgs: [...commonFlags(settings, pod), 'wait', `pod/${pod.name}`, running, '--timeout=15s'] },
  }
}

/** Maps each script's text to the shell variable that replaces it in printed commands. */
const scriptVariableNames = ({ scripts }: ProbeOptions): ReadonlyMap<string, string> =>
  new Map([
    [scripts.sh, 'sh_script'],
    [scripts.node, 'node_script'],
  ])

/** Prints the shell assignments for the script variables that `printCommand` refers to. */
export function printScriptVariables(options: ProbeOptions): string {
  return [...scriptVariableNames(options)].map(([script, name]) => `${name}=${quoteShellArg(script)}\n`).join('')
}

/** Prints a command as a quoted shell line. A port-forward is put in the background with `&`, before Node.js. */
export function printCommand(options: ProbeOptions, { kubectlArgs: args, node }: ProbeCommand): string {
  const variables = scriptVariableNames(options)
  const quote = (arg: string): string => {
    if (variables.has(arg)) return `"$${variables.get(arg)}"`
    // The headers are one argument with several lines. Each line is escaped alone, and a quoted newline joins them.
    return arg.split('\n').map(escapeLine).map(quoteShellArg).join("'\n'")
  }
  const programs: (readonly string[])[] = []
  if (args) programs.push(['kubectl', ...args])
  if (node) programs.push(['node', ...node()])
  return programs.map((argv) => argv.map(quote).join(' ')).join(' & ')
}

/** Describes a check for a message, such as `a connection to 10.0.0.1:80`. */
export function printCheck({ kind, address, port, hostHeader, path }: ProbeCheck): string {
  const hostPort = joinHostPort(address, port)
  if (kind === 'tcp') return `a connection to ${hostPort}`
  const urlShowsAddress = hostHeader === hostPort || (hostHeader === address && port === (kind === 'https' ? 443 : 80))
  return `a request for ${kind}://${hostHeader}${path}${urlShowsAddress ? '' : ` to ${hostPort}`}`
}

/** Returns the host of a Host header, without its port or IPv6 brackets. */
export function hostNameOf(host: string): string {
  return host.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
}

/**
 * The names of service mesh sidecars. Connections made from a sidecar bypass the mesh, so checks avoid these
 * containers.
 */
export const meshSidecarNames: readonly string[] = ['istio-proxy', 'linkerd-proxy', 'kuma-sidecar', 'consul-dataplane']

function kubectlExecCommand(
  settings: ProbeSettings,
  pod: KnownPod,
  container: string | undefined,
  argv: readonly string[],
): ProbeCommand {
  const names = (pod.spec.containers ?? []).map(({ name = '' }) => name)
  const preferred = pod.object.metadata?.annotations?.['kubectl.kubernetes.io/default-container']
  const defaultContainer =
    names.find((name) => name === preferred) ?? names.find((name) => !meshSidecarNames.includes(name))
  const targetArgs = [`pod/${pod.name}`, `--container=${container ?? defaultContainer ?? ''}`]
  return { kubectlArgs: [...commonFlags(settings, pod), 'exec', ...targetArgs, '--', ...argv] }
}

/**
 * Returns the common kubectl flags. Object names are always attached to a flag or to `pod/`, so that kubectl cannot
 * mistake one for a flag.
 */
function commonFlags({ kubectlFlags = [] }: ProbeSettings, { namespace }: KnownPod): readonly string[] {
  return [...kubectlFlags, `--namespace=${namespace}`]
}

/** A check whose port may be text: the local port that kubectl chose for a port-forward, or its placeholder. */
type ScriptCheck = Omit<ProbeCheck, 'port'> & { readonly port: number | string }

function nodeArgs(settings: ProbeSettings, check: ScriptCheck): readonly string[] {
  return ['-e', settings.scripts.node, '--', ...requestArgs(settings, [check]), ...checkArgs(check)]
}

/** The checks of one command share their headers, so one that must have none omits them for all. */
function requestArgs({ method, headers: given }: ProbeSettings, checks: readonly ScriptCheck[]): readonly string[] {
  const headers = checks.some(({ sendsHeaders }) => sendsHeaders === 'never') ? [] : given
  const allHeaders = headers.some(isUserAgent) ? headers : ['User-Agent: kubewire-probe', ...headers]
  return [method, allHeaders.join('\n')]
}

function isUserAgent(line: string): boolean {
  return /^user-agent:/i.test(line)
}

/**
 * Returns the six script arguments of a check: kind, address, port, Host header, request path and TLS server name. The
 * host and path may come from an annotation or a redirect, so they are sanitized to prevent request injection.
 */
function checkArgs({
  kind,
  address,
  port,
  hostHeader,
  path,
  tlsServerName,
  sendsHeaders,
}: ScriptCheck): readonly string[] {
  const encode = (text: string): string =>
    [...new TextEncoder().encode(text)].map((byte) => `%${byte.toString(16).padStart(2, '0').toUpperCase()}`).join('')
  const isValidHost = hostHeader === '' || /^(?:\w[\w.-]*|\[[\da-f:.]+\])(?::\d+)?$/i.test(hostHeader)
  // Ensures a leading slash, and percent-encodes `#` and everything but visible ASCII.
  const target = path.replace(/^\/?/, '/').replaceAll(/[^!-~]+|#/g, encode)
  const safeHostHeader = isValidHost ? hostHeader : 'invalid'
  const scriptKind = kind === 'https' && sendsHeaders === 'if-verified' ? 'verified-https' : kind
  return [scriptKind, address, String(port), safeHostHeader, target, tlsServerName ?? hostNameOf(safeHostHeader)]
}
