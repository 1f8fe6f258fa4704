// Runs the commands of `kubewire explain --probe`, which checks a prediction with real connections. The commands are
// the user's kubectl and the current Node.js executable, and are never run through a shell.

import { spawn } from 'node:child_process'
import { setTimeout as delay } from 'node:timers/promises'
import type { ProbeCommand, ProbeCommandResult } from '@kubewire/analysis/internal'

/** The deadline of the probe, counted from the start of kubewire so that the whole command takes under 30 seconds. */
const timeoutMs = 28_000
/** The minimum time for the probe, in case reading the cluster used most of `timeoutMs`. */
const minProbeMs = 15_000
/** A program that prints more than this on one stream is killed. */
const maxOutputCharacters = 1_000_000
/**
 * How long to wait for the error message of `kubectl port-forward`. It reports a refused connection only after closing
 * the local one.
 */
const portForwardErrorWaitMs = 1500

/**
 * Returns a function that runs commands under one shared deadline. At the deadline, running programs are killed and no
 * others start. `spentMs` is the time that kubewire has already used.
 */
export function createCommandRunner(spentMs = 0): (command: ProbeCommand) => Promise<ProbeCommandResult> {
  const deadline = new AbortController()
  setTimeout(() => deadline.abort(), Math.max(timeoutMs - spentMs, minProbeMs)).unref()
  // Kill the child processes before exiting on a signal, because a port-forward never ends by itself.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.once(signal, () => {
      deadline.abort()
      process.kill(process.pid, signal)
    })
  return (command) => runCommand(command, deadline.signal)
}

/**
 * Runs kubectl, Node.js or both. `node` is a function that returns the argument list of Node.js. If both it and
 * `kubectlArgs` are set, kubectl is a port-forward, and `node` is called with its local port. The result then has the
 * standard output of Node.js and the standard error of kubectl.
 */
async function runCommand({ kubectlArgs, node }: ProbeCommand, deadline: AbortSignal): Promise<ProbeCommandResult> {
  if (kubectlArgs === undefined) return startProgram(process.execPath, node?.() ?? [], deadline).ended
  if (node === undefined) return startProgram('kubectl', kubectlArgs, deadline).ended
  let onListening: (port: string) => void
  const listening = new Promise<string>((resolve) => {
    onListening = resolve
  })
  const portForward = startProgram('kubectl', kubectlArgs, deadline, (stdout) => {
    const port = /^Forwarding from 127\.0\.0\.1:(\d+) /m.exec(stdout)?.[1]
    if (port !== undefined) onListening(port)
  })
  const portOrResult = await Promise.race([listening, portForward.ended])
  // kubectl ended before it listened.
  if (typeof portOrResult !== 'string') return portOrResult
  const result = await startProgram(process.execPath, node(portOrResult), deadline).ended
  // Without an HTTP response, kubectl may be about to print the reason.
  if (!/^HTTP\//m.test(result.stdout))
    await Promise.race([portForward.ended, delay(portForwardErrorWaitMs, 0, { ref: false })])
  portForward.stop()
  return { ...result, stderr: (await portForward.ended).stderr }
}

/** Starts a program. `onOutput` receives all of its standard output so far, whenever it prints something. */
function startProgram(
  program: string,
  args: readonly string[],
  deadline: AbortSignal,
  onOutput?: (stdout: string) => void,
): { readonly ended: Promise<ProbeCommandResult>; stop(): void } {
  const printed = { stdout: '', stderr: '' }
  if (deadline.aborted) return { ended: Promise.resolve({ ...printed, failure: 'deadline' }), stop: () => {} }
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] })
  const stop = (): void => {
    child.kill('SIGKILL')
    // A credential plugin or wrapper may outlive kubectl and keep the pipes open.
    child.stdout.destroy()
    child.stderr.destroy()
  }
  for (const name of ['stdout', 'stderr'] as const)
    child[name].setEncoding('utf8').on('data', (text: string) => {
      printed[name] += text
      if (printed[name].length > maxOutputCharacters) stop()
      else onOutput?.(printed.stdout)
    })
  deadline.addEventListener('abort', stop)
  const ended = new Promise<ProbeCommandResult>((resolve) => {
    child.on('error', ({ code, message }: NodeJS.ErrnoException) =>
      resolve({ stdout: '', stderr: message, failure: code === 'ENOENT' ? 'no-kubectl' : 'exit' }),
    )
    child.on('close', (code) =>
      resolve(code === 0 ? printed : { ...printed, failure: deadline.aborted ? 'deadline' : 'exit' }),
    )
  }).finally(() => deadline.removeEventListener('abort', stop))
  return { ended, stop }
}
