// The commands of a probe, as argument lists. No shell reads them; `printCommand` quotes them for people.

import { escapeLine } from '@kubewire/kube-model'
import type { KnownPod } from '../input/pod-index.ts'
import { shellWord } from '../report/escape.ts'

/** How long one connection may take. The scripts end by themselves, even if kubectl is stopped. */
export const checkSeconds = 6

/** How much is read of one check's output; enough to tell that response headers exceed 32 KiB. */
export const mostOutputBytes = 36_000

/** One lookup or connection. `host` is the Host header. */
export interface Check {
  readonly kind: 'resolve' | 'tcp' | 'http' | 'https'
  readonly address: string
  readonly port: number
  readonly host: string
  readonly path: string
  /** The name that TLS sends and verifies, if it is not that of `host`. An address is only verified. */
  readonly serverName?: string | undefined
}

/** What the caller chooses. */
export interface ProbeOptions {
  /** The constant programs for `sh -c` and `node -e`; see `probe/scripts.ts` of the command line. */
  readonly scripts: { readonly sh: string; readonly node: string }
  /** Such as `--context=prod`. */
  readonly kubectlFlags?: readonly string[]
  /** The image for ephemeral containers. Without it, none is added. */
  readonly image?: string
  /** A certificate that the client does not accept is no fault. */
  readonly isInsecure?: boolean
}

/** What all commands of one probe share. */
export interface Settings extends ProbeOptions {
  readonly method: string
  /** Each as `Name: value`; without Host. */
  readonly headers: readonly string[]
}

/** With both, `kubectl` is a port-forward, and `node` gets its local port. */
export interface Command {
  readonly kubectl?: readonly string[]
  node?(localPort?: string): readonly string[]
}

/** What a command has printed. */
export interface CommandResult {
  readonly stdout: string
  /** kubectl's. */
  readonly stderr: string
  /** Why it did not run to its end. */
  readonly failure?: 'no-kubectl' | 'deadline' | 'exit'
}

/** Runs checks in a container. */
export function execCommand(settings: Settings, pod: KnownPod, checks: readonly Check[], container?: string): Command {
  const words = [
    'sh',
    '-c',
    settings.scripts.sh,
    'kubewire-probe',
    ...requestWords(settings),
    ...checks.flatMap(checkWords),
  ]
  return exec(settings, pod, container, words)
}

/** Lists the listening sockets of a Pod, which all its containers share. */
export function socketsCommand(settings: Settings, pod: KnownPod, container?: string): Command {
  const tables = ['tcp', 'tcp6', 'udp', 'udp6'].map((name) => `/proc/net/${name}`)
  return exec(settings, pod, container, ['grep', '-sH', '-e', 'local_address', '-e', ':0000 0[A7] ', ...tables])
}

/** Runs a check on this machine. */
export function localCommand(settings: Settings, check: Check): Command {
  return { node: () => ['-e', settings.scripts.node, '--', ...requestWords(settings), ...checkWords(check)] }
}

/** Runs a check against the Pod's loopback address, which needs nothing in its image. */
export function forwardCommand(settings: Settings, pod: KnownPod, check: Check): Command {
  return {
    kubectl: [...kubectl(settings, pod), 'port-forward', '--address=127.0.0.1', `pod/${pod.name}`, `:${check.port}`],
    node: (port = 'LOCAL_PORT') => [
      ...['-e', settings.scripts.node, '--', ...requestWords(settings)],
      ...checkWords({ ...check, address: '127.0.0.1' }).with(2, port),
    ],
  }
}

