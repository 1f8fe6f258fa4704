// Runs one daemon of `kubewire up` as a child process: starts it, sends its output to a log file, and waits until it is
// ready.

import { type ChildProcess, spawn } from 'node:child_process'
import { open, readFile } from 'node:fs/promises'
import { runCommand } from '@kubewire/daemon-kit'
import { DemoError, inNetworkNamespace, splitCommand } from './netns.ts'

/** What to start, and how to detect that it is ready. */
export interface DaemonOptions {
  readonly name: string
  /** The path of the daemon's bundled main.js. */
  readonly scriptPath: string
  readonly args: readonly string[]
  readonly env?: { readonly [name: string]: string }
  /** The network namespace to run in. By default, that of this process. */
  readonly networkNamespace?: string
  /** A URL that returns 200 once the daemon is ready. It is polled from the daemon's namespace. */
  readonly readyUrl: string
  readonly logPath: string
  /** Aborts the wait for readiness. */
  readonly signal?: AbortSignal
}

/** A running daemon. */
export interface DaemonProcess {
  readonly name: string
  /** Resolves with the reason if the daemon exits before `close` is called. */
  readonly crashed: Promise<string>
  /** Sends SIGTERM, and SIGKILL after five seconds. */
  close(): Promise<void>
}

/**
 * Starts a daemon and waits until it is ready. If it exits or is not ready within 30 s, rejects with the end of its
 * log.
 */
export async function startDaemon(options: DaemonOptions): Promise<DaemonProcess> {
  const { name, networkNamespace, scriptPath, args, env = {}, readyUrl, logPath } = options
  const log = await open(logPath, 'w')
  const command = [process.execPath, scriptPath, ...args] as const
  const [program, programArgs] = splitCommand(
    networkNamespace === undefined ? command : inNetworkNamespace(networkNamespace, ...command),
  )
  const child = spawn(program, programArgs, {
    stdio: ['ignore', log.fd, log.fd],
    env: { ...process.env, ...env },
    // Use a separate process group, so that Ctrl-C does not reach the daemon and `kubewire up` can shut down in order.
    detached: true,
  })
  await log.close()
  let isClosing = false
  const exited = new Promise<string>((resolve) => {
    child.once('error', (error) => resolve(error.message))
    child.once('exit', (code, signal) => resolve(`${name} exited with ${signal ?? `exit status ${code}`}`))
  })
  const crashed = new Promise<string>((resolve) => {
    void exited.then((reason) => {
      if (!isClosing) resolve(reason)
    })
  })
  const daemon: DaemonProcess = {
    name,
    crashed,
    close: async () => {
      isClosing = true
      await terminateProcess(child, exited)
    },
  }
  const problem = await Promise.race([crashed, waitUntilReady(networkNamespace, readyUrl, options.signal)])
  if (problem === undefined) return daemon
  await daemon.close()
  throw new DemoError(`${problem}\n${await logTail(logPath)}`)
}

async function terminateProcess(child: ChildProcess, exited: Promise<string>): Promise<void> {
  child.kill('SIGTERM')
  const timer = setTimeout(() => child.kill('SIGKILL'), 5000)
  await exited
  clearTimeout(timer)
}

/** Polls the URL. Returns `undefined` once it is ready, or else the reason for giving up. */
async function waitUntilReady(
  networkNamespace: string | undefined,
  url: string,
  signal: AbortSignal | undefined,
): Promise<string | undefined> {
  const deadlineMs = performance.now() + 30_000
  while (performance.now() < deadlineMs) {
    if (signal?.aborted) return `interrupted: ${String(signal.reason)}`
    if (await isReady(networkNamespace, url)) return undefined
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
  return `${url} did not become ready within 30 s`
}

async function isReady(networkNamespace: string | undefined, url: string): Promise<boolean> {
  if (networkNamespace === undefined)
    return fetch(url).then(
      ({ ok }) => ok,
      () => false,
    )
  const command = inNetworkNamespace(networkNamespace, 'curl', '-sf', '-g', '-o', '/dev/null', '--max-time', '2', url)
  return (await runCommand(...splitCommand(command))).exitCode === 0
}

async function logTail(path: string): Promise<string> {
  const text = await readFile(path, 'utf8').catch(() => '')
  return text.split('\n').slice(-15).join('\n').trim()
}
