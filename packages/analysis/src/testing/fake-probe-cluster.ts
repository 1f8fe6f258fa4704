// A fake cluster for the tests of `explain --probe`: its objects, and a fake kubectl that returns scripted output.
// A "check" is one DNS lookup, TCP connection or HTTP request of the probe. The probe passes it to its scripts as six
// arguments: kind, address, port, Host header, path and TLS server name.
import type { KubeObject } from '@kubewire/kube-model'
import type { Question } from '../engine/read-question.ts'
import { explain } from '../explain/explain.ts'
import type { Input } from '../input/input.ts'
import { hostNameOf, type ProbeCommand, type ProbeCommandResult, type ProbeOptions } from '../probe/commands.ts'
import type { ProbeDiagnosis } from '../probe/diagnose-probe.ts'
import { type ProbePlan, planProbe } from '../probe/plan-probe.ts'
import { probe } from '../probe/probe.ts'
import { object, service } from './objects.ts'
import { runningCluster } from './outcome.ts'

/** A test's deviations from a healthy cluster in which the Pod `client` requests `http://api`. */
export interface ProbeFixture extends Partial<Question>, Partial<ProbeOptions>, Pick<Input, 'partial'> {
  readonly objects?: readonly KubeObject[]
  readonly replicas?: number
  /**
   * The output of checks, keyed by a regular expression over `ORIGIN KIND ADDRESS PORT HOST PATH`. ORIGIN is where the
   * check runs: a Pod's name, `here` (this machine) or `forward` (a port-forward). If the TLS server name differs from
   * the host, `as NAME` is appended.
   */
  readonly outputs?: { readonly [pattern: string]: string }
  /** The listening sockets, each as a /proc/net table and hex address. `tcp 00000000:1F90` is 0.0.0.0:8080. */
  readonly sockets?: readonly string[]
  /**
   * The error output of kubectl, keyed by a regular expression over its first six arguments. The values `deadline` and
   * `no-kubectl` simulate a timeout and a missing kubectl.
   */
  readonly errors?: { readonly [pattern: string]: string }
}

/** Placeholders for the scripts, which the fake kubectl never runs. */
export const scripts: ProbeOptions['scripts'] = { sh: 'the shell script', node: 'the Node script' }

/** Builds a running Pod whose `app` label is its name without a numeric suffix. */
export function pod(name: string, address: string, spec: object = {}, isReady = true): KubeObject {
  const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False' }]
  return object(
    'v1 Pod',
    name,
    { nodeName: 'one', containers: [{ name: 'main' }], ...spec },
    { labels: { app: name.replace(/-\d+$/, '') } },
    { status: { phase: 'Running', podIP: address, podIPs: [{ ip: address }], conditions } },
  )
}

/** Returns the output of a check that receives an HTTP response. */
export function httpResponseOutput(status: number, rest = ''): string {
  return `Connected\nHTTP/1.1 ${status} Text\n${rest}`
}

/** Plans and runs a probe against the fake cluster, and returns the commands that it ran. */
export async function probeFakeCluster(
  fixture: ProbeFixture,
): Promise<{ probed: ProbeDiagnosis; plan: ProbePlan; commands: readonly ProbeCommand[] }> {
  const { objects = [], replicas = 1 } = fixture
  const defaultObjects = [
    pod('client', '10.244.0.9'),
    ...Array.from({ length: replicas }, (_, index) => pod(`api-${index + 1}`, `10.244.1.${index + 1}`)),
    service('api', { clusterIP: '10.96.0.80' }),
  ]
  // An object of the fixture replaces the default one of the same kind and name.
  const byName = new Map([...defaultObjects, ...objects].map((one) => [`${one.kind} ${one.metadata?.name}`, one]))
  const input = { ...runningCluster([...byName.values()]), ...(fixture.partial && { partial: fixture.partial }) }
  const question = { from: 'pod/client', to: 'http://api', ...fixture }
  const plan = await planProbe(input, question, { scripts, ...fixture })
  const commands: ProbeCommand[] = []
  const probed = await probe(plan, await explain(input, question), async (command) => {
    commands.push(command)
    return fakeCommandResult(fixture, command)
  })
  return { probed, plan, commands }
}

/** Fakes the result of one command. A check without a scripted output succeeds. */
function fakeCommandResult(fixture: ProbeFixture, { kubectlArgs = [], node }: ProbeCommand): ProbeCommandResult {
  const stderr = firstMatch(fixture.errors, kubectlArgs.slice(0, 6).join(' '))
  if (stderr !== undefined)
    return { stdout: '', stderr, failure: stderr === 'deadline' || stderr === 'no-kubectl' ? stderr : 'exit' }
  // A command with `node` runs the Node.js script on this machine, through a port-forward if it also has `kubectlArgs`.
  if (node) {
    const origin = kubectlArgs.length > 0 ? 'forward' : 'here'
    const anyLocalPort = '1'
    const [_flag, _script, _dashes, _method, _headers, ...checkArgs] = node(anyLocalPort)
    return { stdout: fakeCheckOutput(fixture, origin, checkArgs), stderr: '' }
  }
  if (kubectlArgs.includes('grep')) return { stdout: socketsOutput(fixture), stderr: '' }
  if (kubectlArgs.includes('exec')) return { stdout: shellScriptOutput(fixture, kubectlArgs), stderr: '' }
  return { stdout: '', stderr: '' }
}

/** Fakes grep on /proc/net, which lists a Pod's sockets. State `0A` is TCP LISTEN, and `07` is unconnected UDP. */
function socketsOutput({ sockets = ['tcp 00000000:1F90'] }: ProbeFixture): string {
  const rows = sockets.map((socket) => {
    const [table = '', address] = socket.split(' ')
    return `/proc/net/${table}:   0: ${address} 00000000:0000 ${table.startsWith('tcp') ? '0A' : '07'} 0`
  })
  return ['/proc/net/tcp: sl local_address', ...rows].join('\n')
}

/** Fakes the shell script that `kubectl exec` runs in a Pod. It prefixes each line with the index of its check. */
function shellScriptOutput(fixture: ProbeFixture, kubectlArgs: readonly string[]): string {
  const podName = kubectlArgs.find((arg) => arg.startsWith('pod/'))?.slice('pod/'.length) ?? ''
  const [_scriptName, _method, _headers, ...args] = kubectlArgs.slice(kubectlArgs.indexOf('kubewire-probe'))
  const argsPerCheck = 6
  const outputs = Array.from({ length: args.length / argsPerCheck }, (_, index) => {
    const checkArgs = args.slice(index * argsPerCheck, (index + 1) * argsPerCheck)
    return fakeCheckOutput(fixture, podName, checkArgs).replaceAll(/^/gm, `${index} `)
  })
  return outputs.join('\n')
}

function fakeCheckOutput({ outputs }: ProbeFixture, origin: string, checkArgs: readonly string[]): string {
  const [kind = '', address, port, host = '', path, serverName = ''] = checkArgs
  const suffix = serverName === hostNameOf(host) ? [] : ['as', serverName]
  const scripted = firstMatch(outputs, [origin, kind, address, port, host, path, ...suffix].join(' '))
  return scripted ?? { resolve: '10.96.0.80 STREAM', tcp: 'Connected' }[kind] ?? httpResponseOutput(200)
}

/** Returns the value of the first key that, as a regular expression, matches the line. */
function firstMatch(table: ProbeFixture['outputs'], line: string): string | undefined {
  return Object.entries(table ?? {}).find(([pattern]) => new RegExp(pattern).test(line))?.[1]
}