/** Adds an ephemeral container that ends after a minute, and waits until it runs. */
export function debugCommands(
  settings: Settings,
  pod: KnownPod,
  isRestricted: boolean,
): { readonly container: string; readonly add: Command; readonly wait: Command } {
  const { ephemeralContainers = [] } = pod.spec as { ephemeralContainers?: readonly { name: string }[] }
  const numbers = ephemeralContainers.map(({ name }) => Number(/^kubewire-probe-(\d{1,9})$/.exec(name)?.[1] ?? 0))
  const container = `kubewire-probe-${Math.max(0, ...numbers) + 1}`
  const flags = [`--image=${settings.image}`, `--container=${container}`]
  const profile = `--profile=${isRestricted ? 'restricted' : 'baseline'}`
  const running = `--for=jsonpath={.status.ephemeralContainerStatuses[?(@.name=="${container}")].state.running.startedAt}`
  return {
    container,
    add: { kubectl: [...kubectl(settings, pod), 'debug', `pod/${pod.name}`, ...flags, profile, '--', 'sleep', '60'] },
    wait: { kubectl: [...kubectl(settings, pod), 'wait', `pod/${pod.name}`, running, '--timeout=15s'] },
  }
}

const variablesOf = ({ scripts }: ProbeOptions): ReadonlyMap<string, string> =>
  new Map([
    [scripts.sh, 'sh_script'],
    [scripts.node, 'node_script'],
  ])

/** The assignments that the lines of `printCommand` need. */
export function printScripts(options: ProbeOptions): string {
  return [...variablesOf(options)].map(([script, name]) => `${name}=${shellWord(script)}\n`).join('')
}

/** A line for a shell. */
export function printCommand(options: ProbeOptions, { kubectl: args, node }: Command): string {
  const variables = variablesOf(options)
  const quote = (word: string): string =>
    variables.has(word) ? `"$${variables.get(word)}"` : word.split('\n').map(escapeLine).map(shellWord).join("'\n'")
  const programs = [args && ['kubectl', ...args], node && ['node', ...node()]]
  return programs.flatMap((words) => words?.map(quote).join(' ') ?? []).join(' & ')
}

/** A Host header without its port and brackets. */
export function hostNameOf(host: string): string {
  return host.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
}

/** The containers of a service mesh, whose own connections bypass it. */
export const meshContainers: readonly string[] = ['istio-proxy', 'linkerd-proxy', 'kuma-sidecar', 'consul-dataplane']

function exec(settings: Settings, pod: KnownPod, container: string | undefined, words: readonly string[]): Command {
  const names = (pod.spec.containers ?? []).map(({ name = '' }) => name)
  const preferred = pod.object.metadata?.annotations?.['kubectl.kubernetes.io/default-container']
  const own = names.find((name) => name === preferred) ?? names.find((name) => !meshContainers.includes(name))
  const place = [`pod/${pod.name}`, `--container=${container ?? own ?? ''}`]
  return { kubectl: [...kubectl(settings, pod), 'exec', ...place, '--', ...words] }
}

/** Names are joined to a flag or to `pod/`, so that none can be read as a flag. */
function kubectl({ kubectlFlags = [] }: Settings, { namespace }: KnownPod): readonly string[] {
  return [...kubectlFlags, `--namespace=${namespace}`]
}

function requestWords({ method, headers }: Settings): readonly string[] {
  return [method, ['User-Agent: kubewire-probe', ...headers].slice(headers.some(isUserAgent) ? 1 : 0).join('\n')]
}

function isUserAgent(line: string): boolean {
  return /^user-agent:/i.test(line)
}

/** A Host or path may come from an annotation or a redirect, and must stay one word of one request. */
function checkWords({ kind, address, port, host, path, serverName }: Check): readonly string[] {
  const encode = (text: string): string =>
    [...new TextEncoder().encode(text)].map((byte) => `%${byte.toString(16).padStart(2, '0').toUpperCase()}`).join('')
  const isHost = host === '' || /^(?:\w[\w.-]*|\[[\da-f:.]+\])(?::\d+)?$/i.test(host)
  const target = path.replace(/^\/?/, '/').replaceAll(/[^!-~]+|#/g, encode)
  const header = isHost ? host : 'invalid'
  return [kind, address, String(port), header, target, serverName ?? hostNameOf(header)]
}
